package engine

import (
	"math"

	"logstore/pkg/logql/blockplan"
)

// task is a part of a stream that one worker reads: entries with low < ts <= high of the blocks. Tasks of one stream do
// not share entries, so several blocks are in one task only where they overlap in time and may hold the same entries.
type task struct {
	stream    *stream
	blocks    []blockplan.Step
	low, high int64
}

// part returns the intersection of the task's and a block's time ranges.
func (t *task) part(s *blockplan.Step) (low, high int64) {
	if !s.Narrowed {
		return t.low, t.high
	}
	return max(t.low, s.First-1), min(t.high, s.Last)
}

// tangled reports whether the blocks of the task cannot be added one by one.
func (t *task) tangled() bool { return blockplan.Tangled(t.blocks, t.low, t.high) }

// assembler makes tasks of the blocks of one stream, whose chunks are opened in the order of their first timestamps.
type assembler struct {
	stream *stream
	// pending are the blocks that are not in tasks yet, or only a part of which is, by their first timestamp.
	pending []blockplan.Step
	// low is the timestamp up to which entries are in tasks.
	low int64
}

// maxTogether is how many overlapping blocks make one task: a longer chain of them is cut in time, and blocks at the
// cut are read twice.
const maxTogether = 32

// add takes the blocks of an opened chunk, and their slice.
func (a *assembler) add(spans []blockplan.Step) {
	if len(a.pending) > 0 {
		spans = append(a.pending, spans...)
	}
	a.pending = spans
	blockplan.SortSteps(a.pending)
}

// advance emits tasks for all that ends before frontier: no later chunk has entries before it. The frontier after the
// last chunk is the largest timestamp.
func (a *assembler) advance(frontier int64, emit func(task) error) error {
	for len(a.pending) > 0 {
		n, last := blockplan.Chain(a.pending)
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

// cut returns a timestamp at which a chain that is too long may be cut.
func (a *assembler) cut(frontier int64) (int64, bool) {
	for _, s := range a.pending[maxTogether:] {
		if cut := s.First - 1; cut > a.low && cut >= a.pending[0].First {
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
		if s.First <= cut {
			t.blocks = append(t.blocks, s)
		}
		if s.Last > cut {
			rest = append(rest, s)
		}
	}
	a.pending, a.low = rest, cut
	return t
}
