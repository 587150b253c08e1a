package skipindex

import "math/bits"

// Parts is a set of parts of a skip index. The directory is always included.
type Parts uint64

// The parts. Counts need the columns, searches some zones of the filters, and parsers some groups of the fields.
const (
	Columns Parts = 1
	// Filters are all zones of the filters.
	Filters Parts = (1<<Zones - 1) << 1
	// Fields are all groups of the fields, and FieldCatalogue is the group with their catalogue.
	Fields         Parts = (1<<FieldGroups - 1) << shiftFields
	FieldCatalogue Parts = 1 << shiftFields
	// Vocabulary is the group that says which lines have a word.
	Vocabulary Parts = FieldCatalogue << vocabularyGroup
	// Whole has all parts.
	Whole = Columns | Filters | Fields

	shiftFields = 64 - FieldGroups
)

// FieldGroup returns the part for one group of the fields.
func FieldGroup(g int) Parts { return FieldCatalogue << g }

// FieldParts returns the parts that Block.Field needs for a name.
func FieldParts(name string) Parts { return FieldCatalogue | FieldGroup(groupOf(name)) }

// Zone returns the part for one zone of the filters.
func Zone(z int) Parts { return 2 << z }

// Has reports whether p includes all of want.
func (p Parts) Has(want Parts) bool { return p&want == want }

// Zones returns the number of zones in p.
func (p Parts) Zones() int { return bits.OnesCount32(uint32(p & Filters)) }

// EachZone yields the zones in p, ascending.
func (p Parts) EachZone(yield func(z int) bool) {
	for left := uint32(p&Filters) >> 1; left != 0 && yield(bits.TrailingZeros32(left)); {
		left &= left - 1
	}
}

// EachGroup yields the groups of fields in p, ascending.
func (p Parts) EachGroup(yield func(g int) bool) {
	for left := uint64(p >> shiftFields); left != 0 && yield(bits.TrailingZeros64(left)); {
		left &= left - 1
	}
}

// selectiveKeys is the number of keys that are tested in each block. Fewer keys exclude too few blocks. More keys hardly
// exclude more, but need more zones.
const selectiveKeys = 4

// Wanted returns the zones that are sufficient to exclude nearly all blocks that the predicates exclude.
func Wanted(predicates []Predicate) (parts Parts) {
	for _, d := range predicates {
		keyed := 0
		for i := range d {
			if d[i].metadata == nil && d[i].onlyIn == nil {
				keyed++
			}
		}
		each := max(1, selectiveKeys/max(1, keyed))
		for i := range d {
			parts |= d[i].wanted(each)
		}
	}
	return parts
}

// wanted returns the zones of about count of the probe's most selective keys.
func (n *Probe) wanted(count int) Parts {
	if n.metadata != nil && n.metadata.array != nil {
		return Columns | n.metadata.array.present.wanted(1)
	}
	if n.metadata != nil {
		return Columns
	}
	if n.onlyIn != nil {
		return FieldCatalogue
	}
	// A term of an ID is selective enough. Without one, a fragment needs all the keys by which it is ruled out.
	hasID := n.hasID()
	if len(n.fragments) == 0 || hasID && count == 1 {
		return zonesOf(n.terms, count)
	}
	g := &n.fragments[0]
	count = max(1, count-1)
	parts := Zone(zoneOf(g.own.key)) | zonesOf(n.terms, count)
	if hasID {
		return parts
	}
	if len(g.sample) > 0 {
		return parts | zonesOf(g.sample, count)
	}
	for _, hashes := range g.phases {
		for _, hash := range hashes[:min(len(hashes), wantedAnchors)] {
			parts |= Zone(zoneOf(hash))
		}
	}
	return parts
}

// wantedAnchors is the number of anchors of each phase whose zones are read.
const wantedAnchors = 2

// zonesOf returns the zones of the first count terms.
func zonesOf(terms []term, count int) (parts Parts) {
	for _, t := range terms[:min(count, len(terms))] {
		parts |= Zone(zoneOf(t.key))
	}
	return parts
}
