package engine

import (
	"cmp"
	"fmt"
	"slices"

	"logstore/pkg/logql/pipeline"
	"logstore/pkg/logql/syntax"
)

// Only this file decides on aggregation pushdown, at two levels:
//
//   - Subexprs: which parts of a metric query are evaluated for each shard of the streams, or each slice of the window, on
//     any member.
//   - pushdownOf: which vector aggregations are computed while a range aggregation reads its entries.

// placement says how a scan takes over the work of the vector aggregation around its range aggregation.
type placement uint8

const (
	// afterScan: it does not. The scan yields the series of the range aggregation.
	afterScan placement = iota
	// summedInScan: the scan adds up the samples of each group, see sumInScan.
	summedInScan
	// mergedInScan: the scan treats each group as one series, on which the vector aggregation then runs.
	mergedInScan
	// nestedInScan: the scan computes both aggregations, and tells the series apart by their IDs (nested.go).
	nestedInScan
	// placements is the number of placements.
	placements
)

// pushdown is what a scan takes over from the vector aggregation around its range aggregation.
type pushdown struct {
	placement placement
	group     *syntax.Grouping
	// outer is the operator of a nested vector aggregation.
	outer string
	// around is the node of the vector aggregation.
	around syntax.SampleExpr
}

// final reports whether the scan yields the result of the vector aggregation.
func (p *pushdown) final() bool { return p.placement == summedInScan || p.placement == nestedInScan }

// pushdownOf decides on a vector aggregation. counted is set if it is the operand of a count, which only asks whether
// a group has a value.
func pushdownOf(e *syntax.VectorAggregation, counted bool) pushdown {
	group := cmp.Or(e.Grouping, &syntax.Grouping{})
	if _, ok := sumInScan(e); ok {
		return pushdown{placement: summedInScan, group: group}
	}
	inner, ok := e.Expr.(*syntax.RangeAggregation)
	if !ok || !allowsPushdown(inner) || vectorAccumulators[e.Op] == nil {
		return pushdown{}
	}
	if inner.Unwrap != nil && !group.Without {
		// The series of the range aggregation do not have the label that is unwrapped.
		unwrapped := func(name string) bool { return name == inner.Unwrap.Label }
		group = &syntax.Grouping{Labels: slices.DeleteFunc(slices.Clone(group.Labels), unwrapped)}
	}

	// A range aggregation that groups by errors would handle them.
	byErrors := !group.Without && slices.ContainsFunc(group.Labels, pipeline.IsErrorLabel)
	op := inner.Properties()
	presenceSuffices := counted && op.KeepsSeries()
	// A maximum of maxima, or a minimum of minima. Both levels pass over NaN.
	sameExtreme := e.Op == op.MergedBy()
	if !byErrors && (presenceSuffices || sameExtreme) {
		return pushdown{placement: mergedInScan, group: group}
	}
	// Statistics and columns may answer other range aggregations, whose series are mostly those of their streams.
	readsLines := inner.Unwrap != nil || slices.ContainsFunc(inner.Query.Stages, syntax.Parses)
	if readsLines && !group.Without {
		return pushdown{placement: nestedInScan, group: group, outer: e.Op}
	}
	return pushdown{}
}

// allowsPushdown reports whether the vector aggregation around a range aggregation may be pushed down at all.
func allowsPushdown(e *syntax.RangeAggregation) bool {
	return e.Grouping == nil && e.Properties().Pushdown
}

// Subexpr is a part of a metric query that is evaluated for parts of the streams, or of the window, on its own. Their results
// are combined, and the rest of the query is evaluated over them.
type Subexpr struct {
	// Expr is what is evaluated, and At the node of the query whose value it is.
	Expr, At syntax.SampleExpr
	// Combine selects how values of equal labels and time are combined.
	Combine Combination
	// Per is what combined values are divided by: parts of a rate are counts, whose sum is exact.
	Per float64
	// Window is the range aggregation of Expr if the parts may be parts of its window, too.
	Window *syntax.RangeAggregation
	// WholeSeries, if it is set, is a query none of whose series may have entries in two parts. Dividing the streams
	// does not ensure that: a name may be a label of one stream, and structured metadata in another.
	WholeSeries *syntax.LogQuery
}

// Combination is a way to combine the values of parts.
type Combination uint8

// The ways to combine values.
const (
	// CombineNone: the subexpression must be evaluated as a whole.
	CombineNone Combination = iota
	// CombineAppend: no two parts have the same series.
	CombineAppend
	CombineSum
	CombineMin
	CombineMax
	// CombineAverage: the parts are run with MetricRequest.Counts.
	CombineAverage
)

// Subexprs splits a query into subexpressions. Literals have no subexpression; every range aggregation is in just one.
func Subexprs(expr syntax.SampleExpr) []Subexpr {
	switch e := expr.(type) {
	case *syntax.RangeAggregation:
		return []Subexpr{rangeSubexpr(e)}
	case *syntax.VectorAggregation:
		return vectorSubexprs(e)
	case *syntax.LabelReplace:
		return Subexprs(e.Expr)
	case *syntax.BinaryExpr:
		return append(Subexprs(e.Left), Subexprs(e.Right)...)
	case *syntax.Call:
		var all []Subexpr
		for _, arg := range e.Args {
			all = append(all, Subexprs(arg)...)
		}
		return all
	case *syntax.Literal, nil:
		return nil
	}
	panic(fmt.Sprintf("BUG: cannot split %T", expr))
}

// rangeSubexpr is the subexpression of a range aggregation that stands alone.
func rangeSubexpr(e *syntax.RangeAggregation) Subexpr {
	if counted, per, ok := addends(e); ok {
		return Subexpr{Expr: counted, At: e, Combine: CombineSum, Per: per, Window: counted}
	}
	switch e.Properties().Parts {
	case syntax.PartsMin:
		return Subexpr{Expr: e, At: e, Combine: CombineMin, Per: 1, Window: sliceable(e, e.Grouping)}
	case syntax.PartsMax:
		return Subexpr{Expr: e, At: e, Combine: CombineMax, Per: 1, Window: sliceable(e, e.Grouping)}
	case syntax.PartsAverage:
		return Subexpr{Expr: e, At: e, Combine: CombineAverage, Per: 1}
	}
	return Subexpr{Expr: e, At: e, Combine: CombineNone, Per: 1}
}

// addends returns the aggregation whose values, added up over streams and parts of the window and divided by per, are
// those of e.
func addends(e *syntax.RangeAggregation) (counted *syntax.RangeAggregation, per float64, ok bool) {
	op, c := e.Properties(), *e
	switch {
	case op.Parts != syntax.PartsSum:
		return nil, 0, false
	case !op.PerSecond:
		return &c, 1, true
	case op.LineLength:
		c.Op = syntax.OpBytesOverTime
	case e.Unwrap != nil:
		c.Op = syntax.OpSumOverTime
	default:
		c.Op = syntax.OpCountOverTime
	}
	return &c, e.Range.Seconds(), true
}

// sumInScan reports whether a vector aggregation is a sum whose range aggregation adds up the series while it reads. As in
// Loki, such a sum may group by the label that is unwrapped, which the series of other aggregations do not have.
func sumInScan(e *syntax.VectorAggregation) (inner *syntax.RangeAggregation, ok bool) {
	inner, ok = e.Expr.(*syntax.RangeAggregation)
	return inner, ok && e.Op == syntax.OpSum && allowsPushdown(inner) && inner.Properties().Parts == syntax.PartsSum
}

// vectorSubexprs are the subexpressions of sum, topk and the like.
func vectorSubexprs(e *syntax.VectorAggregation) []Subexpr {
	if inner, ok := sumInScan(e); ok {
		counted, per, _ := addends(inner)
		sum := *e
		sum.Expr = counted
		return []Subexpr{{Expr: &sum, At: e, Combine: CombineSum, Per: per, Window: counted}}
	}
	inner := keepingStreamLabels(e.Expr)
	if inner == nil {
		return spanningSubexprs(e)
	}
	reduced := Subexpr{Expr: e, At: e, Per: 1, WholeSeries: inner.Query}
	switch e.Op {
	case syntax.OpSum, syntax.OpCount:
		reduced.Combine = CombineSum
	case syntax.OpMin:
		reduced.Combine = CombineMin
	case syntax.OpMax:
		reduced.Combine = CombineMax
	case syntax.OpTopK, syntax.OpBottomK, syntax.OpApproxTopK:
		// The best of all are among the best of each part.
		reduced.At, reduced.Combine = e.Expr, CombineAppend
	default:
		return Subexprs(e.Expr)
	}
	return []Subexpr{reduced}
}

// spanningSubexprs is vectorSubexprs for an operand whose series may lack labels of their streams. Where the scan
// takes over the vector aggregation, that stays with its range aggregation, or each part would return all series.
func spanningSubexprs(e *syntax.VectorAggregation) []Subexpr {
	if counted, ok := e.Expr.(*syntax.VectorAggregation); ok && e.Op == syntax.OpCount {
		if pushdownOf(counted, true).placement == mergedInScan {
			// Each part returns 1 for the groups that it has.
			groups := &syntax.VectorAggregation{Op: syntax.OpCount, Expr: counted, Grouping: counted.Grouping}
			window := counted.Expr.(*syntax.RangeAggregation)
			return []Subexpr{{Expr: groups, At: counted, Combine: CombineMax, Per: 1, Window: window}}
		}
	}

	inner, ok := e.Expr.(*syntax.RangeAggregation)
	if !ok {
		return Subexprs(e.Expr)
	}
	part := rangeSubexpr(inner)
	switch pushed := pushdownOf(e, false); pushed.placement {
	case mergedInScan:
		part.Expr, part.At, part.Window = e, e, sliceable(inner, pushed.group)
	case nestedInScan:
		if part.Window == nil || slices.ContainsFunc(inner.Query.Stages, extractsAll) {
			part = Subexpr{Expr: e, At: e, Combine: CombineNone, Per: 1}
		}
	}
	return []Subexpr{part}
}

// extractsAll reports whether a stage makes labels of all fields, and so perhaps a series of each line.
func extractsAll(s syntax.Stage) bool {
	switch s := s.(type) {
	case *syntax.JSONParser:
		return len(s.Extractions) == 0
	case *syntax.LogfmtParser:
		return len(s.Extractions) == 0
	}
	return false
}

// keepingStreamLabels returns the only range aggregation of an expression if the labels of each series are those of a
// stream and of structured metadata, whatever the lines are. Otherwise it returns nil.
func keepingStreamLabels(e syntax.SampleExpr) *syntax.RangeAggregation {
	switch e := e.(type) {
	case *syntax.RangeAggregation:
		if e.Unwrap == nil && allowsPushdown(e) && !slices.ContainsFunc(pipeline.Effective(e.Query.Stages), rewrites) {
			return e
		}
	case *syntax.BinaryExpr:
		if _, ok := e.Right.(*syntax.Literal); ok {
			return keepingStreamLabels(e.Left)
		}
		if _, ok := e.Left.(*syntax.Literal); ok {
			return keepingStreamLabels(e.Right)
		}
	}
	return nil
}

// rewrites reports whether a stage may change labels that an entry has.
func rewrites(s syntax.Stage) bool {
	return !syntax.IsLineOrLabelFilter(s) && !syntax.OnlyWritesLine(s)
}
