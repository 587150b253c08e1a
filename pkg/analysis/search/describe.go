package search

import (
	"context"
	"strings"
	"time"

	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/querier"
)

// Description takes the pipes of a search apart, so that a client can draw and edit them without a parser of its own.
// Its LogQL has a window of five minutes.
type Description struct {
	// Text has all pipes, from the first bar on.
	Text string `json:"text"`
	// Resolved is the whole search with the values of its subsearches, if it has any. It gives the same table without
	// running them again.
	Resolved string `json:"resolved,omitempty"`
	// Groups and Figures are the columns of stats or top. Count is the LogQL that counts all lines of each group.
	Groups  []DescribedGroup  `json:"groups"`
	Figures []DescribedFigure `json:"figures"`
	Count   string            `json:"count,omitempty"`
	// Steps are the pipes that work on rows, with those that top stands for.
	Steps []DescribedStep `json:"steps"`

	Histogram  string `json:"histogram,omitempty"`
	SortBy     string `json:"sort_by,omitempty"`
	Descending bool   `json:"descending,omitempty"`
	Limit      int    `json:"limit,omitempty"`
	// Fields has the names in the pipe fields.
	Fields []string `json:"fields,omitempty"`
}

// DescribedGroup is a column by which a table is grouped. The LogQL of a Description ignores the time column.
type DescribedGroup struct {
	Column
	// Text is the column as it is written after by.
	Text string `json:"text"`
}

// DescribedFigure is a column of stats.
type DescribedFigure struct {
	Column
	// Text is the column as it is written, without its name. Field is set if it summarizes the numbers of that field.
	Text  string `json:"text"`
	Field string `json:"field,omitempty"`
}

// DescribedStep is where, sort or limit.
type DescribedStep struct {
	Text string `json:"text"`
	// Columns are the names that it reads. Descending is the direction of the first key of a sort.
	Columns    []string `json:"columns"`
	Descending bool     `json:"descending,omitempty"`
}

// Describe takes the pipes of a resolved search apart, and returns nil if it has none. The units of its numbers are
// those of the newest lines in a time range.
func (q *Query) Describe(
	ctx context.Context, store Querier, interval model.Interval, advice *Advice,
) (*Description, error) {
	const window = 5 * time.Minute
	if q.Pipes().Written == nil {
		return nil, nil
	}
	p := q.outer()
	d := &Description{
		Text:       strings.TrimSpace(q.search.Text[len(q.WithoutPipes()):]),
		Groups:     []DescribedGroup{},
		Figures:    []DescribedFigure{},
		Steps:      describeSteps(&p.pipes),
		Histogram:  p.pipes.Histogram,
		SortBy:     p.pipes.SortBy,
		Descending: p.pipes.Descending,
		Limit:      p.pipes.Limit,
	}
	// A column without a name is named by its text, so a subsearch within the pipes stays as it is.
	if q.HasSubsearch() {
		all := &searchexpr.Node{Span: searchexpr.Span{To: len(q.search.Text)}, Children: p.terms()}
		d.Resolved = q.resolved(all)
	}
	for _, chosen := range p.pipes.Fields {
		d.Fields = append(d.Fields, chosen.Name)
	}
	if p.pipes.Columns == nil {
		return d, nil
	}
	columns, figures, err := q.figuresOf(&p, window)
	if err != nil {
		return nil, err
	}
	for i := range p.pipes.By {
		d.Groups = append(d.Groups, DescribedGroup{columns[i], p.pipes.GroupText(i)})
	}
	d.Count = figures[len(figures)-1].query.String()

	l := &lookups{ctx: querier.WithInternalQueries(ctx, ""), querier: store, interval: interval}
	units, ungrouped := map[string]string{}, p
	ungrouped.pipes = searchexpr.Pipes{Written: p.pipes.Written}
	for i, column := range columns[len(p.pipes.By):] {
		f := figures[i]
		described := DescribedFigure{Column: column, Text: f.Text}
		if f.ReadsNumbers() {
			lines, err := q.linesIn(&ungrouped, &searchexpr.Column{Func: searchexpr.Count, Field: f.Field, If: f.If})
			if err != nil {
				return nil, err
			}
			key := lines.String()
			if _, known := units[key]; !known {
				units[key] = advice.sampledUnit(l, lines, f.Field)
			}
			// A rule or a panel keeps only the LogQL, so the name of the unwrapped label tells the unit.
			label := strings.TrimSuffix("__value_"+units[key], "_")
			described.Field, described.Unit = f.Field, units[key]
			query := aggregating(f.Column, f.lines, label, time.Second, window, groupLabels(p.pipes.GroupFields())...)
			described.LogQL = query.String()
		}
		d.Figures = append(d.Figures, described)
	}
	return d, nil // If a lookup has failed, a unit is missing. The query of the column then reports the cause.
}

func describeSteps(pipes *searchexpr.Pipes) []DescribedStep {
	names, steps := pipes.Names(), []DescribedStep{}
	for _, step := range pipes.Steps {
		s := DescribedStep{Text: step.Text, Columns: []string{}}
		for _, key := range step.Sort {
			s.Columns, s.Descending = append(s.Columns, names[key.Column]), step.Sort[0].Descending
		}
		for _, c := range step.Where {
			s.Columns = append(s.Columns, names[c.Column])
		}
		steps = append(steps, s)
	}
	return steps
}

// sampledUnit returns the unit that a field has in the newest lines, or without such lines the unit of its name.
func (a *Advice) sampledUnit(l *lookups, lines *syntax.LogQuery, field string) string {
	if isDuration(field) {
		return UnitSeconds // A rule must mean the same when a service with another unit appears.
	}
	written := map[string]int{}
	lines = withField(withField(lines, unitLabel, field, syntax.ToUnit), valueLabel, field, syntax.ToNumber, 1)
	for _, s := range l.newest(lines, sampleLines) {
		written[unitIn(s.Labels)]++
	}
	if len(written) == 0 {
		return unitOfName(field)
	}
	return a.commonUnit(field, written)
}
