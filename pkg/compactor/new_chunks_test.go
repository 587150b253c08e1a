package compactor

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/compactor/marks"
	"logstore/pkg/format/schema"
	"logstore/pkg/limits"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/objstoretest"
)

// dyingBucket is the bucket of a process that dies at one of its writes. That write takes effect, and no later one.
type dyingBucket struct {
	objstore.Bucket
	at func(key string) bool

	mu   sync.Mutex
	dead bool
}

var errDead = errors.New("the process is dead")

func (b *dyingBucket) write(key string, do func() error) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.dead {
		return errDead
	}
	err := do()
	if b.dead = b.at(key); b.dead {
		return errDead
	}
	return err
}

func (b *dyingBucket) Put(ctx context.Context, key string, body []byte, opts ...objstore.WriteOption) error {
	return b.write(key, func() error { return b.Bucket.Put(ctx, key, body, opts...) })
}

func (b *dyingBucket) Delete(ctx context.Context, key string, opts ...objstore.WriteOption) error {
	return b.write(key, func() error { return b.Bucket.Delete(ctx, key, opts...) })
}

func isChunkKey(key string) bool { return strings.HasPrefix(key, "acme/") }

func merging(cfg *Config, _ *limits.Limits) {
	cfg.RetentionEnabled, cfg.MergeAfter, cfg.DeleteDelay = true, 24*time.Hour, time.Minute
}

// TestCrashLeavesNoChunk kills a leader at each of its writes in turn, while it merges, rewrites and copies chunks. The
// successor has another delete request and does not merge, so it does not write the same chunks again.
func TestCrashLeavesNoChunk(t *testing.T) {
	step := 1
	if testing.Short() {
		step = 6
	}
	for name, before := range map[string]schema.Version{"one schema": 13, "changed schema": 11} {
		t.Run(name, func(t *testing.T) {
			for n, died := 1, true; died; n += step {
				synctest.Test(t, func(t *testing.T) { died = crashAt(t, before, n) })
				require.True(t, died || n > 10, "the pass has only %d writes", n)
			}
		})
	}
}

func crashAt(t *testing.T, schemaBefore schema.Version, n int) (died bool) {
	time.Sleep(12 * time.Hour)
	at := time.Now().Add(-3 * 24 * time.Hour)
	p := schema.DefaultPeriod
	p.Store, p.Schema = schema.StoreBoltDB, schemaBefore
	w := newWorldOn(t, objstoretest.NewMemory(), schema.Periods{p}, nil)
	w.put("acme", app("merged"), line(at, "secret1"))
	w.put("acme", app("merged"), line(at.Add(time.Minute), "plain1"))
	w.put("acme", app("rewritten"), line(at, "first"), line(at.Add(1), "secret2"), line(at.Add(2), "plain2"))
	w.flush()
	p.Store, p.Schema = schema.StoreTSDB, 13
	w = newWorldOn(t, w.bucket, schema.Periods{p}, merging)
	w.deletes = w.newDeletes(w.bucket)
	w.delete("acme", `{app="rewritten"} |= "first"`, at.Add(-time.Hour), at.Add(time.Hour))
	time.Sleep(testCancelPeriod + time.Second)
	b := &dyingBucket{Bucket: w.bucket, at: func(string) bool { n--; return n == 0 }}
	if err := w.member("leader", b).RunOnce(t.Context()); !b.dead {
		require.NoError(t, err)
	}

	w.delete("acme", `{app=~".+"} |= "secret"`, at.Add(-time.Hour), at.Add(time.Hour))
	time.Sleep(testCancelPeriod + time.Second)
	w.cfg.MergeAfter = 0
	w.comp = w.member("successor", w.bucket)
	w.settle()
	require.Equal(t, "processed,processed", w.status("acme"))
	w.check()
	require.Equal(t, []string{"plain1", "plain2"}, w.textsIn(w.bucket, nil))
	require.Empty(t, w.keys(marksPrefix))
	return b.dead
}

// newInterruptedMerge returns a world whose leader has died after it wrote a merged chunk, and whose successor has
// published the same chunk.
func newInterruptedMerge(t *testing.T) (w *world, key string) {
	time.Sleep(12 * time.Hour)
	w = newWorld(t, merging)
	w.fill("acme", "a", time.Now().Add(-3*24*time.Hour), 2)
	require.ErrorIs(t, w.member("leader", &dyingBucket{Bucket: w.bucket, at: isChunkKey}).RunOnce(t.Context()), errDead)
	time.Sleep(2 * w.cfg.LockTTL)
	w.settle()
	require.Len(t, w.chunkKeys(), 1)
	return w, w.chunkKeys()[0]
}

// passDays runs a pass every six hours.
func (w *world) passDays(days int) {
	for range 4 * days {
		time.Sleep(6 * time.Hour)
		w.settle()
	}
}

// The write of a frozen leader arrives weeks after its chunk was published by another leader, deleted and removed.
func TestKeptMarksRemoveLateChunk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, key := newInterruptedMerge(t)
		object, err := w.bucket.Get(t.Context(), key)
		require.NoError(t, err)
		w.delete("acme", `{app="a"}`, time.Now().Add(-5*24*time.Hour), time.Now())
		w.passDays(20)
		require.Empty(t, w.chunkKeys())

		require.NoError(t, w.bucket.Put(t.Context(), key, object))
		w.passDays(6)
		require.Empty(t, w.chunkKeys())
		w.passDays(14)
		require.Empty(t, w.keys(allMarksPrefix))
	})
}

// A published chunk is the only copy of its lines. It must outlive the loss of its index file, which can be rebuilt.
func TestKeptMarksSpareChunkOfLostIndex(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, key := newInterruptedMerge(t)
		w.passDays(1)
		require.Len(t, w.keys(keptPrefix), 1)
		for _, file := range w.keys("index/index_") {
			require.NoError(t, w.bucket.Delete(t.Context(), file))
		}
		w.passDays(2)
		require.Equal(t, []string{key}, w.chunkKeys())
	})
}

// The chunks of a batch share an object of marks, which costs one write and one removal.
func TestNewChunksShareMarks(t *testing.T) {
	testshort.Skip(t)
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(12 * time.Hour)
		w := newWorld(t, merging)
		at := time.Now().Add(-3 * 24 * time.Hour)
		const streams = batchChunks + 10
		for i := range 2 * streams {
			w.put("acme", app(fmt.Sprint(i/2)), line(at.Add(time.Duration(i)*time.Second), "text"))
		}
		w.flush()
		chunks, objects := 0, 0
		counting := &dyingBucket{Bucket: w.bucket, at: func(key string) bool {
			if isChunkKey(key) {
				chunks++
			} else if o, _ := marks.Parse(nil, key); o.Kind == marks.New {
				objects++
			}
			return false
		}}
		require.NoError(t, w.member("leader", counting).RunOnce(t.Context()))
		require.Equal(t, streams, chunks)
		require.Equal(t, 2*2, objects)
	})
}
