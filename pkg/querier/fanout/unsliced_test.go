package fanout

import (
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/logql"
)

// unslicedChunk is a chunk whose peer does not know its slices, as after a lost page.
type unslicedChunk struct{ *memoryChunk }

func (c unslicedChunk) Replica() logql.ReplicaChunk { return c }

func (unslicedChunk) Digest() logql.Digest { return logql.Digest{} }

func TestUnslicedChunksAreReadWholeAndFailOver(t *testing.T) {
	lines := []int{1, 2, 3, 4, 5, 6, 7, 8, 9}
	own, first, second := chunkOf(t, lines[:3], 3), chunkOf(t, lines[:6], 3), chunkOf(t, lines, 3)
	members := membersOf([][]logql.LazyChunk{{own}, {unslicedChunk{first}}, {unslicedChunk{second}}}, nil)
	require.Len(t, linesOf(t, selectOf(t, members, &logql.FetchStats{})), len(lines))
	require.Equal(t, []int64{2, 3}, []int64{first.read.Swap(0), second.read.Swap(0)})

	first.fails = true
	stats := &logql.FetchStats{}
	require.Len(t, linesOf(t, selectOf(t, members, stats)), len(lines))
	require.EqualValues(t, 3+2, second.read.Load(), "the second peer stands in for the blocks of the first")
	require.EqualValues(t, 1, stats.Missing.Load())
}
