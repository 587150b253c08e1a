package search

import (
	"slices"
	"unsafe"

	"logstore/internal/cpupool"
	"logstore/internal/keytable"
	"logstore/pkg/logql/engine"
)

// groups joins the results of several queries by the keys of their groups. A group is the number of its key, and gets
// a Row only if the pipes keep it.
type groups struct {
	// by are the labels by which the queries group.
	by []string
	// names are the labels of a key in ascending order, with timeLabel. positions has the index of each column's label
	// among them.
	names     []string
	positions []int
	keys      *keytable.Table
	// figures has the cells of each figure by group. A list may end early: the other groups have the blank figure.
	figures [][]float64
	// blank has the figures of a group that no query has a series for.
	blank []float64
	// held is the memory that the request's account has counted.
	held int64
}

// newGroups returns a table without rows. labels are those of its columns of values. Without any, it has one row.
func newGroups(by, labels []string, blank []float64) *groups {
	g := &groups{
		by:      by,
		names:   slices.Sorted(slices.Values(labels)),
		keys:    &keytable.Table{},
		figures: make([][]float64, len(blank)),
		blank:   blank,
	}
	for _, label := range labels {
		g.positions = append(g.positions, slices.Index(g.names, label))
	}
	if len(labels) == 0 {
		g.keys.Number(nil)
	}
	return g
}

// set puts the values of a result into figure i, and may take over its memory. If the result has further labels, the
// values of a group are added to its blank figure. The caller must check cpu.Err.
func (g *groups) set(cpu *cpupool.Slot, i int, from *engine.Groups) {
	sameNames := slices.Equal(from.Names, g.names)
	if sameNames && g.keys.Len() == 0 {
		g.keys, g.figures[i] = from.Keys, from.Values
		return
	}

	appendKey := func(dst []byte, k int) []byte {
		key := from.Keys.Key(k)
		if sameNames {
			return append(dst, key...)
		}
		for _, name := range from.Names {
			var value []byte
			if value, key = keytable.CutValue(key); slices.Contains(g.names, name) {
				dst = keytable.AppendValue(dst, value)
			}
		}
		return dst
	}
	cells := make([]float64, 0, max(g.keys.Len(), len(from.Values)))
	g.keys.Numbers(cpu, len(from.Values), appendKey, func(k, n int) {
		for len(cells) <= n {
			cells = append(cells, g.blank[i])
		}
		if sameNames {
			cells[n] = from.Values[k]
		} else {
			cells[n] += from.Values[k]
		}
	})
	g.figures[i] = cells
}

// bytes returns about the memory of the groups once they have all figures, and of the lists by which they are sorted.
func (g *groups) bytes() int64 {
	const cellBytes, sortBytes = 8, 16
	return g.keys.Bytes() + int64(g.keys.Len())*int64(cellBytes*len(g.blank)+sortBytes)
}

// value returns the value of group n in a column. The text is not a copy, since keys never change.
func (g *groups) value(n, column int) string {
	_, value, _ := keytable.Around(g.keys.Key(n), g.positions[column])
	return unsafe.String(unsafe.SliceData(value), len(value))
}

// figure returns figure i of group n.
func (g *groups) figure(n, i int) float64 {
	if n < len(g.figures[i]) {
		return g.figures[i][n]
	}
	return g.blank[i]
}
