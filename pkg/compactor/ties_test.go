package compactor

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/format/chunk"
	"logstore/pkg/format/schema"
	"logstore/pkg/limits"
)

// TestTiesKeepTheirOrder replaces chunks all of whose lines have one timestamp.
func TestTiesKeepTheirOrder(t *testing.T) {
	const stored = 12
	for name, c := range map[string]struct {
		// target is the size of a merged chunk. With 0, a delete request rewrites the chunks instead.
		target int
		most   int
	}{
		"merged into one":     {target: 1 << 20, most: 1},
		"merged into several": {target: 1000, most: stored / 2},
		"rewritten":           {most: stored},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, func(cfg *Config, _ *limits.Limits) {
					cfg.RetentionEnabled = true
					if c.target > 0 {
						cfg.MergeAfter, cfg.ChunkTarget = time.Hour, c.target
					}
				})
				at := time.Now().Add(-60 * time.Hour)
				var want []string
				for n := range stored {
					lines := []string{fmt.Sprint("kept ", n), fmt.Sprint("secret ", n)}
					w.putTies(at, uint64(n), lines)
					want = append(want, lines...)
				}
				w.flush()
				if c.target == 0 {
					w.delete("acme", `{app="a"} |= "secret"`, at.Add(-time.Hour), at.Add(time.Hour))
					want = slices.DeleteFunc(want, func(line string) bool { return line[0] == 's' })
				}

				time.Sleep(25 * time.Hour)
				w.settle()
				require.LessOrEqual(t, len(w.chunkKeys()), c.most)
				require.Equal(t, want, w.linesBySequence())
			})
		})
	}
}

func (w *world) putTies(at time.Time, sequence uint64, lines []string) {
	b := chunk.NewBuilder(chunk.Version4)
	for _, line := range lines {
		require.NoError(w.t, b.Append(at.UnixNano(), []byte(line), nil))
	}
	c, stream := b.Chunk(), labels.FromStrings("app", "a")
	c.Tenant, c.Labels, c.Fingerprint, c.Sequence = "acme", stream, schema.Fingerprint(stream), sequence
	object, ref, err := chunk.Marshal(c, chunk.Options{})
	require.NoError(w.t, err)
	require.NoError(w.t, w.store.PutChunk(w.t.Context(), ref, object, stream))
}

func (w *world) linesBySequence() (lines []string) {
	var chunks []*chunk.Chunk
	for _, key := range w.chunkKeys() {
		object, err := w.bucket.Get(w.t.Context(), key)
		require.NoError(w.t, err)
		c, err := chunk.Open(object)
		require.NoError(w.t, err)
		chunks = append(chunks, c)
	}
	slices.SortFunc(chunks, func(a, b *chunk.Chunk) int { return int(a.Sequence) - int(b.Sequence) })

	for it := chunk.Iterate(chunks...); it.Next(); {
		lines = append(lines, string(it.Line()))
	}
	return lines
}
