package engine

import (
	"math"
	"math/big"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/logql/syntax"
)

// cellOf aggregates values in parts and merges these, as workers do.
func cellOf[C any](r *rand.Rand, kind *cellKind[C], values []float64) C {
	var parts []C
	for i, v := range values {
		if i == 0 || r.IntN(4) == 0 {
			parts = append(parts, kind.first(0, v))
			continue
		}
		kind.add(&parts[r.IntN(len(parts))], 0, v)
	}
	r.Shuffle(len(parts), func(i, j int) { parts[i], parts[j] = parts[j], parts[i] })
	for _, p := range parts[1:] {
		parts[0] = kind.merge(parts[0], p)
	}
	return parts[0]
}

// TestSumsAreExact checks that sums and averages are the float64 nearest to the exact value, whatever the order of the
// values.
func TestSumsAreExact(t *testing.T) {
	testshort.Skip(t)
	r := rand.New(rand.NewPCG(7, 8))
	for range 2000 {
		values := make([]float64, 1+r.IntN(200))
		want := new(big.Rat)
		for i := range values {
			values[i] = math.Round(r.NormFloat64()*1000) / []float64{10, 100, 1e-9}[r.IntN(3)]
			want.Add(want, new(big.Rat).SetFloat64(values[i]))
		}
		sum, _ := want.Float64()
		require.Equal(t, sum, totals.value(cellOf(r, &totals, values)))
		avg, _ := want.Quo(want, big.NewRat(int64(len(values)), 1)).Float64()
		require.Equal(t, avg, means.value(cellOf(r, &means, values)))
	}
}

func TestDeviationsAreExact(t *testing.T) {
	r := rand.New(rand.NewPCG(9, 10))
	for range 100 {
		f := func(want float64, values ...float64) {
			t.Helper()
			require.Equal(t, want, deviations.value(cellOf(r, &deviations, values)))
		}
		f(2, 2, 4, 4, 4, 5, 5, 7, 9)
		f(0, 0.7, 0.7, 0.7)
		f(0.2, slices.Repeat([]float64{0.1, 0.5}, 50)...)
		f(500, 1.7e12, 1.7e12+1000)
		require.Equal(t, 4e18, variances.value(cellOf(r, &variances, []float64{1e17, 1e17 + 4e9})))
	}
}

// TestSumsOfInfinities checks that infinities, NaN and overflows have the results of plain additions.
func TestSumsOfInfinities(t *testing.T) {
	r, inf := rand.New(rand.NewPCG(1, 1)), math.Inf(1)
	for _, values := range [][]float64{{inf, 1, 2}, {1, inf, inf}, {-inf, 3}, {inf, -inf}, {1, math.NaN()}, {math.MaxFloat64, math.MaxFloat64}} {
		want := 0.0
		for _, v := range values {
			want += v
		}
		got := totals.value(cellOf(r, &totals, values))
		require.True(t, got == want || math.IsNaN(got) && math.IsNaN(want), "%v: %v", values, got)
	}
	require.Equal(t, math.MaxFloat64, means.value(cellOf(r, &means, []float64{math.MaxFloat64, math.MaxFloat64})))
	require.Equal(t, inf, means.value(cellOf(r, &means, []float64{inf, 1})))
}

// TestAggregatesAreExact does the same for aggregations over series.
func TestAggregatesAreExact(t *testing.T) {
	f := func(op string, want float64, values ...float64) {
		t.Helper()
		m := newMatrix(1)
		for i, v := range values {
			c := m.newColumn(labels.FromStrings("i", string(rune('a'+i))))
			c.set(0, v)
			m.columns = append(m.columns, c)
		}
		out, err := aggregate(nil, m, &syntax.VectorAggregation{Op: op}, &memTracker{}, false)
		require.NoError(t, err)
		require.Equal(t, want, out.columns[0].values[0], "%s of %v", op, values)
	}
	f(syntax.OpAvg, 0.7, 0.7, 0.7, 0.7)
	f(syntax.OpAvg, 0.1, slices.Repeat([]float64{0.1}, 10)...)
	f(syntax.OpSum, 1, slices.Repeat([]float64{0.1}, 10)...)
	f(syntax.OpSum, 1, 1e17, 1, -1e17)
	f(syntax.OpStddev, 0, 0.7, 0.7, 0.7)
	f(syntax.OpStddev, 2, 2, 4, 4, 4, 5, 5, 7, 9)
}
