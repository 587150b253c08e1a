package skipstore_test

import (
	"fmt"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/deletes"
	"logstore/pkg/logql"
	"logstore/pkg/logql/logqltest/chunktest"
	"logstore/pkg/logql/logqltest/refeval"
	"logstore/pkg/model"
	"logstore/pkg/store"
)

// Tiny chunks are read from their copies, and large ones from their objects.
func TestChunkAcceptance(t *testing.T) {
	for _, size := range []struct{ chunks, lines int }{{40, 12}, {1, 600}} {
		entries, chunks := chunktest.Entries(midnight, size.lines), make([][]refeval.Entry, size.chunks)
		for i := range chunks {
			for _, e := range entries {
				chunks[i] = append(chunks[i], refeval.Entry{Stream: labels.FromStrings("app", fmt.Sprint(i)), Entry: e})
			}
		}
		d, history := newFlushed(t, true, chunks), deletedApp("another")
		d.deleted = func(string) store.DeleteHistory { return history }
		d.open()
		streams, err := d.store.Select(d.ctx, logql.Selection{Interval: model.Interval{Start: at(0), End: at(1000)}})
		require.NoError(t, err)
		require.Len(t, streams, size.chunks)

		want := chunktest.Expected{Entries: entries, Stored: true, Indexed: true}
		want.Sizes = []logql.SizeKind{logql.BlockStats}
		var c logql.LazyChunk
		for _, s := range streams[:min(4, len(streams))] {
			c = s.Chunks[0]
			chunktest.AcceptanceTest(t, c, want, deletes.HideBefore)
		}
		require.Equal(t, size.chunks > 1, c.CachedBlockIndex(nil, 0).CachedBlock(nil) != nil)
		_, hidden, _ := c.Identity().CacheKey()
		require.Equal(t, history.Version(), hidden)
	}
}
