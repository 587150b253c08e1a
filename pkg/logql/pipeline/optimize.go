package pipeline

import (
	"slices"
	"strings"

	"logstore/pkg/logql/syntax"
	"logstore/pkg/logql/templatefunc"
)

// This file has the rewrite rules of the optimizer: filter pushdown, early exit, removal of stages without effect. Each
// stage sees the line and the labels as the stage before it left them, so whatever is done ahead of its place, or not
// done at all, must give the same answer:
//
//   - a stage that keeps and leaves alone every entry is left out (Effective);
//   - a line filter moves ahead of stages that leave the line alone (hoist); those that get to the very front see the
//     line as it is stored, and are searched for in whole blocks and in skip indexes;
//   - a parser tries a label filter behind it on the values that it finds, if the label still has that value when the
//     filter's turn comes (trials);
//   - a parser leaves out labels that nothing behind it looks at (hints.wanted);
//   - in a metric query that groups, parsers stop reading a line once it has all labels that the query names, if no
//     stage takes one of them away while a parser could find it again (hints.enough);
//   - in a line that is known to have no error, json stops there even if the query reads errors (valid_json.go);
//   - a metric query leaves out what only changes lines that nothing reads (dropLineWriters).
//
// hints.enough and dropLineWriters may skip errors that are not part of the answer: a query that reads errors does
// neither.

// hoist moves line filters ahead of the stages before them, up to the nearest one that writes the line. Each line
// passes or fails them as before, for they read nothing else; they are cheap, and spare the others the lines that they
// drop.
func hoist(stages []syntax.Stage) []syntax.Stage {
	out := make([]syntax.Stage, 0, len(stages))
	front := 0
	for _, st := range stages {
		if syntax.IsLineFilter(st) {
			out = slices.Insert(out, front, st)
			front++
			continue
		}
		out = append(out, st)
		if syntax.WritesLine(st) {
			front = len(out)
		}
	}
	return out
}

// dropLineWriters removes stages that only change the line where nothing reads it any more: of metric queries, only the
// bytes operations read lines in the end. errors is set if the query reads errors, which such a stage may set.
func dropLineWriters(stages []syntax.Stage, bytes, errors bool) []syntax.Stage {
	if bytes || errors {
		return stages
	}
	read := false
	out := make([]syntax.Stage, len(stages))
	n := len(stages)
	for _, st := range slices.Backward(stages) {
		if !read && syntax.OnlyWritesLine(st) {
			continue
		}
		read = read || readsLine(st)
		n--
		out[n] = st
	}
	return out[n:]
}

// readsLine reports whether the stage reads the line.
func readsLine(st syntax.Stage) bool {
	switch st := st.(type) {
	case *syntax.LabelSearch:
		return st.OnlyStatement
	case *syntax.Extract:
		return !st.LabelsFirst // That reads the stored line, which no stage changes.
	case *syntax.LabelFormat:
		return slices.ContainsFunc(st.Ops, func(op syntax.LabelFormatOp) bool { return !op.Rename && templatefunc.ReadsLine(op.Value) })
	}
	return !syntax.SelectsLabels(st)
}

// removes reports whether the stage may remove the label.
func removes(st syntax.Stage, name string) bool {
	switch st := st.(type) {
	case *syntax.Drop:
		return slices.ContainsFunc(st.Items, func(item syntax.LabelItem) bool { return item.Name == name })
	case *syntax.Keep:
		return !slices.ContainsFunc(st.Items, func(item syntax.LabelItem) bool { return item.Name == name && item.Matcher == nil })
	case *syntax.LabelFormat:
		return slices.ContainsFunc(st.Ops, func(op syntax.LabelFormatOp) bool {
			if op.Rename {
				return op.Value == name
			}
			return op.Name == name && (op.Value == "" || strings.Contains(op.Value, "{{")) // which may print nothing
		})
	}
	return false
}

// changes reports whether a label that the line has may have another value, or none, after the stage. Parsers do not
// change labels that the line has.
func changes(st syntax.Stage, name string) bool {
	if f, ok := st.(*syntax.LabelFormat); ok && slices.ContainsFunc(f.Ops, func(op syntax.LabelFormatOp) bool { return op.Name == name }) {
		return true
	}
	if x, ok := st.(*syntax.Extract); ok {
		return x.Label == name
	}
	return removes(st, name)
}

// maxTrials is about how many filters a parser tries: later ones run at their own stage.
const maxTrials = 64

// trials collects the label filters that a parser tries on each value as soon as it has it. They are those of a single
// label, and parts of conjunctions, before which no stage changes what the parser found: a value that fails one of them
// drops the line sooner or later. behind are all stages after the parser, and last the filters after an unwrap.
func trials(behind []syntax.Stage, last []syntax.LabelFilter) []trial {
	var out []trial
	add := func(f syntax.LabelFilter, between []syntax.Stage) {
		for _, t := range trialsOf(f) {
			if !slices.ContainsFunc(between, func(st syntax.Stage) bool { return changes(st, t.name) }) {
				out = append(out, t)
			}
		}
	}
	for i, st := range behind {
		if f, ok := st.(*syntax.LabelFilterStage); ok && len(out) < maxTrials {
			add(f.Filter, behind[:i])
		}
	}
	for _, f := range last[:min(len(last), maxTrials)] {
		add(f, behind)
	}
	return out
}

// trialsOf returns the tests of one label each that a filter consists of, as far as all of them must hold.
func trialsOf(f syntax.LabelFilter) []trial {
	if and, ok := f.(*syntax.AndFilter); ok {
		return append(trialsOf(and.Left), trialsOf(and.Right)...)
	}
	if t, ok := newTrial(f); ok {
		return []trial{t}
	}
	return nil
}
