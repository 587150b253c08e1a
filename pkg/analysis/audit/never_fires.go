package audit

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/analysis/search"
	"logstore/pkg/logql/syntax"
)

// NeverFires returns a warning if the text of a rule's expression shows that no lines could give it a result.
// Otherwise, and for an invalid expression, it returns "".
func NeverFires(text string) string {
	expr, _ := syntax.Parse(text)
	return neverFires(expr, true)
}

// neverFires is NeverFires for an expression. Unless checksLabels is set, any two sides are taken to match.
func neverFires(expr syntax.Expr, checksLabels bool) string {
	switch e := expr.(type) {
	case *syntax.VectorAggregation:
		return neverFires(e.Expr, checksLabels)
	case *syntax.LabelReplace:
		return neverFires(e.Expr, checksLabels)
	case *syntax.Call:
		if e.Properties().Value != nil && len(e.Args) > 0 {
			return neverFires(e.Args[0], checksLabels)
		}
	case *syntax.BinaryExpr:
		left, right := neverFires(e.Left, checksLabels), neverFires(e.Right, checksLabels)
		if e.Op == "unless" || e.Op == "or" && right != "" {
			return left
		}
		if e.Op == "or" {
			return ""
		}
		value, op, limit := comparisonOf(e)
		if op != "" && isAbsence(value) && !holdsFor(1, op, limit) {
			return fmt.Sprintf("The condition %s %s can never hold: an absence is 1, or has no value. "+
				"To alert on silence, remove the condition.", op, decimal(limit))
		}
		if least := leastOf(value); least > 0 && (op == "==" || op == "<" || op == "<=") &&
			least >= limit && !holdsFor(least, op, limit) {
			return fmt.Sprintf("The condition %s %s can never hold: without lines, a count has no value, not 0. "+
				"To alert on silence, use absent_over_time or add \"or vector(0)\" to a sum without groups. For each "+
				"silent host, use \"Has not logged for\" on the web page, or \"unless\" as in docs/alerts.md.",
				op, decimal(limit))
		}
		if checksLabels {
			return cmp.Or(left, right, mismatchOf(e))
		}
		return cmp.Or(left, right)
	}
	return ""
}

func isAbsence(expr syntax.Expr) bool {
	if call, ok := expr.(*syntax.Call); ok {
		return call.Properties().Absence
	}
	r, ok := expr.(*syntax.RangeAggregation)
	return ok && r.Properties().Absence
}

// comparisonOf is search.ConditionOf for a number on either side.
func comparisonOf(expr syntax.SampleExpr) (value syntax.SampleExpr, op string, limit float64) {
	if e, ok := expr.(*syntax.BinaryExpr); ok && syntax.IsComparison(e.Op) && syntax.IsScalar(e.Left) {
		mirrored := cmp.Or(map[string]string{"<": ">", "<=": ">=", ">": "<", ">=": "<="}[e.Op], e.Op)
		swapped := &syntax.BinaryExpr{Op: mirrored, Left: e.Right, Right: e.Left, ReturnBool: e.ReturnBool}
		if value, op, limit = search.ConditionOf(swapped); op != "" && !e.Scalar {
			return value, op, limit
		}
		return expr, "", 0
	}
	return search.ConditionOf(expr)
}

func holdsFor(v float64, op string, limit float64) bool {
	return map[string]bool{
		">": v > limit, ">=": v >= limit, "<": v < limit, "<=": v <= limit, "==": v == limit, "!=": v != limit,
	}[op]
}

// leastOf returns a positive number that no value of an expression is below, or 0 if it knows none.
func leastOf(expr syntax.Expr) float64 {
	switch e := expr.(type) {
	case *syntax.Literal:
		return max(0, e.Value)
	case *syntax.RangeAggregation:
		switch op := e.Properties(); {
		case e.Unwrap != nil || !op.SumsLines():
		case op.PerSecond:
			return 1 / e.Range.Seconds()
		default:
			return 1
		}
	case *syntax.LabelReplace:
		return leastOf(e.Expr)
	case *syntax.Call: // A function may yield 0, as vector(0) and floor do.
	case *syntax.VectorAggregation:
		if e.Op == syntax.OpCount {
			return 1
		}
		if e.Op != syntax.OpStddev && e.Op != syntax.OpStdvar {
			return leastOf(e.Expr)
		}
	case *syntax.BinaryExpr:
		switch left, right := leastOf(e.Left), leastOf(e.Right); {
		case e.Op == "and" || e.Op == "unless":
			return left
		case left == 0 || right == 0:
		case e.Op == "or" || e.Op == "+":
			return min(left, right)
		case e.Op == "*" || e.Op == "/":
			return math.SmallestNonzeroFloat64
		}
	}
	return 0
}

// labelSet says what is known about the labels of a vector's series.
type labelSet struct {
	// has holds the labels that the series are meant to have, each with its value if that is fixed.
	has map[string]string
	// isClosed is set if they have no other label.
	isClosed bool
	// isParsed is set if they have the fields of their lines as labels, and isUnparsed if no stage adds a label.
	isParsed   bool
	isUnparsed bool
}

func labelSetOf(expr syntax.Expr) labelSet {
	set := labelSet{has: map[string]string{}}
	switch e := expr.(type) {
	case *syntax.RangeAggregation:
		if e.Properties().Absence {
			return set
		}
		setsLabels := slices.ContainsFunc(e.Query.Stages, func(stage syntax.Stage) bool {
			_, unpacks := stage.(*syntax.UnpackParser)
			return unpacks || syntax.ChangesLabels(stage)
		})
		for _, m := range e.Query.Matchers {
			isUnwrapped := e.Unwrap != nil && e.Unwrap.Label == m.Name
			if m.Type == labels.MatchEqual && m.Value != "" && !setsLabels && !isUnwrapped {
				set.has[m.Name] = m.Value
			}
		}
		if e.Grouping != nil {
			return set.groupedBy(e.Grouping)
		}
		set.isUnparsed = true
		for _, stage := range e.Query.Stages {
			switch stage.(type) {
			case *syntax.JSONParser, *syntax.LogfmtParser:
				set.isParsed = !setsLabels && e.Unwrap == nil
			}
			set.isUnparsed = set.isUnparsed && syntax.IsFilter(stage) && !syntax.IsAddition(stage)
		}
	case *syntax.VectorAggregation:
		if e.Param != nil || e.Op == syntax.OpSort || e.Op == syntax.OpSortDesc {
			return labelSetOf(e.Expr)
		}
		return labelSetOf(e.Expr).groupedBy(cmp.Or(e.Grouping, &syntax.Grouping{}))
	case *syntax.LabelReplace: // It is the usual way to make two sides match.
	case *syntax.Call:
		if e.Properties().Value != nil && len(e.Args) > 0 {
			return labelSetOf(e.Args[0])
		}
		set.isClosed = e.Func == syntax.FnVector
	case *syntax.BinaryExpr:
		if syntax.IsScalar(e.Left) {
			return labelSetOf(e.Right)
		}
		if e.Op != "or" && e.Matching == nil {
			return labelSetOf(e.Left)
		}
	}
	return set
}

func (s labelSet) groupedBy(g *syntax.Grouping) labelSet {
	maps.DeleteFunc(s.has, func(name, _ string) bool { return slices.Contains(g.Labels, name) == g.Without })
	if g.Without {
		return labelSet{has: s.has, isClosed: s.isClosed}
	}
	for _, name := range g.Labels {
		if _, ok := s.has[name]; !ok && !s.isClosed {
			s.has[name] = ""
		}
	}
	return labelSet{has: s.has, isClosed: true}
}

// mismatchOf returns a warning if the two vectors of an operation differ in a label on which they are matched.
func mismatchOf(e *syntax.BinaryExpr) string {
	if syntax.IsScalar(e.Left) || syntax.IsScalar(e.Right) {
		return ""
	}
	sides := [2]labelSet{labelSetOf(e.Left), labelSetOf(e.Right)}
	for i, side := range []string{"left", "right"} {
		if e.Matching == nil && sides[i].isParsed && sides[1-i].isUnparsed {
			return fmt.Sprintf("The two sides of %q cannot match: only the %s side has the labels that its parser "+
				"extracts. Sum both sides by the same labels.", e.Op, side)
		}
		for _, name := range slices.Sorted(maps.Keys(sides[i].has)) {
			if m := e.Matching; m != nil && slices.Contains(m.Labels, name) != m.On {
				continue
			}
			value := sides[i].has[name]
			switch other, ok := sides[1-i].has[name]; {
			case !ok && sides[1-i].isClosed:
				return fmt.Sprintf("The two sides of %q cannot match: only the %s side has the label %s. "+
					"Group both sides by the same labels, or match them with on(…).", e.Op, side, name)
			case value != "" && other != "" && value != other:
				return fmt.Sprintf("The two sides of %q cannot match: the label %s is %q on one side and %q on the "+
					"other. Sum without that label, or add ignoring(%[2]s).", e.Op, name, value, other)
			}
		}
	}
	return ""
}
