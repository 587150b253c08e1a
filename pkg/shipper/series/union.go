package series

import (
	"cmp"
	"encoding/binary"

	"logstore/pkg/format/schema"
)

// setStream names a stream by the number of its set, and its own number there.
type setStream struct {
	// prefix is that of the stream's ID. It decides most comparisons without a look at the set.
	prefix uint64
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
	u := setUnion{sets: sets, matched: matched}
	merged := u.merge(make([]setStream, 0, total), 0, len(sets))
	list := make([]schema.Series, len(merged))
	for i, s := range merged {
		list[i] = schema.Series{ID: *u.id(s), Labels: sets[s.set].labels[s.number]}
	}
	return list
}

type setUnion struct {
	sets    []*Set
	matched [][]uint32
	// scratch holds the left run of a merge.
	scratch []setStream
}

func (u *setUnion) id(s setStream) *schema.SeriesID { return &u.sets[s.set].ids[s.number] }

// merge returns the streams of the sets [from, to) in dst, which is empty and has the capacity for all of them.
func (u *setUnion) merge(dst []setStream, from, to int) []setStream {
	if to-from == 1 {
		ids := u.sets[from].ids
		for _, n := range u.matched[from] {
			dst = append(dst, setStream{prefix: binary.BigEndian.Uint64(ids[n][:]), set: uint32(from), number: n})
		}
		return dst
	}
	left := u.merge(dst, from, (from+to)/2)
	right := u.merge(left[len(left):], (from+to)/2, to)
	// The result overwrites the left run, but never overtakes the unread part of the right one.
	u.scratch = append(u.scratch[:0], left...)
	for _, s := range u.scratch {
		for ; len(right) > 0; right = right[1:] {
			order := u.compare(right[0], s)
			if order > 0 {
				break
			}
			if order < 0 {
				dst = append(dst, right[0])
			}
		}
		dst = append(dst, s)
	}
	return append(dst, right...)
}

func (u *setUnion) compare(a, b setStream) int {
	if a.prefix != b.prefix {
		return cmp.Compare(a.prefix, b.prefix)
	}
	return u.id(a).Compare(u.id(b))
}
