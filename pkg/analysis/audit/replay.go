package audit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	prommodel "github.com/prometheus/common/model"

	"logstore/internal/english"
	"logstore/internal/membudget"
	"logstore/pkg/analysis/search"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/querier"
	"logstore/pkg/ruler/rules"
)

// This file has the part of an audit that evaluates the rule over a time range, at the rule's interval. Range queries
// supply the values, and the ruler's own states decide when an alert fires.

const (
	// maxReplayedSteps allows for a day of seconds, and maxReplayedPoints for 500 alerts that fire all day.
	maxReplayedSteps, maxReplayedPoints = 100_000, 1_000_000
	// pointTime is what the states need for a point at most. The expansion of a template counts as templatePoints.
	pointTime, templatePoints = 10 * time.Microsecond, 20
	// pointBytes is the memory of a point, and seriesBytes that of a series with its alert, without their labels.
	pointBytes, seriesBytes = 16, 400
	// stepsAtOnce is the usual number of steps of one query. A day of minutes takes four queries.
	stepsAtOnce = 361
)

// replay evaluates a rule at each step from first to last. Step n queries the time n * every, counted from 1970.
type replay struct {
	*auditor
	rule        Rule
	expr        syntax.SampleExpr
	every       time.Duration
	first, last int64
	// wanted is what first would be if the replay could afford any number of steps.
	wanted int64
	// results has the result of each query that the states have asked for.
	results map[string]replayed
	// hasValues is set if the rule, or the value that it compares, has had a series at some step.
	hasValues bool
}

// replayed has the result of a query at all steps, or the error that the ruler would get.
type replayed struct {
	// starts has the first step of each part. The newest part comes first.
	starts  []int64
	parts   []engine.Matrix
	failure error
}

func (a *auditor) newReplay(rule Rule, expr syntax.SampleExpr, oldestVisible int64) *replay {
	now, offset := a.interval.End, int64(rule.Options.OffsetOf(&rule.Group))
	rule.Range = cmp.Or(rule.Range, model.Interval{Start: now - int64(ReplayedTime), End: now})
	r := &replay{auditor: a, rule: rule, expr: expr, results: map[string]replayed{}}
	r.every = rule.Options.IntervalOf(&rule.Group)
	// A window that max_query_lookback hides in part would see too few lines. Yet the newest step is always replayed,
	// and so is the last day if the lookback shows a week.
	start, always := rule.Range.Start, r.timeOf(r.stepAt(now-offset)).UnixNano()
	if a.seesWeek() {
		always = now - int64(ReplayedTime)
	}
	for _, agg := range syntax.RangesIn(expr) {
		start = max(start, min(always, max(0, oldestVisible)+int64(agg.Range+agg.Offset)))
	}
	r.wanted, r.last = r.stepAt(start-1)+1, r.stepAt(min(rule.Range.End, now)-offset)
	r.first = max(r.wanted, r.last-maxReplayedSteps+1)
	return r
}

// stepAt returns the last step up to a time in nanoseconds.
func (r *replay) stepAt(ns int64) int64 { return model.FloorDiv(ns, int64(r.every)) }

func (r *replay) timeOf(step int64) time.Time { return time.Unix(0, step*int64(r.every)).UTC() }

// period names the time that is replayed.
func (r *replay) period() string {
	start, end := r.rule.Range.Start, min(r.rule.Range.End, r.interval.End)
	isCut := r.first > r.stepAt(start-1)+1
	if isCut {
		start = min(r.timeOf(r.first).UnixNano(), end-int64(r.every))
	}
	length := roughly(end - start)
	switch {
	case r.interval.End-end > int64(10*time.Minute):
		return fmt.Sprintf("the %s before %s", length, r.when(end))
	case isCut && r.first == r.wanted:
		return visiblePeriod(end - start)
	}
	return "the last " + cmp.Or(map[string]string{"1h": "hour", "1d": "day", "1w": "week"}[length], length)
}

// load runs a query at all steps, and expects so many templates for each point. It begins with the newest steps, and
// moves r.first to where it can afford no more. It leaves over half of the memory and of the time to later work.
func (r *replay) load(ctx context.Context, text string, expr syntax.Expr, templates int) (result replayed) {
	memory, began, allowed := membudget.Of(ctx), time.Now(), time.Hour
	if deadline, ok := ctx.Deadline(); ok {
		allowed = deadline.Sub(began) / 3 // The last query may overrun it.
	}
	pointsLeft := min(maxReplayedPoints, int64(allowed/pointTime)) / int64(1+templatePoints*templates)
	bytesLeft := (memory.Limit() - memory.Held()) / 2

	// The memory of a query grows with its steps times its series, but each query reads a whole window again.
	windowSteps := int64(1)
	for _, agg := range syntax.RangesIn(expr) {
		windowSteps = min(max(windowSteps, int64(agg.Range/r.every)+2), querier.MaxPoints)
	}
	for last, steps := r.last, max(stepsAtOnce, windowSteps); last >= r.first && r.err == nil; {
		first, held := max(r.first, last-steps+1), memory.Held()
		query := engine.Query{Text: text, Expr: expr, Start: r.timeOf(first).UnixNano(), End: r.timeOf(last).UnixNano()}
		value, failure := r.ask(ctx, engine.MetricRequest{Query: query, Step: r.every})
		memory.Give(memory.Held() - held) // The part is charged below, if it is kept.
		if failure != nil {
			return replayed{failure: failure}
		}
		part, _ := value.(engine.Matrix)
		var points, bytes int64
		for i, series := range part {
			part[i].Points = slices.Clone(series.Points) // It may have room for all steps.
			points += int64(len(series.Points))
			bytes += seriesBytes + 2*int64(series.Labels.ByteSize()) + pointBytes*int64(len(series.Points))
		}
		if isTooLarge(r.err) || points > max(0, pointsLeft) || bytes > bytesLeft || memory.Take(bytes) != nil {
			r.err = nil
			if steps = (last - first + 1) / 4; steps < windowSteps {
				r.first = last - steps + 1 // More than one query so short would read each line too often.
			}
			continue
		}
		result.starts, result.parts = append(result.starts, first), append(result.parts, part)
		pointsLeft, bytesLeft, last = pointsLeft-points, bytesLeft-bytes, first-1
		if time.Since(began) > allowed {
			r.first = first
		}
	}
	return result
}

// isTooLarge reports whether a query of fewer steps may succeed.
func isTooLarge(err error) bool {
	return errors.Is(err, engine.ErrMaxMemory) || errors.Is(err, membudget.ErrFull) ||
		errors.Is(err, engine.ErrMaxBytesRead) || errors.Is(err, querier.ErrLimit)
}

// query is the rules.QueryFunc of the replay.
func (r *replay) query(ctx context.Context, text string, ts time.Time) (samples []rules.Sample, _ error) {
	result, ok := r.results[text]
	if !ok {
		expr, err := syntax.Parse(text)
		if err != nil {
			return nil, err
		}
		// A day has more series than any one evaluation. The queries of templates are the caller's own.
		if rules.WantsAllSeries(ctx) {
			ctx = querier.WithInternalQueries(ctx, "")
		}
		result = r.load(ctx, text, expr, r.rule.Group.ValueTemplates())
		r.results[text] = result
	}
	step := min(r.stepAt(ts.UnixNano()), r.last) // The queries of templates have no offset.
	if at := slices.IndexFunc(result.starts, func(start int64) bool { return start <= step }); at >= 0 {
		byTime := func(p engine.Point, millis int64) int { return cmp.Compare(p.T, millis) }
		for _, series := range result.parts[at] {
			if i, ok := slices.BinarySearchFunc(series.Points, r.timeOf(step).UnixMilli(), byTime); ok {
				samples = append(samples, rules.Sample{Labels: series.Labels, Value: series.Points[i].V})
				r.hasValues = true
			}
		}
	}
	return samples, result.failure
}

// extreme returns the highest or the lowest point of an aggregation, or nil if it has no point.
func (r *replay) extreme(op string, of syntax.SampleExpr) (best *engine.Point, failure error) {
	expr := &syntax.VectorAggregation{Op: op, Expr: of}
	result := r.load(r.user, expr.String(), expr, 0)
	for _, series := range slices.Concat(result.parts...) {
		for _, p := range series.Points {
			if math.IsNaN(p.V) || best != nil && p.V == best.V && p.T < best.T {
				continue // Of equal values, the latest is the most useful.
			}
			if best == nil || p.V == best.V || (p.V < best.V) == (op == syntax.OpMin) {
				best = &p
			}
		}
	}
	return best, result.failure
}

// timePart matches a part of a duration that Go has written, such as the 2m of 30h2m0s.
var timePart = regexp.MustCompile(`-?[\d.]+\D+`)

// withUnit writes a value of an expression with its unit, such as 9m 25s or 95 %. A share is rounded to two digits
// unless that could hide how it differs from a limit, or from 100 %.
func withUnit(number string, limit float64, of syntax.Expr) string {
	unit := search.MeasureOf(of).Unit
	if d, err := time.ParseDuration(number + "s"); err == nil && unit == search.UnitSeconds {
		isZero := func(part string) bool { return d != 0 && (part == "0m" || part == "0s") }
		return strings.Join(slices.DeleteFunc(timePart.FindAllString(d.String(), -1), isZero), " ")
	}
	if unit != search.UnitPercent {
		return number
	}
	if v, _ := strconv.ParseFloat(number, 64); v > 0 && v <= 99 && math.Abs(v-limit) >= 1 {
		number = strconv.FormatFloat(v, 'g', 2, 64)
	}
	return number + " %"
}

// run adds how near the rule came to its threshold, and when it would have fired. holdsNow is set if the rule has a
// result at present.
func (r *replay) run(holdsNow bool) (failure error) {
	rule, head := &r.rule.Group.Rules[0], search.FirstCondition(r.expr)
	mayHold := true
	if value, op, limit := comparisonOf(head); op != "" && !syntax.IsScalar(r.expr) {
		word, aggregate := "highest", syntax.OpMax
		if op[0] == '<' || op == "==" {
			word, aggregate = "lowest", syntax.OpMin
		}
		best, err := r.extreme(aggregate, value)
		if rule.Record == "" && errors.Is(err, engine.ErrPipeline) { // An alerting rule skips such lines.
			failure = err
			value, _, _ = comparisonOf(search.FirstCondition(rules.SkippingErrors(rule.Expr).(syntax.SampleExpr)))
			best, err = r.extreme(aggregate, value)
		}
		if err != nil {
			return err
		}
		condition := fmt.Sprintf("The threshold is %s %s.", op, withUnit(decimal(limit), limit, value))
		if best != nil {
			extreme := withUnit(fmt.Sprintf("%.6g", best.V), limit, value)
			r.fact("The %s value in %s was %s, at %s. %s", word, r.period(), extreme, r.when(best.T*1e6), condition)
		} else if r.first <= r.last {
			r.fact("It had no value in %s. %s", r.period(), condition)
		}
		r.hasValues = best != nil && head == r.expr
		// Without other conditions, a rule that stays clear of its threshold has no series. NaN passes only !=.
		mayHold = head != r.expr || op == "!=" || best != nil && (op == "==" || holdsFor(best.V, op, limit))
	}
	for _, agg := range syntax.RangesIn(r.expr) {
		if agg.Range < r.every {
			r.fact("Its window of %s is shorter than its interval of %s, so the lines in between were not seen.",
				prommodel.Duration(agg.Range), prommodel.Duration(r.every))
		}
	}
	if rule.Record != "" {
		return r.countSeries()
	}

	var fired rules.Firings
	var err error
	// The states begin again if one of their queries has shortened the range. The values are kept.
	for began := r.first - 1; mayHold && began != r.first; {
		began = r.first
		offset := r.rule.Options.OffsetOf(&r.rule.Group)
		start, end := r.timeOf(r.first).Add(offset), r.timeOf(r.last).Add(offset)
		fired, err = rules.Replay(r.user, r.rule.Group, r.rule.Options, start, end, r.query)
		r.err = cmp.Or(r.err, r.user.Err())
	}
	fatal := r.results[rule.Expr].failure
	if r.err == nil && (fatal == nil || errors.Is(fatal, engine.ErrPipeline)) {
		r.report(fired, holdsNow)
	}
	return cmp.Or(failure, fatal, err)
}

// report says how often an alerting rule would have fired.
func (r *replay) report(fired rules.Firings, holdsNow bool) {
	start := r.timeOf(r.first)
	if r.first > r.last {
		r.out.Summary = "It has no evaluation in that time, or too many series to replay one."
		return
	}
	if time.Duration(r.rule.Group.Rules[0].For) > r.timeOf(r.last).Sub(start) {
		r.out.Summary = "Its for is longer than " + r.period() + ", so the replay cannot tell whether it would fire."
		return
	}
	r.out.Firings = append(r.out.Firings, fired.Listed...)
	r.out.Replayed = &Replayed{Since: start, Count: fired.Count}
	r.out.Summary = fmt.Sprintf("It would not have fired in %s.", r.period())
	if fired.Count > 0 {
		times := "once in " + r.period() + ","
		if fired.Count > 1 {
			times = english.Plural(fired.Count, "time") + " in " + r.period() + ", last"
		}
		newest := fired.Listed[len(fired.Listed)-1].From
		r.out.Summary = fmt.Sprintf("It would have fired %s at %s.", times, r.when(newest.UnixNano()))
	}
	if fired.StillFiring > 0 {
		r.out.Summary += fmt.Sprintf(" It is still firing, with %s.", english.Plural(fired.StillFiring, "alert"))
	} else if holdsNow { // An incident may have begun after the last step.
		r.out.Summary += " Its condition holds now."
	}
	if r.first > r.wanted {
		r.out.Summary += " Only the time since " + r.when(start.UnixNano()) + " was replayed: more would cost too much."
	}
	if fired.Count > len(fired.Listed) {
		r.fact("Only %d of %d firings are listed: the newest, and those still firing.", len(fired.Listed), fired.Count)
	}
}

// countSeries adds the highest number of series of a recording rule, and tries the rule at that time.
func (r *replay) countSeries() error {
	if syntax.IsScalar(r.expr) {
		return nil
	}
	most, failure := r.extreme(syntax.OpCount, r.expr)
	if most != nil {
		r.hasValues = true
		_, failure = r.evaluate(r.rule.Group.Rules[0].Expr, r.expr, most.T*1e6)
		r.fact("Its result had up to %s series in %s, at %s.", decimal(most.V), r.period(), r.when(most.T*1e6))
	} else if failure == nil && r.first <= r.last {
		r.fact("Its result was empty throughout %s.", r.period())
	}
	return failure
}
