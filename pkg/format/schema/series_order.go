package schema

import (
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

// seriesMerge is a merge sort of lists. It numbers their series in the order of the lists.
type seriesMerge struct {
	series []*Series
	// next has, for each series, the number of the next one with the same ID.
	next []uint32
	// scratch holds the left run of a merge.
	scratch []seriesChain
}

// seriesChain is the series that have one ID, linked by seriesMerge.next.
type seriesChain struct {
	prefix      uint64
	first, last uint32
}

func mergeLists(lists [][]Series) []Series {
	total := 0
	for _, list := range lists {
		total += len(list)
	}
	m := seriesMerge{series: make([]*Series, 0, total), next: make([]uint32, total)}
	chains := m.sort(make([]seriesChain, 0, total), lists)
	out := make([]Series, len(chains))
	for i, c := range chains {
		out[i] = *m.series[c.first]
		if c.first != c.last {
			out[i].Chunks = m.chunksOf(c)
		}
	}
	return out
}

// sort returns the chains of some lists, ascending by ID. It puts them into dst, which is empty and has the capacity.
func (m *seriesMerge) sort(dst []seriesChain, lists [][]Series) []seriesChain {
	if len(lists) == 1 {
		for i := range lists[0] {
			s, n := &lists[0][i], uint32(len(m.series))
			m.series = append(m.series, s)
			dst = append(dst, seriesChain{prefix: s.ID.prefix(), first: n, last: n})
		}
		return dst
	}
	left := m.sort(dst, lists[:len(lists)/2])
	right := m.sort(left[len(left):], lists[len(lists)/2:])
	// The result overwrites the left run, but never overtakes the unread part of the right one.
	m.scratch = append(m.scratch[:0], left...)
	left = m.scratch
	for len(left) > 0 && len(right) > 0 {
		a, b := left[0], right[0]
		switch order := m.compare(a, b); {
		case order < 0:
			dst, left = append(dst, a), left[1:]
		case order > 0:
			dst, right = append(dst, b), right[1:]
		default:
			m.next[a.last] = b.first
			a.last = b.last
			dst, left, right = append(dst, a), left[1:], right[1:]
		}
	}
	return append(append(dst, left...), right...)
}

func (m *seriesMerge) compare(a, b seriesChain) int {
	switch {
	case a.prefix < b.prefix:
		return -1
	case a.prefix > b.prefix:
		return 1
	}
	return m.series[a.first].ID.Compare(&m.series[b.first].ID)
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
