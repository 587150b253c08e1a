package engine

import (
	"context"
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/cpupool"
	"logstore/pkg/logql/pipeline"
	"logstore/pkg/logql/syntax"
)

// endingContext ends after some checks. A slot offers its processor where it checks its context.
type endingContext struct {
	context.Context
	checksLeft int
}

func (c *endingContext) Err() error {
	if c.checksLeft--; c.checksLeft < 0 {
		return context.Canceled
	}
	return nil
}

// checksOf returns how often a phase checks its context. It also ends the phase at some of these checks, and requires
// the error in place of an incomplete result.
func checksOf(t *testing.T, phase func(context.Context) error) int {
	t.Helper()
	whole := &endingContext{t.Context(), math.MaxInt}
	require.NoError(t, phase(whole))
	checks := math.MaxInt - whole.checksLeft
	for n := 0; n < checks/2; n = 2*n + 1 { // The end of a turn adds a check, so their number varies.
		require.ErrorIs(t, phase(&endingContext{t.Context(), n}), context.Canceled)
	}
	return checks
}

func TestWindowsOfEveryRangeOpEndWithTheirQuery(t *testing.T) {
	const n = 10_000
	b := newBuckets(steps{step: 1, n: n}, 4, 0)
	for name, use := range rangeAccumulators {
		for _, form := range []string{"plain", "shrunk", "nested"} {
			t.Run(name+"/"+form, func(t *testing.T) {
				plan := &rangePlan{agg: &syntax.RangeAggregation{Op: name, Param: new(0.5)}}
				use(plan)
				plan.exact.reset(nil)
				reachesLastStep := func(cpu *cpupool.Slot) bool {
					a := plan.newAccumulator(b)
					for j := b.len() - 100; j < b.len(); j++ {
						a.add(j, samplePosition{ts: b.bounds[j+1]}, float64(j))
					}
					a.add(0, samplePosition{ts: b.bounds[1]}, 0)
					switch form {
					case "shrunk":
						shrink(a)
					case "nested":
						group := (&nesting{per: 1, outer: cells(&maxima)}).newAccumulator(b).(*nestedAccumulator)
						group.keep(pipeline.SeriesID{}, a)
						a = group
					}
					has := make([]bool, n)
					a.evaluate(cpu, b, make([]float64, n), has)
					return has[n-1]
				}
				require.True(t, reachesLastStep(nil))
				require.False(t, reachesLastStep(cpupool.NewSlot(&endingContext{Context: t.Context()})))
			})
		}
	}
}

func seriesOfOnePoint(n int) (m Matrix) {
	for i := range n {
		m = append(m, Series{Labels: labels.FromStrings("a", fmt.Sprint(i)), Points: []Point{{V: float64(i % 7)}}})
	}
	return m
}

func TestOperatorsEndWithTheirQuery(t *testing.T) {
	series := seriesOfOnePoint(10_000)
	for _, text := range []string{
		"sum without (b) (X)", "stddev(X)", "topk(3, X)", "bottomk by (a) (1, X)", "sort(X)", "X * 2", "X / X",
		"X and X", "X or X", "X unless X", `label_replace(X, "b", "c", "d", "")`,
	} {
		t.Run(text, func(t *testing.T) {
			expr, err := syntax.Parse(strings.ReplaceAll(text, "X", `rate_counter({a="b"} | unwrap n [1m])`))
			require.NoError(t, err)
			q := &query{cpu: cpupool.NewSlot(&endingContext{Context: t.Context()})}
			e, err := q.newEvaluation(expr.(syntax.SampleExpr), &MetricRequest{Instant: true})
			require.NoError(t, err)
			for _, plan := range e.plans {
				plan.pushdown, e.ranges[plan.key] = pushdown{}, operand{matrix: fromSeries(nil, series, e.steps)}
			}
			_, _ = e.evaluate(t.Context(), expr.(syntax.SampleExpr))
			require.ErrorIs(t, q.cpu.Err(), context.Canceled)
		})
	}
}

func TestEndedQueryHasNoResult(t *testing.T) {
	expr := &syntax.Call{Func: syntax.FnVector, Args: []syntax.SampleExpr{&syntax.Literal{}}}
	req := MetricRequest{Instant: true, Precomputed: map[syntax.Expr]Matrix{expr: seriesOfOnePoint(5000)}}
	require.Greater(t, checksOf(t, func(ctx context.Context) error {
		_, err := (&query{common: Query{Expr: expr}}).run(ctx, req)
		return err
	}), 10)
}

func TestJoinsEndWithTheirQuery(t *testing.T) {
	series := seriesOfOnePoint(2000)
	series = append(series, series...)
	for _, l := range []Subexpr{{Combine: CombineSum}, {Combine: CombineAverage}} {
		require.Greater(t, checksOf(t, func(ctx context.Context) error {
			cpu := cpupool.NewSlot(ctx)
			l.Join(cpu, []Matrix{series, series})
			return cpu.Err()
		}), 10)
	}

	agg := &syntax.RangeAggregation{Op: syntax.OpQuantileOverTime, Param: new(0.5), Range: time.Minute}
	req := MetricRequest{Query: Query{Expr: agg, End: int64(time.Hour)}, Step: time.Second}
	samples := make([]Point, 2000)
	for i := range samples {
		samples[i].T = 100
	}
	require.Greater(t, checksOf(t, func(ctx context.Context) error {
		_, err := JoinSamples(ctx, req, Limits{}, []Matrix{{{Points: samples}}})
		return err
	}), 10)
}
