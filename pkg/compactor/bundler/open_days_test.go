package bundler_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/schema"
	"logstore/pkg/store/skipstore"
)

// TestOpenDaysAreMerged writes a bundle for each chunk, as frequent uploads do. They are merged before their day is
// over, and removed when no query can have an older list.
func TestOpenDaysAreMerged(t *testing.T) {
	w := newWorld(t, "l29-v12-tenant-compacted", 1000)
	chunks := w.chunks(t)
	w.now = time.UnixMilli(schema.Day(chunks[0].From) * schema.MillisPerDay) // The day of the oldest table.
	for _, ref := range chunks {
		require.NoError(t, w.store.BuildSkipIndex(t.Context(), w.bucket.NameOf(ref)))
		require.NoError(t, w.store.SkipIndexes().FlushBuffer(t.Context()))
	}
	mostOfADay := func() (most int) {
		counts := map[string]int{}
		for n := range w.bundles(t) {
			counts[n.Tenant+n.Table]++
			most = max(most, counts[n.Tenant+n.Table])
		}
		return most
	}
	before := mostOfADay()
	require.Greater(t, before, 4)

	require.NoError(t, w.pass(t))
	require.Equal(t, before+1, mostOfADay(), "queries may still read the sources")
	lists := w.lists.Load()
	require.NoError(t, w.pass(t))
	require.Equal(t, lists, w.lists.Load(), "nothing has changed")

	w.restart(t, 1000)
	require.NoError(t, w.pass(t))
	require.Equal(t, before+1, mostOfADay(), "a new leader continues")
	w.now = w.now.Add(skipstore.BundleGrace + time.Second)
	require.NoError(t, w.pass(t))
	require.LessOrEqual(t, mostOfADay(), 4)
	w.sound(t)
}
