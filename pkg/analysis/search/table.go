package search

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/cpupool"
	"logstore/internal/english"
	"logstore/internal/keytable"
	"logstore/internal/membudget"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/model/warn"
	"logstore/pkg/querier"
)

// table returns all rows that the pipes leave. Groups that lack a needed field are removed before these pipes.
func (r *run) table(needed ...string) (Result, error) {
	t, err := r.allRows(needed...)
	if err != nil {
		return Result{}, err
	}
	return r.firstRows(t, len(t.rows))
}

// allRows is table, but does not make the rows yet.
func (r *run) allRows(needed ...string) (*selection, error) {
	t := &selection{by: len(r.pipes.By), cpu: cpupool.NewSlot(r.ctx)}
	if r.pipes.Histogram != "" {
		buckets, err := r.histogram()
		if err != nil {
			return nil, err
		}
		t.cells, t.size = rowList(buckets.Rows), len(buckets.Rows)
		t.columns = buckets.Columns
	} else {
		columns, g, err := r.stats()
		if err != nil {
			return nil, err
		}
		t.cells, t.size = g, g.keys.Len()
		t.columns = columns
	}

	t.rows = make([]int, t.size)
	for n := range t.rows {
		t.rows[n] = n
	}
	for _, field := range needed {
		column := slices.Index(r.pipes.By, field)
		t.keepIf(func(row Row) bool { return row.Group[column] != "" })
	}
	t.groups = len(t.rows)
	return t, r.applySteps(t)
}

// stats runs the query of each column, and returns the groups in any order.
//
// The count of all lines comes after all other counts. It has the groups for which no column has a value, and if late
// lines arrive meanwhile, no other count has more lines than it has.
func (r *run) stats() ([]Column, *groups, error) {
	columns, figures, err := r.parsed.figuresOf(&r.part, r.window())
	if err != nil {
		return nil, nil, err
	}
	var names []string
	for _, c := range columns[:len(r.pipes.By)] {
		names = append(names, cmp.Or(c.Label, timeLabel))
	}
	total := len(figures) - 1
	isTotal := func(f figure) bool { return f.Func == searchexpr.Count && f.If == nil && f.Field == "" }
	needsTotal := names != nil
	blank := make([]float64, len(figures))
	for i, f := range figures[:total] {
		needsTotal = needsTotal || isTotal(f) || f.Func == searchexpr.Share
		if rangeOps[f.Func] != "" && f.Func != searchexpr.CountUniq {
			blank[i] = math.NaN()
		}
	}
	g := newGroups(groupLabels(r.pipes.GroupFields()), names, blank)

	for i, f := range figures {
		if isTotal(f) || f.readsDuration() {
			continue
		}
		if err := r.fill(g, i, f); err != nil {
			return nil, nil, err
		}
	}
	counted, err := r.findUnits(g, figures, columns[len(names):])
	if err != nil {
		return nil, nil, err
	}
	if err := r.fillDurations(g, figures, columns[len(names):]); err != nil {
		return nil, nil, err
	}
	if needsTotal && !counted {
		if err := r.fill(g, total, figures[total]); err != nil {
			return nil, nil, err
		}
	}

	for i, f := range figures {
		if isTotal(f) {
			g.figures[i] = g.figures[total]
		} else if f.Func == searchexpr.Share {
			shares := make([]float64, g.keys.Len())
			for n := range shares {
				shares[n] = g.figure(n, i) / g.figure(n, total)
			}
			g.figures[i] = shares
		}
	}
	return columns, g, nil
}

// fill runs the query of figure i, and puts its values into the groups.
func (r *run) fill(g *groups, i int, f figure) error {
	values, estimated, err := r.evaluateGroups(f.query, g.names)
	if err != nil {
		return err
	}
	if estimated {
		querier.Warn(r.ctx, warn.Remark, "the column %s is approximate (within about 1%%), because "+
			"its values do not fit in memory: shorten the time range for an exact result", searchexpr.Phrase(f.Name))
	}
	return r.set(g, i, values)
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

// set is groups.set, and takes the memory of the new groups.
func (r *run) set(g *groups, i int, values *engine.Groups) error {
	cpu := cpupool.NewSlot(r.ctx)
	if g.set(cpu, i, values); cpu.Err() != nil {
		return cpu.Err()
	}
	grown := g.bytes() - g.held
	g.held += grown
	return r.takeForGroups(grown, g.keys.Len())
}

// takeForGroups takes memory for a table with so many groups. Too many get the same kind of error as from the engine,
// since the columns decide which of the two reaches the limit first.
func (r *run) takeForGroups(bytes int64, groups int) error {
	err := membudget.TakeInTurn(r.ctx, bytes)
	if errors.Is(err, membudget.ErrTooLarge) {
		fault := fmt.Sprintf("%s (limit: %d bytes) for %s", engine.ErrMaxMemory, membudget.Of(r.ctx).Limit(),
			english.Plural(groups, "group"))
		return &engine.MemoryError{Fault: fault, Advice: memoryAdvice}
	}
	if err != nil {
		return fmt.Errorf("not enough memory for %d groups; group by fields with fewer values, or shorten the time "+
			"range: %w", groups, err)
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
		lines := withUnitOrArray(f.lines, f.Field)
		key := lines.String()
		if _, ok := known[key]; !ok {
			count := engine.CountLines(lines, r.window(), append(slices.Clip(g.by), unitLabel)...)
			names := slices.Sorted(slices.Values(append(slices.Clip(g.names), unitLabel)))
			counts, _, err := r.evaluateGroups(count, names)
			if err == nil && f.If == nil && !counted {
				err = r.set(g, len(figures)-1, counts)
				counted = true
			}
			if err != nil {
				return false, err
			}
			vector := sumByUnit(counts)
			if err := r.checkArrays(f.Field, vector); err != nil {
				return false, err
			}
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
	return counted, nil
}

// sumByUnit returns the sum of the counts for each value of unitLabel, which is one of their names.
func sumByUnit(counts *engine.Groups) (sums engine.Vector) {
	var units keytable.Table
	position := slices.Index(counts.Names, unitLabel)
	for n, count := range counts.Values {
		_, unit, _ := keytable.Around(counts.Keys.Key(n), position)
		k := units.Number(unit)
		if k == len(sums) {
			of := labels.FromStrings(unitLabel, string(unit))
			sums = append(sums, engine.Series{Labels: of, Points: make([]engine.Point, 1)})
		}
		sums[k].Points[0].V += count
	}
	return sums
}
