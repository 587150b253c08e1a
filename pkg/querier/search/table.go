package search

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"logstore/internal/membudget"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/querier"
)

// table returns all rows that the pipes leave. Groups that lack a needed field are removed before these pipes.
func (r *run) table(needed ...string) (out Result, err error) {
	if r.pipes.Histogram != "" {
		out, err = r.histogram()
	} else {
		out, err = r.stats()
	}
	if err != nil {
		return Result{}, err
	}
	for _, field := range needed {
		column := slices.Index(r.pipes.By, field)
		out.Rows = slices.DeleteFunc(out.Rows, func(row Row) bool { return row.Group[column] == "" })
	}
	out.Groups = len(out.Rows)
	err = r.applySteps(&out)
	return out, err
}

// stats runs the query of each column, and returns a row for each group, in any order.
//
// The count of all lines comes after all other counts. It has the groups for which no column has a value, and if late
// lines arrive meanwhile, no other count has more lines than it has.
func (r *run) stats() (Result, error) {
	columns, figures, err := r.parsed.figuresOf(&r.part, r.window())
	if err != nil {
		return Result{}, err
	}
	g := &groups{by: groupLabels(r.pipes.GroupFields()), blank: make([]float64, len(figures))}
	for _, c := range columns[:len(r.pipes.By)] {
		g.labels = append(g.labels, cmp.Or(c.Label, timeLabel))
	}
	total := len(figures) - 1
	isTotal := func(f figure) bool { return f.Func == searchexpr.Count && f.If == nil && f.Field == "" }
	needsTotal := g.labels != nil
	for i, f := range figures[:total] {
		needsTotal = needsTotal || isTotal(f) || f.Func == searchexpr.Share
		if rangeOps[f.Func] != "" && f.Func != searchexpr.CountUniq {
			g.blank[i] = math.NaN()
		}
	}
	if g.labels == nil {
		g.figuresOf(&engine.Series{})
	}

	for i, f := range figures {
		if isTotal(f) || f.readsDuration() {
			continue
		}
		if err := r.fill(g, i, f); err != nil {
			return Result{}, err
		}
	}
	counted, err := r.findUnits(g, figures, columns[len(g.labels):])
	if err != nil {
		return Result{}, err
	}
	if err := r.fillDurations(g, figures, columns[len(g.labels):]); err != nil {
		return Result{}, err
	}
	if needsTotal && !counted {
		if err := r.fill(g, total, figures[total]); err != nil {
			return Result{}, err
		}
	}

	for k := range g.rows {
		cells := g.rows[k].Figures
		for i, f := range figures {
			if isTotal(f) {
				cells[i] = cells[total]
			} else if f.Func == searchexpr.Share {
				cells[i] /= cells[total]
			}
		}
		g.rows[k].Figures = cells[:total]
	}
	return Result{Columns: columns, Rows: g.rows}, nil
}

// fill runs the query of figure i, and puts its values into the rows.
func (r *run) fill(g *groups, i int, f figure) error {
	vector, estimated, err := r.evaluate(f.query)
	if err != nil {
		return err
	}
	if estimated {
		querier.Warn(r.ctx, fmt.Sprintf("the column %s is approximate (within about 1%%), because its values do not "+
			"fit in memory: shorten the time range for an exact result", searchexpr.Phrase(f.Name)))
	}
	g.set(i, vector)
	return r.hold(g)
}

// fillDurations runs the queries of the figures of durations, each in the unit that its column has got.
func (r *run) fillDurations(g *groups, figures []figure, columns []Column) error {
	for i, f := range figures {
		if !f.readsDuration() {
			continue
		}
		unit := cmp.Or(timeUnits[columns[i].Unit], time.Second)
		f.query = aggregating(f.Column, f.lines, valueLabel, unit, r.window(), g.by...)
		columns[i].LogQL = f.query.String()
		if err := r.fill(g, i, f); err != nil {
			return err
		}
	}
	return nil
}

func (r *run) hold(g *groups) error {
	grown := g.grown
	g.grown = 0
	if err := membudget.TakeInTurn(r.ctx, grown); err != nil {
		return fmt.Errorf("not enough memory for %d groups; group by fields with fewer values, or shorten the time "+
			"range: %w", len(g.rows), err)
	}
	return nil
}

// findUnits sets the units of the columns of numbers, by one count for each field. The first such count over all lines
// also gives the last figure. It reports whether there was one.
func (r *run) findUnits(g *groups, figures []figure, columns []Column) (counted bool, _ error) {
	known := map[string]string{}
	for i, f := range figures {
		if !f.ReadsNumbers() {
			continue
		}
		lines := withField(f.lines, unitLabel, f.Field, syntax.ToUnit)
		key := lines.String()
		if _, ok := known[key]; !ok {
			vector, err := r.count(lines, append(slices.Clip(g.by), unitLabel)...)
			if err != nil {
				return false, err
			}
			for k := 0; k < len(vector) && f.If == nil && !counted; k++ {
				g.figuresOf(&vector[k])[len(figures)-1] += vector[k].Points[0].V
			}
			counted = counted || f.If == nil
			if _, _, mixed := kindsOf(f.Field, linesByUnit(vector)); mixed {
				// The bare numbers may all be zeros, which only a count by value shows.
				if vector, err = r.countRounded(f.lines, f.Field, 1); err != nil {
					return false, err
				}
			}
			known[key] = r.unitOf(f.Field, vector)
		}
		columns[i].Unit = known[key]
	}
	return counted, r.hold(g)
}
