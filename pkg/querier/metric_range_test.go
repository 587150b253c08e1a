package querier

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestMovedQueryKeepsItsRuns(t *testing.T) {
	runs, length := cutAligned([]gap{{0, 100}}, 5, 3, 1000)
	require.Equal(t, 12, length)
	moved, _ := cutAligned([]gap{{0, 100}}, 5, 3, 1001)
	for i := 1; i < len(runs)-1; i++ {
		require.Equal(t, runs[i], gap{moved[i].from + 1, moved[i].to + 1})
	}
}
