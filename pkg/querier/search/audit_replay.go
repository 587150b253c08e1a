package search

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"logstore/internal/english"
	"logstore/internal/membudget"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/querier"
	"logstore/pkg/ruler/rules"
)

// This file has the part of an audit that evaluates the rule over the last day. Range queries supply the values, and
// the ruler's own states decide when an alert fires.

const (
	// maxFirings is the most firings that an audit lists.
	maxFirings = 1000
	// maxReplayedPoints bounds the time and memory of a replay. It allows for 500 alerts that fire all day.
	maxReplayedPoints = 1_000_000
	// templatePoints is the number of points that take as long as the expansion of a template.
	templatePoints = 20
	// longStep is the step from which a replay ends now, and not at a multiple of the step.
	longStep = 2 * time.Hour
	// leastWindowStep is the shortest step at which the lines between the windows of a rule are read.
	leastWindowStep = 10 * time.Second
	// stepsAtOnce is the number of steps of one query. A day of minutes takes four queries.
	stepsAtOnce = 361
)

// replay evaluates a rule at each step from start to end. These are the times of its queries, without its offset.
type replay struct {
	*auditor
	rule       AuditedRule
	text       string
	start, end time.Time
	step       time.Duration
	// day names the time that is replayed.
	day string
	// results has the result of each query at all steps.
	results map[string]replayed
	// hasSamples is set if the rule has had a result at some step.
	hasSamples bool
	// skipped is the failure of the lines that were left out of a value.
	skipped error
}

type replayed struct {
	samples map[int64][]rules.Sample
	failure error
}

var errTooManyPoints = errors.New("too many samples")

// replayDay runs the replay at the rule's interval, or at a longer step if its results are too large for that.
func (a *auditor) replayDay(rule AuditedRule, expr syntax.SampleExpr) (hasValues bool, failure error) {
	interval := rule.Options.IntervalOf(&rule.Group)
	const leastStep = replayedTime / querier.MaxPoints
	longestStep := shortestWindow(expr) // Longer steps would pass over the very incident that is too large.
	facts, earlier := len(a.out.Facts), a.err
	user := a.user
	step := interval * (leastStep/interval + 1)
	for ; ; step = min(5*step, longestStep) {
		if step != interval {
			a.fact("A day has too many samples, so the rule was replayed every %s instead of every %s.", step, interval)
		}
		ctx, release := membudget.Apart(user) // The results of a failed attempt must leave room for the next.
		a.user = ctx
		var err error
		hasValues, err = a.newReplay(rule, expr, step).run(expr)
		failure = cmp.Or(failure, err)
		a.user = user
		release()
		if earlier != nil || !isTooLarge(a.err) || step >= longestStep {
			break
		}
		a.out.Facts = a.out.Facts[:facts]
		a.err = nil
	}
	if errors.Is(a.err, errTooManyPoints) {
		a.out.Summary = "Its condition held for too many series to replay them."
		a.err = nil
		if failure == nil { // So many series may well exceed their limit.
			failure = a.newReplay(rule, expr, step).countSeries(expr)
		}
		return true, failure
	}
	return hasValues, failure
}

func isTooLarge(err error) bool {
	return errors.Is(err, engine.ErrMaxMemory) || errors.Is(err, membudget.ErrFull) || errors.Is(err, errTooManyPoints)
}

func shortestWindow(expr syntax.SampleExpr) time.Duration {
	window := replayedTime
	for _, r := range rangesIn(expr) {
		window = min(window, r.Range)
	}
	return window
}

// coveringStep returns the step at which an audit reads all lines of a rule.
func coveringStep(expr syntax.SampleExpr) time.Duration {
	return min(auditStep, max(shortestWindow(expr), leastWindowStep))
}

// stepAtOrBefore returns the last step up to a time in nanoseconds. The querier counts the steps from 1970.
func stepAtOrBefore(ns int64, step time.Duration) time.Time {
	return time.Unix(0, ns-ns%int64(step)).UTC()
}

// finer returns a replay with shorter steps, whose windows cover the day, or else r. The ruler's windows lie elsewhere
// in each interval, so it may meet what those of r divide or leave out.
func (r *replay) finer(expr syntax.SampleExpr) *replay {
	if step := coveringStep(expr); step < r.step && !syntax.IsScalar(expr) {
		return r.newReplay(r.rule, expr, step)
	}
	return r
}

func (a *auditor) newReplay(rule AuditedRule, expr syntax.SampleExpr, step time.Duration) *replay {
	// A window that max_query_lookback hides in part would see too few lines, and so would a step in the future.
	earliest := a.interval.End - int64(replayedTime)
	if !a.seesWeek() {
		for _, r := range rangesIn(expr) {
			earliest = max(earliest, a.interval.Start+int64(r.Range+r.Offset))
		}
	}
	day := "the last day"
	if length := a.interval.End - earliest; length < int64(replayedTime-time.Minute) {
		day = visiblePeriod(max(length, int64(step)))
	}
	latest := a.interval.End - int64(rule.Options.OffsetOf(&rule.Group))
	end := stepAtOrBefore(latest, step)
	if step >= longStep { // The ruler may run it at any minute, and the last multiple may be most of a day ago.
		end = time.Unix(0, latest).UTC().Truncate(time.Millisecond)
		earliest -= int64(time.Millisecond)
	}
	return &replay{
		auditor: a,
		rule:    rule,
		text:    rule.Group.Rules[0].Expr,
		start:   end.Add(-max(0, end.Sub(time.Unix(0, earliest))).Truncate(step)),
		end:     end,
		step:    step,
		day:     day,
		results: map[string]replayed{},
	}
}

// matrix runs a query at all steps, and expects so many templates for each point. A series may be in it several times.
func (r *replay) matrix(
	ctx context.Context, text string, expr syntax.Expr, templates int,
) (all engine.Matrix, failure error) {
	// The memory of a query grows with its steps times its series, but each query reads a whole window again.
	length := stepsAtOnce * min(r.step, replayedTime)
	for _, agg := range rangesIn(expr) {
		length = max(length, agg.Range)
	}
	length = max(r.step, length.Truncate(r.step))
	isInstant := r.step >= longStep // A range query would be moved to the multiples of its step.
	if isInstant {
		length = r.step
	}
	points := 0
	for from := r.start; !from.After(r.end); from = from.Add(length) {
		to := min(from.Add(length-r.step).UnixNano(), r.end.UnixNano())
		query := engine.Query{Text: text, Expr: expr, Start: from.UnixNano(), End: to}
		value, failure := r.ask(ctx, engine.MetricRequest{Query: query, Step: r.step, Instant: isInstant})
		if failure != nil {
			return nil, failure
		}
		matrix, _ := value.(engine.Matrix)
		if vector, ok := value.(engine.Vector); ok {
			matrix = engine.Matrix(vector)
		}
		for _, series := range matrix {
			points += len(series.Points)
		}
		if points*(1+templatePoints*templates) > maxReplayedPoints {
			r.err = cmp.Or(r.err, errTooManyPoints)
			return nil, nil
		}
		all = append(all, matrix...)
	}
	return all, nil
}

// extreme returns the highest or the lowest point of an aggregation, or nil if it has no point.
func (r *replay) extreme(op string, of syntax.SampleExpr) (best *engine.Point, failure error) {
	expr := &syntax.VectorAggregation{Op: op, Expr: of}
	matrix, failure := r.matrix(r.user, expr.String(), expr, 0)
	for _, series := range matrix {
		for _, p := range series.Points {
			// Of equal values, the latest is the most useful.
			if !math.IsNaN(p.V) && (best == nil || p.V == best.V || (p.V < best.V) == (op == syntax.OpMin)) {
				best = &p
			}
		}
	}
	return best, failure
}

// extremeOf is extreme for a part of the rule. Like the ruler, it skips the lines on which an alert fails.
func (r *replay) extremeOf(
	op string, part func(syntax.SampleExpr) syntax.SampleExpr, expr syntax.SampleExpr,
) (best *engine.Point, failure error) {
	best, failure = r.extreme(op, part(expr))
	if !r.isAlert() || !errors.Is(failure, engine.ErrPipeline) {
		return best, failure
	}
	r.skipped = failure
	return r.extreme(op, part(rules.SkippingErrors(r.text).(syntax.SampleExpr)))
}

func (r *replay) isAlert() bool { return r.rule.Group.Rules[0].Record == "" }

func firstCondition(expr syntax.SampleExpr) syntax.SampleExpr {
	return chain(chain(expr, "unless")[0], "and")[0]
}

// comparedValue returns what the first condition of a rule compares with its threshold.
func comparedValue(expr syntax.SampleExpr) syntax.SampleExpr {
	value, _, _ := comparisonOf(firstCondition(expr))
	return value
}

// run adds how near the rule came to its threshold, and when it would have fired.
func (r *replay) run(expr syntax.SampleExpr) (hasValues bool, failure error) {
	head := firstCondition(expr)
	fine := r.finer(expr)
	mayHold := true
	if _, op, limit := comparisonOf(head); op != "" && !syntax.IsScalar(expr) {
		word, aggregate := "highest", syntax.OpMax
		if op[0] == '<' || op == "==" {
			word, aggregate = "lowest", syntax.OpMin
		}
		best, err := fine.extremeOf(aggregate, comparedValue, expr)
		if err != nil {
			return false, err
		}
		condition := fmt.Sprintf("The threshold is %s %s.", op, decimal(limit))
		if hasValues = best != nil; hasValues {
			r.fact("The %s value in %s was %.6g, at %s. %s", word, r.day, best.V, r.when(best.T*1e6), condition)
		} else {
			r.fact("It had no value in %s. %s", r.day, condition)
		}
		// Without other conditions, a rule that stays clear of its threshold has no series. NaN passes only !=.
		mayHold = head != expr || op == "!=" || hasValues && (op == "==" || holdsFor(best.V, op, limit))
	}

	if mayHold && !syntax.IsScalar(expr) && (fine != r || !r.isAlert()) {
		failure = fine.countSeries(expr)
	}
	if r.isAlert() {
		var fired []rules.FiredAlert
		var err error
		if hasOwnSteps := r.step%fine.step != 0 || r.step >= longStep; mayHold || hasOwnSteps {
			offset := r.rule.Options.OffsetOf(&r.rule.Group)
			start, end := r.start.Add(offset), r.end.Add(offset)
			fired, err = rules.Replay(r.user, r.rule.Group, r.rule.Options, start, end, r.step, r.query)
			r.err = cmp.Or(r.err, r.user.Err())
			err = cmp.Or(r.results[r.text].failure, err)
		}
		if r.err == nil && (err == nil || r.hasSamples || fine.hasSamples || errors.Is(err, engine.ErrPipeline)) {
			hasGaps := fine != r && shortestWindow(expr) < r.step
			heldUnseen := fine.hasSamples && !r.hasSamples
			r.report(fired, heldUnseen || hasGaps && r.hasSamples)
		}
		failure = cmp.Or(err, failure)
	}
	if failure = cmp.Or(fine.skipped, failure); failure == nil && r.err == nil {
		failure = fine.earlierFailure(expr)
	}
	return r.hasSamples || fine.hasSamples || hasValues && head == expr, failure
}

// earlierFailure looks for a failure at the steps that r omits because some of their windows are partly hidden. A step
// without any whole window has no line that the next one lacks, and its low counts could make every series fire.
func (r *replay) earlierFailure(expr syntax.SampleExpr) error {
	firstWhole := r.interval.End
	for _, agg := range rangesIn(expr) {
		needed := agg.Range
		if functionOf(agg) == searchexpr.LastSeen {
			needed = 0 // The time of the last line does not depend on older ones.
		}
		firstWhole = min(firstWhole, r.interval.Start+int64(needed+agg.Offset))
	}
	earliest := max(firstWhole, r.interval.End-int64(replayedTime))
	omitted := *r
	// Shorter steps would take more memory, and more often meet a running job whose last success is hidden.
	omitted.step = coveringStep(expr)
	omitted.start = stepAtOrBefore(earliest-1, omitted.step).Add(omitted.step)
	omitted.end = stepAtOrBefore(r.start.UnixNano()-1, omitted.step)
	_, failure := omitted.mostSeries(expr)
	if isTooLarge(r.err) { // Another attempt would take the same steps here.
		r.err = nil
		r.fact("Earlier steps need too much memory, so they were not checked for failures.")
	}
	return cmp.Or(omitted.skipped, failure)
}

// query is the rules.QueryFunc of the replay.
func (r *replay) query(ctx context.Context, text string, ts time.Time) ([]rules.Sample, error) {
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
		matrix, failure := r.matrix(ctx, text, expr, r.rule.Group.ValueTemplates())
		result = replayed{samples: map[int64][]rules.Sample{}, failure: failure}
		for _, series := range matrix {
			for _, p := range series.Points {
				result.samples[p.T] = append(result.samples[p.T], rules.Sample{Labels: series.Labels, Value: p.V})
			}
		}
		r.results[text] = result
		r.hasSamples = r.hasSamples || len(matrix) > 0
	}
	at := r.start.Add(min(ts.Sub(r.start), r.end.Sub(r.start)).Truncate(r.step))
	return slices.Clone(result.samples[at.UnixMilli()]), result.failure
}

// report says how often the rule would have fired. mayHaveMissed is set if a condition that held was not followed
// closely enough.
func (r *replay) report(fired []rules.FiredAlert, mayHaveMissed bool) {
	if time.Duration(r.rule.Group.Rules[0].For) > r.end.Sub(r.start) {
		r.out.Summary = "Its for is longer than " + r.day + ", so the replay cannot tell whether it would fire."
		return
	}
	isCoarse := r.step > r.rule.Options.IntervalOf(&r.rule.Group) || r.step >= replayedTime
	if len(fired) == 0 && (mayHaveMissed || r.hasSamples && isCoarse) {
		r.out.Summary = fmt.Sprintf("Its condition held in %s, but the steps are too long to tell for how long.", r.day)
		return
	}
	if len(fired) == 0 {
		r.out.Summary = fmt.Sprintf("It would not have fired in %s.", r.day)
		return
	}
	times := "once in " + r.day + ","
	if len(fired) > 1 {
		times = english.Plural(len(fired), "time") + " in " + r.day + ", last"
	}
	r.out.Summary = fmt.Sprintf("It would have fired %s at %s.", times, r.when(fired[len(fired)-1].From.UnixNano()))
	r.out.Firings = fired[max(0, len(fired)-maxFirings):]
	if len(fired) > maxFirings {
		r.fact("Only the last %d of %d firings are listed.", maxFirings, len(fired))
	}
}

// mostSeries returns when the rule had the most series, and evaluates it at that time.
func (r *replay) mostSeries(expr syntax.SampleExpr) (most *engine.Point, failure error) {
	most, failure = r.extremeOf(syntax.OpCount, func(all syntax.SampleExpr) syntax.SampleExpr { return all }, expr)
	if most != nil {
		_, failure = r.evaluate(r.text, expr, most.T*1e6)
	}
	return most, failure
}

// countSeries notes whether the rule had any series. For a recording rule it adds their highest number.
func (r *replay) countSeries(expr syntax.SampleExpr) error {
	most, failure := r.mostSeries(expr)
	r.hasSamples = most != nil
	switch {
	case r.isAlert():
	case r.hasSamples:
		r.fact("Its result had up to %s series in %s, at %s.", decimal(most.V), r.day, r.when(most.T*1e6))
	case failure == nil:
		r.fact("Its result was empty throughout %s.", r.day)
	}
	return failure
}
