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

// withoutCopies returns stages whose extractions of numbers ignore the labels of a plain json or logfmt.
func withoutCopies(stages []syntax.Stage) (_ []syntax.Stage, copied copiedFields) {
	// With fewer labels to find, the parser may miss errors.
	if foldedExtractsSwitch.Off() || MayLeaveErrors(stages) {
		return stages, copied
	}
	out, parsed := slices.Clone(stages), false
	for i, st := range stages {
		switch st := st.(type) {
		case *syntax.LineFilter, *syntax.Search, *syntax.LabelFilterStage, *syntax.Drop:
		case *syntax.JSONParser, *syntax.LogfmtParser:
			if parsed || len(extractions(st)) > 0 {
				return out, copied
			}
			parsed, copied.parser = true, skipindex.Logfmt
			if _, isJSON := st.(*syntax.JSONParser); isJSON {
				copied.parser = skipindex.JSON
			}
		case *syntax.Extract:
			name := searchexpr.NameOf(st.Name)
			changed := slices.ContainsFunc(stages[:i], func(st syntax.Stage) bool { return changes(st, name.Label) })
			if parsed && st.LabelsFirst && !changed && readsPlainNumber(st, &name) {
				plain := *st
				plain.LabelsFirst = false
				out[i], copied.labels = &plain, append(copied.labels, name.Label)
			}
		default:
			return out, copied
		}
	}
	return out, copied
}

// readsPlainNumber reports whether an extraction reads the number or the unit of a field that nothing else in the line
// outranks.
func readsPlainNumber(st *syntax.Extract, name *searchexpr.Name) bool {
	if name.IsDuration() {
		return st.ReadsUnit()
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
	if parser, _, ok := mainParser(b); ok && parser == c.parser {
		inArray := func(label string) bool { return mayBeInArray(b, label) }
		return parser != skipindex.JSON || !slices.ContainsFunc(c.labels, inArray)
	}
	return !slices.ContainsFunc(c.labels, func(label string) bool {
		_, presence := b.Field(c.parser, label)
		return presence != skipindex.Absent
	})
}
