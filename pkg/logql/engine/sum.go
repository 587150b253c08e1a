package engine

import "math"

// Sum is a number of twice the digits of a float64: Value is the nearest float64, and Rest the rounding error. Sums of
// decimals are compensated with it, as in Prometheus, so that the average of equal values is that value. They do not
// depend on the order in which values are added up, on shards or on members.
//
// Products are converted to float64 before they are added. Otherwise the compiler fuses the two operations on arm64, and
// the rounding error that Rest corrects never happens.
type Sum struct{ Value, Rest float64 }

// twoSum returns a+b and what the rounding took from it.
func twoSum(a, b float64) Sum {
	s := a + b
	t := s - a
	return Sum{s, (a - (s - t)) + (b - t)}
}

// rounded puts value and rest in order. Of infinities and what is no number there is no rest.
func rounded(value, rest float64) Sum {
	if s := twoSum(value, rest); !math.IsNaN(s.Rest) {
		return s
	}
	return Sum{Value: value}
}

// Plus returns the sum of both.
func (s Sum) Plus(o Sum) Sum {
	t := twoSum(s.Value, o.Value)
	return rounded(t.Value, t.Rest+(s.Rest+o.Rest))
}

// add adds a value without putting value and rest in order, which Plus does.
func (s *Sum) add(v float64) {
	t := twoSum(s.Value, v)
	s.Value = t.Value
	s.Rest += t.Rest
}

func (s Sum) negative() Sum { return Sum{-s.Value, -s.Rest} }

func (s Sum) times(o Sum) Sum {
	v := float64(s.Value * o.Value)
	return rounded(v, math.FMA(s.Value, o.Value, -v)+(float64(s.Value*o.Rest)+float64(s.Rest*o.Value)))
}

func (s Sum) over(n float64) Sum {
	v := s.Value / n
	return rounded(v, (math.FMA(-v, n, s.Value)+s.Rest)/n)
}

// totals are the cells of sums of values that may have fractions.
var totals = cellKind[Sum]{
	size:  16,
	first: func(_ int64, v float64) Sum { return Sum{Value: v} },
	add:   func(c *Sum, _ int64, v float64) { c.add(v) },
	merge: Sum.Plus,
	value: func(c Sum) float64 { return rounded(c.Value, c.Rest).Value },
}

// rests is totals with the rounding errors as values.
var rests = cellKind[Sum]{size: totals.size, merge: Sum.Plus, value: func(c Sum) float64 { return rounded(c.Value, c.Rest).Rest }}

// mean is the cell of averages. The sum is of values times meanScale, so that it does not become infinite where the
// average is not.
type mean struct {
	n   float64
	sum Sum
}

const meanScale = 0x1p-32

var means = cellKind[mean]{
	size:  24,
	first: func(_ int64, v float64) mean { return mean{1, Sum{Value: v * meanScale}} },
	add:   func(c *mean, _ int64, v float64) { c.n++; c.sum.add(float64(v * meanScale)) },
	merge: func(a, b mean) mean { return mean{a.n + b.n, a.sum.Plus(b.sum)} },
	value: func(c mean) float64 { return c.sum.over(c.n).Value / meanScale },
}

// varianceCell is the cell of variances: how many samples there are, and of their distances to the first one the sum and that
// of the squares. A sample as the origin keeps both small.
type varianceCell struct {
	n, origin    float64
	sum, squares Sum
}

func (s *varianceCell) add(v float64) {
	s.n++
	d := twoSum(v, -s.origin)
	s.sum.add(d.Value)
	s.sum.Rest += d.Rest
	square := float64(d.Value * d.Value)
	s.squares.add(square)
	s.squares.Rest += math.FMA(d.Value, d.Value, -square) + float64(2*d.Value*d.Rest)
}

func (s *varianceCell) variance() float64 {
	square := s.sum.times(s.sum).over(s.n)
	return max(0, s.squares.Plus(square.negative()).over(s.n).Value)
}

// mergeSpreads has the samples of b begin at the origin of a.
func mergeSpreads(a, b varianceCell) varianceCell {
	d, n := twoSum(b.origin, -a.origin), Sum{Value: b.n}
	moved := d.times(n) // by how much the sum is larger there
	a.squares = a.squares.Plus(b.squares).Plus(d.times(b.sum).times(Sum{Value: 2})).Plus(d.times(moved))
	a.sum = a.sum.Plus(b.sum).Plus(moved)
	a.n += b.n
	return a
}

func spreads(value func(s varianceCell) float64) cellKind[varianceCell] {
	return cellKind[varianceCell]{
		size:  48,
		first: func(_ int64, v float64) varianceCell { return varianceCell{n: 1, origin: v} },
		add:   func(c *varianceCell, _ int64, v float64) { c.add(v) },
		merge: mergeSpreads,
		value: value,
	}
}

var variances = spreads(func(s varianceCell) float64 { return s.variance() })
var deviations = spreads(func(s varianceCell) float64 { return math.Sqrt(s.variance()) })
