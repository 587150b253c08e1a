package skipstore

import (
	"cmp"
	"iter"
	"slices"
	"sort"
)

// intervals is a list of elements with a time range, ascending by its start.
type intervals[T interface{ span() (first, last int64) }] struct {
	list []T
	// longest is the duration of the longest one.
	longest int64
}

// newIntervals sorts a list in place and retains it.
func newIntervals[T interface{ span() (first, last int64) }](list []T) intervals[T] {
	s := intervals[T]{list: list}
	slices.SortStableFunc(list, func(x, y T) int {
		a, _ := x.span()
		b, _ := y.span()
		return cmp.Compare(a, b)
	})
	for _, t := range list {
		first, last := t.span()
		s.longest = max(s.longest, last-first)
	}
	return s
}

// at returns the elements that contain a timestamp, the one with the latest start first.
func (s *intervals[T]) at(ms int64) iter.Seq[T] {
	return func(yield func(T) bool) {
		i := sort.Search(len(s.list), func(i int) bool { first, _ := s.list[i].span(); return first > ms })
		for i--; i >= 0; i-- {
			first, last := s.list[i].span()
			if first < ms-s.longest || last >= ms && !yield(s.list[i]) {
				return
			}
		}
	}
}
