package engine

import (
	"cmp"
	"container/heap"
	"math"
	"slices"
	"sync/atomic"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/cpupool"
	"logstore/pkg/logql/pipeline"
	"logstore/pkg/model"
)

// entry is a log line that passed the pipeline.
type entry struct {
	stream *stream
	ts     int64
	// place orders entries of one stream that have the same time.
	place entryPosition
	// unique is set if the stream surely has no other entry of that time. The hashes are not set then.
	unique bool
	// hash is that of the stored entry's identity, to find repeats.
	hash uint64
	// lineHash is the hash of the stored line alone (cutBlocks).
	lineHash uint64
	line     string
	res      *pipeline.Result
	// size is the memory that the query accounts for it: the line, and the labels if it is the first with them.
	size int64
}

// entryBytes is about what an entry takes besides its line and labels.
const entryBytes = 128

// order compares entries in the query's direction. Entries of one stream and timestamp are in the order of arrival, or
// backward in its reverse; those of several streams in the order of labels.
type order model.Direction

// better reports whether time a comes before time b.
func (o order) better(a, b int64) bool {
	if model.Direction(o) == model.Forward {
		return a < b
	}
	return a > b
}

// worst is the time behind all others.
func (o order) worst() int64 {
	if model.Direction(o) == model.Forward {
		return math.MaxInt64
	}
	return math.MinInt64
}

func (o order) compare(a, b *entry) int {
	if c := o.compareInstants(a, b); c != 0 {
		return c
	}
	return o.directed(a.place.compare(b.place))
}

// compareInstants is compare, but entries of one stream and timestamp are equal.
func (o order) compareInstants(a, b *entry) int {
	switch {
	case a.ts != b.ts:
		return o.directed(cmp.Compare(a.ts, b.ts))
	case a.stream != b.stream:
		return labels.Compare(a.stream.labels, b.stream.labels)
	}
	return 0
}

// directed inverts the result of a comparison if the query is backward.
func (o order) directed(c int) int {
	if model.Direction(o) == model.Backward {
		return -c
	}
	return c
}

// collector gathers the entries of a result. Only the query's own goroutine uses it, except for threshold.
type collector interface {
	// add takes the entries of one block, in order.
	add(entries []entry) error
	// settled is called when no later call of add has a better entry than the given time. It reports whether the result
	// is complete.
	settled(edge int64) bool
	// threshold returns a time after which entries are not wanted any more. It may be called by every goroutine.
	threshold() int64
	// rejects reports whether the entries of a stream are not wanted any more from a time on. At the threshold itself
	// that depends on the stream.
	rejects(s *stream, ts int64) bool
	// perBlock is the most entries that one block needs to yield.
	perBlock() int
	// result returns the entries in order.
	result(cpu *cpupool.Slot) []*entry
}

// repeatKey identifies duplicate entries.
type repeatKey struct {
	stream *stream
	ts     int64
	hash   uint64
}

// firstPositions finds duplicates. It has the first position of each entry, whichever copy was read first: copies are read
// concurrently, and the order of entries of one timestamp would otherwise differ from run to run.
type firstPositions struct {
	first map[repeatKey]firstCopy
	// moved is set once the place of an entry changed, until settle.
	moved bool
	// repeated is set once there was a duplicate.
	repeated bool
}

// firstCopy is the position of an entry's first copy, and its result. That of another copy may have another level.
type firstCopy struct {
	place entryPosition
	line  string
	res   *pipeline.Result
}

func newPlaces() firstPositions { return firstPositions{first: map[repeatKey]firstCopy{}} }

func (e *entry) repeatKey() repeatKey { return repeatKey{e.stream, e.ts, e.hash} }

// repeat reports whether an entry is a duplicate, and records it.
func (p *firstPositions) repeat(e *entry) bool {
	if e.unique {
		return false
	}
	key := e.repeatKey()
	first, repeat := p.first[key]
	p.repeated = p.repeated || repeat
	if !repeat || e.place.compare(first.place) < 0 {
		p.first[key] = firstCopy{place: e.place, line: e.line, res: e.res}
		p.moved = p.moved || repeat
	}
	return repeat
}

// drop removes an entry.
func (p *firstPositions) drop(e *entry) { delete(p.first, e.repeatKey()) }

// settle makes entries their first copies, which must be all that are collected.
func (p *firstPositions) settle(entries []entry) {
	if !p.moved {
		return
	}
	for i := range entries {
		e := &entries[i]
		if e.unique {
			continue
		}
		first := p.first[e.repeatKey()]
		e.place, e.line, e.res = first.place, first.line, first.res
	}
	p.moved = false
}

// topEntries is the collector of the first limit entries. Of the worst stream and timestamp it keeps all entries: their
// order is only final once all copies were read.
type topEntries struct {
	order   order
	limit   int
	acct    *memTracker
	seen    firstPositions
	entries []entry // a heap, the worst on top, once it is full
	full    bool
	// tied is how many entries are of the stream and timestamp of the worst one.
	tied    int
	limitAt atomic.Int64
}

func newTopEntries(o order, limit int, acct *memTracker) *topEntries {
	b := &topEntries{order: o, limit: limit, acct: acct, seen: newPlaces()}
	b.limitAt.Store(o.worst())
	return b
}

// expect makes room for about so many entries.
func (b *topEntries) expect(entries float64) {
	const most = 1 << 16
	b.entries = slices.Grow(b.entries, int(min(entries, float64(b.limit)+1, most)))
}

func (b *topEntries) Len() int { return len(b.entries) }
func (b *topEntries) Less(i, j int) bool {
	return b.order.compareInstants(&b.entries[i], &b.entries[j]) > 0
}
func (b *topEntries) Swap(i, j int) { b.entries[i], b.entries[j] = b.entries[j], b.entries[i] }
func (b *topEntries) Push(any)      { panic("BUG: entries are appended, and then put into their place") }
func (b *topEntries) Pop() any      { panic("BUG: entries are cut off, not popped") }

func (b *topEntries) add(entries []entry) error {
	for i := range entries {
		e := &entries[i]
		tied := 0
		if b.full {
			c := b.order.compareInstants(e, &b.entries[0])
			if c > 0 {
				return nil // those behind it are worse still
			}
			if c == 0 {
				tied = 1
			}
		}
		if b.seen.repeat(e) {
			continue
		}
		if err := b.acct.hold(e.size); err != nil {
			return err
		}
		b.entries = append(b.entries, *e)
		switch {
		case b.full:
			b.tied += tied
			heap.Fix(b, len(b.entries)-1)
			b.dropWorst()
		case len(b.entries) == b.limit:
			b.full = true
			heap.Init(b)
			b.tied = b.countTied(0)
			b.limitAt.Store(b.entries[0].ts)
		}
	}
	return nil
}

// dropWorst drops the entries of the worst stream and timestamp if there are enough others.
func (b *topEntries) dropWorst() {
	if len(b.entries)-b.tied < b.limit {
		return
	}
	for range b.tied {
		worst, last := &b.entries[0], len(b.entries)-1
		b.seen.drop(worst)
		_ = b.acct.hold(-worst.size) // giving back never fails
		*worst = b.entries[last]
		b.entries[last] = entry{}
		b.entries = b.entries[:last]
		heap.Fix(b, 0)
	}
	b.tied = b.countTied(0)
	b.limitAt.Store(b.entries[0].ts)
}

// countTied counts the entries from i down in the heap that are as bad as the worst one. Those above them are, too.
func (b *topEntries) countTied(i int) int {
	if i >= len(b.entries) || b.order.compareInstants(&b.entries[i], &b.entries[0]) != 0 {
		return 0
	}
	return 1 + b.countTied(2*i+1) + b.countTied(2*i+2)
}

func (b *topEntries) settled(edge int64) bool {
	return b.full && b.order.better(b.entries[0].ts, edge)
}

func (b *topEntries) rejects(s *stream, ts int64) bool {
	return b.full && b.order.compareInstants(&entry{stream: s, ts: ts}, &b.entries[0]) > 0
}

func (b *topEntries) threshold() int64 { return b.limitAt.Load() }
func (b *topEntries) perBlock() int    { return b.limit }

func (b *topEntries) result(cpu *cpupool.Slot) []*entry {
	b.seen.settle(b.entries)
	// Entries are large, and with ties they may be many more than the limit. So only keys are sorted.
	type key struct {
		ts    int64
		index int
	}
	keys := make([]key, len(b.entries))
	for i := range keys {
		keys[i] = key{b.entries[i].ts, i}
	}
	slices.SortFunc(keys, cpupool.Comparing(cpu, len(keys), func(x, y key) int {
		if x.ts != y.ts {
			return b.order.directed(cmp.Compare(x.ts, y.ts))
		}
		return b.order.compare(&b.entries[x.index], &b.entries[y.index])
	}))
	sorted := make([]*entry, min(b.limit, len(keys)))
	for i := range sorted {
		sorted[i] = &b.entries[keys[i].index]
	}
	return sorted
}

// intervalSampler is the collector that leaves at least interval between an entry and the next, over all streams together.
type intervalSampler struct {
	order    order
	limit    int
	interval int64
	acct     *memTracker
	seen     firstPositions
	pending  []entry // unordered
	taken    []*entry
	limitAt  atomic.Int64
}

func newIntervalSampler(o order, limit int, interval time.Duration, acct *memTracker) *intervalSampler {
	t := &intervalSampler{order: o, limit: limit, interval: int64(interval), acct: acct, seen: newPlaces()}
	t.limitAt.Store(o.worst())
	return t
}

func (t *intervalSampler) add(entries []entry) error {
	for i := range entries {
		e := &entries[i]
		if t.seen.repeat(e) {
			continue
		}
		if err := t.acct.hold(e.size); err != nil {
			return err
		}
		t.pending = append(t.pending, *e)
	}
	return nil
}

func (t *intervalSampler) settled(edge int64) bool {
	t.seen.settle(t.pending)
	slices.SortFunc(t.pending, func(x, y entry) int { return t.order.compare(&x, &y) })
	done := 0
	for ; done < len(t.pending) && t.order.better(t.pending[done].ts, edge) && len(t.taken) < t.limit; done++ {
		e := &t.pending[done]
		t.seen.drop(e)
		if t.due(e.ts) {
			t.taken = append(t.taken, new(*e))
		} else {
			_ = t.acct.hold(-e.size) // giving back never fails
		}
	}
	t.pending = slices.Delete(t.pending, 0, done)
	if len(t.taken) < t.limit {
		return false
	}
	t.limitAt.Store(t.taken[len(t.taken)-1].ts)
	return true
}

// due reports whether enough time has passed since the last entry taken.
func (t *intervalSampler) due(ts int64) bool {
	if len(t.taken) == 0 {
		return true
	}
	return abs(ts-t.taken[len(t.taken)-1].ts) >= t.interval
}

func abs(n int64) int64 { return max(n, -n) }

func (t *intervalSampler) rejects(*stream, int64) bool { return false }

func (t *intervalSampler) threshold() int64 { return t.limitAt.Load() }
func (t *intervalSampler) perBlock() int    { return math.MaxInt }
func (t *intervalSampler) result(*cpupool.Slot) []*entry {
	t.settled(t.order.worst())
	return t.taken
}
