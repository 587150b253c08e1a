package rules

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/pipeline"
	"logstore/pkg/logql/syntax"
)

// A metric query fails on a line that it cannot parse. An alerting rule is then evaluated without such lines. Only its
// text changes, so caches and members of other releases need to know nothing of that.
//
// Skipping lines can itself fire a rule: absent_over_time, a count below a threshold, or the right side of unless
// would report that a service is silent while it prints stack traces. So an alert begins to wait or to fire only if the
// rule also returns it when these lines are counted. Otherwise it stays as it is: a stack trace is no sign of recovery.

// queryAlerts runs the query of an alerting rule. firing has the series of its firing alerts.
func (st *ruleState) queryAlerts(
	ctx context.Context, query QueryFunc, at time.Time, firing seriesSet,
) (alertResult, error) {
	res := alertResult{expr: st.expr}
	ask := func(text string) ([]Sample, error) {
		samples, err := query(withAllSeries(ctx), text, at)
		if incomplete, ok := errors.AsType[*IncompleteError](err); ok {
			res.lacksData = true
			res.warn(incomplete.Warnings...)
			return samples, nil
		}
		return samples, err
	}
	var cause error
	if res.samples, cause = ask(st.rule.Expr); !errors.Is(cause, engine.ErrPipeline) || st.expr == nil {
		return res, cause
	}

	if st.readings == nil {
		st.readings = readingsOf(st.rule.Expr)
	}
	skipping, counting := st.readings.skipping, st.readings.counting
	if skipping == st.query {
		return res, cause
	}
	var err error
	if res.samples, err = ask(skipping); err != nil {
		return res, cause // Its cure also spares the further queries.
	}
	isNew := func(s Sample) bool { return !firing.has(s) }
	if slices.ContainsFunc(res.samples, isNew) && counting != skipping {
		counted, err := ask(counting)
		if err != nil {
			return res, cause
		}
		confirmed := make(seriesSet, len(counted))
		for _, s := range counted {
			confirmed.add(s.Labels)
		}
		res.unconfirmed = seriesSet{}
		for _, s := range res.samples {
			if isNew(s) && !confirmed.has(s) {
				res.unconfirmed.add(s.Labels)
			}
		}
		res.samples = slices.DeleteFunc(res.samples, res.unconfirmed.has)
	}
	res.expr = st.readings.expr
	res.skipsLines = true
	res.warn("lines that cannot be parsed were skipped: " + withoutValues(cause))
	return res, nil
}

// SkippingErrors returns the version of a valid expression that skips the lines on which it fails.
func SkippingErrors(text string) syntax.Expr {
	skipping, _ := syntax.Parse(text)
	for _, r := range failingRanges(skipping) {
		skipErrors(r)
	}
	return skipping
}

// readings are two versions of an expression: one skips the lines on which it fails, and one counts them.
type readings struct {
	skipping, counting string
	// expr is the version that skips them.
	expr syntax.Expr
}

func readingsOf(text string) *readings {
	skipping := SkippingErrors(text)
	counting, _ := syntax.Parse(text)
	syntax.Walk(counting, func(e syntax.Expr) {
		// A long stack trace must neither dilute the share of errors, nor push a series out of a ranking.
		if ratio, ok := e.(*syntax.BinaryExpr); ok && isRatio(ratio) && skipsAlike(ratio) {
			for _, r := range failingRanges(ratio) {
				skipErrors(r)
			}
		}
		if top, ok := e.(*syntax.VectorAggregation); ok && (top.Op == syntax.OpTopK || top.Op == syntax.OpApproxTopK) {
			*top = syntax.VectorAggregation{Op: syntax.OpSortDesc, Expr: top.Expr}
		}
	})
	for _, r := range failingRanges(counting) {
		countErrors(r)
	}
	return &readings{skipping: skipping.String(), counting: counting.String(), expr: skipping}
}

// skipErrors makes an aggregation skip the lines on which it fails.
func skipErrors(r *syntax.RangeAggregation) {
	noError := equals(errorLabel, "")
	if r.Unwrap != nil && r.Unwrap.Conversion != syntax.ConversionHash {
		r.Unwrap.Filters = append(r.Unwrap.Filters, noError)
	} else if pipeline.MayLeaveErrors(r.Query.Stages) {
		r.Query.Stages = append(r.Query.Stages, &syntax.LabelFilterStage{Filter: noError})
	}
}

// countErrors makes an aggregation count the lines on which it fails. It still skips a value that is not a number,
// unless only the presence of values matters.
func countErrors(r *syntax.RangeAggregation) {
	if u := r.Unwrap; u != nil && r.Properties().Absence {
		present := &syntax.StringFilter{Matcher: labels.MustNewMatcher(labels.MatchNotEqual, u.Label, "")}
		r.Query.Stages = append(r.Query.Stages, &syntax.LabelFilterStage{Filter: present})
		r.Unwrap = nil
	}
	if r.Unwrap == nil {
		r.Query = engine.DropErrors(r.Query)
	} else {
		skipErrors(r)
	}
}

// isRatio reports whether an operation divides one aggregation by another, or compares them as a > 0.5 * b does.
func isRatio(e *syntax.BinaryExpr) bool {
	if syntax.IsScalar(e.Left) || syntax.IsScalar(e.Right) {
		return false
	}
	return e.Op == "/" || (syntax.IsComparison(e.Op) && isProportional(e.Left) && isProportional(e.Right))
}

// isProportional reports whether an expression has no function, and uses numbers only as factors.
func isProportional(expr syntax.Expr) bool {
	proportional := true
	syntax.Walk(expr, func(e syntax.Expr) {
		if _, ok := e.(*syntax.Call); ok {
			proportional = false
		}
		if b, ok := e.(*syntax.BinaryExpr); ok && b.Op != "*" && b.Op != "/" {
			proportional = proportional && !syntax.IsScalar(b.Left) && !syntax.IsScalar(b.Right)
		}
	})
	return proportional
}

// skipsAlike reports whether all aggregations of an expression parse the same streams over the same window.
func skipsAlike(expr syntax.Expr) bool {
	alike := true
	inputs := map[string]bool{}
	syntax.Walk(expr, func(e syntax.Expr) {
		if r, ok := e.(*syntax.RangeAggregation); ok {
			alike = alike && pipeline.MayLeaveErrors(r.Query.Stages)
			inputs[fmt.Sprint(r.Query.Matchers, r.Range, r.Offset)] = true
		}
	})
	return alike && len(inputs) == 1
}

// failingRanges returns the range aggregations of an expression, except those that count errors on purpose.
func failingRanges(expr syntax.Expr) (ranges []*syntax.RangeAggregation) {
	byError := func(g *syntax.Grouping) bool {
		return g != nil && !g.Without && slices.ContainsFunc(g.Labels, pipeline.IsErrorLabel)
	}
	groupedByError := map[syntax.Expr]bool{}
	syntax.Walk(expr, func(e syntax.Expr) {
		switch e := e.(type) {
		case *syntax.VectorAggregation:
			groupedByError[e.Expr] = byError(e.Grouping)
		case *syntax.RangeAggregation:
			if !groupedByError[e] && !byError(e.Grouping) && !slices.ContainsFunc(filtersOf(e), selectsErrors) {
				ranges = append(ranges, e)
			}
		}
	})
	return ranges
}

// filtersOf returns the label filters of an aggregation.
func filtersOf(r *syntax.RangeAggregation) (filters []syntax.LabelFilter) {
	for _, stage := range r.Query.Stages {
		if s, ok := stage.(*syntax.LabelFilterStage); ok {
			filters = append(filters, s.Filter)
		}
	}
	if r.Unwrap != nil {
		filters = append(filters, r.Unwrap.Filters...)
	}
	return filters
}

// selectsErrors reports whether a filter asks for lines with errors, as __error__!="" does.
func selectsErrors(f syntax.LabelFilter) bool {
	switch f := f.(type) {
	case *syntax.StringFilter:
		return pipeline.IsErrorLabel(f.Matcher.Name) && !f.Matcher.Matches("")
	case *syntax.AndFilter:
		return selectsErrors(f.Left) || selectsErrors(f.Right)
	case *syntax.OrFilter:
		return selectsErrors(f.Left) || selectsErrors(f.Right)
	}
	return false
}
