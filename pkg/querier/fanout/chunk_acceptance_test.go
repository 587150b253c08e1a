package fanout

import (
	"slices"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/deletes"
	"logstore/pkg/logql"
	"logstore/pkg/logql/logqltest/chunktest"
	"logstore/pkg/logql/logqltest/refeval"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
)

var inMemory = []logql.SizeKind{logql.MemorySize}

func holdOne(t *testing.T, entries []model.Entry) *heldStreams {
	var all []refeval.Entry
	for _, e := range entries {
		all = append(all, refeval.Entry{Stream: labels.FromStrings("app", "shop"), Entry: e})
	}
	return hold(t, all, 70)
}

func lastChunkOf(t *testing.T, src logql.Queryable, stages ...syntax.Stage) logql.LazyChunk {
	sel := logql.Selection{Interval: model.Interval{End: int64(time.Hour)}, Stages: stages}
	streams, err := src.Select(tenant.Inject(t.Context(), "acme"), sel)
	require.NoError(t, err)
	require.Len(t, streams, 1)
	return streams[0].Chunks[len(streams[0].Chunks)-1]
}

func accept(t *testing.T, c logql.LazyChunk, want chunktest.Expected) {
	chunktest.AcceptanceTest(t, c, want, deletes.HideBefore)
}

// A small chunk comes with the selection, and the blocks of a large one are fetched.
func TestChunkAcceptanceOfPeers(t *testing.T) {
	for _, lines := range []int{20, 600} {
		entries := chunktest.Entries(0, lines)
		c := startMembers(t, []*heldStreams{holdOne(t, entries)})
		peer := lastChunkOf(t, c.reader).(*peerChunk)
		accept(t, peer.remote, chunktest.Expected{Entries: entries, Replica: true})
		accept(t, peer, chunktest.Expected{Entries: entries, Sizes: inMemory, Indexed: true})

		query, err := syntax.ParseStoredLog(`{app="shop"} |~ "n=. "`)
		require.NoError(t, err)
		accept(t, lastChunkOf(t, c.reader, query.Stages...), chunktest.Expected{Entries: entries[:10]})
	}
}

func TestChunkAcceptanceOfDifferences(t *testing.T) {
	entries := chunktest.Entries(0, 100)
	own := holdOne(t, slices.Concat(entries[:40], entries[50:]))
	lacking := chunktest.Expected{Entries: entries[40:50], Sizes: inMemory, Indexed: true, Resident: true}

	ofPeer := lastChunkOf(t, startMembers(t, []*heldStreams{own, holdOne(t, entries)}).members[0])
	accept(t, ofPeer.(*differenceChunk), lacking)
}

func TestMaskedChunkFailsOverToTheBucket(t *testing.T) {
	held, stored := chunkOf(t, []int{1, 2, 3}, 100), chunkOf(t, []int{1, 2, 3}, 2)
	held.key, held.fails, stored.key = "chunk", true, "chunk"
	chunks := selectOf(t, membersOf([][]logql.LazyChunk{nil, {held}}, nil), &logql.FetchStats{})

	chunks = joinChunks(deletes.HideBefore(chunks, 2e9), []logql.LazyChunk{stored})
	require.Len(t, chunks, 1)
	require.Equal(t, []string{"line 2", "line 3"}, linesOf(t, chunks))
}
