package querier

import (
	"context"
	"math"
	"time"

	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
)

// minSizedKB is the size from which on the rounding of an index to whole KiB is at most 3 % of a chunk.
const minSizedKB = 16

// takeSized counts chunks that hang together by the sizes in their index, without opening them, and reports whether
// that suffices. It does not if one of them is unknown to the index, such as what is in memory, or if some were merged
// to another, which lies beside them for a while. Other chunks of the same time are counted each, as Loki does.
//
// The index is only an estimate for a chunk that is small, or that reaches beyond one step. Such a chunk is left to its
// skip index. If it has none, as the chunks of a Loki, the estimate is taken, because reading all these chunks would take
// too long. But a chunk whose size was rounded to 0 is read.
func (t *volumeScan) takeSized(ctx context.Context, chunks []logql.LazyChunk) (bool, error) {
	if merged(chunks) {
		return false, nil
	}
	sized := make([]logql.LazyChunk, 0, len(chunks))
	for _, p := range chunks {
		s, ok := p.(logql.LazyChunk)
		if !ok {
			return false, nil
		}
		kb, _, ok := s.IndexSize()
		if !ok || kb == 0 {
			return false, nil
		}
		if kb < minSizedKB || !t.within(s.Bounds()) {
			if blocks, err := s.BlockIndex(ctx, skipindex.Columns); err != nil || blocks != nil {
				return false, err
			}
		}
		sized = append(sized, s)
	}
	for _, p := range sized {
		t.addSized(p)
	}
	return true, nil
}

// addSized spreads the size of a chunk evenly over its time. It rounds the running totals and not the parts, so that the
// parts add up to the whole however short the steps are.
func (t *volumeScan) addSized(p logql.LazyChunk) {
	first, last := p.Bounds()
	if !t.interval.Overlaps(first, last) {
		return
	}
	kb, entries, _ := p.IndexSize()
	between := func(total float64, from, to int64) int64 {
		before := func(ts int64) float64 { return math.Round(total * float64(ts-first) / float64(last+1-first)) }
		return int64(before(to) - before(from))
	}
	start, end := max(first, t.interval.Start), min(last+1, t.interval.End)
	for from := start; from < end; {
		step, to := t.at(from), end
		if t.step > 0 {
			to = min(end, t.origin+(step+1)*t.step)
		}
		t.bytes[step] += between(float64(kb)*1024, from, to)
		from = to
	}
	t.entries += between(float64(entries), start, end)
	t.sized++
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
