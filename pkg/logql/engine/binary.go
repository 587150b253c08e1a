package engine

import (
	"context"
	"slices"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/cpupool"
	"logstore/pkg/logql/syntax"
)

// binary evaluates an operator and both its sides.
func (e *evaluation) binary(ctx context.Context, expr *syntax.BinaryExpr) (operand, error) {
	left, err := e.evaluateFlat(ctx, expr.Left)
	if err != nil {
		return operand{}, err
	}
	right, err := e.evaluateFlat(ctx, expr.Right)
	switch {
	case err != nil:
		return operand{}, err
	case left.groups != nil && right.number:
		return e.operateOnGroups(expr, left.groups, right.at(0), false)
	case right.groups != nil && left.number:
		return e.operateOnGroups(expr, right.groups, left.at(0), true)
	}
	if left, err = e.withLabels(left); err != nil {
		return operand{}, err
	}
	if right, err = e.withLabels(right); err != nil {
		return operand{}, err
	}
	if err := e.q.acct.hold(int64(e.steps.n) * columnBytes * int64(left.columns()+right.columns())); err != nil {
		return operand{}, err
	}
	if left.number && right.number {
		return e.scalarOf(func(k int) float64 { return syntax.CalculateScalars(expr.Op, left.at(k), right.at(k)) }), nil
	}
	m, err := e.operate(expr, left, right)
	return operand{matrix: m}, err
}

// operate applies an operator of which at least one side is a matrix.
func (e *evaluation) operate(expr *syntax.BinaryExpr, left, right operand) (*matrix, error) {
	op := operation{expr: expr, acct: &e.q.acct, cpu: e.q.cpu}
	switch {
	case left.number:
		return op.scalar(right.matrix, left, true), nil
	case right.number:
		return op.scalar(left.matrix, right, false), nil
	}
	op.match = newMatching(expr.Matching)
	if expr.Op == "or" && e.ordered(expr) { // The result shows the order of both sides, also of one without a sort.
		if !e.ordered(expr.Left) {
			left.matrix.sortByLabels(e.q.cpu)
		} else if !e.ordered(expr.Right) {
			right.matrix.sortByLabels(e.q.cpu)
		}
	}
	switch expr.Op {
	case "and", "or", "unless":
		return op.set(left.matrix, right.matrix)
	}
	return op.vectors(left.matrix, right.matrix)
}

func (o operand) columns() int {
	if o.matrix == nil {
		return boolToInt(o.values != nil)
	}
	return len(o.matrix.columns)
}

// operation is a binary operator with its modifiers.
type operation struct {
	expr  *syntax.BinaryExpr
	acct  *memTracker
	cpu   *cpupool.Slot
	match *matching
}

// calculate returns the value of one pair, and whether there is one. A comparison that filters yields the value keep.
func (o *operation) calculate(left, right, keep float64) (float64, bool) {
	v, ok := syntax.Calculate(o.expr.Op, left, right)
	if !syntax.IsComparison(o.expr.Op) {
		return v, true
	}
	if o.expr.ReturnBool {
		return float64(boolToInt(ok)), true
	}
	return keep, ok
}

// scalar applies the operator to each value and a number, which is the left or the right operand.
func (o *operation) scalar(m *matrix, number operand, numberLeft bool) *matrix {
	out := newMatrix(m.steps)
	for _, c := range m.all(o.cpu) {
		to := out.newColumn(c.labels)
		c.each(func(k int, v float64) {
			left, right := v, number.at(k)
			if numberLeft {
				left, right = right, left
			}
			if r, ok := o.calculate(left, right, v); ok {
				to.set(k, r)
			}
		})
		out.columns = append(out.columns, to)
	}
	return out
}

// matching selects the labels that two columns must have in common.
type matching struct {
	syntax.VectorMatching
	sorted []string
	bytes  []byte
}

func newMatching(m *syntax.VectorMatching) *matching {
	if m == nil {
		m = &syntax.VectorMatching{}
	}
	out := &matching{VectorMatching: *m, sorted: slices.Clone(m.Labels)}
	slices.Sort(out.sorted)
	return out
}

// signature is equal for columns that match. An empty label is like none.
func (m *matching) signature(l labels.Labels) string {
	l = l.WithoutEmpty()
	if m.On {
		m.bytes = l.BytesWithLabels(m.bytes, m.sorted...)
	} else {
		m.bytes = l.BytesWithoutLabels(m.bytes, m.sorted...)
	}
	return string(m.bytes)
}

// bySignature groups the columns of a matrix.
func (m *matching) bySignature(cpu *cpupool.Slot, in *matrix) map[string][]*matrixColumn {
	out := make(map[string][]*matrixColumn, len(in.columns))
	for _, c := range in.all(cpu) {
		s := m.signature(c.labels)
		out[s] = append(out[s], c)
	}
	return out
}

// presence returns, for each signature, the steps at which one of its columns has a value.
func (m *matching) presence(cpu *cpupool.Slot, in *matrix) map[string][]bool {
	out := make(map[string][]bool, len(in.columns))
	for _, c := range in.all(cpu) {
		s := m.signature(c.labels)
		if out[s] == nil {
			out[s] = make([]bool, in.steps)
		}
		for k, has := range c.has {
			out[s][k] = out[s][k] || has
		}
	}
	return out
}

// set evaluates and, or and unless.
func (o *operation) set(left, right *matrix) (*matrix, error) {
	out := newMatrix(left.steps)
	keep := func(in *matrix, others map[string][]bool, matched bool) {
		for _, c := range in.all(o.cpu) {
			partners := others[o.match.signature(c.labels)]
			to := out.newColumn(c.labels)
			c.each(func(k int, v float64) {
				if (partners != nil && partners[k]) == matched {
					to.set(k, v)
				}
			})
			out.columns = append(out.columns, to)
		}
	}
	switch o.expr.Op {
	case "and":
		keep(left, o.match.presence(o.cpu, right), true)
	case "unless":
		keep(left, o.match.presence(o.cpu, right), false)
	case "or":
		left.compact() // An empty column would give its place in the order to a column of the right side.
		out.columns = append(out.columns, left.columns...)
		keep(right, o.match.presence(o.cpu, left), false)
		if err := out.unite(o.cpu, o.acct); err != nil {
			return nil, err
		}
	}
	out.compact()
	return out, nil
}

// unite merges columns of equal labels.
func (m *matrix) unite(cpu *cpupool.Slot, acct *memTracker) error {
	before := *m
	m.columns = nil
	set := columnSet{m: m, acct: acct}
	for _, c := range before.all(cpu) {
		to, err := set.get(c.labels)
		if err != nil {
			return err
		}
		c.each(func(k int, v float64) {
			if !to.has[k] {
				to.set(k, v)
			}
		})
	}
	return nil
}

// vectors evaluates arithmetic and comparisons of two matrices.
func (o *operation) vectors(left, right *matrix) (*matrix, error) {
	many, one := left, right
	if o.match.Card == syntax.OneToMany {
		many, one = right, left
	}
	partners := o.match.bySignature(o.cpu, one)
	for _, columns := range partners {
		if err := o.alone(columns, "one", "group_left or group_right"); err != nil {
			return nil, err
		}
	}
	out := newMatrix(left.steps)
	results := columnSet{m: out, acct: o.acct}
	used := map[string][]bool{} // signatures and steps that have a result already, one to one
	for _, c := range many.all(o.cpu) {
		signature := o.match.signature(c.labels)
		for _, p := range partners[signature] {
			if !o.cpu.Work(costOfSeries(left.steps)) {
				return nil, o.cpu.Err()
			}
			to, err := results.get(o.labels(c.labels, p.labels))
			if err != nil {
				return nil, err
			}
			if o.match.Card == syntax.OneToOne && used[signature] == nil {
				used[signature] = make([]bool, left.steps)
			}
			if err := o.pair(c, p, to, used[signature]); err != nil {
				return nil, err
			}
		}
	}
	out.compact()
	return out, nil
}

// alone returns an error if two of the columns, which match each other, have a value at the same step.
func (o *operation) alone(columns []*matrixColumn, side, hint string) error {
	if len(columns) < 2 {
		return nil
	}
	for k := range columns[0].has {
		if !o.cpu.Work(len(columns) * valueCost) {
			return o.cpu.Err()
		}
		var seen *matrixColumn
		for _, c := range columns {
			if !c.has[k] {
				continue
			}
			if seen != nil {
				return queryErrorf(ErrManyToMany, "%s: found duplicate series on the %q side of %s: %s and %s; labels must be unique on one side, use on, ignoring, %s",
					ErrManyToMany, side, o.expr.Op, seen.labels, c.labels, hint)
			}
			seen = c
		}
	}
	return nil
}

// pair writes the results of two columns. used marks the steps at which their signature had a result, if there may be
// one only; else a step of the result must not be written twice.
func (o *operation) pair(many, one, to *matrixColumn, used []bool) error {
	for k, has := range many.has {
		if !has || !one.has[k] {
			continue
		}
		if used != nil {
			if used[k] {
				return queryErrorf(ErrManyToMany, "%s: several series of the left side match %s; use group_left or group_right",
					ErrManyToMany, one.labels)
			}
			used[k] = true
		}
		left, right := many.values[k], one.values[k]
		if o.match.Card == syntax.OneToMany {
			left, right = right, left
		}
		v, ok := o.calculate(left, right, left)
		if !ok {
			continue
		}
		if to.has[k] {
			return queryErrorf(ErrManyToMany, "%s: several results have the labels %s", ErrManyToMany, to.labels)
		}
		to.set(k, v)
	}
	return nil
}

// labels returns the labels of the result of two columns.
func (o *operation) labels(many, one labels.Labels) labels.Labels {
	b := labels.NewBuilder(many)
	if o.match.Card == syntax.OneToOne {
		if o.match.On {
			b.Keep(o.match.Labels...)
		} else {
			b.Del(o.match.Labels...)
		}
	}
	for _, name := range o.match.Include {
		b.Set(name, strings.Clone(one.Get(name))) // an empty value deletes
	}
	return b.Labels()
}
