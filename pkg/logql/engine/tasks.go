package engine

import (
	"cmp"
	"context"
	"math"
	"slices"

	"logstore/pkg/format/chunk"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
	"logstore/pkg/logql/columns"
)

// task is a part of a stream that one worker reads: entries with low < ts <= high of the blocks. Tasks of one stream do
// not share entries, so several blocks are in one task only where they overlap in time and may hold the same entries.
type task struct {
	stream    *stream
	blocks    []blockRead
	low, high int64
}

// blockRead is a block and its bounds. A block that is not read is nil; then its skip index and number are set.
type blockRead struct {
	block       *chunk.Block
	first, last int64
	described   *skipindex.Block
	blockIndex  logql.BlockIndex
	number      int
	// columns are what was extracted from its lines, if that is enough and the description alone is not. The block is
	// read as well if they leave some lines open.
	columns []columns.Encoded
	// narrowed is set if the block has entries beyond these bounds, which must not be counted.
	narrowed bool
}

// narrow reduces a block of a growing chunk to the entries that the chunk had when it was selected. Later entries may
// also be in another chunk, which was selected later, and blocks of which are counted already because nothing seemed to
// share their time. It reports whether anything is left.
func (s *blockRead) narrow(first, last int64) bool {
	if s.first < first || s.last > last {
		s.first, s.last, s.narrowed = max(s.first, first), min(s.last, last), true
	}
	return s.first <= s.last
}

// part returns the part of a task's time that is of the block.
func (s *blockRead) part(t task) (low, high int64) {
	if !s.narrowed {
		return t.low, t.high
	}
	return max(t.low, s.first-1), min(t.high, s.last)
}

// read reads the block if that was not done.
func (s *blockRead) read(ctx context.Context) error {
	if s.block != nil {
		return nil
	}
	c, err := s.blockIndex.Read(ctx, []int{s.number})
	if err != nil {
		return err
	}
	s.block = &c.Blocks[0]
	return nil
}

// assembler makes tasks of the blocks of one stream, whose chunks are opened in the order of their first timestamps.
type assembler struct {
	stream *stream
	// pending are the blocks that are not in tasks yet, or only a part of which is, by their first timestamp.
	pending []blockRead
	// low is the timestamp up to which entries are in tasks.
	low int64
}

// maxTogether is how many overlapping blocks make one task: a longer chain of them is cut in time, and blocks at the
// cut are read twice.
const maxTogether = 32

// add takes the blocks of an opened chunk, and their slice.
func (a *assembler) add(spans []blockRead) {
	if len(a.pending) > 0 {
		spans = append(a.pending, spans...)
	}
	a.pending = spans
	slices.SortStableFunc(a.pending, func(x, y blockRead) int { return cmp.Compare(x.first, y.first) })
}

// advance emits tasks for all that ends before frontier: no later chunk has entries before it. The frontier after the
// last chunk is the largest timestamp.
func (a *assembler) advance(frontier int64, emit func(task) error) error {
	for len(a.pending) > 0 {
		n, last := a.chain()
		if n > maxTogether {
			if cut, ok := a.cut(frontier); ok {
				if err := emit(a.split(cut)); err != nil {
					return err
				}
				continue
			}
		}
		if last >= frontier && frontier != math.MaxInt64 {
			return nil
		}
		// pending grows after these blocks, and is sorted there: these are not changed again.
		if err := emit(task{a.stream, a.pending[:n:n], a.low, math.MaxInt64}); err != nil {
			return err
		}
		a.pending = a.pending[n:]
		a.low = math.MinInt64
	}
	return nil
}

// chain returns how many of the pending blocks overlap, each one with some before it, and their last timestamp.
func (a *assembler) chain() (n int, last int64) {
	last = a.pending[0].last
	for n = 1; n < len(a.pending) && a.pending[n].first <= last; n++ {
		last = max(last, a.pending[n].last)
	}
	return n, last
}

// cut returns a timestamp at which a chain that is too long may be cut.
func (a *assembler) cut(frontier int64) (int64, bool) {
	for _, s := range a.pending[maxTogether:] {
		if cut := s.first - 1; cut > a.low && cut >= a.pending[0].first {
			return cut, cut < frontier
		}
	}
	return 0, false
}

// split removes the entries up to the cut from the pending blocks.
func (a *assembler) split(cut int64) task {
	t := task{stream: a.stream, low: a.low, high: cut}
	rest := a.pending[:0:0]
	for _, s := range a.pending {
		if s.first <= cut {
			t.blocks = append(t.blocks, s)
		}
		if s.last > cut {
			rest = append(rest, s)
		}
	}
	a.pending, a.low = rest, cut
	return t
}
