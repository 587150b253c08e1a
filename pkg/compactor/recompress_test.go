package compactor

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/chunk"
	"logstore/pkg/format/compress"
	"logstore/pkg/format/schema"
	"logstore/pkg/limits"
)

// putLarge stores a chunk of more than minRecompressed bytes, whose lines compress well.
func (w *world) putLarge(name string, from time.Time, enc compress.Encoding) {
	rng := rand.New(rand.NewPCG(uint64(from.Unix()), 1))
	b := chunk.NewBuilder(chunk.Version4)
	for i := range 3000 {
		text := fmt.Sprintf("level=info "+
			"msg=\"the order was paid, and its tickets were sent to the traveller's address\" "+
			"caller=orders/payment.go:137 method=POST path=/api/v1/orders/payments seat=%d id=%016x%016x",
			i, rng.Uint64(), rng.Uint64())
		require.NoError(w.t, b.Append(from.UnixNano()+int64(i)*1e8+rng.Int64N(1e8), []byte(text), nil))
	}
	c, lbls := b.Chunk(), app(name)
	c.Tenant, c.Labels, c.Fingerprint = "acme", lbls, schema.Fingerprint(lbls)
	object, ref, err := chunk.Marshal(c, chunk.Options{Encoding: enc})
	require.NoError(w.t, err)
	require.Greater(w.t, len(object), minRecompressed)
	require.NoError(w.t, w.store.PutChunk(w.t.Context(), ref, object, lbls))
}

// denseChunks returns the number of dense chunks in the bucket and that of the others.
func (w *world) denseChunks() (dense, others int) {
	require.NoError(w.t, w.store.EachChunk(w.t.Context(), func(name schema.ChunkName, _ int64) error {
		c, err := w.store.OpenChunk(w.t.Context(), name)
		require.NoError(w.t, err)
		if c.Encoding == compress.Zstd && !c.CanBeDenser() {
			dense++
		} else {
			others++
		}
		return nil
	}))
	return dense, others
}

// TestRecompress makes the chunks of a day dense, one in each pass and with a restart after each. Chunks that stay as
// they are take nothing from the budget of a pass, whichever worker comes first.
func TestRecompress(t *testing.T) {
	if testing.Short() {
		t.Skip("the best level takes long under the race detector")
	}
	synctest.Test(t, func(t *testing.T) {
		w := newWorldIn(t, schema.StoreTSDB, func(cfg *Config, _ *limits.Limits) {
			cfg.MergeAfter, cfg.ChunkEncoding = 48*time.Hour, compress.Zstd
			cfg.ChunkTarget, cfg.RecompressBytes = minRecompressed, 1
		})
		time.Sleep(12 * time.Hour)
		old := time.Now().Add(-4 * 24 * time.Hour)
		for i := range 3 {
			w.putLarge("a", old.Add(time.Duration(i)*time.Hour), compress.Zstd)
			time.Sleep(time.Second)
		}
		const adopted = 8
		for i := range adopted {
			w.putLarge(fmt.Sprint("adopted", i), old, compress.Gzip)
		}
		w.putLarge("today", time.Now().Add(-time.Hour), compress.Zstd)
		w.flush()
		want := w.lines("acme")
		w.run()
		dense, _ := w.denseChunks()
		require.Zero(t, dense, "they were just written")
		for pass := 1; pass <= 6; pass++ {
			time.Sleep(w.cfg.Interval)
			w.restart()
			w.run()
			dense, _ = w.denseChunks()
			require.Equal(t, min(pass, 3), dense, "after pass %d", pass)
		}
		w.settle()
		dense, others := w.denseChunks()
		require.Equal(t, []int{3, adopted + 1}, []int{dense, others})
		require.True(t, slices.Equal(want, w.lines("acme")))
		w.check()
		written := w.keys("index/")
		w.restart()
		w.settle()
		require.Equal(t, written, w.keys("index/"), "it is not done again")
	})
}

// TestRecompressWithDeleteRequest merges and compresses chunks in the pass that deletes lines of their neighbour.
func TestRecompressWithDeleteRequest(t *testing.T) {
	if testing.Short() {
		t.Skip("the best level takes long under the race detector")
	}
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, func(cfg *Config, l *limits.Limits) {
			cfg.MergeAfter, cfg.ChunkEncoding, cfg.RetentionEnabled = 48*time.Hour, compress.Zstd, true
			l.RetentionPeriod = 0
		})
		time.Sleep(12 * time.Hour)
		old := time.Now().Add(-4 * 24 * time.Hour)
		for i := range 3 {
			w.putLarge("a", old.Add(time.Duration(i)*time.Hour), compress.Zstd)
		}
		w.flush()
		all := w.lines("acme")
		w.delete("acme", `{app="a"} |= "seat=77 "`, old.Add(-time.Minute), old.Add(30*time.Minute))
		want := w.lines("acme")
		require.Len(t, want, len(all)-1)
		time.Sleep(25 * time.Hour)
		w.settle()
		require.True(t, slices.Equal(want, linesOf(t, w.store, "acme")))
		dense, others := w.denseChunks()
		require.Equal(t, []int{1, 1}, []int{dense, others})
		w.check()
	})
}
