package skipindex

import "math/bits"

// Parts is a set of parts of a skip index. The directory is always included.
type Parts uint32

// The parts. Counts need the columns, and searches some zones of the filters.
const (
	Columns Parts = 1
	// Filters are all zones of the filters.
	Filters Parts = (1<<Zones - 1) << 1
	// Whole has all parts.
	Whole = Columns | Filters
)

// Zone returns the part for one zone of the filters.
func Zone(z int) Parts { return 2 << z }

// Has reports whether p includes all of want.
func (p Parts) Has(want Parts) bool { return p&want == want }

// Zones returns the number of zones in p.
func (p Parts) Zones() int { return bits.OnesCount32(uint32(p & Filters)) }

// selectiveKeys is the number of keys that are tested in each block. Fewer keys exclude too few blocks. More keys hardly
// exclude more, but need more zones.
const selectiveKeys = 4

// Wanted returns the zones that are sufficient to exclude nearly all blocks that the predicates exclude.
func Wanted(predicates []Predicate) (parts Parts) {
	for _, d := range predicates {
		each := max(1, selectiveKeys/max(1, len(d)))
		for i := range d {
			keys := d[i].keys
			if len(keys) == 0 {
				keys = d[i].numbers
			}
			for _, key := range keys[:min(each, len(keys))] {
				parts |= Zone(zoneOf(key))
			}
		}
	}
	return parts
}
