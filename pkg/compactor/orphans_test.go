package compactor

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/chunk"
	"logstore/pkg/format/schema"
	"logstore/pkg/limits"
	"logstore/pkg/objstore"
)

// storedTexts returns the sorted lines of all chunk objects of the tenant acme, whether they are indexed or not.
func (w *world) storedTexts() (texts []string) {
	w.t.Helper()
	ctx, tenants := w.t.Context(), []string{"acme"}
	require.NoError(w.t, w.store.EachChunkOf(ctx, tenants, func(name schema.ChunkName, _ objstore.ObjectInfo) error {
		c, err := w.store.OpenChunk(ctx, name)
		require.NoError(w.t, err)
		it := chunk.Iterate(c)
		defer it.Close()
		for it.Next() {
			texts = append(texts, string(it.Line()))
		}
		return it.Err()
	}))
	slices.Sort(texts)
	return texts
}

// endOrphanWait lets the running compactor take the due delete requests for ones that have waited for their orphans.
func (w *world) endOrphanWait() {
	require.NoError(w.t, w.deletes.Refresh(w.t.Context()))
	for _, f := range w.deletes.Due(0) {
		w.comp.deletes.heldUntil[f.Part.Name()] = time.Time{}
	}
}

// openCounter counts the chunks that are fetched.
type openCounter struct {
	Chunks
	opened chan schema.ChunkName
}

func (c openCounter) OpenChunk(ctx context.Context, name schema.ChunkName) (*chunk.Chunk, error) {
	c.opened <- name
	return c.Chunks.OpenChunk(ctx, name)
}

func TestDeleteRequestReachesOrphans(t *testing.T) {
	inBothStores(t, func(t *testing.T, store string) {
		synctest.Test(t, func(t *testing.T) {
			time.Sleep(12 * time.Hour)
			w := newWorldIn(t, store, func(cfg *Config, _ *limits.Limits) {
				cfg.RetentionEnabled, cfg.DeleteDelay = true, time.Minute
			})
			at := time.Now().Add(-3 * 24 * time.Hour)
			w.put("acme", app("a"), line(at, "secret"), line(at.Add(1), "indexed"))
			w.flush()
			// The rows of these chunks are never uploaded.
			w.put("acme", app("a"), line(at, "secret"), line(at.Add(2), "only-copy"))
			w.put("acme", app("a"), line(at.Add(-24*time.Hour), "secret-of-a-day-without-index"))
			w.put("acme", app("a"), line(at.Add(2*time.Hour), "secret-of-another-time"))
			w.put("acme", app("b"), line(at, "secret-of-another-stream"))
			w.put("other", app("a"), line(at, "secret-of-another-tenant"))
			w.openReaders()
			counter := openCounter{Chunks: w.deps.Chunks, opened: make(chan schema.ChunkName, 100)}
			w.deletes = w.newDeletes(w.bucket)
			w.deps.Chunks, w.deps.Deletes = counter, w.deletes
			w.restart()

			w.delete("acme", `{app="a"} |= "secret"`, at.Add(-25*time.Hour), at.Add(time.Hour))
			time.Sleep(testCancelPeriod + time.Second)
			w.run()
			require.Equal(t, "received", w.status("acme"))
			require.Len(t, counter.opened, 4, "the indexed chunk, and the three orphans in the request's time range")
			w.settle()
			require.Equal(t, "processed", w.status("acme"))
			want := []string{"indexed", "only-copy", "secret-of-another-stream", "secret-of-another-time"}
			require.Equal(t, want, w.storedTexts())
			require.Len(t, w.chunkKeys(), len(want)+1, "the chunk of the other tenant stays")
			require.Equal(t, []string{"indexed"}, w.textsIn(w.bucket, nil))
			require.Empty(t, w.keys(allMarksPrefix))
		})
	})
}

// The member whose crash has left an orphan may return with more lines while the request waits.
func TestMembersFlushAgainAfterTheWaitForOrphans(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(12 * time.Hour)
		w := newWorldIn(t, schema.StoreTSDB, func(cfg *Config, _ *limits.Limits) {
			cfg.RetentionEnabled, cfg.DeleteDelay = true, time.Minute
		})
		at := time.Now().Add(-3 * 24 * time.Hour)
		w.put("acme", app("a"), line(at, "secret"), line(at.Add(1), "only-copy"))
		w.openReaders()
		flushes := 0
		w.deletes = w.newDeletes(w.bucket)
		w.deps.Deletes = w.deletes
		w.deps.Flush = func(context.Context) error {
			flushes++
			return nil
		}
		w.restart()

		w.delete("acme", `{app="a"} |= "secret"`, at.Add(-time.Hour), at.Add(time.Hour))
		time.Sleep(testCancelPeriod + time.Second)
		w.run()
		w.run()
		require.Equal(t, "received", w.status("acme"))
		require.Equal(t, 1, flushes)
		w.settle()
		require.Equal(t, "processed", w.status("acme"))
		require.Equal(t, 2, flushes)
	})
}
