package pipeline

import (
	"slices"

	"logstore/pkg/format/logline"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
)

// An extraction that reads labels first has two columns, that of a parser and its own, and so neither is folded. But in
// a block of its own format, json or logfmt finds what a search finds (search_stored.go). There the label is only a
// copy of the field, and the extraction can ignore it.

// copiedFields are the labels that extractions ignore, and the parser that sets them.
type copiedFields struct {
	parser skipindex.Parser
	labels []string
}

// withoutCopies returns stages whose extractions of numbers ignore the labels that are unset or only copies.
func withoutCopies(stages []syntax.Stage) (_ []syntax.Stage, copied copiedFields) {
	// With fewer labels to find, the parser may miss errors.
	if foldedExtractsSwitch.Off() || MayLeaveErrors(stages) {
		return stages, copied
	}
	out := slices.Clone(stages)
	for i, st := range stages {
		x, ok := st.(*syntax.Extract)
		if !ok || !x.LabelsFirst {
			continue
		}
		if name := searchexpr.NameOf(x.Name); readsPlainNumber(x, &name) && copied.add(name.Label, stages[:i]) {
			plain := *x
			plain.LabelsFirst = false
			out[i] = &plain
		}
	}
	return out, copied
}

// add reports whether some stages leave a label alone, or only copy its field. It records such a copy.
func (c *copiedFields) add(label string, stages []syntax.Stage) bool {
	isOtherField := func(e syntax.Extraction) bool { return e.Name == label && e.Expression != label }
	more := *c
	for _, st := range stages {
		if syntax.WritesLine(st) || changes(st, label) || slices.ContainsFunc(syntax.ExtractionsOf(st), isOtherField) {
			return false
		}
		if names := namedFields(st); !syntax.Parses(st) || (names != nil && !slices.Contains(names, label)) {
			continue
		}
		parser := skipindex.JSON
		switch st.(type) {
		case *syntax.JSONParser:
		case *syntax.LogfmtParser:
			parser = skipindex.Logfmt
		default:
			return false
		}
		if more.labels != nil && more.parser != parser {
			return false
		}
		more = copiedFields{parser, append(more.labels, label)}
	}
	*c = more
	return true
}

// readsPlainNumber reports whether an extraction reads the number or the unit of a field that nothing else in the line
// outranks.
func readsPlainNumber(st *syntax.Extract, name *searchexpr.Name) bool {
	if name.IsDuration() {
		return st.ReadsUnit() && !st.Durations.States()
	}
	isPlain := name.Kind == searchexpr.Field && name.Label == name.Key && !isErrorLabel(name.Label) &&
		logline.PartNamed(name.Key) != logline.Status
	return isPlain && (st.Convert == syntax.ToNumber || st.Convert == syntax.ToUnit)
}

// holdIn reports whether the labels are copies in all lines of a block that are not exempt.
func (c *copiedFields) holdIn(b *skipindex.Block) bool {
	if c.labels == nil {
		return true
	}
	parser, _, ok := mainParser(b)
	return !slices.ContainsFunc(c.labels, func(label string) bool {
		f, presence := b.Field(c.parser, label)
		if !ok || parser != c.parser {
			return presence != skipindex.Absent
		}
		return presence == skipindex.Unknown || (parser == skipindex.JSON && (f.Irregular || mayBeInArray(b, label)))
	})
}
