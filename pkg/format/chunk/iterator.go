package chunk

import (
	"cmp"
	"container/heap"
	"math"
	"slices"

	"logstore/pkg/model"
)

// Iterator merges the entries of one or more chunks of a stream, sorted by timestamp and deduplicated: of the copies of
// an entry (identity.go) it returns the first. Entries with equal timestamps are in the order of the chunks
// given, then of their blocks, then of arrival. Blocks are decompressed when their first entry is due, so that few are
// in memory at once.
type Iterator struct {
	waiting []blockCursor
	open    cursorHeap
	now     []*blockCursor // exhausted sources whose batches seen may refer to
	seen    Duplicates
	cur     *blockCursor
	pairs   []model.Pair
	err     error
	ts      int64
	started bool
}

// blockCursor is a block of a chunk; batch is nil until it is opened.
type blockCursor struct {
	block *Block
	order int
	batch *Batch
	at    int
}

// Iterate returns an iterator before the first entry. Close it if it is not read to the end.
func Iterate(chunks ...*Chunk) *Iterator {
	it := &Iterator{}
	for _, c := range chunks {
		for i := range c.Blocks {
			it.waiting = append(it.waiting, blockCursor{block: &c.Blocks[i], order: len(it.waiting)})
		}
	}
	slices.SortStableFunc(it.waiting, func(a, b blockCursor) int { return cmp.Compare(a.block.MinTime, b.block.MinTime) })
	return it
}

// Next moves to the next entry and reports whether there is one. After an error, which Err returns, there is none.
func (it *Iterator) Next() bool {
	for it.err == nil {
		if it.cur != nil {
			it.step()
		}
		if !it.pull() {
			break
		}
		s := it.open[0]
		ts := s.batch.Ts[s.at]
		if !it.started || ts != it.ts {
			it.release()
			it.ts, it.started = ts, true
		}
		it.cur = s
		if !it.seen.Repeated(s.batch, s.at) {
			return true
		}
	}
	it.Close()
	return false
}

// step advances the current source.
func (it *Iterator) step() {
	s := it.cur
	it.cur = nil
	if s.at++; s.at < s.batch.Len() {
		heap.Fix(&it.open, 0)
		return
	}
	heap.Pop(&it.open)
	it.now = append(it.now, s)
}

// pull opens the blocks that may hold the next entry.
func (it *Iterator) pull() bool {
	for len(it.waiting) > 0 {
		if len(it.open) > 0 && it.open[0].batch.Ts[it.open[0].at] < it.waiting[0].block.MinTime {
			break
		}
		s := it.waiting[0]
		it.waiting = it.waiting[1:]
		s.batch = GetBatch()
		if it.err = s.batch.Decompress(s.block); it.err == nil {
			it.err = s.batch.Decode()
		}
		if it.err != nil {
			PutBatch(s.batch)
			return false
		}
		if s.batch.Len() == 0 {
			PutBatch(s.batch)
			continue
		}
		heap.Push(&it.open, &s)
	}
	return len(it.open) > 0
}

// release returns the batches of the previous timestamp to the pool.
func (it *Iterator) release() {
	it.seen.Reset()
	for _, s := range it.now {
		PutBatch(s.batch)
	}
	it.now = it.now[:0]
}

// Timestamp returns the current entry's time.
func (it *Iterator) Timestamp() int64 { return it.ts }

// Line returns the current entry's line, valid until Next or Close.
func (it *Iterator) Line() []byte { return it.cur.batch.Line(it.cur.at) }

// Metadata returns the current entry's metadata like Batch.Metadata. The slice is valid until Next; its strings belong
// to the chunk.
func (it *Iterator) Metadata() []model.Pair {
	it.pairs = it.cur.batch.Metadata(it.cur.at, it.pairs[:0])
	return it.pairs
}

// stored is Metadata without sanitizing names.
func (it *Iterator) stored() []model.Pair {
	it.pairs = it.cur.batch.stored(it.cur.at, it.pairs[:0])
	return it.pairs
}

// Err returns the error that ended the iteration.
func (it *Iterator) Err() error { return it.err }

// Close returns the iterator's memory to the pool. It may be called more than once.
func (it *Iterator) Close() {
	it.release()
	for _, s := range it.open {
		PutBatch(s.batch)
	}
	it.open, it.waiting, it.cur = nil, nil, nil
}

// cursorHeap is a heap by time of the next entry, then by order.
type cursorHeap []*blockCursor

func (s cursorHeap) Len() int      { return len(s) }
func (s cursorHeap) Swap(i, j int) { s[i], s[j] = s[j], s[i] }
func (s cursorHeap) Less(i, j int) bool {
	a, b := s[i].batch.Ts[s[i].at], s[j].batch.Ts[s[j].at]
	return a < b || a == b && s[i].order < s[j].order
}
func (s *cursorHeap) Push(x any) { *s = append(*s, x.(*blockCursor)) }
func (s *cursorHeap) Pop() any {
	old := *s
	x := old[len(old)-1]
	*s = old[:len(old)-1]
	return x
}

// MergeOptions selects the entries that Merge keeps, and configures the new blocks.
type MergeOptions struct {
	// BlockSize is the uncompressed size at which a block is cut; 0 is DefaultBlockSize.
	BlockSize int
	// Version is that of the new builder; 0 is Version3, of which a block ends before the first entry with metadata.
	Version byte
	// First and Last bound the entries that are kept, both inclusive; the zero value of both keeps all.
	First, Last int64
	// Keep, if set, reports whether an entry is kept. The line and the pairs are only valid during the call.
	Keep func(ts int64, line []byte, metadata []model.Pair) bool
}

// Merge copies the entries of chunks of one stream into a new builder, sorted and deduplicated.
func Merge(opts MergeOptions, chunks ...*Chunk) (*Builder, error) {
	if opts.BlockSize <= 0 {
		opts.BlockSize = DefaultBlockSize
	}
	if opts.First == 0 && opts.Last == 0 {
		opts.First, opts.Last = math.MinInt64, math.MaxInt64
	}
	b := NewBuilder(max(opts.Version, Version3))
	it := Iterate(chunks...)
	defer it.Close()
	for it.Next() {
		ts := it.Timestamp()
		if ts < opts.First || ts > opts.Last || opts.Keep != nil && !opts.Keep(ts, it.Line(), it.Metadata()) {
			continue
		}
		if b.ShouldCutBefore(ts, opts.BlockSize) {
			b.Cut()
		}
		if err := b.Append(ts, it.Line(), it.stored()); err != nil {
			return nil, err
		}
	}
	return b, it.Err()
}
