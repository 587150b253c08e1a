package cpupool

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestFirstIsTheHeadOfASort(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 500 {
		ranks, limit := random.Perm(random.IntN(40)), random.IntN(12)
		first := First(nil, len(ranks), limit, func(a, b int) int { return ranks[a] - ranks[b] })
		require.Len(t, first, min(limit, len(ranks)))
		for want, i := range first {
			require.Equal(t, want, ranks[i])
		}
	}
}
