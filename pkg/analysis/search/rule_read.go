package search

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
)

// This file reads a rule back as the form that it came from. It proposes forms, the simplest first, and accepts one
// only if ruleOf turns it into the same expression. So a wrong proposal does no harm: the rule then opens as LogQL.

// ConditionOf takes a comparison with a number apart. Any other expression is its own value, and has no operator.
func ConditionOf(expr syntax.SampleExpr) (value syntax.SampleExpr, op string, limit float64) {
	if e, ok := expr.(*syntax.BinaryExpr); ok && syntax.IsComparison(e.Op) && !e.ReturnBool {
		if number, ok := e.Right.(*syntax.Literal); ok && !math.IsNaN(number.Value) && !math.IsInf(number.Value, 0) {
			return e.Left, e.Op, number.Value
		}
	}
	return expr, "", 0
}

// formOf returns the form of an expression, which was parsed from a text.
func formOf(expr syntax.SampleExpr, text string) RuleForm {
	value, op, limit := ConditionOf(expr)
	when := cmp.Or(map[string]string{">": whenAbove, "<": whenBelow}[op], whenAny)
	numbers, printed := readingsIn(expr), expr.String()
	forms := slices.Concat(searchesOf(expr, when, true), searchesOf(expr, when, false))
	if written, err := syntax.Parse(guards.ReplaceAllString(printed, "$1$2")); err == nil {
		e := written.(syntax.SampleExpr)
		forms = slices.Concat(searchesOf(e, when, true), searchesOf(e, when, false), forms)
	}
	if when != whenAny {
		metric := WithoutZeros(value)
		for _, e := range []syntax.SampleExpr{metric, value} {
			query := spelled(e, strings.TrimSpace(text[:max(0, strings.LastIndex(text, op))]))
			forms = append(forms, RuleForm{Query: query, When: when, Threshold: decimal(limit), By: summedBy(e)})
		}
	}
	for _, f := range forms {
		f.Window = windowOf(expr)
		if written, err := ruleOf(&f, numbers); err == nil && written.String() == printed {
			return f
		}
	}
	return RuleForm{Query: strings.TrimSpace(text), When: whenAny, Window: windowOf(expr)}
}

// withErrors undoes engine.DropErrors.
func withErrors(lines *syntax.LogQuery) *syntax.LogQuery {
	shorter := &syntax.LogQuery{Matchers: lines.Matchers, Stages: lines.Stages[:max(0, len(lines.Stages)-1)]}
	if engine.DropErrors(shorter).String() == lines.String() {
		return shorter
	}
	return lines
}

// searchesOf proposes the forms that have a search or a log query. With asTerms, the searches among other stages
// are written as terms and where, and there are no forms unless the expression has such stages.
func searchesOf(expr syntax.SampleExpr, when string, asTerms bool) (forms []RuleForm) {
	ranges := syntax.RangesIn(expr)
	if ranges == nil || windowOf(expr) == "" {
		return nil
	}
	value, op, limit := ConditionOf(expr)
	tests := chain(value, "and")
	groups := MeasureOf(value).Groups
	plain := RuleForm{When: when, Threshold: thresholdText(tests[0], limit)}
	if ranges[0].Properties().Absence {
		plain = RuleForm{When: whenNone}
	} else if now, _ := operands(value, "-"); now != nil {
		plain = RuleForm{When: whenSilent, Threshold: durationText(time.Duration(limit * float64(time.Second)))}
	}

	t := readTable(ranges, groups)
	if asTerms {
		if t.head = withTerms(t.head); t.head == "" {
			return nil
		}
	}
	if len(ranges) == 1 && len(t.by) == 0 && (when != whenBelow || len(groups) == 0) {
		f := plain
		if f.When != whenBelow && f.When != whenNone {
			f.By = append([]string{}, groups...)
		}
		f.Query = t.head
		forms = append(forms, f)
	}
	if len(tests) == 2 {
		_, _, least := ConditionOf(tests[1])
		plain.MinLines = int(least)
	}
	plain.Query = t.search(t.column(tests[0]))
	if plain.When == whenSilent {
		plain.Query = t.search("count()") // Unlike last_seen(), it also suits the other conditions.
	}
	lead := tests[0]
	if op != "" {
		lead = binary(lead, op, literal(limit))
	}
	forms = append(forms, plain, RuleForm{Query: t.searchWhere(append(tests[1:], lead)), When: WhenWhere})
	if plain.When != when { // An absence may also be that of the lines of a metric query.
		count := &syntax.RangeAggregation{Op: syntax.OpCountOverTime, Query: ranges[0].Query, Range: ranges[0].Range}
		plain.Query = summing(count, groups).String()
		forms = append(forms, plain)
	}
	return forms
}

// FirstCondition returns what an expression begins with, before any and or unless.
func FirstCondition(expr syntax.SampleExpr) syntax.SampleExpr {
	return chain(chain(expr, "unless")[0], "and")[0]
}

// chain returns the operands of a op b op c.
func chain(expr syntax.SampleExpr, op string) []syntax.SampleExpr {
	if left, right := operands(expr, op); left != nil {
		return append(chain(left, op), right)
	}
	return []syntax.SampleExpr{expr}
}

// WithoutZeros returns a count without the "or" that gives it a value where it has no lines. It undoes
// tableQueries.withZeros and withMissing.
func WithoutZeros(expr syntax.SampleExpr) syntax.SampleExpr {
	count, zeros := operands(expr, "or")
	factor, _ := operands(zeros, "*")
	for _, filler := range []float64{0, math.NaN()} {
		if isNumber(factor, filler) || (count != nil && zeros.String() == vectorOf(filler).String()) {
			return count
		}
	}
	return expr
}

// thresholdText writes a threshold as it was typed: the value is rounded if it had the unit of a time or a size.
func thresholdText(value syntax.SampleExpr, limit float64) string {
	if _, rounded := value.(*syntax.Call); rounded || MeasureOf(value).Unit == UnitPercent {
		return quantityText(limit, MeasureOf(value).Unit)
	}
	return decimal(limit)
}

func quantityText(v float64, unit string) string {
	switch nanos := math.Round(v * float64(timeUnits[unit])); {
	case timeUnits[unit] != 0 && math.Abs(nanos) < math.MaxInt64:
		return time.Duration(nanos).String()
	case unit == UnitBytes:
		prefixes := []string{"", "k", "M", "G", "T"}
		for ; v != 0 && math.Mod(v, 1000) == 0 && len(prefixes) > 1; prefixes = prefixes[1:] {
			v /= 1000
		}
		return decimal(v) + prefixes[0] + "B"
	case unit == UnitPercent:
		return decimal(v) + "%"
	}
	return decimal(v)
}

// withoutField undoes withField, and returns the first of its stages and the name of the field.
func withoutField(lines *syntax.LogQuery, label string) (_ *syntax.LogQuery, first *syntax.Extract, field string) {
	stages := lines.Stages
	for ; len(stages) > 0; stages = stages[:len(stages)-1] {
		x, ok := stages[len(stages)-1].(*syntax.Extract)
		if !ok || x.Label != label {
			break
		}
		first, field = x, cmp.Or(field, x.Name)
	}
	return &syntax.LogQuery{Matchers: lines.Matchers, Stages: stages}, first, field
}

// readingsIn returns how an expression, which may be nil, reads its numbers.
func readingsIn(expr syntax.Expr) readings {
	out := readings{byLines: map[[2]string]reading{}}
	for _, r := range syntax.RangesIn(expr) {
		if r.Unwrap == nil {
			continue
		}
		if lines, x, field := withoutField(r.Query, r.Unwrap.Label); x != nil && x.Convert == syntax.ToNumber {
			bare := isDuration(field) && x.In == 0
			out.byLines[[2]string{lines.String(), field}] = reading{unitOfName(r.Unwrap.Label), bare}
		}
	}
	return out
}

// tableText has the parts of a search with stats, as they are written.
type tableText struct {
	// head selects the lines that all aggregations have in common, and own has the further terms of each.
	head string
	own  map[*syntax.RangeAggregation][]string
	by   []string
}

func readTable(ranges []*syntax.RangeAggregation, groups []string) *tableText {
	t := &tableText{own: map[*syntax.RangeAggregation][]string{}}
	n, staged := len(ranges), false
	matchers, stages, terms := make([][]string, n), make([][]string, n), make([][]string, n)
	for i, r := range ranges {
		var lines *syntax.LogQuery
		lines, t.by = selectionOf(r, groups)
		for _, m := range lines.Matchers {
			if !syntax.IsAllStreams(m) {
				matchers[i] = append(matchers[i], m.String())
			}
		}
		for k, stage := range lines.Stages {
			stages[i] = append(stages[i], stage.String())
			s := syntax.SearchIn(stage)
			staged = staged || s == nil || k > 0
			if s != nil {
				terms[i] = s.Texts(s.Nodes)
			}
		}
	}

	// After stages, the terms of a column are a stage of their own. Otherwise they continue those of the search.
	selector, head := commonPrefix(matchers), commonPrefix(terms)
	if staged {
		head = commonPrefix(stages)
	}
	for i, r := range ranges {
		t.own[r] = matchers[i][len(selector):]
		if !staged {
			t.own[r] = slices.Concat(t.own[r], terms[i][len(head):])
		} else if len(stages[i]) > len(head) {
			t.own[r] = slices.Concat(t.own[r], terms[i])
		}
	}
	if staged && slices.ContainsFunc(ranges[0].Query.Matchers, syntax.IsAllStreams) {
		selector = slices.Concat([]string{syntax.AllStreams().String()}, selector)
	}
	if len(selector) > 0 {
		head = slices.Concat([]string{"{" + strings.Join(selector, ", ") + "}"}, head)
	}
	t.head = cmp.Or(strings.Join(head, " "), "*")
	return t
}

// selectionOf returns the query of an aggregation without the stages that a column adds, and the fields of its groups.
func selectionOf(r *syntax.RangeAggregation, groups []string) (lines *syntax.LogQuery, by []string) {
	lines = r.Query
	if r.Unwrap != nil {
		lines, _, _ = withoutField(lines, r.Unwrap.Label)
	}
	lines = withErrors(lines)
	by = make([]string, len(groups))
	for range min(len(groups), searchexpr.MaxGroups) { // The stages may be in any order.
		for i, label := range groups {
			if rest, x, field := withoutField(lines, label); x != nil && by[i] == "" {
				lines, by[i] = rest, fieldText(field)
			}
		}
	}
	return lines, slices.DeleteFunc(by, func(field string) bool { return field == "" })
}

func commonPrefix(lists [][]string) []string {
	prefix := lists[0]
	for _, list := range lists {
		n := 0
		for n < min(len(prefix), len(list)) && prefix[n] == list[n] {
			n++
		}
		prefix = prefix[:n]
	}
	return prefix
}

// fieldText returns the name of a field in a pipe, with quotes if it needs them.
func fieldText(name string) string {
	s, problem := searchexpr.ParsePiped("* | stats count() by "+name, 0)
	if problem == nil && slices.Equal(s.Pipes.By, []string{name}) {
		return name
	}
	return searchexpr.Phrase(name)
}

// column returns the column whose values an expression has.
func (t *tableText) column(value syntax.SampleExpr) string {
	ranges := syntax.RangesIn(value)
	if ranges == nil {
		return ""
	}
	r, field := ranges[0], ""
	condition := strings.Join(t.own[r], " ")
	if part, _ := shareIn(WithoutZeros(value)); part != nil {
		return "share(" + cmp.Or(condition, "*") + ")"
	}
	if r.Unwrap != nil && !r.Unwrap.IsTimestamp() {
		name, _ := unwrapped(r)
		field = fieldText(name)
	}
	return strings.TrimSuffix(fmt.Sprintf("%s(%s) if (%s)", functionOf(r), field, condition), " if ()")
}

func (t *tableText) search(columns ...string) string {
	text := fmt.Sprintf("%s | stats %s by %s", t.head, strings.Join(columns, ", "), strings.Join(t.by, ", "))
	return strings.TrimSuffix(text, " by ")
}

// searchWhere returns the search whose rows pass some tests. Its columns are named after their functions.
func (t *tableText) searchWhere(tests []syntax.SampleExpr) string {
	var columns []string
	names, taken := map[string]string{}, slices.Clone(t.by)
	pipes, extends := "", false
	for _, test := range tests {
		var either []string
		for _, comparison := range chain(test, "or") {
			value, op, limit := ConditionOf(comparison)
			column := t.column(value)
			if len(columns) > searchexpr.MaxColumns {
				return ""
			}
			if names[column] == "" {
				function, _, _ := strings.Cut(column, "(")
				name := function
				for n := 2; slices.Contains(taken, name); n++ {
					name = fmt.Sprint(function, "_", n)
				}
				names[column], taken, columns = name, append(taken, name), append(columns, column+" as "+name)
			}
			either = append(either, names[column]+op+thresholdText(value, limit))
		}
		if !extends || len(either) > 1 {
			pipes += " | where"
		}
		pipes, extends = pipes+" "+strings.Join(either, " OR "), len(either) == 1
	}
	return t.search(columns...) + pipes
}
