package ingester

import (
	"cmp"
	"fmt"
	"slices"
	"sync"

	"github.com/cespare/xxhash/v2"

	"logstore/pkg/format/chunk"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
	"logstore/pkg/model"
	"logstore/pkg/push/writeapi"
)

// pairSize is what chunk.Block.Size counts for a pair of metadata.
const pairSize = 8

// entryList has the entries of the batches of a small chunk. It refers to their bytes, and reuses its own buffers.
type entryList struct {
	buf     []byte
	entries []listedEntry
	pairs   []model.Pair
	// blockSize is chunk.Block.Size of the entries.
	blockSize int

	// seen is scratch memory of texts.
	seen map[string]struct{}

	// The columns of skipindex.Input.
	ts    []int64
	start []uint32
	end   []uint32
}

// listedEntry has the bounds of an entry's line in the buffer, and of its metadata in the pairs. In the buffer, the
// metadata is between end and next.
type listedEntry struct {
	ts        int64
	start     uint32
	end       uint32
	next      uint32
	firstPair uint32
	endPair   uint32
}

var entryLists = sync.Pool{New: func() any { return new(entryList) }}

func (l *entryList) release() {
	l.buf = nil
	clear(l.pairs)
	entryLists.Put(l)
}

// decode lists the entries of the batches in buf[from:], in the order of their arrival.
func (l *entryList) decode(buf []byte, from int) error {
	l.reset(buf)
	return l.add(from, len(buf))
}

// reset empties the list for the entries of another buffer.
func (l *entryList) reset(buf []byte) {
	clear(l.pairs)
	l.buf, l.entries, l.pairs, l.blockSize = buf, l.entries[:0], l.pairs[:0], 0
}

// add lists the entries of the batches between two offsets of the buffer.
func (l *entryList) add(from, to int) error {
	_ = prefetch(l.buf[from:to])
	for batches := l.buf[from:to]; len(batches) > 0; {
		kind, batch, rest, err := readSmallBatch(batches)
		if err != nil {
			return err
		}
		if err := l.decodeBatch(kind, batch, to-len(rest)); err != nil {
			return fmt.Errorf("%w: %w", errRecord, err)
		}
		batches = rest
	}
	if len(l.entries) == 0 {
		return fmt.Errorf("%w: a batch of lines spilled to disk has no entries", errRecord)
	}
	return nil
}

// decodeCandidates is decode without the batches between two marks in which no entry can pass a test. The test may be
// nil. verbatim is set if all lines are known to be.
func (l *entryList) decodeCandidates(buf []byte, marks batchMarks, test *logql.EntryTest, verbatim bool) error {
	if test == nil {
		return l.decode(buf, 0)
	}
	l.reset(buf)
	searchable := verbatim || !test.OfValue
	for from, to := range marks.since(test.First, len(buf)) {
		if searchable && !test.Holds(buf[from:to]) {
			continue
		}
		if err := l.add(from, to); err != nil {
			return err
		}
	}
	return nil
}

// prefetch loads some bytes into the CPU caches. Each entry tells where the next one begins, so a walk over cold
// entries waits for one cache miss after the other. These loads are independent, and overlap. The function is not
// inlined and returns a result, so that the compiler keeps them.
//
//go:noinline
func prefetch(b []byte) (sum byte) {
	const cacheLine = 64
	for i := 0; i < len(b); i += cacheLine {
		sum ^= b[i]
	}
	return sum
}

// decodeBatch lists the entries of a batch that ends at an offset of the buffer.
func (l *entryList) decodeBatch(kind byte, batch []byte, batchEnd int) error {
	for len(batch) > 0 {
		ts, line, rest, err := chunk.ReadEntry(batch)
		if err != nil {
			return err
		}
		end, firstPair := batchEnd-len(rest), len(l.pairs)
		if kind == writeapi.KindWithMetadata {
			if l.pairs, rest, err = chunk.ReadPairs(rest, l.pairs); err != nil {
				return err
			}
		}
		l.entries = append(l.entries, listedEntry{
			ts:        ts,
			start:     uint32(end - len(line)),
			end:       uint32(end),
			next:      uint32(batchEnd - len(rest)),
			firstPair: uint32(firstPair),
			endPair:   uint32(len(l.pairs)),
		})
		l.blockSize += len(line) + pairSize*(len(l.pairs)-firstPair)
		batch = rest
	}
	return nil
}

func (l *entryList) line(e *listedEntry) []byte { return l.buf[e.start:e.end] }

// texts returns chunk.Chunk.Texts of the entries: the length of all names and values of metadata, each counted once.
func (l *entryList) texts() int {
	if l.seen == nil {
		l.seen = map[string]struct{}{}
	}
	defer clear(l.seen)
	texts := textSet{seen: l.seen}
	texts.addEntries(l, false)
	return texts.size
}

// mayPass reports whether a test leaves an entry. verbatim is set if its line is known to be.
func (l *entryList) mayPass(e *listedEntry, test *logql.EntryTest, verbatim bool) bool {
	switch {
	case e.ts < test.First || e.ts > test.Last:
		return false
	case !test.OfValue:
		return test.Holds(l.line(e))
	}
	withMetadata := l.buf[e.start:e.next]
	return test.Holds(withMetadata) || (!verbatim && !skipindex.IsVerbatim(l.line(e)))
}

// sort sorts the entries by time.
func (l *entryList) sort() {
	byTime := func(a, b listedEntry) int { return cmp.Compare(a.ts, b.ts) }
	if !slices.IsSortedFunc(l.entries, byTime) {
		slices.SortStableFunc(l.entries, byTime)
	}
}

// input sorts the entries by time, and returns them for a skip index.
func (l *entryList) input() skipindex.Input {
	l.sort()
	l.ts, l.start, l.end = l.ts[:0], l.start[:0], l.end[:0]
	for k := range l.entries {
		e := &l.entries[k]
		l.ts, l.start, l.end = append(l.ts, e.ts), append(l.start, e.start), append(l.end, e.end)
	}

	in := skipindex.Input{Repeats: l.mayRepeat(), Buf: l.buf, Ts: l.ts, Start: l.start, End: l.end}
	in.Levels = true
	if len(l.pairs) > 0 {
		in.Metadata = l.metadata
	}
	return in
}

func (l *entryList) metadata(k int, dst []model.Pair) []model.Pair {
	e, begin := &l.entries[k], len(dst)
	dst = append(dst, l.pairs[e.firstPair:e.endPair]...)
	return dst[:begin+len(chunk.CleanPairs(dst[begin:]))]
}

// mayRepeat reports whether two of the sorted entries may be equal. It ignores their metadata: a false alarm only makes
// queries read the lines.
func (l *entryList) mayRepeat() bool {
	var hashes []uint64
	for rest := l.entries; len(rest) > 0; {
		n := 1
		for n < len(rest) && rest[n].ts == rest[0].ts {
			n++
		}
		if n > 1 {
			hashes = hashes[:0]
			for k := range rest[:n] {
				hashes = append(hashes, xxhash.Sum64(l.line(&rest[k])))
			}
			slices.Sort(hashes)
			if len(slices.Compact(hashes)) < n {
				return true
			}
		}
		rest = rest[n:]
	}
	return false
}
