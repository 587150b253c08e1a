package ingester

import (
	"bytes"
	"slices"
	"sync"
	"time"
	"unicode/utf8"

	"logstore/internal/shortcut"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/model"
	"logstore/pkg/push/writeapi"
)

// The newest entries of a chunk are in its head: the batches of a small chunk, or the head block of a builder. A head
// has no skip index, so a search has to scan it. The head of a slow stream is searched many times before it is sealed
// or spilled. So each run of its bytes gets a Bloom filter, and a search scans only the rest.

const (
	// runSize is the least size of a run.
	runSize = 32 << 10
	// filterDelay is the time that a head must have had runSize bytes before it gets filters. The head of a fast stream
	// is sealed sooner, and its filters would be wasted.
	filterDelay = int64(time.Second)
)

// Without head filters, a search scans all runs in its time range.
var headFiltersSwitch = shortcut.NewSwitch("head-filters")

// headFilters are the filters of one head. The stream's lock guards them.
type headFilters struct {
	// block is the number of the head block, or -1 for batches.
	block int
	// since is the clock time at which the head has reached runSize.
	since int64
	// queued is set while a sealer builds the next filter.
	queued bool
	runs   []headRun
	memory int
}

// headRun is the part of a head from the end of the previous run up to end. No entry of it is newer than newest.
type headRun struct {
	end    int
	newest int64
	filter skipindex.TextFilter
	// entries and size are those of the head block up to end. They are zero for batches.
	entries int
	size    int
}

// headSince returns a head block without the leading runs whose entries are all older than a time.
func headSince(head *chunk.Block, runs []headRun, first int64) chunk.Block {
	older := 0
	for older < len(runs) && runs[older].newest < first {
		older++
	}
	if older == 0 {
		return *head
	}
	skipped := &runs[older-1]
	rest := head.Part(skipped.end, head.Bytes())
	rest.Entries -= skipped.entries
	rest.Size -= skipped.size
	return rest
}

// headBlockRunsLocked returns the runs of the builder's head block. They stay valid, since runs are only appended.
func (p *memChunk) headBlockRunsLocked() []headRun {
	if p.b == nil {
		return nil
	}
	if h := p.summaries.filtersOf(p.b.Blocks()); h != nil {
		return h.runs
	}
	return nil
}

// filtered returns the number of bytes that have filters.
func (h *headFilters) filtered() int {
	if len(h.runs) == 0 {
		return 0
	}
	return h.runs[len(h.runs)-1].end
}

// headLocked returns the bytes of the head, which are valid while the lock is held, and the number of its block.
func (p *memChunk) headLocked() (text []byte, block int) {
	if p.b == nil {
		return p.small, -1
	}
	return p.b.HeadBytes(), p.b.Blocks()
}

// filterHeadLocked queues the head of a chunk for the sealers if its next filter is due.
func (sl *sealer) filterHeadLocked(p *memChunk, now int64) {
	text, block := p.headLocked()
	switch h := p.summaries.filtersOf(block); {
	case len(text) < runSize:
	case h == nil:
		p.summaries.beginFilters(block, now)
	case !h.queued && now-h.since >= filterDelay && len(text)-h.filtered() >= runSize:
		h.queued = true
		sl.jobs.put(sealJob{p: p, filters: h})
	}
}

var runBuffers = sync.Pool{New: func() any { return new([]byte) }}

// filterHead builds the next filter of a head, unless the head is gone.
func (sl *sealer) filterHead(p *memChunk, h *headFilters) {
	buffer := runBuffers.Get().(*[]byte)
	defer runBuffers.Put(buffer)

	s := p.stream
	s.mu.Lock()
	text, block := p.headLocked()
	if p.summaries.filtersOf(block) != h {
		s.mu.Unlock()
		return
	}
	*buffer = append((*buffer)[:0], text[h.filtered():]...)
	run := headRun{end: len(text), newest: p.last}
	if p.b != nil {
		run.entries, run.size = p.b.HeadEntries(), p.b.HeadSize()
	}
	s.mu.Unlock()

	run.filter = skipindex.NewTextFilter(*buffer, filterBits, filterRoom(len(*buffer)))

	s.mu.Lock()
	defer s.mu.Unlock()
	h.runs, h.queued = append(h.runs, run), false
	h.memory += run.filter.Memory()
	sl.memory.accountLocked(p)
}

// headMayContainLocked reports whether the head may have an entry from the time first on that meets the predicates.
func (p *memChunk) headMayContainLocked(predicates []skipindex.Predicate, first int64) bool {
	text, block := p.headLocked()
	if !skipindex.MayHavePairs(predicates, p.headMayHaveValueLocked) {
		byAbsentValue.Taken(1)
		return false
	}
	byValues, from := p.headHasValuesLocked(predicates), 0
	if h := p.summaries.filtersOf(block); h != nil {
		for k := range h.runs {
			run := &h.runs[k]
			isCandidate := run.newest >= first && (headFiltersSwitch.Off() || run.filter.MayContain(predicates))
			if isCandidate && skipindex.TextMayContain(text[from:run.end], predicates, byValues) {
				return true
			}
			from = run.end
		}
	}
	from = max(from, p.smallMarks.olderThan(first))
	return from < len(text) && skipindex.TextMayContain(text[from:], predicates, byValues)
}

var byAbsentValue = shortcut.New("head: skipped for lack of a value of metadata")

// headMayHaveValueLocked reports whether an entry of the head may have metadata with a value.
func (p *memChunk) headMayHaveValueLocked(value string) bool {
	if p.b != nil {
		return p.b.HasText(value)
	}
	return bytes.Contains(p.small, []byte(value))
}

// headHasValuesLocked reports whether the bytes of the head show all values that the predicates seek. They do not if a
// line has an escape in place of a value's text, or if a value is among the symbols of the builder.
func (p *memChunk) headHasValuesLocked(predicates []skipindex.Predicate) bool {
	return p.verbatim && !slices.ContainsFunc(predicates, func(d skipindex.Predicate) bool {
		test := d.TextTest()
		return test != nil && test.OfValue && p.b != nil && p.b.HasSymbol(test.Holds)
	})
}

// isVerbatimBatch reports whether all lines of a batch are known to be verbatim. pairs is scratch memory.
func isVerbatimBatch(kind byte, data []byte, pairs *[]model.Pair) bool {
	if skipindex.EscapesVerbatim(data) {
		return false
	}
	for len(data) > 0 {
		_, line, rest, err := chunk.ReadEntry(data)
		if err == nil && kind == writeapi.KindWithMetadata {
			*pairs, rest, err = chunk.ReadPairs(rest, (*pairs)[:0])
		}
		if err != nil || !utf8.Valid(line) {
			return false
		}
		data = rest
	}
	return true
}
