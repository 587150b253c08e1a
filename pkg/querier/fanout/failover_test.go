package fanout

import (
	"context"
	"errors"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/chunk"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
)

// unreadableChunk is a chunk in a bucket that does not answer.
type unreadableChunk struct{ logql.LazyChunk }

var errBucket = errors.New("the bucket does not answer")

func (unreadableChunk) Open(context.Context) (*chunk.Chunk, error) { return nil, errBucket }

// diesAfterSelect returns a chunk that one member has stored, while another one still has it in memory and then dies.
func diesAfterSelect(t *testing.T, lines []int, stored logql.LazyChunk) []logql.LazyChunk {
	t.Helper()
	inMemory := chunkOf(t, lines, 100)
	inMemory.key = "chunk"
	inMemory.fails = true

	chunks := selectOf(t, membersOf([][]logql.LazyChunk{nil, {inMemory}}, nil), &logql.FetchStats{})
	require.Len(t, chunks, 1)
	chunks[0].(*peerChunk).AddOther(stored)
	return chunks
}

// A small chunk is not compressed in memory, so its object has other blocks.
func TestFailoverToOtherBlocksInTheBucket(t *testing.T) {
	lines := []int{1, 2, 3, 4}
	chunks := diesAfterSelect(t, lines, struct{ logql.LazyChunk }{chunkOf(t, lines, 2)})
	require.Equal(t, []string{"line 1", "line 2", "line 3", "line 4"}, linesOf(t, chunks))
}

func TestFailoverToAnUnavailableBucket(t *testing.T) {
	_, err := diesAfterSelect(t, []int{1, 2}, unreadableChunk{})[0].Open(t.Context())
	require.ErrorIs(t, err, errBucket)
}

func TestFailoverReportsEachFailedMember(t *testing.T) {
	first := chunkOf(t, []int{1, 2}, 2)
	second := chunkOf(t, []int{1, 2}, 2)
	first.fails = true
	second.fails = true

	stats := &logql.FetchStats{}
	require.Empty(t, linesOf(t, selectOf(t, membersOf([][]logql.LazyChunk{nil, {first}, {second}}, nil), stats)))
	require.EqualValues(t, 2, stats.Missing.Load())
}

// The second peer has other blocks, and further lines. The query has dropped its slices that the first one has.
func TestFailoverToADivergedReplica(t *testing.T) {
	first, second := chunkOf(t, []int{1, 2, 3, 4}, 2), chunkOf(t, []int{1, 2, 3, 4, 100}, 3)
	first.fails = true

	stats := &logql.FetchStats{}
	chunks := selectOf(t, membersOf([][]logql.LazyChunk{nil, {first}, {second}}, nil), stats)
	failing := slices.IndexFunc(chunks, func(c logql.LazyChunk) bool { return c.(*peerChunk).remote == first })
	index, err := chunks[failing].BlockIndex(t.Context(), nil, 0)
	require.NoError(t, err)
	read, err := index.Read(t.Context(), []int{1}, logql.ReadOptions{})
	require.NoError(t, err)
	require.Equal(t, []string{"line 3", "line 4"}, linesOf(t, []logql.LazyChunk{&memoryChunk{chunk: read}}))
	require.EqualValues(t, 1, stats.Missing.Load(), "the first peer may have had more")
}

// A query does not merge a block with the entries in its gaps, so its replacement must not have these.
func TestReplacementKeepsTheGapsOfABlock(t *testing.T) {
	batch := chunk.GetBatch()
	defer chunk.PutBatch(batch)
	require.NoError(t, batch.Decompress(&chunkOf(t, []int{1, 5}, 2).chunk.Blocks[0]))
	require.NoError(t, batch.Decode())
	lost := logql.Describe(batch, skipindex.Options{MaxBytes: 1 << 10})

	replacement, err := replacementOf(&lost, chunkOf(t, []int{1, 3, 5}, 2).chunk)
	require.NoError(t, err)
	require.Equal(t, 2, replacement.Entries)
}
