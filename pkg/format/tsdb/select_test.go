package tsdb

import (
	"math"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestUnion(t *testing.T) {
	require.Empty(t, union(nil))
	require.Empty(t, union([][]uint32{nil, {}}))
	require.Equal(t, []uint32{0, 3, 63, 64, 200}, union([][]uint32{{3, 64, 200}, {}, {0, 3, 63}}), "dense")
	require.Equal(t, []uint32{1, 7, math.MaxUint32}, union([][]uint32{{7, math.MaxUint32}, {1, 7}}), "sparse")
}
