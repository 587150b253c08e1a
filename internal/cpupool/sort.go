package cpupool

import (
	"cmp"
	"math/rand/v2"
	"slices"
)

const (
	// compareCost is the cost of a comparison, and sortCost the cost of an element in a sort of one step.
	compareCost = 8
	sortCost    = 8 * compareCost
	// sortAtOnce is how many elements are sorted in one step, which takes about a turn at most.
	sortAtOnce = 16 << 10
)

// Comparing returns a comparison for a sort of n elements, which reports its work. Once the query has ended, all
// elements are equal, which ends the sort in linear time.
func Comparing[T any](s *Slot, n int, compare func(a, b T) int) func(a, b T) int {
	if n <= sortAtOnce && s.Work(n*sortCost) {
		return compare
	}
	return func(a, b T) int {
		if !s.Work(compareCost) {
			return 0
		}
		return compare(a, b)
	}
}

// Sort is slices.Sort that reports its work. It partitions long lists itself, because a function for each comparison
// would make a sort of numbers much slower. The order of equal elements, such as 0 and -0, differs between runs.
func Sort[T cmp.Ordered](s *Slot, list []T) {
	for len(list) > sortAtOnce && s.Work(len(list)*compareCost) {
		pivot, low, high := list[rand.IntN(len(list))], 0, len(list)-1
		for low <= high {
			for cmp.Less(list[low], pivot) {
				low++
			}
			for cmp.Less(pivot, list[high]) {
				high--
			}
			if low <= high {
				list[low], list[high] = list[high], list[low]
				low, high = low+1, high-1
			}
		}
		Sort(s, list[:high+1])
		list = list[low:]
	}
	if s.Work(len(list) * sortCost) {
		slices.Sort(list)
	}
}
