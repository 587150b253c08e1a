package refeval

import (
	"math"
	"regexp"
	"slices"
	"sort"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/syntax"
)

// At evaluates an expression at one timestamp. A number is a sample without labels, and isNumber.
func (q *Metric) At(expr syntax.SampleExpr, at int64) (out []Sample, isNumber bool, err error) {
	switch e := expr.(type) {
	case *syntax.Literal:
		return []Sample{{Value: e.Value}}, true, nil
	case *syntax.Call:
		return q.call(e, at)
	case *syntax.RangeAggregation:
		out, err = q.window(e, at, nil)
		return out, false, err
	case *syntax.VectorAggregation:
		if inner, ok := e.Expr.(*syntax.RangeAggregation); ok && e.Op == syntax.OpSum && (inner.Op == syntax.OpSumOverTime || inner.Op == syntax.OpRate) {
			in, err := q.window(inner, at, e.Grouping)
			return aggregate(e, in), false, err
		}
		in, _, err := q.At(e.Expr, at)
		return aggregate(e, in), false, err
	case *syntax.LabelReplace:
		in, _, err := q.At(e.Expr, at)
		return replace(e, in), false, err
	case *syntax.BinaryExpr:
		left, leftNumber, err := q.At(e.Left, at)
		if err != nil {
			return nil, false, err
		}
		right, rightNumber, err := q.At(e.Right, at)
		if err != nil {
			return nil, false, err
		}
		if leftNumber && rightNumber { // Two numbers are compared as with bool.
			e = &syntax.BinaryExpr{Op: e.Op, Left: e.Left, Right: e.Right, ReturnBool: true}
		}
		if leftNumber || rightNumber {
			return withNumber(e, left, right, leftNumber), leftNumber && rightNumber, nil
		}
		out, err = binary(e, left, right)
		return out, false, err
	}
	panic("BUG: unknown expression " + expr.String())
}

// aggregate aggregates the series of each group.
func aggregate(agg *syntax.VectorAggregation, in []Sample) []Sample {
	groups := map[string][]Sample{}
	by := agg.Grouping
	if by == nil {
		by = &syntax.Grouping{}
	}
	for _, s := range in {
		key := group(s.Labels, by).String()
		groups[key] = append(groups[key], s)
	}
	var out []Sample
	for _, list := range groups {
		if agg.Param != nil || agg.Op == syntax.OpSort || agg.Op == syntax.OpSortDesc {
			out = append(out, ranked(agg, list)...)
			continue
		}
		values := make([]float64, len(list))
		s := Sample{Labels: group(list[0].Labels, by)}
		for i, one := range list {
			values[i], s.Counted = one.Value, append(s.Counted, one.Counted...)
		}
		switch agg.Op {
		case syntax.OpSum:
			s.Value = sum(values)
		case syntax.OpAvg:
			s.Value = mean(values)
		case syntax.OpMin:
			s.Value = slices.Min(numbers(values))
		case syntax.OpMax:
			s.Value = slices.Max(numbers(values))
		case syntax.OpCount:
			s.Value = float64(len(values))
		case syntax.OpStdvar:
			s.Value = variance(values)
		case syntax.OpStddev:
			s.Value = math.Sqrt(variance(values))
		default:
			panic("BUG: unknown aggregation " + agg.Op)
		}
		out = append(out, s)
	}
	return out
}

// numbers returns the values without NaN, or all if there are no others.
func numbers(values []float64) []float64 {
	if all := slices.DeleteFunc(slices.Clone(values), math.IsNaN); len(all) > 0 {
		return all
	}
	return values
}

// ranked returns the first series by their values; of equal ones, those with the first labels. NaN comes last.
func ranked(agg *syntax.VectorAggregation, list []Sample) []Sample {
	sort.Slice(list, func(i, j int) bool {
		a, b := list[i], list[j]
		if math.IsNaN(a.Value) != math.IsNaN(b.Value) {
			return math.IsNaN(b.Value)
		}
		if a.Value == b.Value || math.IsNaN(a.Value) {
			return labels.Compare(a.Labels, b.Labels) < 0
		}
		return a.Value < b.Value == (agg.Op == syntax.OpBottomK || agg.Op == syntax.OpSort)
	})
	if agg.Param != nil {
		list = list[:min(len(list), int(*agg.Param))]
	}
	return list
}

func replace(r *syntax.LabelReplace, in []Sample) []Sample {
	re := regexp.MustCompile("^(?:" + r.Regex + ")$")
	out := slices.Clone(in)
	for i, s := range in {
		src := s.Labels.Get(r.Src)
		if m := re.FindStringSubmatchIndex(src); m != nil {
			out[i].Labels = labels.NewBuilder(s.Labels).Set(r.Dst, string(re.ExpandString(nil, r.Replacement, src, m))).Labels()
		}
	}
	return out
}

// calculate returns the result for two numbers. A comparison returns the value to keep, or with bool 1 or 0.
func calculate(e *syntax.BinaryExpr, a, b, keep float64) (float64, bool) {
	var holds bool
	switch e.Op {
	case "+":
		return a + b, true
	case "-":
		return a - b, true
	case "*":
		return a * b, true
	case "/":
		if b == 0 {
			return math.NaN(), true // the documentation does not define it
		}
		return a / b, true
	case "%":
		return math.Mod(a, b), true
	case "^":
		return math.Pow(a, b), true
	case "==":
		holds = a == b
	case "!=":
		holds = a != b
	case ">":
		holds = a > b
	case ">=":
		holds = a >= b
	case "<":
		holds = a < b
	case "<=":
		holds = a <= b
	}
	if e.ReturnBool && holds {
		return 1, true
	}
	if e.ReturnBool {
		return 0, true
	}
	return keep, holds
}

func withNumber(e *syntax.BinaryExpr, left, right []Sample, leftNumber bool) []Sample {
	var out []Sample
	for _, a := range left {
		for _, b := range right {
			s := a
			if leftNumber {
				s = b
			}
			if v, ok := calculate(e, a.Value, b.Value, s.Value); ok {
				out = append(out, Sample{s.Labels, v, counted(e, a, b)})
			}
		}
	}
	return out
}

// counted returns the entries behind the result of an operator.
func counted(e *syntax.BinaryExpr, left, right Sample) []*Entry {
	if e.Op == "+" || !readsLines(e.Left) {
		return slices.Concat(left.Counted, right.Counted)
	}
	return left.Counted
}

// readsLines reports whether entries can be behind the samples of an expression.
func readsLines(expr syntax.SampleExpr) bool {
	switch e := expr.(type) {
	case *syntax.BinaryExpr:
		return readsLines(e.Left) || readsLines(e.Right) && e.Op != "unless"
	case *syntax.VectorAggregation:
		return readsLines(e.Expr)
	case *syntax.LabelReplace:
		return readsLines(e.Expr)
	case *syntax.Call:
		return e.Func != "absent" && len(e.Args) > 0 && readsLines(e.Args[0])
	}
	agg, ok := expr.(*syntax.RangeAggregation)
	return ok && agg.Op != syntax.OpAbsentOverTime
}

// binary matches two vectors: series with equal labels, all of them or those of on and ignoring.
func binary(e *syntax.BinaryExpr, left, right []Sample) ([]Sample, error) {
	m := e.Matching
	if m == nil {
		m = &syntax.VectorMatching{}
	}
	key := func(s Sample) string {
		return group(s.Labels, &syntax.Grouping{Without: !m.On, Labels: m.Labels}).String()
	}
	has := func(list []Sample, s Sample) bool {
		return slices.ContainsFunc(list, func(o Sample) bool { return key(o) == key(s) })
	}
	switch e.Op {
	case "and", "unless":
		kept := slices.DeleteFunc(slices.Clone(left), func(s Sample) bool { return has(right, s) != (e.Op == "and") })
		for i := range kept {
			var partners Sample
			for _, p := range right {
				if key(p) == key(kept[i]) {
					partners.Counted = append(partners.Counted, p.Counted...)
				}
			}
			kept[i].Counted = counted(e, kept[i], partners)
		}
		return kept, nil
	case "or":
		return append(slices.Clone(left), slices.DeleteFunc(slices.Clone(right), func(s Sample) bool { return has(left, s) })...), nil
	}
	many, one := left, right
	if m.Card == syntax.OneToMany {
		many, one = right, left
	}
	partners := map[string]Sample{}
	for _, s := range one {
		if _, ok := partners[key(s)]; ok {
			return nil, ErrMatching
		}
		partners[key(s)] = s
	}
	var out []Sample
	used := map[string]bool{}
	for _, s := range many {
		p, ok := partners[key(s)]
		if !ok {
			continue
		}
		if used[key(s)] && m.Card == syntax.OneToOne {
			return nil, ErrMatching
		}
		used[key(s)] = true
		a, b := s, p
		if m.Card == syntax.OneToMany {
			a, b = b, a
		}
		v, ok := calculate(e, a.Value, b.Value, a.Value)
		if !ok {
			continue
		}
		l := s.Labels
		if m.Card == syntax.OneToOne {
			l = group(l, &syntax.Grouping{Without: !m.On, Labels: m.Labels})
		}
		with := labels.NewBuilder(l)
		for _, name := range m.Include {
			with.Set(name, p.Labels.Get(name))
		}
		out = append(out, Sample{with.Labels(), v, counted(e, a, b)})
	}
	for i := range out {
		if slices.ContainsFunc(out[:i], func(s Sample) bool { return labels.Equal(s.Labels, out[i].Labels) }) {
			return nil, ErrMatching
		}
	}
	return out, nil
}
