package engine

import (
	"math"
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/cpupool"
	"logstore/pkg/logql/syntax"
)

// ordered reports whether the columns of an expression have an order that a sort has given them. As in PromQL, only
// instant queries have such an order, and it outlasts the operations that pass series on one by one.
func (e *evaluation) ordered(expr syntax.SampleExpr) bool {
	if !e.req.Instant {
		return false
	}
	switch expr := expr.(type) {
	case *syntax.VectorAggregation:
		switch expr.Op {
		case syntax.OpSort, syntax.OpSortDesc:
			return true
		case syntax.OpTopK, syntax.OpBottomK, syntax.OpApproxTopK:
			return e.ordered(expr.Expr)
		}
	case *syntax.LabelReplace:
		return e.ordered(expr.Expr)
	case *syntax.Call:
		oneByOne := expr.Properties().Value != nil || expr.Func == syntax.FnLabelJoin
		return oneByOne && len(expr.Args) > 0 && e.ordered(expr.Args[0])
	case *syntax.BinaryExpr:
		switch {
		case expr.Op == "or":
			return e.ordered(expr.Left) || e.ordered(expr.Right)
		case syntax.IsScalar(expr.Left), expr.Matching != nil && expr.Matching.Card == syntax.OneToMany:
			return e.ordered(expr.Right)
		}
		return e.ordered(expr.Left)
	}
	return false
}

func (m *matrix) sortByLabels(cpu *cpupool.Slot) {
	byLabels := func(a, b *matrixColumn) int { return labels.Compare(a.labels, b.labels) }
	slices.SortFunc(m.columns, cpupool.Comparing(cpu, len(m.columns), byLabels))
}

// keepFirst keeps the n columns that are first by their labels, in that order. Most other columns cost one comparison.
func (m *matrix) keepFirst(cpu *cpupool.Slot, n int) {
	all := m.columns
	m.columns = nil
	var last *matrixColumn // of the n first columns so far
	for _, c := range all {
		if last != nil && labels.Compare(c.labels, last.labels) >= 0 {
			continue
		}
		if m.columns = append(m.columns, c); len(m.columns) == 2*n {
			m.sortByLabels(cpu)
			m.columns, last = m.columns[:n], m.columns[n-1]
		}
	}
	m.sortByLabels(cpu)
	m.columns = m.columns[:min(n, len(m.columns))]
}

// sortByValue orders a matrix of one step. NaN goes last, and equal values are ordered by their labels.
func (m *matrix) sortByValue(cpu *cpupool.Slot, descending bool) {
	m.compact()
	m.sortByLabels(cpu)
	slices.SortStableFunc(m.columns, cpupool.Comparing(cpu, len(m.columns), func(a, b *matrixColumn) int {
		x, y := a.values[0], b.values[0]
		if math.IsNaN(x) || math.IsNaN(y) {
			return boolToInt(math.IsNaN(x)) - boolToInt(math.IsNaN(y))
		}
		if descending {
			x, y = y, x
		}
		return boolToInt(x > y) - boolToInt(x < y)
	}))
}
