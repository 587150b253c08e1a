package schema

import (
	"cmp"
	"encoding/binary"
	"math/bits"
	"slices"
)

// A Series is large and has pointers, so moving it is most of the cost of sorting or merging. This file orders integers
// made of the first bytes of the IDs instead, and moves each series once. IDs are hashes, so these bytes seldom tie.

func (id *SeriesID) prefix() uint64 { return binary.BigEndian.Uint64(id[:]) }

// SortSeries sorts series by ID.
func SortSeries(list []Series) {
	// The low bits of a key are the position of its series.
	position := uint64(1)<<bits.Len(uint(len(list))) - 1
	keys := make([]uint64, len(list))
	for i := range list {
		keys[i] = list[i].ID.prefix()&^position | uint64(i)
	}
	slices.Sort(keys)
	for rest := keys; len(rest) > 1; {
		tied := 1
		for tied < len(rest) && rest[tied]^rest[0] <= position {
			tied++
		}
		if tied > 1 {
			slices.SortFunc(rest[:tied], func(a, b uint64) int {
				return list[a&position].ID.Compare(&list[b&position].ID)
			})
		}
		rest = rest[tied:]
	}

	// Each cycle of the permutation is rotated in place. A key that names its own position is done.
	for start := range uint64(len(list)) {
		if keys[start]&position == start {
			continue
		}
		held, to := list[start], start
		for from := keys[to] & position; from != start; from = keys[to] & position {
			list[to], keys[to] = list[from], to
			to = from
		}
		list[to], keys[to] = held, to
	}
}

// MergeSeries merges lists of series, each ascending by id without duplicates, into one such list. The chunks of equal
// series are sorted and deduplicated. The lists must not be used afterwards.
func MergeSeries(lists ...[]Series) []Series {
	lists = slices.DeleteFunc(lists, func(l []Series) bool { return len(l) == 0 })
	if len(lists) == 0 {
		return nil
	}
	out := lists[0]
	if len(lists) > 1 {
		out = mergeLists(lists)
	}
	for i := range out {
		out[i].Chunks = SortChunks(out[i].Chunks)
	}
	return out
}

// Keyed is a small item that stands for a series in a Merger.
type Keyed[T any] struct {
	// prefix decides most comparisons without a look at the series.
	prefix uint64
	Item   T
}

// KeyedBy returns an item for the series with an ID.
func KeyedBy[T any](id *SeriesID, item T) Keyed[T] { return Keyed[T]{prefix: id.prefix(), Item: item} }

// Merger is a merge sort of numbered lists, each ascending by series ID without duplicates.
type Merger[T any] struct {
	// Append appends the items of a list to dst. It is called in the order of the lists.
	Append func(dst []Keyed[T], list int) []Keyed[T]
	// Compare compares the IDs of two items.
	Compare func(a, b T) int
	// Join returns one item for two with the same ID. If it is nil, the item of the earlier list is kept.
	Join func(earlier, later T) T
}

// Merge returns one item for each ID, in ascending order. There is at least one list, and total counts all their items.
func (m *Merger[T]) Merge(lists, total int) []Keyed[T] {
	return m.merge(make([]Keyed[T], 0, total), 0, lists, new([]Keyed[T]))
}

// merge returns the items of the lists [from, to) in dst, which is empty and has the capacity for all of them.
// scratch holds the left run. As a field of m, it would move the functions of m to the heap.
func (m *Merger[T]) merge(dst []Keyed[T], from, to int, scratch *[]Keyed[T]) []Keyed[T] {
	if to-from == 1 {
		return m.Append(dst, from)
	}
	left := m.merge(dst, from, (from+to)/2, scratch)
	right := m.merge(left[len(left):], (from+to)/2, to, scratch)
	// The result overwrites the left run, but never overtakes the unread part of the right one.
	*scratch = append((*scratch)[:0], left...)
	left = *scratch
	for len(left) > 0 && len(right) > 0 {
		a, b := left[0], right[0]
		order := cmp.Compare(a.prefix, b.prefix)
		if order == 0 {
			order = m.Compare(a.Item, b.Item)
		}
		switch {
		case order < 0:
			dst, left = append(dst, a), left[1:]
		case order > 0:
			dst, right = append(dst, b), right[1:]
		default:
			if m.Join != nil {
				a.Item = m.Join(a.Item, b.Item)
			}
			dst, left, right = append(dst, a), left[1:], right[1:]
		}
	}
	return append(append(dst, left...), right...)
}

// seriesMerge numbers the series of some lists in the order of the lists.
type seriesMerge struct {
	series []*Series
	// next has, for each series, the number of the next one with the same ID.
	next []uint32
}

// seriesChain is the series that have one ID, linked by seriesMerge.next.
type seriesChain struct{ first, last uint32 }

func mergeLists(lists [][]Series) []Series {
	total := 0
	for _, list := range lists {
		total += len(list)
	}
	m := seriesMerge{series: make([]*Series, 0, total), next: make([]uint32, total)}
	merger := Merger[seriesChain]{
		Append: func(dst []Keyed[seriesChain], list int) []Keyed[seriesChain] {
			for i := range lists[list] {
				s, n := &lists[list][i], uint32(len(m.series))
				m.series = append(m.series, s)
				dst = append(dst, KeyedBy(&s.ID, seriesChain{first: n, last: n}))
			}
			return dst
		},
		Compare: func(a, b seriesChain) int { return m.series[a.first].ID.Compare(&m.series[b.first].ID) },
		Join: func(a, b seriesChain) seriesChain {
			m.next[a.last] = b.first
			return seriesChain{first: a.first, last: b.last}
		},
	}
	chains := merger.Merge(len(lists), total)
	out := make([]Series, len(chains))
	for i := range chains {
		c := chains[i].Item
		out[i] = *m.series[c.first]
		if c.first != c.last {
			out[i].Chunks = m.chunksOf(c)
		}
	}
	return out
}

// chunksOf returns the chunks of a chain in a new list: those of the series may be shared.
func (m *seriesMerge) chunksOf(c seriesChain) []ChunkName {
	count := len(m.series[c.last].Chunks)
	for n := c.first; n != c.last; n = m.next[n] {
		count += len(m.series[n].Chunks)
	}
	chunks := slices.Grow([]ChunkName(nil), count)
	for n := c.first; n != c.last; n = m.next[n] {
		chunks = append(chunks, m.series[n].Chunks...)
	}
	return append(chunks, m.series[c.last].Chunks...)
}
