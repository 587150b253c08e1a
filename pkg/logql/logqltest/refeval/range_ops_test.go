package refeval

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/syntax"
)

// TestPropertiesOfRangeOps checks each promise of a syntax.RangeOp against the arithmetic of the reference evaluator.
// A false promise would otherwise show only where a random query happens to take the shortcut.
func TestPropertiesOfRangeOps(t *testing.T) {
	for _, name := range syntax.RangeOpNames() {
		t.Run(name, func(t *testing.T) {
			if op := syntax.RangeOpOf(name); op.Absence {
				require.False(t, op.KeepsSeries() || op.Pushdown || op.Parts != syntax.PartsNone)
				return
			}
			r := rand.New(rand.NewPCG(1, 1))
			for round := range 100 {
				values := make([]float64, 1+round%5)
				for i := range values {
					values[i] = float64(r.IntN(20) - 5)
				}
				checkProperties(t, &syntax.RangeAggregation{Op: name, Range: time.Minute, Param: new(0.75)}, values)
			}
		})
	}
}

func checkProperties(t *testing.T, agg *syntax.RangeAggregation, values []float64) {
	const rounding = 1e-9
	op := agg.Properties()
	got, ok := overValues(agg, values, time.Second)
	if op.KeepsSeries() || op.Parts != syntax.PartsNone {
		require.True(t, ok, "OneSample or Parts promises a value for %v", values)
	}
	per := 1.0
	if op.PerSecond {
		per = agg.Range.Seconds()
	}
	if op.OneSample == syntax.YieldsSample && len(values) == 1 {
		require.InDelta(t, values[0]/per, got, rounding, "OneSample does not hold")
	}
	if op.IgnoresTimes {
		moved, movedOK := overValues(agg, slices.Sorted(slices.Values(values)), 7*time.Second)
		require.Equal(t, ok, movedOK, "IgnoresTimes does not hold for %v", values)
		require.InDelta(t, got, moved, rounding, "IgnoresTimes does not hold for %v", values)
	}
	if op.Parts != syntax.PartsNone {
		combined := map[syntax.Parts]float64{
			syntax.PartsSum:      sum(values) / per,
			syntax.PartsMin:      slices.Min(values),
			syntax.PartsMax:      slices.Max(values),
			syntax.PartsAverage:  mean(values),
			syntax.PartsQuantile: quantile(*agg.Param, slices.Clone(values)),
		}
		require.InDelta(t, combined[op.Parts], got, rounding, "Parts does not hold for %v", values)
	}
}

// overValues aggregates evenly spaced samples.
func overValues(agg *syntax.RangeAggregation, values []float64, gap time.Duration) (float64, bool) {
	var list []taken
	for i, v := range values {
		list = append(list, taken{time: int64(i+1) * int64(gap), value: v, text: fmt.Sprint(v)})
	}
	return overTime(agg, list, 0, int64(agg.Range))
}
