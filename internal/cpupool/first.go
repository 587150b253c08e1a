package cpupool

import "slices"

// First returns the least of the indexes below n in their order, at most limit of them. It reports its work, and the
// caller must check Err.
//
// It sorts whenever it holds twice the limit, and then passes over each index that is not less than the last one that
// it has kept. So most indexes cost one comparison.
func First(s *Slot, n, limit int, compare func(a, b int) int) (first []int) {
	last := -1
	for i := 0; i < n && limit > 0 && s.Work(compareCost); i++ {
		if last < 0 || compare(i, last) < 0 {
			first = append(first, i)
		}
		if len(first)/2 == limit || i == n-1 {
			slices.SortFunc(first, Comparing(s, len(first), compare))
			first = first[:min(limit, len(first))]
			last = first[len(first)-1]
		}
	}
	return first
}
