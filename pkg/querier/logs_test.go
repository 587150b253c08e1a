package querier

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// TestNextBatch checks that a log query runs as many splits at once as its missing lines suggest, as far as their
// chunks fit into memory, and up to maxBlindBatch if it meets no chunk.
func TestNextBatch(t *testing.T) {
	const many = 10 * maxBatchChunks
	for _, c := range []struct {
		last batchOutcome
		want int
	}{
		{batchOutcome{splits: 1}, 8},
		{batchOutcome{splits: 8}, maxBlindBatch},
		{batchOutcome{splits: 64}, maxBlindBatch},
		{batchOutcome{splits: 1, found: true}, 2},
		{batchOutcome{splits: 1, chunks: 10}, 2000},
		{batchOutcome{splits: 1, chunks: 80, reaching: 80}, 2000},
		{batchOutcome{splits: 64, chunks: 100, found: true}, 128},
		{batchOutcome{splits: 8, chunks: 10_000}, 16},
		{batchOutcome{splits: 8, chunks: 40_000}, 4},
		{batchOutcome{splits: 8, chunks: 40_000, room: maxSearchChunks}, 40},
		{batchOutcome{splits: 1, chunks: many}, 1},
		{batchOutcome{splits: 1, chunks: many, reaching: many}, 32},
		{batchOutcome{splits: 1, chunks: many, reaching: 9.75 * maxBatchChunks}, 4},
		{batchOutcome{splits: 1, chunks: many, reaching: many, found: true}, 32},
		{batchOutcome{splits: 1, chunks: 100, reaching: 50, found: true, lines: 90, left: 10}, 2},
		{batchOutcome{splits: 1, chunks: 100, reaching: 50, found: true, lines: 10, left: 90}, 18},
		{batchOutcome{splits: 2, chunks: 100, reaching: 50, found: true, lines: 1, left: 99}, 64},
	} {
		require.Equal(t, c.want, c.last.nextBatch(), "%+v", c.last)
	}
}
