package pipeline

import (
	"slices"

	"logstore/internal/shortcut"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql/columns"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
)

// After a parser, an extraction takes the parser's label, and looks at the line only if the entry lacks that label. So
// it has two columns, of which the parser's does nearly all the work:
//
//   - A block in which each entry has the label does not need the extraction's own column.
//   - If only extractions read the label, the parser's column is folded for them, or is the key of a group.
//
// Both need the label to reach the extractions as the parser has set it.

var parsedLabelsSwitch = shortcut.NewSwitch("parsed-labels")

func readsLabelsFirst(st *syntax.Extract) bool { return st.LabelsFirst }

// preferLabel is fold for an answer whose extractions may prefer the label of a parser.
func (c *Columnar) preferLabel(a *answer) {
	p := c.from
	i := c.fieldColumnOf(a.name)
	if a.kind != valueOfKey || a.terms != nil || !p.grouped || i < 0 || !c.foldable(i) || parsedLabelsSwitch.Off() {
		return
	}

	// changed is set once a stage may have replaced the label, and shared if anything else reads the parser's value.
	changed, replaced, shared := false, false, false
	for _, st := range c.hints.stages {
		if x, ok := st.(*syntax.Extract); ok && slices.Contains(a.extracts, x) {
			if name := searchexpr.NameOf(x.Name); changed || !x.LabelsFirst || name.Label != a.name {
				return
			}
			replaced = x.Label == a.name
		} else if n, err := stageNeeds(st); !replaced && (err != nil || n.has(a.name) || changes(st, a.name)) {
			shared = true
		}
		changed = changed || changes(st, a.name)
	}
	a.afterLabel = true

	// The unwrap and its filters are no stages.
	usedLast := labelsReadBy(&syntax.RangeAggregation{Unwrap: c.hints.unwrap})
	if shared || (!replaced && (slices.Contains(p.groupBy, a.name) || slices.Contains(usedLast, a.name))) {
		return
	}
	// The answer's own column is not folded, since other entries take their values from it.
	inPlaceOf := &answer{question: a.question, extracts: a.extracts}
	if c.foldExtracts(i, inPlaceOf); inPlaceOf.fold != nil {
		c.Columns[i].inPlaceOf = inPlaceOf
	}
}

// fieldColumnOf returns the first column of a parser that has a field, or -1.
func (c *Columnar) fieldColumnOf(field string) int {
	return slices.IndexFunc(c.Columns, func(spec ColumnSpec) bool { return spec.field == field })
}

// BehindLabel reports whether a parser gives each entry of a block the label that hides column i, so that the column
// may be left empty. found has the columns of the parsers.
func (c *Columnar) BehindLabel(i int, found []columns.Encoded, b *skipindex.Block) bool {
	a := c.Columns[i].answer
	if a == nil || !a.afterLabel || !isFull(found[c.fieldColumnOf(a.name)], b) {
		return false
	}
	// Metadata of that name would give the parser's label a suffix.
	return !b.MayHaveMetadata(func(name string) bool { return name == a.name }, nil)
}
