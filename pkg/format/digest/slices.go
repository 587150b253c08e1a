package digest

import (
	"math/bits"
	"slices"
	"sort"
	"unsafe"
)

// sliceBytes weighs the memory of slices against the entries that are read for one that differs.
const sliceBytes = 16 << 10

// Slice stands for all entries of a chunk from First through Last, which are timestamps of entries.
type Slice struct {
	First int64
	Last  int64
	// Sum is the sum of the hashes of the entries. An entry that was pushed twice counts twice.
	Sum uint64
	// Bytes is about the size of the entries in a block. It is never 0.
	Bytes int
}

func (s *Slice) absorb(other Slice) {
	s.First, s.Last = min(s.First, other.First), max(s.Last, other.Last)
	s.Sum += other.Sum
	s.Bytes += other.Bytes
}

// Slices are slices of one chunk. They are in order, and do not overlap.
type Slices []Slice

// distance returns k for the smallest aligned interval of 2^k nanoseconds that has two timestamps.
func distance(a, b int64) int { return bits.Len64(uint64(a ^ b)) }

// with adds the slice of one entry.
func (s Slices) with(entry Slice) Slices {
	n := len(s)
	if n > 0 && entry.First <= s[n-1].Last {
		return s.withLate(entry)
	}
	for ; n >= 2; n-- {
		left, right := &s[n-2], &s[n-1]
		between := distance(left.Last, right.First)
		hasEnded := between < distance(right.Last, entry.First)
		areHalves := n == 2 || between < distance(s[n-3].Last, left.First)
		if !hasEnded || !areHalves || left.Bytes+right.Bytes > sliceBytes {
			break
		}
		left.absorb(*right)
	}
	if n == cap(s) { // Doubling would waste much on very many slow streams.
		s = append(make(Slices, 0, n+2+n/4), s...)
	}
	return append(s[:n], entry)
}

// withLate adds an entry that is not newer than all others.
func (s Slices) withLate(entry Slice) Slices {
	ts, next := entry.First, len(s)-1
	if ts < s[next].First {
		next = s.endingFrom(ts)
	}
	nearest := next
	if ts < s[next].First {
		if next > 0 && distance(s[next-1].Last, ts) < distance(ts, s[next].First) {
			nearest--
		}
		if s[nearest].Bytes >= sliceBytes {
			return slices.Insert(s, next, entry)
		}
	}
	s[nearest].absorb(entry)
	return s
}

// endingFrom returns the number of the first slice that ends at a time or later.
func (s Slices) endingFrom(ts int64) int {
	return sort.Search(len(s), func(i int) bool { return s[i].Last >= ts })
}

// Overlapping returns the slices that overlap the closed range [first, last]. The result aliases s.
func (s Slices) Overlapping(first, last int64) Slices {
	s = s[s.endingFrom(first):]
	return s[:sort.Search(len(s), func(i int) bool { return s[i].First > last })]
}

// Inside returns the slices that lie wholly in the closed range [first, last]. The result aliases s.
func (s Slices) Inside(first, last int64) Slices {
	s = s.Overlapping(first, last)
	if len(s) > 0 && s[0].First < first {
		s = s[1:]
	}
	if len(s) > 0 && s[len(s)-1].Last > last {
		s = s[:len(s)-1]
	}
	return s
}

// Has reports whether a slice is one of s.
func (s Slices) Has(slice Slice) bool {
	i := s.endingFrom(slice.First)
	return i < len(s) && s[i] == slice
}

// Total returns the sum and the size of all entries.
func (s Slices) Total() (sum uint64, bytes int) {
	for i := range s {
		sum += s[i].Sum
		bytes += s[i].Bytes
	}
	return sum, bytes
}

// Memory returns the bytes that the slices take.
func (s Slices) Memory() int { return cap(s) * int(unsafe.Sizeof(Slice{})) }
