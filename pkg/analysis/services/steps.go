package services

import (
	"context"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/querier"
)

// maxJoined is the longest range that is read together with the earlier one. Longer ones have more work than waiting.
const maxJoined = 24 * time.Hour

// StepFor returns the shortest round step of which a time range has at most 90 whole ones. So the step stays the same
// if a client rounds the start down to it.
func StepFor(length time.Duration) time.Duration {
	const most, week = 90, 7 * 24 * time.Hour
	for _, millis := range []time.Duration{
		1, 10, 100, 1e3, 2e3, 5e3, 10e3, 15e3, 30e3, 60e3, 120e3, 300e3, 600e3, 900e3, 1800e3, 3600e3,
		2 * 3600e3, 6 * 3600e3, 12 * 3600e3, 24 * 3600e3,
	} {
		if step := millis * time.Millisecond; length/step <= most {
			return step
		}
	}
	return (length/(most*week) + 1) * week
}

// steps returns the number of steps in each of the two ranges.
func (r *reader) steps() int {
	grid := model.Covering(r.Range.Start, r.Range.End-1, r.Step)
	return int((grid.End - grid.Start) / int64(r.Step))
}

// spans returns the steps of the earlier range, and then those of the range itself. Steps end at multiples of Step,
// which the results cache needs, but the first and the last ones are cut so that together they cover just their range.
// The steps are counted back from the end. If Shift is no multiple of Step, the first one may be empty or longer.
func (r *reader) spans() (spans []model.Interval) {
	for _, back := range []int64{int64(r.Shift), 0} {
		start, end := r.Range.Start-back, r.Range.End-back
		last := model.Covering(start, end-1, r.Step).End
		for i := r.steps() - 1; i >= 0; i-- {
			to := min(end, max(start, last-int64(i)*int64(r.Step)))
			spans = append(spans, model.Interval{Start: start, End: to})
			start = to
		}
	}
	return spans
}

// eachPoint evaluates a metric query for each step of both ranges: the whole steps with range queries, and each cut
// step with an instant query. query returns the text for a window of some length.
func (r *reader) eachPoint(
	ctx context.Context, query func(window time.Duration) string, add func(s *Service, step int, v float64),
) error {
	var adding sync.Mutex
	// run adds each point to the steps that end at its time, in milliseconds.
	run := func(ctx context.Context, p engine.MetricRequest, stepsAt func(int64) []int) (err error) {
		if p.Expr, err = syntax.Parse(p.Text); err != nil {
			return err
		}
		res, err := r.querier.Query(ctx, p)
		querier.PassOn(ctx, res.Warnings)
		matrix, _ := res.Value.(engine.Matrix)
		vector, _ := res.Value.(engine.Vector)
		adding.Lock()
		defer adding.Unlock()
		for _, series := range append(matrix, vector...) {
			if s := r.byName[series.Labels.Get(r.label)]; s != nil {
				for _, point := range series.Points {
					for _, step := range stepsAt(point.T) {
						add(s, step, point.V)
					}
				}
			}
		}
		return err
	}

	// One query for both ranges waits half as often for the bucket. The lookups have checked the length of a range.
	length := time.Duration(r.steps()) * r.Step
	joined := r.Shift <= length && length <= maxJoined
	var ends [2][]int64 // of the whole steps, for each range query
	stepsAt := map[int64][]int{}
	group, ctx := errgroup.WithContext(ctx)
	for i, span := range r.spans() {
		switch window := time.Duration(span.End - span.Start); {
		case window == r.Step && span.End%int64(r.Step) == 0:
			ends[i/r.steps()] = append(ends[i/r.steps()], span.End)
			stepsAt[span.End/1e6] = append(stepsAt[span.End/1e6], i)
		case window > 0:
			p := engine.MetricRequest{Text: query(window), Start: span.End, End: span.End, Instant: true}
			group.Go(func() error { return run(ctx, p, func(int64) []int { return []int{i} }) })
		}
	}
	whole := engine.MetricRequest{Text: query(r.Step), Step: r.Step}
	if joined {
		ends, whole.LeastLength = [2][]int64{slices.Concat(ends[:]...)}, length+r.Shift
	}
	group.Go(func() (err error) {
		for _, times := range ends {
			if len(times) > 0 && err == nil {
				whole.Start, whole.End = slices.Min(times), slices.Max(times)
				err = run(ctx, whole, func(t int64) []int { return stepsAt[t] })
			}
		}
		return err
	})
	return group.Wait()
}
