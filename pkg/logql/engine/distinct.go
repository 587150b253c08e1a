package engine

import (
	"container/heap"
	"maps"
	"slices"
	"sort"

	"github.com/axiomhq/hyperloglog"

	"logstore/internal/cpupool"
)

// distinctAccumulator is the accumulator of approx_count_distinct. Its samples are hashes. It has a set for
// each bucket.
type distinctAccumulator struct {
	room *exactRoom
	sets map[int]*distinctSet
	// last is the set of bucket lastBucket: samples come in the order of time.
	last       *distinctSet
	lastBucket int
}

func (a *distinctAccumulator) add(j int, _ samplePosition, v float64) (grown int64) {
	if a.last == nil || a.lastBucket != j {
		if a.last, a.lastBucket = a.sets[j], j; a.last == nil {
			if a.sets == nil {
				a.sets, grown = map[int]*distinctSet{}, distinctMapBytes
			}
			a.last = &distinctSet{}
			a.sets[j] = a.last
			grown += distinctSetBytes
		}
	}
	return grown + a.last.insert(hashOfSample(v), a.room)
}

// distinctMapBytes is about what the map of an accumulator takes, and distinctSetBytes what a set takes without values.
const distinctMapBytes, distinctSetBytes = 200, 80

func (a *distinctAccumulator) merge(cpu *cpupool.Slot, other accumulator) (grown int64) {
	o := other.(*distinctAccumulator)
	if a.sets == nil {
		a.sets = o.sets
		return 0
	}
	a.last = nil
	for j, from := range o.sets {
		into := a.sets[j]
		if into == nil {
			a.sets[j] = from
			continue
		}
		if len(from.slots) > len(into.slots) {
			into, from = from, into
			a.sets[j] = into
		}
		if !cpu.Work(int(from.bytes())) {
			break
		}
		grown += into.merge(from, a.room)
	}
	o.sets = nil
	return grown
}

// evaluate counts a window exactly unless one of its buckets is a sketch.
func (a *distinctAccumulator) evaluate(cpu *cpupool.Slot, b *buckets, out []float64, has []bool) {
	used := slices.Sorted(maps.Keys(a.sets))
	sketched := slices.DeleteFunc(slices.Clone(used), func(j int) bool { return a.sets[j].sketch == nil })
	within := func(list []int, k int) []int {
		return list[sort.SearchInts(list, b.from[k]):sort.SearchInts(list, b.to[k])]
	}
	exact := a.countExact(cpu, b, used)
	for k := range b.from {
		if !cpu.Work(valueCost) {
			return
		}
		window := within(used, k)
		out[k], has[k] = float64(exact[k]), len(window) > 0
		if len(within(sketched, k)) > 0 {
			out[k] = a.estimate(cpu, window)
		}
	}
}

// estimate returns the number of distinct values in some buckets.
func (a *distinctAccumulator) estimate(cpu *cpupool.Slot, window []int) float64 {
	union := hyperloglog.NewNoSparse()
	for _, j := range window {
		set := a.sets[j]
		if !cpu.Work(int(set.bytes())) {
			break
		}
		if set.sketch == nil && set.bytes() > hyperLogLogBytes {
			set.toSketch() // which the next windows merge faster
		}
		set.addTo(union)
	}
	return float64(union.Estimate())
}

// countExact returns for each step the number of distinct values in the exact sets of its window. It merges the sorted
// sets, so that the buckets of each value come in order, and counts the value for the steps that no earlier bucket of
// it has covered. The sets take no more values afterwards.
func (a *distinctAccumulator) countExact(cpu *cpupool.Slot, b *buckets, used []int) []int {
	changes := make([]int, len(b.from)+1)
	var cursors setCursors
	for _, j := range used {
		set := a.sets[j]
		c := setCursor{first: sort.SearchInts(b.to, j+1), end: sort.SearchInts(b.from, j+1)}
		switch {
		case set.count == 0 || c.first >= c.end:
		case len(used) == 1:
			changes[c.first], changes[c.end] = set.count, -set.count
		default:
			c.values = set.sorted(cpu)
			cursors = append(cursors, c)
		}
	}
	heap.Init(&cursors)
	value, covered := uint64(0), 0
	for len(cursors) > 0 && cpu.Work(valueCost) {
		c := &cursors[0]
		if c.values[0] != value {
			value, covered = c.values[0], 0
		}
		if first := max(c.first, covered); first < c.end {
			changes[first]++
			changes[c.end]--
			covered = c.end
		}
		if c.values = c.values[1:]; len(c.values) == 0 {
			last := len(cursors) - 1
			cursors[0], cursors = cursors[last], cursors[:last]
		}
		if len(cursors) > 1 {
			heap.Fix(&cursors, 0)
		}
	}
	for k := 1; k < len(changes); k++ {
		changes[k] += changes[k-1]
	}
	return changes
}

// setCursor has the remaining values of a bucket, and the steps [first, end) whose windows include the bucket.
type setCursor struct {
	values     []uint64
	first, end int
}

// setCursors is a heap by the next value, and then by the steps.
type setCursors []setCursor

func (h setCursors) Len() int { return len(h) }

func (h setCursors) Less(i, j int) bool {
	if a, b := h[i].values[0], h[j].values[0]; a != b {
		return a < b
	}
	return h[i].first < h[j].first
}

func (h setCursors) Swap(i, j int) { h[i], h[j] = h[j], h[i] }
func (setCursors) Push(any)        { panic("BUG: cursors are only removed") }
func (setCursors) Pop() any        { panic("BUG: cursors are cut off, not popped") }
