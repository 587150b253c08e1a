package rules

import (
	"slices"
	"strconv"
	"strings"

	"logstore/pkg/logql/syntax"
)

// bound is a threshold that the values of an expression have crossed. If they are an average, a quantile or an extreme
// of the values of lines, some of these lines have crossed it, too, and only those explain the alert.
type bound struct {
	// op is empty if no threshold is known.
	op    string
	limit float64
}

// withinSamples are the functions whose result lies between the least and the greatest of their samples.
var withinSamples = []string{
	syntax.OpAvgOverTime, syntax.OpMinOverTime, syntax.OpMaxOverTime, syntax.OpQuantileOverTime,
	syntax.OpFirstOverTime, syntax.OpLastOverTime,
	syntax.OpAvg, syntax.OpMin, syntax.OpMax, syntax.OpTopK, syntax.OpBottomK, syntax.OpSort, syntax.OpSortDesc,
}

// below returns the bound of the operands of an expression that has this bound.
func (b bound) below(expr syntax.Expr) bound {
	keeps := false
	switch e := expr.(type) {
	case *syntax.RangeAggregation:
		keeps = slices.Contains(withinSamples, e.Op) && !e.Unwrap.IsTimestamp()
	case *syntax.VectorAggregation:
		keeps = slices.Contains(withinSamples, e.Op)
	case *syntax.LabelReplace:
		keeps = true
	case *syntax.Call:
		keeps = e.Func == "round"
	case *syntax.BinaryExpr:
		return b.belowOperator(e)
	}
	if !keeps {
		return bound{}
	}
	return b
}

func (b bound) belowOperator(e *syntax.BinaryExpr) bound {
	op := e.Op
	number, ok := e.Right.(*syntax.Literal)
	if !ok {
		number, ok = e.Left.(*syntax.Literal)
		op = mirrored[op]
	}
	switch {
	case syntax.IsSetOperator(e.Op):
		return b
	case !ok || e.ReturnBool:
	case mirrored[op] != "":
		return bound{op, number.Value}
	case e.Op == "*" && number.Value > 0:
		return bound{b.op, b.limit / number.Value}
	case op == "/" && number.Value > 0:
		return bound{b.op, b.limit * number.Value}
	}
	return bound{}
}

// filter returns the stage for the lines whose value has crossed the bound, or nil.
func (b bound) filter(u *syntax.Unwrap) syntax.Stage {
	if b.op == "" {
		return nil
	}
	f := numberFilter(u)
	unit := strings.TrimPrefix(f.Text, "0")
	q, err := syntax.ParseLog(`{a="b"} | ` + f.Name + b.op + strconv.FormatFloat(b.limit, 'f', -1, 64) + unit)
	if err != nil {
		return nil // Not every number is a valid size or duration.
	}
	return q.Stages[0]
}
