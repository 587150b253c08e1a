package skipindex

import "slices"

// With returns the union of the parts of two skip indexes of the same chunk, or nil if these have different blocks.
// Both must have been decoded, so that all filters of each share its zones.
func (o *ChunkIndex) With(other *ChunkIndex) *ChunkIndex {
	same := func(a, b Block) bool {
		return a.MinTime == b.MinTime && a.MaxTime == b.MaxTime && a.Entries == b.Entries && a.flags() == b.flags() && a.LineBytes == b.LineBytes && a.MetaBytes == b.MetaBytes &&
			a.filter.like(&b.filter)
	}
	if o.Ref != other.Ref || o.Size != other.Size || !o.filter.like(&other.filter) || !slices.Equal(o.Metas, other.Metas) || !slices.EqualFunc(o.Blocks, other.Blocks, same) {
		return nil
	}
	if (o.fields == nil) != (other.fields == nil) || o.fields != nil && o.fields.sum != other.fields.sum {
		return nil
	}
	both := *o
	both.Blocks = slices.Clone(o.Blocks)
	zones := o.filter.strips.with(other.filter.strips)
	for i := range both.Blocks {
		b, more := &both.Blocks[i], &other.Blocks[i]
		b.owner = more.owner
		if len(b.columns) == 0 {
			b.columns = more.columns
		}
		b.filter.join(zones)
	}
	both.filter.join(zones)
	both.shareFilter()
	if o.fields != nil && other.fields.parts != nil {
		both.shareFields(o.fields.with(other.fields))
	}
	return &both
}

// with returns the groups of both.
func (s *storedFields) with(other *storedFields) *storedFields {
	both := &storedFields{sum: s.sum, sizes: s.sizes, parts: slices.Clone(s.parts)}
	for g, part := range other.parts {
		if part != nil {
			both.parts.set(g, part)
		}
	}
	return both
}

// like reports whether two filters of the same lines have the same bits.
func (f *filter) like(other *filter) bool { return f.size == other.size && f.profile == other.profile }

// with returns the zones of both, or nil if one of them is nil.
func (s *strips) with(other *strips) *strips {
	if s == nil || other == nil {
		return nil
	}
	all := *s
	for z := range all {
		if all[z] == nil {
			all[z] = other[z]
		}
	}
	return &all
}

// join gives the filter the zones of its chunk, if there are any.
func (f *filter) join(zones *strips) {
	if zones != nil {
		f.strips = zones
	}
}
