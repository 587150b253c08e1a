package search

import (
	"cmp"
	"context"
	"math"
	"slices"
	"strings"
	"time"

	"logstore/internal/truncate"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// This file writes LogQL that has a series for exactly the rows that the pipes of a table keep. It mirrors rows.go.
// A table differs from the queries of its columns in three ways: it has 0 where a count has no series, a missing cell
// passes != and nothing else, and without groups it has a row even if there are no lines.

// readings say how the columns of a table read their numbers.
type readings struct {
	// byLines is keyed by the lines of a column and its field.
	byLines map[[2]string]reading
	// replacesBare is set if the threshold was chosen for the bare durations of another search.
	replacesBare bool
}

type reading struct {
	unit string
	// bare is set for the durations of a stored rule that takes them as they are written.
	bare bool
}

// readings returns the units of the newest lines. A column of a stored rule keeps its reading while it has the same
// lines, because the threshold was chosen for it, and there may be no recent lines.
func (q *Query) readings(ctx context.Context, s Querier, interval model.Interval, stored string) (readings, error) {
	old, _ := syntax.Parse(stored)
	out := readingsIn(old)
	if q.Pipes().Columns == nil {
		return out, nil
	}
	d, err := q.Describe(ctx, s, interval, q.NewAdvice())
	lacksUnit := func(f DescribedFigure) bool { return f.Field != "" && f.Unit == "" }
	if err == nil && slices.ContainsFunc(d.Figures, lacksUnit) { // The service may not have logged lately.
		interval.Start = min(interval.Start, interval.End-int64(7*24*time.Hour))
		if week, err := q.Describe(ctx, s, interval, q.NewAdvice()); err == nil {
			for i := range d.Figures {
				d.Figures[i].Unit = cmp.Or(d.Figures[i].Unit, week.Figures[i].Unit)
			}
		}
	}
	if err != nil {
		return out, err
	}
	hadBare := false
	for _, r := range out.byLines {
		hadBare = hadBare || r.bare
	}
	p := q.outer()
	_, figures, err := q.figuresOf(&p, time.Minute)
	for i := range len(figures) - 1 {
		key := [2]string{figures[i].lines.String(), figures[i].Field}
		if _, ok := out.byLines[key]; !ok && figures[i].ReadsNumbers() {
			out.byLines[key], out.replacesBare = reading{unit: d.Figures[i].Unit}, hadBare
		}
	}
	return out, err
}

// tableQueries has the queries of a table with stats.
type tableQueries struct {
	searchexpr.Pipes
	parsed  *Query
	labels  []string
	figures []figure
	// values and units are those of the columns. A share is in per cent, since templates cannot multiply.
	values []syntax.SampleExpr
	units  []string
	// all counts the lines of each group.
	all syntax.SampleExpr
}

func (q *Query) tableQueries(window time.Duration, numbers readings) (*tableQueries, error) {
	p := q.outer()
	switch {
	case p.pipes.Histogram != "":
		return nil, refusal("an alert cannot use a histogram, whose buckets change with the data: "+
			"use an aggregate, as in | stats p95(%s)", searchexpr.Quote(p.pipes.Histogram))
	case p.pipes.Interval > 0:
		return nil, refusal(`an alert cannot group by time: remove the interval from "by", and use it as the window`)
	case p.pipes.Columns == nil:
		return nil, refusal("an alert cannot use pipes that list lines: remove them to count the lines, or use stats")
	}
	_, figures, err := q.figuresOf(&p, window)
	if err != nil {
		return nil, err
	}
	last := len(figures) - 1
	t := &tableQueries{Pipes: p.pipes, labels: groupLabels(p.pipes.By), figures: figures, all: figures[last].query}
	t.parsed = q
	for _, f := range figures[:last] {
		value := f.query
		if f.Func == searchexpr.Share {
			part := binary(value, "or", binary(literal(0), "*", t.all))
			value = binary(binary(literal(100), "*", part), "/", t.all)
		} else if f.ReadsNumbers() {
			r, in := numbers.byLines[[2]string{f.lines.String(), f.Field}], time.Second
			if r.bare {
				in = 0
			}
			value = aggregating(f.Column, f.lines, strings.TrimSuffix("__value_"+r.unit, "_"), in, window, t.labels...)
		}
		t.values, t.units = append(t.values, value), append(t.units, MeasureOf(value).Unit)
	}
	return t, nil
}

func (t *tableQueries) isCount(i int) bool {
	return t.Columns[i].Func == searchexpr.Count || t.Columns[i].Func == searchexpr.CountUniq
}

// watchedLines returns the lines whose absence fires an alert. A share is about all lines, not only its matches.
func (t *tableQueries) watchedLines() *syntax.LogQuery {
	if t.Columns[0].Func == searchexpr.Share {
		return t.figures[len(t.Columns)].lines
	}
	return t.figures[0].lines
}

// rank says how well a column serves as the value of an alert. The count of all lines is mostly just a minimum.
func (t *tableQueries) rank(i int) int {
	switch {
	case t.values[i].String() == t.all.String():
		return 0
	case t.isCount(i):
		return 1
	}
	return 2
}

// rankOf ranks comparison k of a step. An OR may have the value of any of its members, and its notification cannot say
// of which. So it ranks just below its lowest member. But unless it only counts, it outranks a minimum of lines.
func (t *tableQueries) rankOf(step *searchexpr.Step, k int) int {
	if !step.Any {
		return 2 * t.rank(step.Where[k].Column-len(t.By))
	}
	rank, onlyCounts := math.MaxInt, true
	for i := range step.Where {
		if column := step.Where[i].Column - len(t.By); column >= 0 { // refuseGroups refuses the others.
			rank = min(rank, 2*t.rank(column)-1)
			onlyCounts = onlyCounts && t.isCount(column)
		}
	}
	if onlyCounts {
		return rank
	}
	return max(rank, 1)
}

// withZeros gives a count a series for each row.
func (t *tableQueries) withZeros(count syntax.SampleExpr) syntax.SampleExpr {
	switch {
	case t.labels == nil:
		return binary(count, "or", vectorOf(0))
	case count.String() == t.all.String():
		return count
	}
	return binary(count, "or", binary(literal(0), "*", t.all))
}

// withMissing gives column i a series for each row. A missing cell is NaN, which passes != and nothing else.
func (t *tableQueries) withMissing(i int) syntax.SampleExpr {
	switch {
	case t.labels == nil:
		return binary(t.values[i], "or", vectorOf(math.NaN()))
	case t.Columns[i].Func == searchexpr.Share:
		return t.values[i]
	}
	return binary(t.values[i], "or", binary(literal(math.NaN()), "*", t.all))
}

// compared returns both sides of the comparison of column i with a bound, which was typed as text.
func (t *tableQueries) compared(
	i int, bound searchexpr.Bound, not bool, text string,
) (value, limit syntax.SampleExpr, _ error) {
	value = t.values[i]
	number, precision, err := inUnit(bound.Quantity, t.units[i], text)
	if t.isCount(i) && bound.Holds(searchexpr.Quantity{}, searchexpr.Scale{}) != not {
		value = t.withZeros(value)
	} else if not && !t.isCount(i) {
		value = t.withMissing(i)
	}
	if precision > 0 { // A table rounds, too. Otherwise the average of three times 100ms would be above 100ms.
		value = &syntax.Call{Func: "round", Args: []syntax.SampleExpr{value, literal(precision)}}
	}
	return value, literal(number), err
}

// inUnit converts a threshold to the unit of some values, and returns the precision with which they are compared.
func inUnit(q searchexpr.Quantity, unit, text string) (v, precision float64, _ error) {
	switch length := float64(timeUnits[unit]); {
	case q.Unit == searchexpr.Plain:
		return q.Value, 0, nil
	case q.Unit == searchexpr.Size && (unit == UnitBytes || unit == unitBytesRate):
		return q.Value, 1, nil
	case q.Unit == searchexpr.Duration && unit == UnitSeconds:
		return q.Base(), 1e-10, nil // round needs an exact inverse, which 1e-9 lacks.
	case q.Unit == searchexpr.Duration && length != 0:
		return q.Value / length, 1 / length, nil
	}
	return 0, 0, wrongUnit(text)
}

func wrongUnit(text string) error {
	return refusal("cannot compare with %q, because the values have a different or unknown unit: use a plain number",
		truncate.Short(text))
}

func needsUnit(text string) error {
	return refusal("the threshold %q needs a unit, because services log durations in different units: "+
		"write %[1]sms or %[1]ss", truncate.Short(text))
}

// refuseGroups fails if a where compares a grouping field, and gives the terms that leave the same rows.
func (t *tableQueries) refuseGroups(step *searchexpr.Step) error {
	const fault = `in an alert or a panel, "where" can only compare aggregates`
	var fields, terms []string
	for _, c := range step.Where {
		if c.Column < len(t.By) {
			fields = append(fields, searchexpr.Phrase(t.By[c.Column]))
			terms = append(terms, termOf(t.By[c.Column], &c))
		}
	}
	separator := " "
	switch {
	case terms == nil:
		return nil
	case step.Any && len(terms) < len(step.Where):
		return refusal("%s: make a separate one for each side of the OR", fault)
	case step.Any:
		separator = " OR "
	}
	table := strings.Fields(t.parsed.text(t.Written[0]))[0] // Only there do terms see the labels of all stages.
	return refusal("%s: remove the condition on %s, and write | where %s directly before | %s",
		fault, strings.Join(slices.Compact(fields), " and "), strings.Join(terms, separator), table)
}

// termOf writes the comparison of a grouping field as a term, which reads some spellings differently.
func termOf(field string, c *searchexpr.Comparison) string {
	op, value := "=", c.Text
	switch {
	case c.Bound == nil:
		value = searchexpr.Phrase(value)
	case strings.HasSuffix(value, "%"):
		value = decimal(c.Bound.Value)
	}
	if c.Not {
		op = "!="
	} else if c.Bound != nil && c.Bound.Op != "==" {
		op = c.Bound.Op
	}
	return searchexpr.Quote(field) + op + value
}

// passing returns the query for the rows that pass a comparison of an aggregate.
func (t *tableQueries) passing(c *searchexpr.Comparison) (syntax.SampleExpr, error) {
	i := c.Column - len(t.By)
	bound := *c.Bound
	if t.figures[i].readsDuration() && bound.Unit == searchexpr.Plain && bound.Value != 0 {
		return nil, needsUnit(c.Text)
	}
	if t.units[i] == UnitPercent {
		if !strings.HasSuffix(c.Text, "%") && (bound.Value > 1 || (bound.Value == 1 && bound.Op == ">")) {
			return nil, refusal(
				"share() returns a fraction from 0 to 1: for a percentage, write %s%%", truncate.Short(c.Text))
		}
		bound.Value = shifted(bound.Value, 2)
	}
	value, limit, err := t.compared(i, bound, c.Not, c.Text)
	if c.Not {
		bound.Op = "!="
	}
	return binary(value, bound.Op, limit), err
}

// rowsWhere returns the query for the rows that pass the where pipes among some steps. It has the form
// (value and other conditions) > threshold, so that the value can be drawn beside its threshold. That value is the
// last one compared among those of the highest rank. Comparisons that are joined by OR have no common threshold: their
// value is that of the first one that holds.
func (t *tableQueries) rowsWhere(steps []searchexpr.Step) (rows syntax.SampleExpr, _ error) {
	var all []syntax.SampleExpr
	lead, leadRank := -1, math.MinInt
	for _, step := range steps {
		if err := t.refuseGroups(&step); err != nil {
			return nil, err
		}
		for k := range step.Where {
			test, err := t.passing(&step.Where[k])
			if err != nil {
				return nil, err
			}
			if step.Any && k > 0 {
				all[len(all)-1] = binary(all[len(all)-1], "or", test)
			} else {
				all = append(all, test)
			}
			if rank := t.rankOf(&step, k); rank >= leadRank {
				lead, leadRank = len(all)-1, rank
			}
		}
	}

	op, limit := "", 0.0
	if lead >= 0 {
		rows, op, limit = ConditionOf(all[lead])
		all = slices.Delete(all, lead, lead+1)
	}
	for _, test := range all {
		rows = binary(rows, "and", test)
	}
	if op != "" {
		rows = binary(rows, op, literal(limit))
	}
	return rows, nil
}

// Panel returns an instant query for each aggregate of a table, with a series for only those rows that where and limit
// keep. Their window is five minutes. It returns nil if the search keeps all its rows, or has rows by time.
func (q *Query) Panel(ctx context.Context, s Querier, interval model.Interval) (columns []Column, _ error) {
	pipes := q.Pipes()
	choosesRows := func(s searchexpr.Step) bool { return s.Sort == nil }
	if pipes.Columns == nil || pipes.Interval > 0 || !slices.ContainsFunc(pipes.Steps, choosesRows) {
		return nil, nil
	}
	numbers, err := q.readings(ctx, s, interval, "")
	if err != nil {
		return nil, err
	}
	t, err := q.tableQueries(5*time.Minute, numbers)
	if err != nil {
		return nil, err
	}
	var rows syntax.SampleExpr
	ranked, order := -1, searchexpr.SortKey{Column: -1} // rows has the values of the column ranked.
	cells := func(i int) syntax.SampleExpr {
		value := t.values[i]
		if t.isCount(i) {
			value = t.withZeros(value)
		}
		switch {
		case rows == nil:
			return value
		case i == ranked:
			return rows
		}
		return binary(value, "and", rows)
	}
	for k, step := range t.Steps {
		switch i := order.Column - len(t.By); {
		case step.Sort != nil:
			order = step.Sort[0]
		case step.Where != nil:
			test, err := t.rowsWhere(t.Steps[k : k+1])
			if err != nil {
				return nil, err
			}
			rows = binary(rows, "and", test)
		case i < 0:
			return nil, refusal(`a Grafana panel can only rank rows by an aggregate: sort by one before "limit"`)
		default:
			op := map[bool]string{true: syntax.OpTopK, false: syntax.OpBottomK}[order.Descending]
			rows, ranked = &syntax.VectorAggregation{Op: op, Param: new(float64(step.Limit)), Expr: cells(i)}, i
		}
	}
	for i := range t.Columns {
		columns = append(columns, Column{Name: t.Columns[i].Name, Unit: t.units[i], LogQL: spelled(cells(i))})
	}
	return columns, nil
}
