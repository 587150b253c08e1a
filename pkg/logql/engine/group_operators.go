package engine

import (
	"cmp"
	"math"
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/cpupool"
	"logstore/internal/keytable"
	"logstore/internal/shortcut"
	"logstore/pkg/logql/syntax"
)

// An instant query such as topk(10, sum by (user) (...)) may have millions of groups, and returns few. So the scan
// yields Groups, which have the keys that it has found its series by. Operators with a number, and topk and bottomk
// without a grouping, keep that form. Only the groups that reach any other operator, or the result, get labels.

var flatGroupsSwitch = shortcut.NewSwitch("flat-groups")

// labelledBytes is about what a group takes as a column of a matrix, besides its labels.
// joinedLabelledBytes replaces it for the groups of parts, so that they count no more than if they had come as series.
const labelledBytes, joinedLabelledBytes = 160, 32

// yieldsGroups reports whether the result of a scan is Groups, and not a matrix.
func (s *scan) yieldsGroups(req *MetricRequest) bool {
	return s.flat && req.Instant && !req.Counts && s.early == nil && s.plan.keyed() && !s.plan.absent
}

// groups is evaluate for a scan that yieldsGroups. The result takes over the keys of the set.
func (s *scan) groups(set *seriesSet, withRests bool) (*Groups, error) {
	cpu, keys := s.q.cpu, set.keys // A pointer to the keys would keep the worker and its cells in memory.
	g := &Groups{Names: s.plan.pipe.GroupNames(), Keys: &keys, Values: make([]float64, 0, set.len)}
	sums, hasRests := set.store.(*cellStore[Sum])
	hasRests = hasRests && withRests && s.plan.per == 1
	var empty []int // the series without a value, which are rare
	for n := 0; n < set.len && cpu.Work(valueCost); n++ {
		switch v, ok := set.store.value(cpu, n); {
		case !ok:
			empty = append(empty, n)
		case hasRests:
			g.setSum(len(g.Values), Sum{v, rests.value(sums.cells.At(n).cell)})
		default:
			g.Values = append(g.Values, v/s.plan.per)
		}
	}
	if empty != nil {
		g.Keys = &keytable.Table{}
		for n := 0; n < set.len && cpu.Work(seriesCost); n++ {
			if _, isEmpty := slices.BinarySearch(empty, n); !isEmpty {
				g.Keys.Number(keys.Key(n))
			}
		}
	}
	return g, cmp.Or(cpu.Err(), s.q.acct.hold(g.Bytes()-set.bytes()))
}

// numbersWhere returns the numbers below count that pass a test. The caller must check cpu.Err.
func numbersWhere(cpu *cpupool.Slot, count int, test func(n int) bool) (numbers []int) {
	for n := 0; n < count && cpu.Work(valueCost); n++ {
		if test(n) {
			numbers = append(numbers, n)
		}
	}
	return numbers
}

// keep returns some of the groups, which share their keys with g.
func (e *evaluation) keep(g *Groups, numbers []int) (operand, error) {
	const numberBytes = 8
	if err := e.q.acct.hold((floatBytes + numberBytes) * int64(len(numbers))); err != nil {
		return operand{}, err
	}
	out := &Groups{Names: g.Names, Keys: g.Keys, Values: make([]float64, 0, len(numbers))}
	out.chosen = make([]int, len(numbers))
	for i, n := range numbers {
		out.chosen[i] = g.keyNumber(n)
		out.setSum(i, g.sum(n))
	}
	return operand{groups: out}, e.q.cpu.Err()
}

// bestGroups is topK for groups, without a grouping.
func (e *evaluation) bestGroups(g *Groups, agg *syntax.VectorAggregation) (operand, error) {
	return e.keep(g, cpupool.First(e.q.cpu, len(g.Values), int(*agg.Param), func(m, n int) int {
		x, y := g.Values[m], g.Values[n]
		// cmp.Compare has NaN below all numbers, which makes it the worst value.
		if agg.Op != syntax.OpBottomK || math.IsNaN(x) || math.IsNaN(y) {
			x, y = y, x
		}
		if order := cmp.Compare(x, y); order != 0 {
			return order
		}
		return g.compareLabels(m, n)
	}))
}

// operateOnGroups is operation.scalar for groups.
func (e *evaluation) operateOnGroups(
	expr *syntax.BinaryExpr, g *Groups, number float64, numberLeft bool,
) (operand, error) {
	op, cpu := operation{expr: expr}, e.q.cpu
	calculate := func(n int) (float64, bool) {
		if numberLeft {
			return op.calculate(number, g.Values[n], g.Values[n])
		}
		return op.calculate(g.Values[n], number, g.Values[n])
	}
	if syntax.IsComparison(expr.Op) && !expr.ReturnBool {
		return e.keep(g, numbersWhere(cpu, len(g.Values), func(n int) bool {
			_, holds := calculate(n)
			return holds
		}))
	}

	if err := e.q.acct.hold(floatBytes * int64(len(g.Values))); err != nil {
		return operand{}, err
	}
	values := make([]float64, len(g.Values))
	for n := 0; n < len(values) && cpu.Work(valueCost); n++ {
		values[n], _ = calculate(n)
	}
	return operand{groups: &Groups{Names: g.Names, Keys: g.Keys, Values: values, chosen: g.chosen}}, cpu.Err()
}

// valueOfGroups is value for groups.
func (e *evaluation) valueOfGroups(expr syntax.SampleExpr, g *Groups) (_ Value, err error) {
	o := operand{groups: g}
	if limit := e.q.lim.MaxSeries; limit > 0 && len(g.Values) > limit {
		// One series too many suffices for the error, or for the partial result with its warning.
		if o, err = e.keep(g, cpupool.First(e.q.cpu, len(g.Values), limit+1, g.compareLabels)); err != nil {
			return nil, err
		}
	} else if e.req.Groups && g.chosen == nil {
		e.q.acct.returned += int64(len(g.Values))
		return g, nil
	}
	if o, err = e.withLabels(o); err != nil {
		return nil, err
	}
	return e.value(expr, o.matrix)
}

// withLabels converts an operand to a matrix if it has groups.
func (e *evaluation) withLabels(o operand) (operand, error) {
	g, cpu := o.groups, e.q.cpu
	if g == nil {
		return o, nil
	}
	known := e.labelled[g.Keys]
	if known == nil {
		known = &keyLabels{pages: make([]*[labelPage]labels.Labels, g.Keys.Len()/labelPage+1)}
		e.labelled[g.Keys] = known
	}
	// A key counts once. Until the keys are read, any that is not counted yet may be among them.
	fresh := min(len(g.Values), g.Keys.Len()-known.counted)
	known.counted += fresh
	bytesEach := labelledBytes
	if len(e.req.PrecomputedGroups) > 0 {
		bytesEach = joinedLabelledBytes
	}
	if err := e.q.acct.hold(int64(bytesEach * fresh)); err != nil {
		return operand{}, err
	}

	m := newMatrix(1)
	columns, has := make([]matrixColumn, len(g.Values)), make([]bool, len(g.Values))
	m.columns = make([]*matrixColumn, 0, len(columns))
	var builder labels.ScratchBuilder
	for n := 0; n < len(columns) && cpu.Work(costOfSeries(1)); n++ {
		has[n] = true
		columns[n] = matrixColumn{labels: known.of(&builder, g, n), values: g.Values[n : n+1], has: has[n : n+1]}
		if len(g.Rests) > 0 {
			columns[n].rests = g.Rests[n : n+1]
		}
		m.columns = append(m.columns, &columns[n])
	}
	return operand{matrix: m}, cpu.Err()
}

// keyLabels caches the labels of the keys of a table, for all groups that share the table. It has pages because often
// only a few of millions of keys need labels.
type keyLabels struct {
	pages []*[labelPage]labels.Labels
	// counted is the number of keys whose labels the query's account has counted.
	counted int
}

const labelPage = 16

// of returns the labels of group n. It reuses the memory of the builder.
func (k *keyLabels) of(b *labels.ScratchBuilder, g *Groups, n int) labels.Labels {
	key := g.keyNumber(n)
	if k.pages[key/labelPage] == nil {
		k.pages[key/labelPage] = new([labelPage]labels.Labels)
	}
	l := &k.pages[key/labelPage][key%labelPage]
	if l.IsEmpty() {
		*l = g.labels(b, n)
	}
	return *l
}
