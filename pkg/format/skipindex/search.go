package skipindex

import (
	"slices"

	"logstore/pkg/format/skipindex/column"
)

// This file has what searches ask of a skip index beyond what LogQL does.

// And returns the probe for a block that has both texts. Neither probe may be one of Metadata.
func (n Probe) And(other Probe) Probe {
	both := Probe{
		terms:     slices.Concat(n.terms, other.terms),
		fragments: slices.Concat(n.fragments, other.fragments),
		ids:       slices.Concat(n.ids, other.ids),
		folded:    n.folded || other.folded,
		verbatim:  n.verbatim || other.verbatim,
	}

	// Only the zones of the first keys are read, so an ID must come first, whichever text has it.
	lateness := func(t term) int {
		if allowances[t.kind].rare {
			return 0
		}
		return 1
	}
	slices.SortStableFunc(both.terms, func(x, y term) int { return lateness(x) - lateness(y) })
	slices.SortStableFunc(both.fragments, func(x, y fragment) int { return y.length - x.length })
	return both
}

// OnlyIn returns the probe for the text in those blocks that a function accepts. The function may look at the part
// FieldCatalogue. The probe asks for no zones: it is meant as the weaker alternative of a probe with its keys.
func (n Probe) OnlyIn(accepts func(*Block) bool) Probe {
	n.onlyIn = accepts
	return n
}

// VerbatimFolded is Verbatim for a text in any case.
func VerbatimFolded(text string) Probe {
	p := Text(text, true)
	p.verbatim = true
	return p
}

// Verbatim reports whether all lines of the block are known to be verbatim.
func (b *Block) Verbatim() bool { return b.filter.profile&flagVerbatim != 0 }

// metadataTest accepts pairs of metadata. A nil value accepts all values. Neither function may retain its argument.
type metadataTest struct {
	name  func(string) bool
	value func(string) bool
	// texts is set by Attributes. Each accepted value has one of the texts.
	texts Predicate
	// unsalted has the same texts with the keys of lines.
	unsalted Predicate
	// array is set by Arrays.
	array *arrayTest
	// block is set by ByColumns, and takes the place of the other fields.
	block func(*Block) bool
}

// mayBeIn reports whether a block with the filter f may have metadata that the test accepts.
func (m *metadataTest) mayBeIn(f *filter, b *Block) bool {
	if m.block != nil {
		return m.block(b)
	}
	if b.MetaBytes == 0 {
		return false
	}
	var attributes attributeProfile
	filtered := false
	if m.texts != nil {
		attributes, filtered = b.attributeProfile()
	}
	for i := 0; filtered && i < len(m.texts); i++ {
		if attributes.mayHave(f, &m.texts[i]) {
			return true
		}
	}

	// If the filter has ruled out the attributes without a column, only the columns are left to search.
	found := false
	complete := b.eachName(func(name, section []byte) bool {
		if m.name(view(name)) && (len(section) > 0 || !filtered) {
			var c column.Column
			ok := c.DecodeValues(section)
			found = !ok || m.value == nil || slices.ContainsFunc(c.Values, m.value)
		}
		return !found
	})
	return found || !complete && !filtered
}

// Metadata returns the probe for metadata whose name and value two functions accept. value may be nil. The probe needs
// the part Columns, not the Bloom filter.
func Metadata(name, value func(string) bool) Probe {
	return Probe{metadata: &metadataTest{name: name, value: value}}
}

// MayHaveMetadata reports whether the block may have what the probe Metadata looks for.
func (b *Block) MayHaveMetadata(name, value func(string) bool) bool {
	m := metadataTest{name: name, value: value}
	return m.mayBeIn(&b.filter, b)
}

// probesMetadata reports whether one of the probes is one of Metadata.
func probesMetadata(predicates []Predicate) bool {
	for _, d := range predicates {
		for i := range d {
			if d[i].metadata != nil {
				return true
			}
		}
	}
	return false
}

// OutlinesName returns the name of the column that has the format and the status of each line. Package pipeline defines
// its values and their version. No field of logfmt has this name, and no release lists an entry without a kind.
func OutlinesName(version string) FieldName {
	return FieldName{Parser: Logfmt, Name: Problems, Path: version}
}

// Outlines returns the column of OutlinesName, or nil. It needs the part FieldCatalogue.
func (b *Block) Outlines(version string) []byte {
	if f, _ := b.fields.find(Logfmt, Problems, int(b.number), columnFrame); f.Path == version {
		return f.Column
	}
	return nil
}
