package bundler_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/model"
)

// newFreshWorld has a member build the skip indexes of all chunks in a bucket. Half of them are in bundles, the others in its
// memory.
func newFreshWorld(t *testing.T) (w *world, chunks []model.ChunkRef) {
	t.Helper()
	w = newWorld(t, "l29-v12-tenant-compacted", 1000)
	chunks = w.chunks(t)
	for i, ref := range chunks {
		name := w.bucket.NameOf(ref)
		o := w.bucket.Chunks[w.deps.Periods[w.deps.Periods.At(ref.From)].ObjectStore]
		object, err := w.Get(t.Context(), o.ChunkKey(name))
		require.NoError(t, err)
		require.NoError(t, w.store.SkipIndexes().PutDescribed(t.Context(), ref, object, nil))
		if i == len(chunks)/2 {
			require.NoError(t, w.store.SkipIndexes().FlushBuffer(t.Context()))
		}
	}
	return w, chunks
}

// TestFreshPacksAreMerged merges the bundles of past days that members wrote while these days lasted, without reading chunks,
// and checks that the merged ones replace them.
func TestFreshPacksAreMerged(t *testing.T) {
	w, chunks := newFreshWorld(t)
	require.NoError(t, w.store.SkipIndexes().FlushBuffer(t.Context()))
	fresh := w.bundles(t)
	require.Equal(t, len(chunks), count(fresh))
	require.Zero(t, w.report(t).Others, "they are known as ours")

	w.restart(t, 1000)
	w.finish(t)
	require.Zero(t, w.metric(t, "logstore_compactor_skipindex_chunks_total"))
	w.ripen(t)
	merged := w.bundles(t)
	require.Less(t, len(merged), len(fresh))
	for n := range merged {
		for other := range merged {
			require.True(t, n == other || n.Tenant != other.Tenant || n.Table != other.Table, "one for a tenant's day")
		}
	}
	w.sound(t)
}

// TestSkipIndexesThatACrashLost builds skip indexes that a member had in memory when it crashed, once the day is over.
func TestSkipIndexesThatACrashLost(t *testing.T) {
	w, chunks := newFreshWorld(t)
	require.Less(t, count(w.bundles(t)), len(chunks))

	w.restart(t, 1000) // the others were not written
	w.finish(t)
	w.ripen(t)
	w.sound(t)
}
