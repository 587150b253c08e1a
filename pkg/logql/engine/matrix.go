package engine

import (
	"iter"
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/cpupool"
	"logstore/pkg/model"
)

// matrix is the value of an expression at all steps. A label set may occur more than once, as long as no two columns of
// equal labels have a value at the same step; only the final result is checked for that.
type matrix struct {
	steps   int
	columns []*matrixColumn
}

// matrixColumn is one series: a value and its presence for each step. A value that is not present is zero.
type matrixColumn struct {
	labels labels.Labels
	values []float64
	has    []bool
	// rests are the rests of sums (see Sum); nil if they are not requested.
	rests []float64
	// counts are set if the values are the sums of averages (averages.go).
	counts []float64
}

// columnBytes is what one step of a column takes.
const columnBytes = 9

func newMatrix(steps int) *matrix { return &matrix{steps: steps} }

// valueCost and seriesCost are what cpupool.Slot.Work is told for a value, and for the labels of a series.
const valueCost, seriesCost = 8, 128

func costOfSeries(values int) int { return seriesCost + values*valueCost }

// all yields the columns, and reports the work of one pass over each. It stops once the query has ended.
func (m *matrix) all(cpu *cpupool.Slot) iter.Seq2[int, *matrixColumn] {
	return func(yield func(int, *matrixColumn) bool) {
		for i, c := range m.columns {
			if !cpu.Work(costOfSeries(m.steps)) || !yield(i, c) {
				return
			}
		}
	}
}

// newColumn makes a column that is not part of the matrix yet.
func (m *matrix) newColumn(l labels.Labels) *matrixColumn {
	return &matrixColumn{labels: l, values: make([]float64, m.steps), has: make([]bool, m.steps)}
}

// constant returns a matrix with one column without labels that has the value at every step.
func constant(steps int, v float64) *matrix {
	m := newMatrix(steps)
	c := m.newColumn(labels.EmptyLabels())
	for k := range c.values {
		c.values[k], c.has[k] = v, true
	}
	m.columns = append(m.columns, c)
	return m
}

// set gives the column a value at step k.
func (c *matrixColumn) set(k int, v float64) { c.values[k], c.has[k] = v, true }

// LabelNumbers numbers label sets in the order in which they are first seen.
type LabelNumbers struct{ numbers map[labels.Labels]int }

// Of returns the number of a label set, and whether it was seen before.
func (x *LabelNumbers) Of(l labels.Labels) (n int, known bool) {
	if n, known = x.numbers[l]; known {
		return n, true
	}
	if x.numbers == nil {
		x.numbers = map[labels.Labels]int{}
	}
	n = len(x.numbers)
	x.numbers[l] = n
	return n, false
}

// columnSet finds columns of a matrix by their labels. All columns of the matrix are made by it, and accounted by acct.
type columnSet struct {
	m       *matrix
	acct    *memTracker
	numbers LabelNumbers
}

// get returns the column of the labels, or adds it to the matrix if there is memory for it.
func (s *columnSet) get(l labels.Labels) (*matrixColumn, error) {
	n, known := s.numbers.Of(l)
	if known {
		return s.m.columns[n], nil
	}
	if err := s.acct.hold(int64(s.m.steps) * columnBytes); err != nil {
		return nil, err
	}
	s.m.columns = append(s.m.columns, s.m.newColumn(l))
	return s.m.columns[n], nil
}

// compact drops the columns that have no value at all.
func (m *matrix) compact() {
	m.columns = slices.DeleteFunc(m.columns, func(c *matrixColumn) bool { return !slices.Contains(c.has, true) })
}

// pointBytes is what a Point takes.
const pointBytes = 16

// present returns how many values there are.
func (m *matrix) present() int {
	n := 0
	for _, c := range m.columns {
		n += c.present()
	}
	return n
}

func (c *matrixColumn) present() int {
	n := 0
	for _, has := range c.has {
		if has {
			n++
		}
	}
	return n
}

// points returns the column as a series.
func (c *matrixColumn) points(s steps) []Point {
	points := make([]Point, 0, c.present())
	for k, has := range c.has {
		if has {
			points = append(points, Point{T: model.FloorDiv(s.at(k), 1e6), V: c.values[k]})
		}
	}
	return points
}

// restsOf returns the rests of the column's points, nil if all are zero.
func (c *matrixColumn) restsOf() []float64 {
	if !slices.ContainsFunc(c.rests, func(v float64) bool { return v != 0 }) {
		return nil
	}
	rests := make([]float64, 0, len(c.rests))
	for k, has := range c.has {
		if has {
			rests = append(rests, c.rests[k])
		}
	}
	return rests
}

// fromSeries is the inverse of points; what is not of a step is left out.
func fromSeries(cpu *cpupool.Slot, series Matrix, s steps) *matrix {
	m := newMatrix(s.n)
	for i := range series {
		if !cpu.Work(costOfSeries(s.n)) {
			break
		}
		c := m.newColumn(series[i].Labels)
		for _, p := range series[i].Points {
			if k := s.index(p.T); k >= 0 {
				c.set(k, p.V)
			}
		}
		m.columns = append(m.columns, c)
	}
	return m
}
