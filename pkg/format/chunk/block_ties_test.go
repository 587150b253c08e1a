package chunk

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

// Merges, recompression, delete requests and the flush of overlapping blocks all cut their blocks in Merge.
func TestMergeCutsWhereTheTimestampChanges(t *testing.T) {
	const lines, lineSize, blockSize = 90, 100, 1000
	for perTimestamp, want := range map[int][]int{
		1:     {10, 10, 10, 10, 10, 10, 10, 10, 10},
		7:     {14, 14, 14, 14, 14, 14, 6},
		40:    {40, 40, 10},
		lines: {40, 10, 10, 10, 10, 10},
	} {
		source := NewBuilder(Version3)
		for k := range lines {
			require.NoError(t, source.Append(int64(k/perTimestamp), fmt.Appendf(nil, "%0*d", lineSize, k), nil))
		}
		merged, err := Merge(MergeOptions{BlockSize: blockSize}, source.Chunk(), source.Chunk())
		require.NoError(t, err)

		var got []int
		for _, block := range merged.Chunk().Blocks {
			got = append(got, block.Entries)
		}
		require.Equal(t, want, got, "%d lines for each timestamp", perTimestamp)
	}
}
