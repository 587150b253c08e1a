package engine

import (
	"slices"
	"time"

	"logstore/pkg/logql/pipeline"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// DropErrors returns a query that lists the same lines without their errors. A log query lists a line on which a parser
// or a comparison has failed, whereas a metric query fails on it. A query that cannot leave an error is returned as it
// is, so that it keeps its text and its shortcuts.
func DropErrors(query *syntax.LogQuery) *syntax.LogQuery {
	drop := &syntax.Drop{Items: []syntax.LabelItem{{Name: "__error__"}, {Name: "__error_details__"}}}
	if !pipeline.MayLeaveErrors(query.Stages) {
		return query
	}
	return &syntax.LogQuery{Matchers: query.Matchers, Stages: append(slices.Clip(query.Stages), drop)}
}

// CountLines returns the metric query that counts exactly the lines that a log query lists, by some labels.
func CountLines(query *syntax.LogQuery, window time.Duration, by ...string) syntax.SampleExpr {
	return sumOverLines(syntax.OpCountOverTime, query, window, by)
}

// CountBytes is like CountLines, but adds up the lengths of the lines.
func CountBytes(query *syntax.LogQuery, window time.Duration, by ...string) syntax.SampleExpr {
	return sumOverLines(syntax.OpBytesOverTime, query, window, by)
}

func sumOverLines(op string, query *syntax.LogQuery, window time.Duration, by []string) syntax.SampleExpr {
	lines := &syntax.RangeAggregation{Op: op, Query: DropErrors(query), Range: window}
	sum := &syntax.VectorAggregation{Op: syntax.OpSum, Expr: lines}
	if len(by) > 0 {
		sum.Grouping = &syntax.Grouping{Labels: by}
	}
	return sum
}

// CountRequest returns the request for CountLines in a time range, which must not be empty. Its result is a Vector.
func CountRequest(query *syntax.LogQuery, within model.Interval, by ...string) MetricRequest {
	return InstantOver(CountLines(query, time.Duration(within.End-within.Start), by...), within)
}

// InstantOver returns the instant query in which a window of a time range's length covers exactly that range.
func InstantOver(expr syntax.SampleExpr, within model.Interval) MetricRequest {
	last := within.End - 1 // A window includes its end, but not its start.
	return MetricRequest{Query: Query{Text: expr.String(), Expr: expr, Start: last, End: last}, Instant: true}
}
