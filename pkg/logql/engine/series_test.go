package engine

import (
	"context"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/internal/cpupool"
	"logstore/pkg/logql/syntax"
)

// setOf returns a set of a count with one sample for each key in [from, to), and the memory that it has reported.
func setOf(flat bool, from, to int, v float64) (_ *seriesSet, grown int64) {
	expr, _ := syntax.Parse(`sum by (a) (count_over_time({app="a"} | logfmt [1m]))`)
	all, _ := plans(expr.(syntax.SampleExpr), Query{}.Levels)
	plan := all[expr.(*syntax.VectorAggregation).Expr.(*syntax.RangeAggregation)]
	s := &scan{plan: plan, buckets: bucketPerStep(1), flat: flat}
	set := s.newSeriesSet(func() accumulator { return plan.newAccumulator(s.buckets) })
	for i := from; i < to; i++ {
		n := set.keys.Number(fmt.Append(nil, i))
		grown += set.admit(n)
		grown += set.store.add(n, 0, samplePosition{}, v)
	}
	return &set, grown
}

func TestMergedSetsCountEachSeriesOnce(t *testing.T) {
	for _, flat := range []bool{true, false} {
		a, heldByA := setOf(flat, 0, 2000, 1)
		b, heldByB := setOf(flat, 1000, 3000, 10)
		_, want := setOf(flat, 0, 3000, 1)
		require.Equal(t, want, heldByA+heldByB+a.merge(nil, b))
		require.Equal(t, 3000, a.len)
		for i := range 3000 {
			got, ok := a.store.value(nil, a.keys.Number(fmt.Append(nil, i)))
			require.True(t, ok)
			require.Equal(t, []float64{1, 11, 10}[i/1000], got, "key %d", i)
		}
	}
}

func TestMergesEndWithTheirQuery(t *testing.T) {
	const n = 10_000
	require.Greater(t, checksOf(t, func(ctx context.Context) error {
		a, _ := setOf(true, 0, 0, 1)
		b, _ := setOf(true, 0, n, 1)
		cpu := cpupool.NewSlot(ctx)
		a.merge(cpu, b)
		require.Equal(t, cpu.Err() == nil, a.len == n)
		return cpu.Err()
	}), 5)

	series, names := Vector(seriesOfOnePoint(n)), []string{"a"}
	require.Greater(t, checksOf(t, func(ctx context.Context) error {
		part := GroupsOf(nil, series, names) // The join empties it.
		cpu := cpupool.NewSlot(ctx)
		joined := (&Subexpr{Combine: CombineSum, Per: 1}).JoinGroups(cpu, []*Groups{GroupsOf(nil, nil, names), part})
		require.Equal(t, cpu.Err() == nil, len(joined.Values) == n)
		return cpu.Err()
	}), 5)
}

func TestOperatorsOnGroupsEndWithTheirQuery(t *testing.T) {
	few := GroupsOf(nil, Vector(seriesOfOnePoint(1)), []string{"a"})
	many := GroupsOf(nil, Vector(seriesOfOnePoint(20_000)), []string{"a"})
	for _, text := range []string{"topk(3, %s)", "%s > 100", "topk(1, %s * 2)", "count(%s)"} {
		expr, err := syntax.Parse(fmt.Sprintf(text, `rate({a="b"} [1m])`))
		require.NoError(t, err)
		checks := func(groups *Groups) int {
			req := MetricRequest{Instant: true, PrecomputedGroups: map[syntax.Expr]*Groups{}}
			syntax.Walk(expr, func(e syntax.Expr) {
				if _, ok := e.(*syntax.RangeAggregation); ok {
					req.PrecomputedGroups[e] = groups
				}
			})
			return checksOf(t, func(ctx context.Context) error {
				_, err := (&query{common: Query{Expr: expr}}).run(ctx, req)
				return err
			})
		}
		require.Greater(t, checks(many), checks(few), text)
	}
}
