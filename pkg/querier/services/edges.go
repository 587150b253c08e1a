package services

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/querier"
)

// A step has its end and lacks its beginning, as a range of LogQL does: skip indexes round timestamps up, and so answer
// only such steps. A query for lines has it the other way round. So that both have the same lines in a range, its first
// step also has its beginning, and its last step lacks its end. These steps are evaluated again if there are lines
// exactly at such an edge. With timestamps in nanoseconds there hardly ever are.

// edgeStep is a step that has the lines with after < timestamp <= until.
type edgeStep struct {
	number int
	after  int64
	until  int64
}

// findEdgeSteps returns the steps of both ranges that must be evaluated again.
func (r *reader) findEdgeSteps(ctx context.Context, names []string) ([]edgeStep, error) {
	start, end, back := r.Range.Start, r.Range.End, int64(r.Shift)
	edges := slices.Compact(slices.Sorted(slices.Values([]int64{start - back, end - back, start, end})))
	instants := make([]edgeStep, len(edges))
	for i, at := range edges {
		instants[i] = edgeStep{after: at - 1, until: at}
	}
	lines, err := r.evaluate(ctx, fmt.Sprintf("sum(count_over_time(%s [1ns]))", r.selector(names)), instants)
	if err != nil {
		return nil, err
	}
	hasLines := func(edge int64) bool { return len(lines[slices.Index(edges, edge)]) > 0 }

	var steps []edgeStep
	for i, back := range []int64{back, 0} {
		for _, k := range slices.Compact([]int{0, r.steps() - 1}) {
			after := start - back + int64(k)*int64(r.Step)
			usual := edgeStep{number: i*r.steps() + k, after: after, until: after + int64(r.Step)}
			step := usual
			if k == 0 && hasLines(step.after) {
				step.after--
			}
			if k == r.steps()-1 && hasLines(step.until) {
				step.until--
			}
			if step != usual {
				steps = append(steps, step)
			}
		}
	}
	return steps, nil
}

// evaluate returns the result of a metric query for each of some steps, whatever range the query has.
func (r *reader) evaluate(ctx context.Context, text string, steps []edgeStep) ([]engine.Vector, error) {
	vectors := make([]engine.Vector, len(steps))
	group, ctx := errgroup.WithContext(ctx)
	for i, step := range steps {
		group.Go(func() error {
			expr, err := syntax.Parse(text)
			if err != nil {
				return err
			}
			syntax.Walk(expr, func(e syntax.Expr) {
				if agg, ok := e.(*syntax.RangeAggregation); ok {
					agg.Range = time.Duration(step.until - step.after)
				}
			})
			query := engine.Query{Text: expr.String(), Expr: expr, Start: step.until, End: step.until}
			res, err := r.querier.Query(ctx, engine.MetricRequest{Query: query, Instant: true})
			querier.Warn(ctx, res.Warnings...)
			vectors[i], _ = res.Value.(engine.Vector)
			return err
		})
	}
	return vectors, group.Wait()
}

// eachPoint evaluates a metric query for each step of both ranges.
func (r *reader) eachPoint(ctx context.Context, text string, add func(s *Service, step int, v float64)) error {
	// The edges and the other steps wait for the bucket together.
	var again errgroup.Group
	var vectors []engine.Vector
	again.Go(func() error {
		edges, err := r.edgeSteps()
		if err == nil {
			vectors, err = r.evaluate(ctx, text, edges)
		}
		return err
	})
	err := r.eachUsualPoint(ctx, text, func(s *Service, step int, v float64) {
		edges, _ := r.edgeSteps()
		if !slices.ContainsFunc(edges, func(e edgeStep) bool { return e.number == step }) {
			add(s, step, v)
		}
	})
	if err := cmp.Or(err, again.Wait()); err != nil {
		return err
	}

	edges, _ := r.edgeSteps()
	for i, vector := range vectors {
		for _, series := range vector {
			if s := r.byName[series.Labels.Get(r.label)]; s != nil {
				add(s, edges[i].number, series.Points[0].V)
			}
		}
	}
	return nil
}
