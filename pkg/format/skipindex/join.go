package skipindex

import "slices"

// With returns the union of the parts of two skip indexes of the same chunk, or nil if these have different blocks.
func (o *ChunkIndex) With(other *ChunkIndex) *ChunkIndex {
	same := func(a, b Block) bool {
		return a.MinTime == b.MinTime && a.MaxTime == b.MaxTime && a.Entries == b.Entries && a.Unique == b.Unique && a.LineBytes == b.LineBytes && a.MetaBytes == b.MetaBytes &&
			a.filter.size == b.filter.size && a.filter.flags == b.filter.flags && a.filter.probes == b.filter.probes
	}
	if o.Ref != other.Ref || o.Size != other.Size || !slices.Equal(o.Metas, other.Metas) || !slices.EqualFunc(o.Blocks, other.Blocks, same) {
		return nil
	}
	both := *o
	both.Blocks = slices.Clone(o.Blocks)
	for i := range both.Blocks {
		b, more := &both.Blocks[i], &other.Blocks[i]
		b.owner = more.owner
		if len(b.columns) == 0 {
			b.columns = more.columns
		}
		if b.filter.size == 0 {
			continue
		}
		all := new(strips)
		for z := range all {
			if all[z] = b.filter.zone(z); all[z] == nil {
				all[z] = more.filter.zone(z)
			}
		}
		b.filter.strips, b.filter.at = all, 0
	}
	return &both
}
