package ingester

import (
	"cmp"
	"encoding/binary"
	"slices"

	"logstore/internal/decbuf"
)

// seqSet is a set of sequence numbers, which begin at 1: sorted ranges that are neither adjacent nor overlap. Usually
// it has a single range; chunks of a stream with new and late entries by turns have many.
type seqSet []seqSpan

// seqSpan is a range with inclusive bounds.
type seqSpan struct{ lo, hi uint64 }

// last returns the maximum, 0 if the set is empty.
func (s seqSet) last() uint64 {
	if len(s) == 0 {
		return 0
	}
	return s[len(s)-1].hi
}

// search returns the index of the first range that ends at n or later.
func (s seqSet) search(n uint64) int {
	i, _ := slices.BinarySearchFunc(s, n, func(p seqSpan, n uint64) int { return cmp.Compare(p.hi, n) })
	return i
}

func (s seqSet) contains(n uint64) bool { return s.containsSpan(seqSpan{n, n}) }

func (s seqSet) containsSpan(p seqSpan) bool {
	i := s.search(p.lo)
	return i < len(s) && s[i].lo <= p.lo && p.hi <= s[i].hi
}

// containsAll reports whether every number of t is in s.
func (s seqSet) containsAll(t seqSet) bool {
	return !slices.ContainsFunc(t, func(p seqSpan) bool { return !s.containsSpan(p) })
}

func (s *seqSet) add(n uint64) { s.addSpan(seqSpan{n, n}) }

func (s *seqSet) addSpan(p seqSpan) {
	if last := len(*s) - 1; last >= 0 && p.lo >= (*s)[last].lo && p.lo <= (*s)[last].hi+1 { // nearly always
		(*s)[last].hi = max((*s)[last].hi, p.hi)
		return
	}
	from := s.search(p.lo - 1)
	to := from
	for ; to < len(*s) && (*s)[to].lo <= p.hi+1; to++ {
		p = seqSpan{min(p.lo, (*s)[to].lo), max(p.hi, (*s)[to].hi)}
	}
	*s = slices.Replace(*s, from, to, p)
}

// union adds all numbers of t. It merges sorted ranges, since both sets may have many.
func (s *seqSet) union(t seqSet) {
	all := slices.Concat(*s, t)
	slices.SortFunc(all, func(a, b seqSpan) int { return cmp.Compare(a.lo, b.lo) })
	*s = nil
	for _, p := range all {
		s.addSpan(p)
	}
}

// appendTo encodes the set: the number of ranges, and for each the distance from the end of the previous one and its
// length.
func (s seqSet) appendTo(dst []byte) []byte {
	dst = binary.AppendUvarint(dst, uint64(len(s)))
	at := uint64(0)
	for _, p := range s {
		dst = binary.AppendUvarint(dst, p.lo-at)
		dst = binary.AppendUvarint(dst, p.hi-p.lo)
		at = p.hi
	}
	return dst
}

// readSeqSet decodes what appendTo encoded.
func readSeqSet(d *decbuf.Buf) seqSet {
	var s seqSet
	n := d.Uvarint()
	at := uint64(0)
	for ; n > 0 && !d.Failed(); n-- {
		lo := at + d.Uvarint()
		hi := lo + d.Uvarint()
		if lo <= at || hi < lo {
			d.Fail("sequence numbers are not sorted")
			return s
		}
		s.addSpan(seqSpan{lo, hi})
		at = hi
	}
	return s
}
