package engine

import (
	"math"
	"slices"
	"time"

	"logstore/internal/cpupool"
	"logstore/pkg/logql/syntax"
)

// Over returns the subexpression with a window of another length, without offset.
func (l *Subexpr) Over(length int64) *Subexpr {
	agg := *l.Window
	agg.Range, agg.Offset = time.Duration(length), 0
	out := *l
	out.Window = &agg
	out.Expr = withInnermost(l.Expr, &agg)
	return &out
}

// withInnermost returns nested vector aggregations with another range aggregation inside.
func withInnermost(expr syntax.SampleExpr, agg *syntax.RangeAggregation) syntax.SampleExpr {
	vector, ok := expr.(*syntax.VectorAggregation)
	if !ok {
		return agg
	}
	around := *vector
	around.Expr = withInnermost(vector.Expr, agg)
	return &around
}

// Join combines the results of the parts of a subexpression, not yet divided. Points of the parts are not changed.
// The caller must check cpu.Err.
func (l *Subexpr) Join(cpu *cpupool.Slot, parts []Matrix) Matrix {
	if l.Combine == CombineAverage {
		return joinAverages(cpu, parts)
	}
	var out Matrix
	if l.Combine == CombineNone || l.Combine == CombineAppend {
		for _, p := range parts {
			out = append(out, p...)
		}
		return out
	}
	var numbers LabelNumbers
	for _, part := range parts {
		for i := range part {
			s := &part[i]
			if !cpu.Work(costOfSeries(len(s.Points))) {
				return nil
			}
			k, known := numbers.Of(s.Labels)
			if !known {
				out = append(out, Series{Labels: s.Labels, Points: slices.Clone(s.Points), Rests: slices.Clone(s.Rests)})
				continue
			}
			l.joinPoints(&out[k], s)
		}
	}
	return out
}

// Finish converts joined parts to the value of the subexpression.
func (l *Subexpr) Finish(joined Matrix) {
	for i := range joined {
		joined[i].Rests = nil
		if l.Per == 1 {
			continue
		}
		for k := range joined[i].Points {
			joined[i].Points[k].V /= l.Per
		}
	}
}

// joinPoints combines the points of b with those of a, which it may change.
func (l *Subexpr) joinPoints(a, b *Series) {
	sameTimes := slices.EqualFunc(a.Points, b.Points, func(x, y Point) bool { return x.T == y.T })
	if sameTimes {
		for i := range a.Points {
			a.SetSum(i, l.Merge(a.Sum(i), b.Sum(i)))
		}
		return
	}
	out := Series{Labels: a.Labels, Points: make([]Point, 0, len(a.Points)+len(b.Points))}
	add := func(t int64, v Sum) {
		out.Points = append(out.Points, Point{T: t})
		out.SetSum(len(out.Points)-1, v)
	}
	i, j := 0, 0
	for i < len(a.Points) || j < len(b.Points) {
		switch {
		case j == len(b.Points) || i < len(a.Points) && a.Points[i].T < b.Points[j].T:
			add(a.Points[i].T, a.Sum(i))
			i++
		case i == len(a.Points) || a.Points[i].T > b.Points[j].T:
			add(b.Points[j].T, b.Sum(j))
			j++
		default:
			add(a.Points[i].T, l.Merge(a.Sum(i), b.Sum(j)))
			i, j = i+1, j+1
		}
	}
	*a = out
}

// Merge combines two values. Of min and max, NaN counts only where there is nothing else, as in range aggregations.
func (l *Subexpr) Merge(a, b Sum) Sum {
	switch {
	case l.Combine == CombineSum:
		return a.Plus(b)
	case math.IsNaN(b.Value), l.Combine == CombineMin && a.Value <= b.Value, l.Combine == CombineMax && a.Value >= b.Value:
		return a
	}
	return b
}
