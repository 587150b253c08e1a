package ingester

import (
	"bytes"
	"math"
	"slices"
	"unicode/utf8"

	"logstore/internal/shortcut"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/model"
	"logstore/pkg/push/writeapi"
)

// The newest entries of a chunk are in its head: the batches of a small chunk, or the head block of a builder. A head
// has no skip index, so a search scans it. A search of the last minutes passes over the older batches (batchMarks), or
// over the older runs of the head block.

// runSize is the least size of a run.
const runSize = 32 << 10

// headRun is the part of a head block from the end of the previous run up to end. No entry of it is newer than newest.
type headRun struct {
	// block is the number of the head block.
	block  int
	end    int
	newest int64
	// entries and size are those of the head block up to end.
	entries int
	size    int
}

// lastOlder returns the last of the leading runs whose entries are all older than a time, or the zero run.
func lastOlder(runs []headRun, first int64) (last headRun) {
	for k := 0; k < len(runs) && runs[k].newest < first; k++ {
		last = runs[k]
	}
	return last
}

// headSince returns a head block without the leading runs whose entries are all older than a time.
func headSince(head *chunk.Block, runs []headRun, first int64) chunk.Block {
	skipped := lastOlder(runs, first)
	if skipped.end == 0 {
		return *head
	}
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
	return p.summaries.runsOf(p.b.Blocks())
}

// headLocked returns the bytes of the head, which are valid while the lock is held, and the number of its block.
func (p *memChunk) headLocked() (text []byte, block int) {
	if p.b == nil {
		return p.small, -1
	}
	return p.b.HeadBytes(), p.b.Blocks()
}

// endRunLocked ends the last run of the head block if it has at least so many bytes.
func (p *memChunk) endRunLocked(least int) {
	runs := p.headBlockRunsLocked()
	if text, block := p.headLocked(); p.b != nil && len(text)-lastOlder(runs, math.MaxInt64).end >= least {
		p.summaries.addRun(headRun{block, len(text), p.last, p.b.HeadEntries(), p.b.HeadSize()})
	}
}

// headMayContainLocked reports whether the head may have an entry from the time first on that meets the predicates.
func (p *memChunk) headMayContainLocked(predicates []skipindex.Predicate, first int64) bool {
	text, _ := p.headLocked()
	if !skipindex.MayHavePairs(predicates, p.headMayHaveValueLocked) {
		byAbsentValue.Taken(1)
		return false
	}
	from := max(lastOlder(p.headBlockRunsLocked(), first).end, p.smallMarks.olderThan(first))
	return from < len(text) && skipindex.TextMayContain(text[from:], predicates, p.headHasValuesLocked(predicates))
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
