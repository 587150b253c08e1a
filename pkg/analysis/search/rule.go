package search

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	prommodel "github.com/prometheus/common/model"

	"logstore/internal/truncate"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// This file turns a search into the expression of an alerting rule. Only that expression is stored, so nothing beside
// it can become stale when somebody edits the rule's file. rule_read.go has the way back.

// The conditions of a RuleForm.
const (
	whenAbove  = "above"
	whenBelow  = "below"
	whenNone   = "none"
	whenSilent = "silent"
	whenAny    = "any"
	// WhenWhere fires for the rows that the where pipes of the search keep.
	WhenWhere = "where"
)

// RuleForm is a rule as a user enters it.
type RuleForm struct {
	// Query is a search, a log query or a metric query.
	Query string `json:"q"`
	When  string `json:"when"`
	// Threshold may have a unit. For silent it is the longest silence.
	Threshold string `json:"threshold"`
	// Window is ignored for a metric query, which has its own.
	Window string `json:"window"`
	// By has the labels by which lines are counted or a metric query sums. It is nil if the query has its own groups.
	By []string `json:"by,omitzero"`
	// MinLines is the number of lines that a group of a search with stats must have.
	MinLines int `json:"min_lines,omitempty"`
}

// RefusalError says why no rule or panel can express a search.
type RefusalError string

func (e RefusalError) Error() string { return string(e) }

func refusal(format string, args ...any) error { return RefusalError(fmt.Sprintf(format, args...)) }

// Store has the lines from which the units and the groups of a rule are taken.
type Store interface {
	Querier
	Runner
}

// DraftRule fills in the defaults of a form, and returns its rule. stored is the expression that is being edited, or
// "". The error for a form that no rule can express is a RefusalError.
func DraftRule(ctx context.Context, s Store, interval model.Interval, f RuleForm, stored string) (*Meaning, error) {
	q, err := Parse(f.Query)
	if err != nil {
		return nil, err
	}
	if q.HasSubsearch() {
		return nil, refusal("%s", searchexpr.NeedsRange)
	}
	f.When = q.conditionFor(f.When)
	if f.When == whenSilent {
		f.Window, f.Threshold = cmp.Or(f.Window, "7d"), cmp.Or(f.Threshold, "25h") // A daily job may be an hour late.
	}
	f.Window = cmp.Or(f.Window, "5m")
	if f.By == nil {
		f.By = q.proposeGroups(ctx, s, interval, &f)
	}
	numbers, err := q.readings(ctx, s, interval, stored)
	if err != nil {
		return nil, err
	}
	expr, err := ruleOf(&f, numbers)
	if err != nil {
		return nil, err
	}
	if err := syntax.RefuseFound(expr); err != nil {
		return nil, err
	}
	if q.search != nil && !readsSameLines(expr, stored) {
		err := cmp.Or(q.checkUnitsOfRule(ctx, s, interval, expr), q.checkArraysOfRule(ctx, s, interval))
		if err != nil {
			return nil, err
		}
	}

	// A metric query keeps the layout and the comments that its author gave it.
	_, op, limit := ConditionOf(expr)
	m, err := MeaningOf(spelled(expr, stored, f.Query, fmt.Sprint(f.Query, " ", op, " ", decimal(limit))), "")
	if err != nil {
		return nil, err
	}
	if metric := q.metric(); metric != nil {
		metric = regrouped(metric, f.By)
		f.Query, f.Window, f.By = spelled(metric, f.Query), m.Form.Window, summedBy(metric)
	}
	m.Form = f
	return m, nil
}

// readsSameLines reports whether a stored rule has all log queries of an expression, so that the expression is no new
// rule, but that rule with another threshold or window.
func readsSameLines(expr syntax.Expr, stored string) bool {
	old, _ := syntax.Parse(stored)
	return !slices.ContainsFunc(syntax.RangesIn(expr), func(r *syntax.RangeAggregation) bool {
		isSame := func(other *syntax.RangeAggregation) bool { return other.Query.String() == r.Query.String() }
		return !slices.ContainsFunc(syntax.RangesIn(old), isSame)
	})
}

// spelled returns the first of some texts that is an expression, or else prints it.
func spelled(expr syntax.Expr, texts ...string) string {
	printed := expr.String()
	short := strings.ReplaceAll(printed, vectorOf(0).String(), "vector(0)")
	if _, ok := expr.(*syntax.BinaryExpr); ok {
		short = short[1 : len(short)-1]
	}
	for _, text := range append(texts, short) {
		if other, err := syntax.Parse(text); err == nil && other.String() == printed {
			return text
		}
	}
	return printed
}

// metric returns the query if it is a metric query, and else nil.
func (q *Query) metric() syntax.SampleExpr {
	expr, _ := syntax.Parse(q.logQL)
	metric, _ := expr.(syntax.SampleExpr)
	return metric
}

func hasWhere(step searchexpr.Step) bool { return step.Where != nil }

// conditionFor returns the chosen condition, or else the one that the query implies.
func (q *Query) conditionFor(chosen string) string {
	pipes := q.Pipes()
	compares := false
	syntax.Walk(q.metric(), func(e syntax.Expr) {
		b, ok := e.(*syntax.BinaryExpr)
		compares = compares || (ok && syntax.IsComparison(b.Op) && !b.ReturnBool)
	})
	switch {
	case chosen != "":
		return chosen
	case slices.ContainsFunc(pipes.Steps, hasWhere):
		return WhenWhere
	case len(pipes.Columns) == 1 && pipes.Columns[0].Func == searchexpr.LastSeen:
		return whenSilent
	case compares:
		return whenAny
	}
	return whenAbove
}

// ruleOf returns the expression of a complete form. It is a pure function.
func ruleOf(f *RuleForm, numbers readings) (syntax.SampleExpr, error) {
	q, err := Parse(f.Query)
	if err != nil {
		return nil, err
	}
	for _, label := range f.By {
		if !identifier.MatchString(label) {
			return nil, refusal("cannot group by %q, which is not a valid label name", truncate.Short(label))
		}
	}
	switch filters := slices.ContainsFunc(q.Pipes().Steps, hasWhere); {
	case filters && (f.When != WhenWhere || f.Threshold != "" || f.MinLines > 0):
		return nil, refusal(`an alert cannot have two conditions: remove "| where" from the search, ` +
			"or leave out the separate condition and threshold")
	case !filters && f.When == WhenWhere:
		return nil, refusal("the search has no condition: add one, as in | stats count() as n by service | where n>0")
	}
	if metric := q.metric(); metric != nil {
		return f.applyTo(regrouped(metric, f.By))
	}
	window, err := parseLength("window", f.Window)
	if err != nil {
		return nil, err
	}
	if q.Pipes().Written != nil {
		return q.ruleOfPipes(f, window, numbers)
	}
	lines, err := syntax.ParseLog(q.logQL)
	if err != nil {
		return nil, err
	}
	return f.applyTo(engine.CountLines(lines, window, f.By...))
}

func (q *Query) ruleOfPipes(f *RuleForm, window time.Duration, numbers readings) (syntax.SampleExpr, error) {
	t, err := q.tableQueries(window, numbers)
	switch {
	case err != nil:
		return nil, err
	case slices.ContainsFunc(t.Steps, func(s searchexpr.Step) bool { return s.Limit > 0 }):
		return nil, refusal(`an alert cannot use "top" or "limit", because it evaluates each group separately: ` +
			"choose the rows with a condition, as in | stats count() as n by customer | where n>100")
	case slices.Contains(t.labels, prommodel.AlertNameLabel):
		return nil, refusal(`an alert cannot group by "alertname", because that label holds the name of its rule`)
	case f.When == WhenWhere:
		return t.rowsWhere(t.Steps)
	case len(t.Columns) > 1:
		return nil, refusal("the table has %d aggregates, but a threshold applies to only one: keep one, "+
			`or add a "where" condition`, len(t.Columns))
	case f.When == whenSilent && t.labels == nil:
		return f.applyTo(engine.CountLines(t.watchedLines(), window, f.By...))
	case f.When == whenSilent, f.When == whenNone:
		return f.applyTo(engine.CountLines(t.watchedLines(), window, t.labels...))
	case f.When != whenAbove && f.When != whenBelow:
		return f.applyTo(t.values[0])
	}

	bound, err := f.bound(t.units[0])
	if err != nil {
		return nil, err
	}
	if numbers.replacesBare && t.figures[0].readsDuration() && bound.Unit == searchexpr.Plain {
		return nil, needsUnit(f.Threshold)
	}
	value, limit, err := t.compared(0, bound, false, f.Threshold)
	if f.MinLines > 1 {
		value = binary(value, "and", binary(t.all, ">=", literal(float64(f.MinLines))))
	}
	return binary(value, bound.Op, limit), err
}

// applyTo applies the condition to a metric query.
func (f *RuleForm) applyTo(value syntax.SampleExpr) (syntax.SampleExpr, error) {
	m := MeasureOf(value)
	switch f.When {
	case whenAny:
		return value, nil
	case whenNone, whenSilent:
		return f.absenceOf(syntax.RangesIn(value), m.Groups)
	case whenAbove, whenBelow:
		bound, err := f.bound(m.Unit)
		if err != nil {
			return nil, err
		}
		if by := summedBy(value); f.When == whenBelow && m.Counts && by != nil && len(by) == 0 {
			value = binary(value, "or", vectorOf(0))
		}
		limit, _, err := inUnit(bound.Quantity, m.Unit, f.Threshold)
		return binary(value, bound.Op, literal(limit)), err
	}
	return nil, refusal("unknown condition %q: use where, above, below, none, silent or any", truncate.Short(f.When))
}

func (f *RuleForm) absenceOf(ranges []*syntax.RangeAggregation, by []string) (syntax.SampleExpr, error) {
	if len(ranges) != 1 {
		return nil, refusal("this condition needs a query with exactly one stream selector")
	}
	r := &syntax.RangeAggregation{
		Op: syntax.OpAbsentOverTime, Query: ranges[0].Query, Range: ranges[0].Range, Offset: ranges[0].Offset,
	}
	if f.When == whenNone {
		if len(by) > 0 {
			return nil, refusal(
				`the condition "Has no lines" cannot tell groups apart: remove "by", or use "Has not logged for"`)
		}
		return r, nil
	}
	silence, err := parseLength("silence", f.Threshold)
	if err == nil && silence >= r.Range {
		err = refusal("this alert would never fire: make the window longer than the silence to detect (%s)",
			f.Threshold)
	}
	r.Op, r.Grouping = syntax.OpMaxOverTime, &syntax.Grouping{Labels: by}
	r.Unwrap = &syntax.Unwrap{Label: syntax.TimestampLabel}
	return binary(binary(&syntax.Call{Func: syntax.FnTime}, "-", r), ">", literal(silence.Seconds())), err
}

// bound reads the threshold for values of a unit. A bare number is in that unit.
func (f *RuleForm) bound(unit string) (searchexpr.Bound, error) {
	text, isPercent := strings.CutSuffix(strings.ReplaceAll(cmp.Or(f.Threshold, "0"), " ", ""), "%")
	q, ok := searchexpr.ParseQuantity(text)
	bound := searchexpr.Bound{Op: map[string]string{whenAbove: ">", whenBelow: "<"}[f.When], Quantity: q}
	switch {
	case !ok:
		return bound, refusal("invalid threshold %q: use a value such as 20, 5%%, 500ms or 2MB",
			truncate.Short(f.Threshold))
	case isPercent && unit == UnitRatio:
		bound.Value = shifted(q.Value, -2)
	case isPercent && unit != UnitPercent:
		return bound, wrongUnit(f.Threshold)
	}
	return bound, nil
}

func parseLength(what, text string) (time.Duration, error) {
	d, _ := time.ParseDuration(text)
	withDays, _ := prommodel.ParseDuration(text)
	if d = max(d, time.Duration(withDays)); d <= 0 {
		return 0, refusal("invalid %s %q: use a duration such as 5m, 25h or 7d", what, truncate.Short(text))
	}
	return d, nil
}

// summedBy returns the labels by which a query sums, or nil if it is not such a sum.
func summedBy(expr syntax.SampleExpr) []string {
	sum, ok := expr.(*syntax.VectorAggregation)
	if !ok || sum.Op != syntax.OpSum || (sum.Grouping != nil && sum.Grouping.Without) {
		return nil
	}
	return append([]string{}, groupsAfter(sum.Grouping, nil)...)
}

func regrouped(expr syntax.SampleExpr, by []string) syntax.SampleExpr {
	if own := summedBy(expr); by == nil || own == nil || slices.Equal(own, by) {
		return expr
	}
	return summing(expr.(*syntax.VectorAggregation).Expr, by)
}

// binary applies an operator. Without a left side it returns the right one, so that a loop can build a chain.
func binary(left syntax.SampleExpr, op string, right syntax.SampleExpr) syntax.SampleExpr {
	if left == nil {
		return right
	}
	return &syntax.BinaryExpr{Op: op, Left: left, Right: right}
}

func literal(v float64) syntax.SampleExpr { return &syntax.Literal{Value: v} }

func vectorOf(v float64) syntax.SampleExpr {
	return &syntax.Call{Func: syntax.FnVector, Args: []syntax.SampleExpr{literal(v)}}
}

func decimal(v float64) string { return strconv.FormatFloat(v, 'f', -1, 64) }

// shifted moves the decimal point. A multiplication would turn 0.07 into 7.000000000000001.
func shifted(v float64, digits int) float64 {
	v, _ = strconv.ParseFloat(fmt.Sprint(decimal(v), "e", digits), 64)
	return v
}
