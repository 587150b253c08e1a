package engine

import (
	"time"

	"logstore/pkg/logql/blockplan"
)

// logWave lets a log query fetch more than a few chunks at a time. It follows the rules of blockplan.Window, and adds
// one: a log query may end at any block, so it fetches ahead only what its limit probably needs.
type logWave struct {
	// wide is set once the query has stalled on a fetch, which the timer detects.
	wide  bool
	timer *time.Timer
	// spare is the memory that was taken for fetches ahead, and arrived the part of it whose fetches have ended.
	spare   int64
	arrived int64
	// planned counts the chunks that were planned, and plannedLines the entries of their steps.
	planned      int
	plannedLines int
	// found counts the entries that have passed, and were better than all chunks that had not been opened.
	found int
}

// width returns how many items may be opened at a time.
func (r *logRun) width() int {
	if r.wave.wide {
		return r.q.fetches
	}
	return r.q.openers
}

// await returns the next outcome. ok is false if the wave has become wide instead.
func (r *logRun) await() (o logOutcome, ok bool) {
	w := &r.wave
	if w.wide || len(r.opening) < r.q.openers || r.q.fetches == r.q.openers {
		return <-r.outcomes, true
	}
	select {
	case o = <-r.outcomes:
		return o, true
	default:
	}

	if w.timer == nil {
		w.timer = time.NewTimer(blockplan.SlowFetch)
	} else {
		w.timer.Reset(blockplan.SlowFetch)
	}
	select {
	case o = <-r.outcomes:
		return o, true
	case <-w.timer.C:
		w.wide = true
		return o, false
	}
}

// openAhead reports whether an item is opened beyond the few that are always allowed, and takes memory for it then.
func (r *logRun) openAhead(item *logItem) bool {
	w := &r.wave
	if w.planned == 0 || r.expected(item.edge) >= float64(r.collector.perBlock()) {
		return false
	}
	if r.blocks.Len() < readAhead*r.q.workers { // Few of the blocks that have arrived are left.
		r.q.lim.Memory.GiveSpare(w.arrived)
		w.spare, w.arrived = w.spare-w.arrived, 0
	}

	bytes := blockplan.FetchBytes(item.steps)
	if item.whole {
		bytes = r.planner.FetchBytes(item.chunk, &blockplan.Plan{})
	}
	if w.spare+bytes > blockplan.MaxAhead || !r.q.lim.Memory.TakeSpare(bytes) {
		return false
	}
	w.spare += bytes
	item.ahead, item.spare = true, int32(bytes)
	return true
}

// countFound counts the entries of a block that no chunk in the queue can displace.
func (r *logRun) countFound(entries []entry) {
	edge := r.chunks.edge()
	for i := 0; i < len(entries) && !r.order.better(edge, entries[i].ts); i++ {
		r.wave.found++
	}
}

// expected estimates how many entries before an edge the result has when the items in progress are done. It assumes
// that the entries of an item are spread evenly over its time, that a chunk has as many as the earlier chunks had, and
// that as many of them pass as so far.
func (r *logRun) expected(edge int64) float64 {
	perChunk := float64(r.wave.plannedLines) / float64(r.wave.planned)
	best, _ := r.edgesOf(r.span.Start, r.span.End-1)
	lines := 0.0
	for _, items := range [...][]logItem{r.opening, r.reading, r.blocks.items} {
		for i := range items {
			item := &items[i]
			from := item.edge
			if r.order.better(from, best) {
				from = best
			}
			if r.order.better(edge, from) {
				continue
			}

			n := float64(item.lines)
			if item.steps == nil {
				n = perChunk
			}
			if r.order.better(edge, item.far) {
				// The entry at the edge of an item is certain, also if its stream is slow.
				n = max(min(n, 1), n*float64(from-edge)/float64(item.edge-item.far))
			}
			lines += n
		}
	}
	return float64(r.wave.found) + lines*float64(r.passed+1)/float64(r.seen+1)
}

// endWave gives back the memory of the wave.
func (r *logRun) endWave() {
	if r.wave.timer != nil {
		r.wave.timer.Stop()
	}
	r.q.lim.Memory.GiveSpare(r.wave.spare)
}
