package engine

import (
	"context"
	"fmt"
	"math"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// Functions run on the complete values of their operands. Nothing is pushed through a function, so the aggregation
// below it is planned, split and cached as if it stood alone.

// call evaluates a function and its operands.
func (e *evaluation) call(ctx context.Context, call *syntax.Call) (operand, error) {
	var args [3]operand // No function has more. The others stay zero.
	for i, expr := range call.Operands() {
		var err error
		if args[i], err = e.evaluate(ctx, expr); err != nil {
			return operand{}, err
		}
	}
	if err := e.q.acct.hold(int64(e.steps.n) * columnBytes * int64(max(1, args[0].columns()))); err != nil {
		return operand{}, err
	}

	m := args[0].matrix
	if f := call.Properties(); f.Value != nil {
		return operand{matrix: e.mapValues(m, f, args[1], args[2])}, nil
	}
	switch call.Func {
	case syntax.FnAbsent:
		return operand{matrix: absence(e.q.cpu, m, nil)}, nil
	case syntax.FnLabelJoin:
		joined, err := e.labelJoin(m, call)
		return operand{matrix: joined}, err
	case syntax.FnScalar:
		return e.onlySeries(m), nil
	case syntax.FnTime:
		// It is the time that the step's point has in the result, which knows only milliseconds.
		return e.scalarOf(func(k int) float64 { return float64(model.FloorDiv(e.steps.at(k), 1e6)) / 1e3 }), nil
	case syntax.FnVector:
		return operand{matrix: args[0].asMatrix(e.steps.n)}, nil
	}
	return operand{}, fmt.Errorf("cannot evaluate %s: it has no implementation", call.Func)
}

// scalarOf returns the scalar that has value(k) at step k.
func (e *evaluation) scalarOf(value func(k int) float64) operand {
	values := make([]float64, e.steps.n)
	if e.q.cpu.Work(costOfSeries(len(values))) {
		for k := range values {
			values[k] = value(k)
		}
	}
	return operand{number: true, values: values}
}

// mapValues applies a function to each value of a matrix, with the scalars of its step.
func (e *evaluation) mapValues(m *matrix, f syntax.Function, a, b operand) *matrix {
	out := newMatrix(m.steps)
	for _, c := range m.all(e.q.cpu) {
		to := out.newColumn(c.labels)
		c.each(func(k int, v float64) {
			if f.Drops == nil || !f.Drops(a.at(k), b.at(k)) {
				to.set(k, f.Value(v, a.at(k), b.at(k)))
			}
		})
		out.columns = append(out.columns, to)
	}
	return out
}

// onlySeries returns at each step the value of the only series that has one, or else NaN.
func (e *evaluation) onlySeries(m *matrix) operand {
	out := e.scalarOf(func(int) float64 { return math.NaN() })
	seen := make([]bool, m.steps)
	for _, c := range m.all(e.q.cpu) {
		c.each(func(k int, v float64) {
			if seen[k] {
				v = math.NaN()
			}
			out.values[k], seen[k] = v, true
		})
	}
	return out
}

// labelJoin writes a label of each column. Columns that get equal labels become one, unless they share a step.
func (e *evaluation) labelJoin(m *matrix, call *syntax.Call) (*matrix, error) {
	name, separator, sources := call.Strings[0], call.Strings[1], call.Strings[2:]
	out := columnSet{m: newMatrix(m.steps), acct: &e.q.acct}
	builder, values := labels.NewBuilder(labels.EmptyLabels()), make([]string, len(sources))
	for _, c := range m.all(e.q.cpu) {
		length := len(separator) * max(0, len(sources)-1)
		for i, source := range sources {
			values[i] = c.labels.Get(source)
			length += len(values[i])
		}
		// A source may be repeated, so that some calls in each other could make any length.
		if length > model.MaxLabelText {
			return nil, queryErrorf(ErrMaxMemory, "%s: label_join produces a label of more than %d bytes",
				ErrMaxMemory, model.MaxLabelText)
		}
		if !e.q.cpu.Work(length + len(sources)*valueCost) {
			break
		}
		if err := e.q.acct.hold(int64(length) + int64(c.labels.ByteSize())); err != nil {
			return nil, err
		}

		builder.Reset(c.labels)
		builder.Set(name, strings.Join(values, separator)) // An empty value deletes the label.
		to, err := out.get(builder.Labels())
		if err != nil {
			return nil, err
		}
		shared := false
		c.each(func(k int, v float64) {
			shared = shared || to.has[k]
			to.set(k, v)
		})
		if shared {
			return nil, queryErrorf(ErrDuplicateSeries, "label_join produces %s: %s", ErrDuplicateSeries, to.labels)
		}
	}
	return out.m, nil
}

// keepsAllSeries reports whether a call is known to return each series of its first argument.
func keepsAllSeries(call *syntax.Call) bool {
	f := call.Properties()
	if f.Value == nil || len(call.Args) == 0 {
		return false
	}
	if f.Drops == nil {
		return true
	}
	var scalars [2]float64
	for i, arg := range call.Operands()[1:] {
		number, ok := arg.(*syntax.Literal)
		if !ok {
			return false
		}
		scalars[i] = number.Value
	}
	return !f.Drops(scalars[0], scalars[1])
}
