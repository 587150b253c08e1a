package cpupool

import (
	"cmp"
	"context"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSortsEndWithTheirQuery(t *testing.T) {
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	byFunction := func(s *Slot, list []float64) { slices.SortFunc(list, Comparing(s, len(list), cmp.Compare[float64])) }
	for _, sort := range []func(*Slot, []float64){Sort[float64], byFunction} {
		for _, distinct := range []int{1, 1000} {
			r, list := rand.New(rand.NewPCG(1, 1)), make([]float64, 3*sortAtOnce)
			for i := range list {
				if list[i] = float64(r.IntN(distinct)); i%7 == 0 {
					list[i] = math.NaN()
				}
			}
			want := slices.Sorted(slices.Values(list))
			sort(NewSlot(ended), list)
			require.False(t, slices.IsSorted(list))
			sort(NewSlot(t.Context()), list)
			require.Zero(t, slices.Compare(want, list))
		}
	}
}
