package querier

import (
	"math/big"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/engine"
)

// TestPartsOfSums adds decimals in parts that have points at different timestamps, and are encoded for RPC and for the
// cache: the sum is the float64 nearest to the exact one, as without parts.
func TestPartsOfSums(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 4))
	l := engine.Subexpr{Combine: engine.CombineSum, Per: 10}
	for range 200 {
		want := map[int64]*big.Rat{}
		parts := make([]engine.Matrix, 2+r.IntN(5))
		for i := range parts {
			s := engine.Series{}
			for at := range int64(4) {
				if r.IntN(3) == 0 {
					continue
				}
				var sum engine.Sum
				if want[at] == nil {
					want[at] = new(big.Rat)
				}
				for range 1 + r.IntN(20) {
					v := float64(r.IntN(100)) / 10
					sum = sum.Plus(engine.Sum{Value: v})
					want[at].Add(want[at], new(big.Rat).SetFloat64(v))
				}
				s.Points = append(s.Points, engine.Point{T: at})
				s.SetSum(len(s.Points)-1, sum)
			}
			a, err := decodeAnswer(appendAnswer(nil, &answer{result: engine.Result{Value: engine.Matrix{s}}}))
			require.NoError(t, err)
			kept := decodeExtents(appendExtents(nil, []extent{{last: 4e6, series: seriesOf(a.result.Value)}}))
			parts[i] = cutMatrix(kept[0].series, 0, 4e6)
		}
		got := l.Join(nil, parts)
		l.Finish(got)
		require.Len(t, got[0].Points, len(want))
		require.Nil(t, got[0].Rests)
		for _, p := range got[0].Points {
			sum, _ := want[p.T].Float64()
			require.Equal(t, sum/10, p.V)
		}
	}
}
