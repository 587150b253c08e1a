package search

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
)

// The units that metric queries have, and columns do not.
const (
	UnitPercent   = "percent"
	unitRate      = "per_second"
	unitBytesRate = "bytes_per_second"
)

// Measure says what the values of a metric query are.
type Measure struct {
	Unit string `json:"unit"`
	// Counts is set if the values count lines, bytes or series, so that a missing value means 0.
	Counts bool `json:"counts"`
	// Aggregate names what is computed, as in "p95 duration". It is empty for a number of lines.
	Aggregate string `json:"aggregate"`
	// Groups are the labels that are known to tell the series apart.
	Groups []string `json:"groups,omitempty"`

	// constant is set for a number, which takes the unit of what it is compared with or added to.
	constant bool
	// scaled is set for a count that is no longer a number of lines or bytes.
	scaled bool
}

func (m Measure) isPlainCount() bool { return m.Counts && !m.scaled }

// MeasureOf returns what the values of a query are, as far as its text says so.
func MeasureOf(expr syntax.Expr) (m Measure) {
	switch e := expr.(type) {
	case *syntax.Literal:
		m.constant = true
	case *syntax.RangeAggregation:
		return measureOfRange(e)
	case *syntax.BinaryExpr:
		return measureOfOperation(e)
	case *syntax.LabelReplace:
		m = MeasureOf(e.Expr)
	case *syntax.Call:
		if e.Func == syntax.FnTime {
			m.Unit = UnitTimestamp
		} else if len(e.Args) > 0 && !e.Properties().Absence {
			m = MeasureOf(e.Args[0])
			m.Counts = false
			if !slices.Contains(keepUnit, e.Func) {
				m.Unit = ""
			}
		}
	case *syntax.VectorAggregation:
		m = MeasureOf(e.Expr)
		switch e.Op {
		case syntax.OpSort, syntax.OpSortDesc:
		case syntax.OpTopK, syntax.OpBottomK, syntax.OpApproxTopK:
			m.Counts = false
		case syntax.OpCount, syntax.OpStdvar:
			m = Measure{Counts: m.Counts, scaled: true, Groups: groupsAfter(e.Grouping, m.Groups)}
		default:
			m.Groups = groupsAfter(e.Grouping, m.Groups)
		}
	}
	return m
}

// keepUnit are the functions whose result has the unit of their first argument.
var keepUnit = []string{
	"abs", "ceil", "floor", "round", "clamp", "clamp_min", "clamp_max",
	syntax.FnLabelJoin, syntax.FnScalar, syntax.FnVector,
}

func groupsAfter(g *syntax.Grouping, before []string) []string {
	switch {
	case g == nil:
		return nil
	case g.Without:
		return slices.DeleteFunc(slices.Clone(before), func(s string) bool { return slices.Contains(g.Labels, s) })
	}
	return g.Labels
}

func measureOfRange(r *syntax.RangeAggregation) Measure {
	op := r.Properties()
	m := Measure{Counts: op.SumsLines() && r.Unwrap == nil, Groups: groupsAfter(r.Grouping, nil)}
	if op.LineLength {
		m.Unit, m.Aggregate = UnitBytes, UnitBytes
	}
	if r.Unwrap != nil && !op.Absence {
		field, unit := unwrapped(r)
		m.Unit, m.Aggregate = unit, functionOf(r)+" "+field
	}
	if op.PerSecond || r.Op == syntax.OpRateCounter {
		m.Unit = map[string]string{"": unitRate, UnitBytes: unitBytesRate}[m.Unit]
	} else if op.Field || r.Op == syntax.OpStdvarOverTime {
		m.Unit = ""
	}
	return m
}

// functionOf returns the name that a search has for the function of an aggregation.
func functionOf(r *syntax.RangeAggregation) string {
	switch {
	case r.Param != nil:
		return "p" + decimal(shifted(*r.Param, 2))
	case r.Properties().Field:
		return searchexpr.CountUniq
	case r.Unwrap.IsTimestamp() && r.Op == rangeOps[searchexpr.FirstSeen]:
		return searchexpr.FirstSeen
	case r.Unwrap.IsTimestamp() && r.Op == rangeOps[searchexpr.LastSeen]:
		return searchexpr.LastSeen
	}
	return strings.TrimSuffix(r.Op, "_over_time")
}

// unwrapped returns the field whose values an aggregation reads, and their unit.
func unwrapped(r *syntax.RangeAggregation) (field, unit string) {
	if r.Unwrap.IsTimestamp() {
		return "", UnitTimestamp
	}
	field, unit = r.Unwrap.Label, unitOfName(r.Unwrap.Label)
	for _, stage := range r.Query.Stages {
		if x, ok := stage.(*syntax.Extract); ok && x.Label == r.Unwrap.Label {
			field = x.Name
			for name, length := range timeUnits {
				if length == x.In || (x.Request && isDuration(x.Name) && length == time.Second) {
					unit = name
				}
			}
		}
	}
	converted := map[string]string{"bytes": UnitBytes, "duration": UnitSeconds, "duration_seconds": UnitSeconds}
	return field, cmp.Or(converted[r.Unwrap.Conversion], unit)
}

func measureOfOperation(e *syntax.BinaryExpr) Measure {
	m, other := MeasureOf(e.Left), MeasureOf(e.Right)
	if e.Op == "and" || e.Op == "unless" {
		m.Counts = false
		return m
	}
	if WithoutZeros(e) != e && !m.Counts && !m.constant {
		return m
	}
	if m.constant || syntax.IsScalar(e.Left) {
		m, other = other, m
	}
	scales := (e.Op == "*" && (other.constant || other.Counts)) || (e.Op == "/" && syntax.IsScalar(e.Right))
	m.Counts = m.Counts && (scales || (other.Counts && (e.Op == "+" || e.Op == "-")))
	m.scaled = m.scaled || other.scaled || scales || m.Unit != other.Unit
	if e.Op == "or" && WithoutZeros(e) == e && !other.constant && m.Aggregate != other.Aggregate {
		m.Aggregate = cmp.Or(m.Aggregate, "count") + " or " + cmp.Or(other.Aggregate, "count")
	}
	switch part, unit := shareIn(e); {
	case part != nil:
		m.Unit, m.Aggregate = unit, searchexpr.Share
	case e.Op == "*" && m.Unit == UnitRatio && (isNumber(e.Left, 100) || isNumber(e.Right, 100)):
		m.Unit = UnitPercent
	case e.ReturnBool, strings.ContainsAny(e.Op, "*/%^"), !other.constant && m.Unit != other.Unit:
		m.Unit = ""
	case e.Op == "-" && other.Unit == UnitTimestamp:
		m.Unit = UnitSeconds
	}
	return m
}

// shareIn returns the numerator and the unit of an expression that divides some lines by all of them.
func shareIn(expr syntax.Expr) (part syntax.SampleExpr, unit string) {
	part, all := operands(expr, "/")
	unit = UnitRatio
	if a, b := operands(part, "*"); isNumber(a, 100) {
		part, unit = b, UnitPercent
	} else if isNumber(b, 100) {
		part, unit = a, UnitPercent
	}
	if countsPartOf(WithoutZeros(part), all) {
		return WithoutZeros(part), unit
	}
	part, zeros := operands(part, "or")
	if zero, same := operands(zeros, "*"); !isNumber(zero, 0) || same.String() != all.String() {
		return nil, ""
	}
	return part, unit
}

// countsPartOf reports whether two sums count alike, but the first has further matchers or stages. Other quotients,
// such as queries per request, are not shares.
func countsPartOf(part, all syntax.SampleExpr) bool {
	terms := func(expr syntax.SampleExpr) (out []string) {
		if summedBy(expr) != nil {
			expr = expr.(*syntax.VectorAggregation).Expr
		}
		r, ok := expr.(*syntax.RangeAggregation)
		if !ok || !measureOfRange(r).Counts {
			return nil
		}
		for _, m := range r.Query.Matchers {
			out = append(out, m.String())
		}
		for _, stage := range r.Query.Stages {
			out = append(out, stage.String())
		}
		return append(out, fmt.Sprint(r.Op, r.Range, r.Offset))
	}
	narrow, wide := terms(part), terms(all)
	isMissing := func(term string) bool { return !slices.Contains(narrow, term) }
	return wide != nil && len(narrow) > len(wide) && !slices.ContainsFunc(wide, isMissing)
}

// operands returns the sides of an expression that is this operator without modifiers, and else nil.
func operands(expr syntax.Expr, op string) (left, right syntax.SampleExpr) {
	if e, ok := expr.(*syntax.BinaryExpr); ok && e.Op == op && e.Matching == nil && !e.ReturnBool {
		return e.Left, e.Right
	}
	return nil, nil
}

func isNumber(expr syntax.Expr, v float64) bool {
	number, ok := expr.(*syntax.Literal)
	return ok && cmp.Compare(number.Value, v) == 0 // NaN equals NaN.
}

// windowOf returns the window that all aggregations of an expression have, or "".
func windowOf(expr syntax.Expr) string {
	ranges := syntax.RangesIn(expr)
	differs := func(r *syntax.RangeAggregation) bool { return r.Range != ranges[0].Range }
	if ranges == nil || slices.ContainsFunc(ranges, differs) {
		return ""
	}
	return durationText(ranges[0].Range)
}

// durationText writes a duration in the largest unit that divides it.
func durationText(d time.Duration) string {
	for i, unit := range []time.Duration{24 * time.Hour, time.Hour, time.Minute, time.Second} {
		if d != 0 && d%unit == 0 {
			return fmt.Sprintf("%d%c", d/unit, "dhms"[i])
		}
	}
	return d.String()
}
