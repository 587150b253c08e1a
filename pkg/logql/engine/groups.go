package engine

import (
	"bytes"
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/cpupool"
	"logstore/internal/keytable"
	"logstore/pkg/logql/pipeline"
	"logstore/pkg/model"
)

// Groups is a Vector in a flat form, without label sets and without a time: group n has key n and value n. The groups
// are in no order. See MetricRequest.Groups.
type Groups struct {
	// Names are the label names in ascending order. Each key has a value for each of them (keytable.AppendValue),
	// which is empty if the group lacks that label.
	Names  []string
	Keys   *keytable.Table
	Values []float64
	// Rests are as in Series: one for each value, or none if all are zero.
	Rests []float64
	// chosen, unless it is nil, has the number of each group's key: the groups are some of those that Keys has. Such
	// groups stay in the engine, so that no result keeps more keys in memory than its own.
	chosen []int
}

// keyNumber returns the number of the key of group n.
func (g *Groups) keyNumber(n int) int {
	if g.chosen == nil {
		return n
	}
	return g.chosen[n]
}

// Type implements Value.
func (*Groups) Type() string { return Vector{}.Type() }

// GroupsOf converts a vector whose series have only labels of some names, which are in ascending order. The caller must
// check cpu.Err.
func GroupsOf(cpu *cpupool.Slot, vector Vector, names []string) *Groups {
	g := &Groups{Names: names, Keys: &keytable.Table{}, Values: make([]float64, 0, len(vector))}
	appendKey := func(dst []byte, i int) []byte {
		for _, name := range names {
			dst = keytable.AppendValue(dst, vector[i].Labels.Get(name))
		}
		return dst
	}
	g.Keys.Numbers(cpu, len(vector), appendKey, func(i, n int) { g.setSum(n, vector[i].Sum(0)) })
	return g
}

// Bytes returns about the memory of the groups.
func (g *Groups) Bytes() int64 { return g.Keys.Bytes() + floatBytes*int64(len(g.Values)+len(g.Rests)) }

const floatBytes = 8

// sum returns the value of group n with its rest.
func (g *Groups) sum(n int) Sum {
	if len(g.Rests) == 0 {
		return Sum{Value: g.Values[n]}
	}
	return Sum{g.Values[n], g.Rests[n]}
}

// setSum sets the value of group n, which may be the next group.
func (g *Groups) setSum(n int, v Sum) {
	if n == len(g.Values) {
		g.Values = append(g.Values, 0)
	}
	g.Values[n] = v.Value
	if v.Rest == 0 && len(g.Rests) == 0 {
		return
	}
	for len(g.Rests) < len(g.Values) {
		g.Rests = append(g.Rests, 0)
	}
	g.Rests[n] = v.Rest
}

// labels returns the labels of group n. It reuses the memory of the builder.
func (g *Groups) labels(b *labels.ScratchBuilder, n int) labels.Labels {
	return pipeline.LabelsOfKey(b, g.Names, g.Keys.Key(g.keyNumber(n)))
}

// compareLabels orders two groups as labels.Compare orders their labels.
func (g *Groups) compareLabels(m, n int) int {
	hasLabel := func(key []byte) bool { return slices.ContainsFunc(key, func(b byte) bool { return b != 0 }) }
	a, b := g.Keys.Key(g.keyNumber(m)), g.Keys.Key(g.keyNumber(n))
	for range g.Names {
		var x, y []byte
		x, a = keytable.CutValue(a)
		y, b = keytable.CutValue(b)
		switch order := bytes.Compare(x, y); {
		case order == 0:
		case len(x) == 0 && hasLabel(a), len(y) == 0 && hasLabel(b):
			return -order // A label with a later name takes the place of the missing one.
		default:
			return order
		}
	}
	return 0
}

// Vector returns the groups as series in any order, at a time in nanoseconds. The caller must check cpu.Err.
func (g *Groups) Vector(cpu *cpupool.Slot, at int64) Vector {
	out := make(Vector, 0, len(g.Values))
	var builder labels.ScratchBuilder
	for n := 0; n < len(g.Values) && cpu.Work(costOfSeries(1)); n++ {
		s := Series{Labels: g.labels(&builder, n), Points: []Point{{T: model.FloorDiv(at, 1e6)}}}
		s.SetSum(0, g.sum(n))
		out = append(out, s)
	}
	return out
}

// JoinGroups is Join and Finish for parts with equal names. It moves the other parts into the first one, and returns
// that. The caller must check cpu.Err.
func (l *Subexpr) JoinGroups(cpu *cpupool.Slot, parts []*Groups) *Groups {
	joined := parts[0]
	for _, part := range parts[1:] {
		appendKey := func(dst []byte, m int) []byte { return append(dst, part.Keys.Key(m)...) }
		joined.Keys.Numbers(cpu, len(part.Values), appendKey, func(m, n int) {
			v := part.sum(m)
			if n < len(joined.Values) {
				v = l.Merge(joined.sum(n), v)
			}
			joined.setSum(n, v)
		})
		*part.Keys = keytable.Table{} // The keys of all parts would otherwise be in memory twice.
	}
	for n := range joined.Values {
		joined.Values[n] /= l.Per
	}
	joined.Rests = nil
	return joined
}
