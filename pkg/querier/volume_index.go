package querier

import (
	"math"

	"logstore/pkg/logql"
	"logstore/pkg/logql/blockplan"
)

// addSized spreads the size of a chunk evenly over its time. It rounds the running totals and not the parts, so that the
// parts add up to the whole however short the steps are.
func (t *volumeScan) addSized(p *blockplan.Chunk) {
	first, last := p.First, p.Last
	if !t.interval.Overlaps(first, last) {
		return
	}
	sizes := p.Sizes(logql.IndexSize)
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
		t.bytes[step] += between(float64(sizes.Bytes), from, to)
		from = to
	}
	t.entries += between(float64(sizes.Entries), start, end)
	t.sized++
}
