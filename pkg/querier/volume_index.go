package querier

import (
	"time"

	"logstore/pkg/logql"
	"logstore/pkg/model"
)

// takeSized counts chunks that hang together by what their index says, without opening them, and reports whether that
// suffices. It does not if one of them is unknown to the index, such as what is in memory, or if some were merged to
// another, which lies beside them for a while. Other chunks of the same time are counted each, as Loki does.
func (t *volumeScan) takeSized(chunks []logql.LazyChunk) bool {
	sized := make([]logql.IndexedChunk, len(chunks))
	for i, p := range chunks {
		s, ok := p.(logql.IndexedChunk)
		if ok {
			_, _, ok = s.IndexSize()
		}
		if !ok {
			return false
		}
		sized[i] = s
	}
	if merged(chunks) {
		return false
	}
	for _, p := range sized {
		t.addSized(p)
	}
	return true
}

// addSized goes window by window, as Loki does: a chunk counts in proportion to the part of its time that is in the
// window, truncated to whole kilobytes and entries. The stream counts once for each window in which chunks of it are
// first met.
func (t *volumeScan) addSized(p logql.IndexedChunk) {
	kb, entries, _ := p.IndexSize()
	if t.seen == nil {
		t.seen = map[int64]bool{}
	}
	first, met := int64(0), false
	for w := range t.windows(p) {
		part, touches := share(p, w)
		if !touches {
			continue
		}
		if !met {
			first, met = w.Start, true
		}
		t.bytes[t.at(w.Start)] += int64(float64(kb)*part) * 1024
		t.entries += int64(float64(entries) * part)
	}
	if met {
		t.sized++
		t.seen[first] = true
	}
}

// windows yields the parts of the interval that the chunk may touch: the steps, or days if there are none.
func (t *volumeScan) windows(p logql.LazyChunk) func(yield func(model.Interval) bool) {
	width, origin := t.step, t.origin
	if width <= 0 {
		width, origin = int64(24*time.Hour), 0
	}
	return func(yield func(model.Interval) bool) {
		first, last := p.Bounds()
		at := max(t.interval.Start, first)
		for at <= min(last, t.interval.End-1) {
			start := at - mod(at-origin, width)
			w := model.Interval{Start: max(start, t.interval.Start), End: min(start+width, t.interval.End)}
			if w.End < t.interval.End {
				w.End -= int64(time.Millisecond) // as a query is split
			}
			if !yield(w) {
				return
			}
			at = start + width
		}
	}
}

// share returns which part of a chunk's time is in a window, and whether the chunk belongs to the window at all: if it
// begins before the window's end, and does not end before its start.
func share(p logql.LazyChunk, w model.Interval) (part float64, touches bool) {
	first, last := p.Bounds()
	if first >= w.End || last < w.Start {
		return 0, false
	}
	if first >= w.Start && last <= w.End {
		return 1, true
	}
	return float64(min(last, w.End)-max(first, w.Start)) / float64(last-first), true
}

// entangled returns how many chunks, ascending by their start, may have the same entries as others of them, from the
// first on. One that begins in the millisecond in which the one before it ends follows it: an index knows no shorter
// time, and so it is with busy streams.
func entangled(chunks []logql.LazyChunk) int {
	start, end := chunks[0].Bounds()
	for n := 1; n < len(chunks); n++ {
		first, last := chunks[n].Bounds()
		if first > end || first > start && last > end && end-first < int64(time.Millisecond) {
			return n
		}
		if last > end {
			start, end = first, last
		}
	}
	return len(chunks)
}

// merged reports whether the longest of the chunks covers several others.
func merged(chunks []logql.LazyChunk) bool {
	if len(chunks) < 3 {
		return false
	}
	var start, end int64
	for i, p := range chunks {
		if first, last := p.Bounds(); i == 0 || last-first > end-start {
			start, end = first, last
		}
	}
	covered := -1 // itself
	for _, p := range chunks {
		if first, last := p.Bounds(); first >= start && last <= end {
			covered++
		}
	}
	return covered > 1
}
