package fanout

import (
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/logql"
)

type unslicedChunk struct{ *memoryChunk }

func (c unslicedChunk) Replica() logql.ReplicaChunk { return c }

func (unslicedChunk) Digest() logql.Digest { return logql.Digest{} }

func TestEqualBlocksOfEarlierReleasesAreReadOnce(t *testing.T) {
	lines := []int{1, 2, 3, 4, 5, 6, 7, 8, 9}
	own, first, second := chunkOf(t, lines[:3], 3), chunkOf(t, lines[:6], 3), chunkOf(t, lines, 3)
	members := membersOf([][]logql.LazyChunk{{own}, {unslicedChunk{first}}, {unslicedChunk{second}}}, nil)
	require.Len(t, linesOf(t, selectOf(t, members, &logql.FetchStats{})), len(lines))
	require.Equal(t, []int64{1, 1}, []int64{first.read.Load(), second.read.Load()})

	first.fails = true
	stats := &logql.FetchStats{}
	require.Len(t, linesOf(t, selectOf(t, members, stats)), len(lines))
	require.EqualValues(t, 1, stats.Missing.Load())
}
