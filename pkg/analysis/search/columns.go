package search

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"logstore/pkg/format/logline"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
)

// This file writes the LogQL of columns. It builds trees, whose printer quotes all text. The only words that come from
// a search are the labels of groups, which are plain identifiers.

// Column describes a column of a table.
type Column struct {
	Name string `json:"name"`
	// Unit is empty for text, for counts, and for numbers whose unit is not known.
	Unit string `json:"unit"`
	// LogQL yields the cells if it is evaluated at the last nanosecond of the time range, or of a whole interval. Label
	// is set for a column by which the others are grouped.
	LogQL string `json:"logql,omitempty"`
	Label string `json:"label,omitempty"`
}

// The labels that hold what a query reads of a field.
const (
	valueLabel = "__value__"
	unitLabel  = "__unit__"
)

var identifier = regexp.MustCompile(`^[a-zA-Z_]\w*$`)

// groupLabels returns a label of its own for each field.
func groupLabels(fields []string) (names []string) {
	for i, field := range fields {
		label := labelOf(field)
		// Labels such as __error__ have a meaning of their own.
		if !identifier.MatchString(label) || label[0] == '_' || slices.Contains(names, label) {
			label = fmt.Sprintf("_group_%d_", i+1)
		}
		names = append(names, label)
	}
	return names
}

// withField adds the stages that give a label the value of a field. The @ of a name may be a mark, but a key with the @
// wins.
func withField(query *syntax.LogQuery, label, field, convert string, args ...float64) *syntax.LogQuery {
	return withExtract(query, syntax.Extract{Label: label, Name: field, Convert: convert, Args: args}, time.Second)
}

// withExtract is withField with a unit for the numbers of the name duration. Its other conversions become those that
// read the duration as a comparison does.
func withExtract(query *syntax.LogQuery, x syntax.Extract, unit time.Duration) *syntax.LogQuery {
	for _, name := range slices.Compact([]string{strings.TrimPrefix(x.Name, "@"), x.Name}) {
		stage := x
		stage.Name, stage.LabelsFirst = name, changesEntries(query)
		switch {
		case name == "":
			continue
		case name != logline.Duration.String(), x.Convert == syntax.ToValues:
		case x.Convert == "":
			stage.Convert = syntax.ToValue
		case x.Convert == syntax.ToUnit:
			stage.Convert = syntax.ToTimeUnit
		default:
			stage.In = unit
		}
		at := len(query.Stages)
		if group := slices.IndexFunc(query.Stages, overwrites(name)); group >= 0 && stage.LabelsFirst {
			at = group
		}
		before := &syntax.LogQuery{Matchers: query.Matchers, Stages: query.Stages[:at]}
		stated := syntax.DurationLabelsOf(before.Stages).Apply(&stage)
		query = syntax.WithStages(syntax.WithStages(before, stated), query.Stages[at:]...)
	}
	return query
}

// overwrites returns the test for a group that takes the label of a field for another field, as service does with
// service_name. The field must be read before that.
func overwrites(field string) func(syntax.Stage) bool {
	label := searchexpr.NameOf(field).Label
	return func(stage syntax.Stage) bool {
		x, ok := stage.(*syntax.Extract)
		return ok && x.LabelsFirst && x.Label == label && labelOf(x.Name) == label &&
			searchexpr.NameOf(x.Name).Label != label
	}
}

func isDuration(field string) bool {
	return strings.TrimPrefix(field, "@") == logline.Duration.String()
}

// linesIn returns the lines that count in a column, with the labels of their groups.
func (q *Query) linesIn(p *part, c *searchexpr.Column) (*syntax.LogQuery, error) {
	var more []string
	if c.Func == searchexpr.Count && c.Field != "" {
		more = append(more, searchexpr.Phrase(c.Field)+":*")
	}
	lines, err := q.linesOfPart(p, c.If, more...)
	if err != nil {
		return nil, err
	}
	fields := p.pipes.GroupFields()
	for i, label := range groupLabels(fields) {
		lines = withField(lines, label, fields[i], "")
	}
	return engine.DropErrors(lines), nil
}

func summing(expr syntax.SampleExpr, by []string) syntax.SampleExpr {
	sum := &syntax.VectorAggregation{Op: syntax.OpSum, Expr: expr}
	if len(by) > 0 {
		sum.Grouping = &syntax.Grouping{Labels: by}
	}
	return sum
}

var rangeOps = map[string]string{
	searchexpr.CountUniq:  syntax.OpApproxCountDistinct,
	searchexpr.Sum:        syntax.OpSumOverTime,
	searchexpr.Min:        syntax.OpMinOverTime,
	searchexpr.Max:        syntax.OpMaxOverTime,
	searchexpr.Avg:        syntax.OpAvgOverTime,
	searchexpr.Percentile: syntax.OpQuantileOverTime,
	searchexpr.FirstSeen:  syntax.OpMinOverTime,
	searchexpr.LastSeen:   syntax.OpMaxOverTime,
}

// aggregating returns the query of a column over its lines. Of a share it returns the numerator. The label gets the
// values of the column's field, and a duration counts the unit.
func aggregating(
	c *searchexpr.Column, lines *syntax.LogQuery, label string, unit, window time.Duration, by ...string,
) syntax.SampleExpr {
	agg := &syntax.RangeAggregation{Op: rangeOps[c.Func], Range: window, Unwrap: &syntax.Unwrap{Label: label}}
	switch {
	case agg.Op == "":
		return engine.CountLines(lines, window, by...)
	case c.Field == "":
		agg.Query, agg.Unwrap.Label = lines, syntax.TimestampLabel
	case c.ReadsNumbers():
		agg.Query = withExtract(lines, syntax.Extract{Label: label, Name: c.Field, Convert: syntax.ToNumber}, unit)
	default:
		agg.Query, agg.Unwrap.Conversion = withField(lines, label, c.Field, ""), syntax.ConversionHash
	}

	if agg.Properties().Param {
		agg.Param = &c.Quantile
	}
	if !agg.Properties().Grouping {
		return summing(agg, by)
	}
	agg.Grouping = &syntax.Grouping{Labels: by}
	return agg
}

// figure is a column of stats with its queries.
type figure struct {
	*searchexpr.Column
	lines *syntax.LogQuery
	query syntax.SampleExpr
}

func (f *figure) readsDuration() bool { return f.ReadsNumbers() && isDuration(f.Field) }

// figuresOf returns the columns of a part with stats, and the figures behind those that are no groups. One more figure
// follows them, which counts all lines.
func (q *Query) figuresOf(p *part, window time.Duration) (columns []Column, figures []figure, _ error) {
	by := groupLabels(p.pipes.GroupFields())
	for _, c := range append(slices.Clip(p.pipes.Columns), searchexpr.Column{Func: searchexpr.Count}) {
		lines, err := q.linesIn(p, &c)
		if err != nil {
			return nil, nil, err
		}
		figures = append(figures, figure{&c, lines, aggregating(&c, lines, valueLabel, time.Second, window, by...)})
	}

	for i, field := range p.pipes.GroupFields() {
		columns = append(columns, Column{Name: field, Label: by[i]})
	}
	if at := p.pipes.TimeColumn; p.pipes.Interval > 0 {
		columns = slices.Insert(columns, at, Column{Name: p.pipes.By[at], Unit: UnitTime})
	}
	all := figures[len(figures)-1].query
	for _, f := range figures[:len(figures)-1] {
		column := Column{Name: f.Name, LogQL: f.query.String()}
		switch f.Func {
		case searchexpr.Share:
			// A group without a match has no series in the numerator, and its share is 0.
			column.Unit, column.LogQL = UnitRatio, fmt.Sprintf("(%s or 0 * %s) / %[2]s", f.query, all)
		case searchexpr.FirstSeen, searchexpr.LastSeen:
			column.Unit = UnitTimestamp
		}
		columns = append(columns, column)
	}
	return columns, figures, nil
}
