package engine

import (
	"math"
	"slices"

	"logstore/internal/cpupool"
	"logstore/internal/shortcut"
)

// Overlapping windows would sort each sample many times. So the samples of a series are sorted once by their values,
// and that order is cut into about √n sections of √n samples. While the window slides, each section counts its samples
// in the window. These counts lead to the section that has a rank, and a pass over that section finds the sample.

const (
	// minSlidingSamples is how many samples repay the tables of the sort.
	minSlidingSamples = 32
	// slidingBytes is the memory for each sample and bucket: three indexes, and a byte for the counts of the sections.
	slidingBytes = 3*4 + 1
)

var (
	slidingQuantiles       = shortcut.New("quantile: sorted once for overlapping windows")
	slidingQuantilesSwitch = shortcut.NewSwitch("sliding-quantiles")
)

// slide evaluates overlapping windows. It returns false if each window has to be sorted by itself.
func (s *quantileAccumulator) slide(cpu *cpupool.Slot, b *buckets, out []float64, has []bool) bool {
	n := len(s.samples)
	spansTwoSteps := len(b.from) > 2 && b.from[2] <= b.to[0] // With less overlap, many small sorts are faster.
	if !spansTwoSteps || n < minSlidingSamples || n > math.MaxInt32 || slidingQuantilesSwitch.Off() {
		return false
	}
	width := int(math.Sqrt(float64(n)))
	if perWindow := float64(n) * float64(b.to[0]-b.from[0]) / float64(b.len()); perWindow < float64(width)/4 {
		return false // Sorting so few samples costs less than a pass over a section.
	}
	bytes := int64(n+b.len()) * slidingBytes
	if !s.memory.TakeSpare(bytes) {
		return false
	}
	defer s.memory.GiveSpare(bytes)

	w := newSlidingWindow(cpu, s.samples, b, width)
	if w == nil {
		return true // The query has ended.
	}
	anyZero := false
	for k := range b.from {
		if !w.move(cpu, b.from[k], b.to[k]) {
			return true
		}
		if size := int(w.starts[w.to] - w.starts[w.from]); size > 0 {
			out[k], has[k] = quantile(s.q, size, w.at), true
			anyZero = anyZero || out[k] == 0
		}
	}
	if anyZero && slices.ContainsFunc(s.samples, isNegativeZero) {
		return false // Only quantileOf knows the sign.
	}
	slidingQuantiles.Taken(1)
	return true
}

// slidingWindow finds the samples of the buckets [from, to) by their rank.
type slidingWindow struct {
	samples []timed
	// bucketOf has the bucket of each sample. Samples outside of all buckets get one more bucket behind the last.
	bucketOf []int32
	// order has the indexes of the samples by their values, in sections of width samples.
	order []int32
	width int
	// sections[starts[j]:starts[j+1]] has the section of each sample of bucket j.
	sections []int32
	starts   []int32

	from int
	to   int
	// counts has, for each section, the number of its samples in the window.
	counts []int32
}

// newSlidingWindow returns an empty window before the first bucket, or nil once the query has ended.
func newSlidingWindow(cpu *cpupool.Slot, samples []timed, b *buckets, width int) *slidingWindow {
	w := &slidingWindow{
		samples:  samples,
		bucketOf: make([]int32, len(samples)),
		width:    width,
		starts:   make([]int32, b.len()+1),
		counts:   make([]int32, len(samples)/width+1),
	}
	w.order, w.sections = orderByValue(cpu, samples)
	for i, sample := range samples {
		if !cpu.Work(valueCost) {
			return nil
		}
		j := b.index(sample.ts)
		if j < 0 {
			j = b.len()
		}
		w.bucketOf[i] = int32(j)
		w.starts[j]++
	}
	addUp(w.starts) // These are the ends, until the buckets have been filled from behind.
	for place, i := range w.order {
		if !cpu.Work(valueCost) {
			return nil
		}
		start := &w.starts[w.bucketOf[i]]
		*start--
		w.sections[*start] = int32(place) / int32(width)
	}
	return w
}

// move advances the window. It returns false once the query has ended.
func (w *slidingWindow) move(cpu *cpupool.Slot, from, to int) bool {
	entering, leaving := w.sections[w.starts[w.to]:w.starts[to]], w.sections[w.starts[w.from]:w.starts[from]]
	for _, section := range entering {
		w.counts[section]++
	}
	for _, section := range leaving {
		w.counts[section]--
	}
	w.from, w.to = from, to
	return cpu.Work((len(entering) + len(leaving) + w.width) * valueCost)
}

// at returns the value that has a rank in the window.
func (w *slidingWindow) at(rank int) float64 {
	section := 0
	for ; rank >= int(w.counts[section]); section++ {
		rank -= int(w.counts[section])
	}
	for _, i := range w.order[section*w.width:] {
		// One unsigned comparison tests both bounds, and needs no branch, which would be unpredictable.
		rank -= boolToInt(uint(int(w.bucketOf[i])-w.from) < uint(w.to-w.from))
		if rank < 0 {
			return w.samples[i].v
		}
	}
	panic("BUG: a window has fewer samples than its sections have counted")
}

// orderByValue returns the indexes of the samples by their values, NaN first, and as many indexes of scratch memory.
// It is a radix sort: by comparisons, all samples would take longer than windows of a few steps.
func orderByValue(cpu *cpupool.Slot, samples []timed) (order, scratch []int32) {
	order, scratch = make([]int32, len(samples)), make([]int32, len(samples))
	var counts [8][256]int32
	for i, sample := range samples {
		if !cpu.Work(valueCost) {
			return nil, nil
		}
		order[i] = int32(i)
		key := sortKey(sample.v)
		for digit := range counts {
			counts[digit][byte(key>>(8*digit))]++
		}
	}
	for digit := range counts {
		ends := &counts[digit]
		if slices.Contains(ends[:], int32(len(samples))) {
			continue // All values have the same digit.
		}
		addUp(ends[:])
		for _, i := range slices.Backward(order) {
			if !cpu.Work(valueCost) {
				return nil, nil
			}
			end := &ends[byte(sortKey(samples[i].v)>>(8*digit))]
			*end--
			scratch[*end] = i
		}
		order, scratch = scratch, order
	}
	return order, scratch
}

// sortKey maps values to integers of the same order. It inverts the sign bit, and all bits of a negative value.
func sortKey(v float64) uint64 {
	if math.IsNaN(v) {
		return 0
	}
	bits := math.Float64bits(v)
	return bits ^ (uint64(int64(bits)>>63) | 1<<63)
}

// addUp replaces each count by the sum of the counts up to it.
func addUp(counts []int32) {
	for i := 1; i < len(counts); i++ {
		counts[i] += counts[i-1]
	}
}
