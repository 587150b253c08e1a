package column

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestPacked(t *testing.T) {
	rng := rand.New(rand.NewPCG(5, 5))
	for width := range 65 {
		for _, n := range []int{0, 1, 2, 127, 128, 129, 300} {
			v := make([]uint64, n)
			low := rng.Uint64() >> rng.IntN(64)
			for i := range v {
				v[i] = low
				if width > 0 {
					v[i] += rng.Uint64() >> (64 - width)
				}
				if v[i] < low {
					v[i] = math.MaxUint64
				}
			}
			got, ok := ReadPacked(nil, AppendPacked(nil, v), n)
			require.True(t, ok)
			require.True(t, slices.Equal(v, got), "width %d, %d numbers", width, n)
		}
	}
}

// TestPackedExceptions checks that a few large numbers do not widen the others.
func TestPackedExceptions(t *testing.T) {
	v := make([]uint64, 1000)
	for i := range v {
		if v[i] = uint64(5 + i%4); i%50 == 7 {
			v[i] = math.MaxUint64 >> (i % 64)
		}
	}
	packed := AppendPacked(nil, v)
	require.Less(t, len(packed), 500)
	got, ok := ReadPacked(nil, packed, len(v))
	require.True(t, ok)
	require.Equal(t, v, got)
	for n := range len(packed) {
		_, ok := ReadPacked(nil, packed[:n], len(v))
		require.False(t, ok)
	}
}
