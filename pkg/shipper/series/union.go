package series

import "logstore/pkg/format/schema"

// setStream names a stream by the number of its set, and its own number there.
type setStream struct {
	set    uint32
	number uint32
}

// Union returns the streams that Match has found in each of some sets, once each and ascending by ID. It merges their
// numbers, because a long-lived stream is in many files of a table.
func Union(sets []*Set, matched [][]uint32) []schema.Series {
	total := 0
	for _, numbers := range matched {
		total += len(numbers)
	}
	if total == 0 {
		return nil
	}
	if len(sets) == 1 {
		return sets[0].At(matched[0])
	}
	id := func(s setStream) *schema.SeriesID { return &sets[s.set].ids[s.number] }
	merger := schema.Merger[setStream]{
		Append: func(dst []schema.Keyed[setStream], set int) []schema.Keyed[setStream] {
			ids := sets[set].ids
			for _, n := range matched[set] {
				dst = append(dst, schema.KeyedBy(&ids[n], setStream{set: uint32(set), number: n}))
			}
			return dst
		},
		Compare: func(a, b setStream) int { return id(a).Compare(id(b)) },
	}
	merged := merger.Merge(len(sets), total)
	list := make([]schema.Series, len(merged))
	for i := range merged {
		s := merged[i].Item
		list[i] = schema.Series{ID: *id(s), Labels: sets[s.set].labels[s.number]}
	}
	return list
}
