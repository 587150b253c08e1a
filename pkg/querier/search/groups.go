package search

import (
	"slices"

	"logstore/internal/decbuf"
	"logstore/pkg/logql/engine"
)

// groups joins the results of several queries by the labels of their groups.
type groups struct {
	// by are the labels by which the queries group. labels has them in the order of the columns, with timeLabel.
	by     []string
	labels []string
	// blank has the figures of a group that no query has a series for.
	blank []float64
	rows  []Row
	// byKey has the place of each row. It is nil until a row is looked up, which a table of one query never does.
	byKey map[string]int
	// key and values are scratch memory.
	key    []byte
	values []string
	// grown is about the memory of the rows that no account has counted yet.
	grown int64
}

// The approximate bytes of a row, and of its entry in byKey, without their cells.
const (
	rowBytes   = 64
	entryBytes = 64
)

// set puts the values of a result, which has one series for each group, into figure i.
func (g *groups) set(i int, vector engine.Vector) {
	figuresOf := g.figuresOf
	if g.rows == nil {
		g.rows, figuresOf = make([]Row, 0, len(vector)), g.add
	}
	for k := range vector {
		figuresOf(&vector[k])[i] = vector[k].Points[0].V
	}
}

// add appends the row of a series, and returns its figures.
func (g *groups) add(s *engine.Series) []float64 {
	row := Row{Group: append([]string{}, g.valuesOf(s)...), Figures: slices.Clone(g.blank)}
	g.rows = append(g.rows, row)
	g.grown += int64(rowBytes + len(g.keyOf(row.Group)) + 8*len(g.blank))
	return row.Figures
}

// figuresOf returns the figures in the row of a series, and adds that row if it is new.
func (g *groups) figuresOf(s *engine.Series) []float64 {
	if g.byKey == nil {
		g.byKey = make(map[string]int, len(g.rows))
		for i := range g.rows {
			g.index(i)
		}
	}
	if i, ok := g.byKey[string(g.keyOf(g.valuesOf(s)))]; ok {
		return g.rows[i].Figures
	}
	figures := g.add(s)
	g.index(len(g.rows) - 1)
	return figures
}

func (g *groups) index(row int) {
	key := g.keyOf(g.rows[row].Group)
	g.byKey[string(key)] = row
	g.grown += int64(entryBytes + len(key))
}

func (g *groups) valuesOf(s *engine.Series) []string {
	g.values = g.values[:0]
	for _, name := range g.labels {
		g.values = append(g.values, s.Labels.Get(name))
	}
	return g.values
}

func (g *groups) keyOf(values []string) []byte {
	g.key = g.key[:0]
	for _, value := range values {
		g.key = decbuf.AppendString(g.key, value)
	}
	return g.key
}
