package engine

import (
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/membudget"
	"logstore/pkg/format/chunk"
	"logstore/pkg/logql/blockplan"
	"logstore/pkg/logql/pipeline"
	"logstore/pkg/model"
)

// Budget is what several runs of one query may read together. Its zero value is ready.
type Budget struct{ bytes atomic.Int64 }

// Read counts decompressed bytes; lim has the bound.
func (b *Budget) Read(n int64, lim Limits) error {
	if read := b.bytes.Add(n); lim.MaxBytesRead > 0 && read > lim.MaxBytesRead {
		return queryErrorf(ErrMaxBytesRead, "%s (limit: %d bytes); consider adding more specific stream selectors or reduce the time range of the query",
			ErrMaxBytesRead, lim.MaxBytesRead)
	}
	return nil
}

// Refund takes back bytes that Read has counted, because the query reads the same lines again.
func (b *Budget) Refund(n int64) { b.bytes.Add(-n) }

// BytesRead is how much was read so far.
func (b *Budget) BytesRead() int64 { return b.bytes.Load() }

// memTracker counts what a query reads and holds, and returns an error when a limit is exceeded.
type memTracker struct {
	lim Limits

	// memory is what the query has taken of lim.Memory.
	memory                      atomic.Int64
	streams, chunks, blocks     atomic.Int64
	bytes, lines, passed, pairs atomic.Int64
	// skipped blocks were ruled out, described ones answered, without being read.
	skipped, described atomic.Int64
	// columnar blocks were answered by what earlier queries found in their lines.
	columnar atomic.Int64
	// byVocabulary are those of them whose line filters were answered by a vocabulary.
	byVocabulary atomic.Int64
	// counted blocks are those of chunks whose statistics were enough.
	counted atomic.Int64
	// reasons counts the decompressed blocks by why their lines were needed.
	reasons [blockplan.Reasons]atomic.Int64
	// plans is the part of memory that the selection and the plans of the current part of the query hold.
	plans atomic.Int64
	// parts has what was counted for each part of the query.
	parts Stats
	// returned entries and reaching chunks are counted by the query's own goroutine.
	returned, reaching int64
	// names is set by that goroutine, too.
	names SeriesNames
}

// load decompresses the block of a step into the batch, and counts its bytes and its reason.
func (a *memTracker) load(b *chunk.Batch, s *blockplan.Step) error {
	if err := a.reload(b, s); err != nil {
		return err
	}
	if isReadForOlderLevels(s) {
		return nil
	}
	return a.lim.Budget.Read(int64(len(b.Buf)), a.lim)
}

// isReadForOlderLevels reports whether a block is read because the levels in its skip index are outdated. The release
// that wrote them counted errors without reading, and its alerts must not fail at the limit after an upgrade.
func isReadForOlderLevels(s *blockplan.Step) bool {
	b := s.Described
	return b != nil && (s.Reason == blockplan.MetadataWithoutColumn && b.HasOlderLevels() ||
		s.Reason == blockplan.Undecided && pipeline.HasOlderMarks(b))
}

// reload is load for a block that the limit of bytes has counted already.
func (a *memTracker) reload(b *chunk.Batch, s *blockplan.Step) error {
	if err := b.DecompressForScan(s.Block); err != nil {
		return err
	}
	a.blocks.Add(1)
	a.reasons[s.Reason].Add(1)
	s.Reason.CountRead()
	a.bytes.Add(int64(len(b.Buf)))
	return nil
}

// Hold takes n bytes of Memory for what stays between the runs of a query, such as results. A negative number releases
// them, which never fails.
func (l *Limits) Hold(n int64) error {
	if n <= 0 {
		l.Memory.Give(-n)
		return nil
	}
	err := l.Memory.Take(n)
	if errors.Is(err, membudget.ErrTooLarge) {
		return &MemoryError{Fault: fmt.Sprintf("%s (limit: %d bytes)", ErrMaxMemory, l.Memory.Limit()), Advice: memoryAdvice}
	}
	return err
}

// hold is Hold for what stays until the run ends.
func (a *memTracker) hold(n int64) error {
	err := a.lim.Hold(n)
	if err == nil {
		a.memory.Add(n)
	}
	return err
}

// holdPlan is hold for what stays at most until the current part of the query ends.
func (a *memTracker) holdPlan(n int64) error {
	err := a.hold(n)
	if err == nil {
		a.plans.Add(n)
	}
	return err
}

// scarce reports whether the query needs more than half of the memory that it may hold, with n bytes to come. What it
// has read ahead counts only if the query would otherwise be about to fail.
func (a *memTracker) scarce(n int64) bool {
	memory := a.lim.Memory
	limit := memory.Limit()
	return memory.Needed()+n > limit/2 || memory.Held()+n > limit-limit/16
}

// giveBack releases the memory of a run at its end. The caller accounts for the result.
func (a *memTracker) giveBack() { a.lim.Memory.Give(a.memory.Load()) }

func (a *memTracker) stats(started time.Time) Stats {
	return Stats{
		Streams: a.streams.Load(), ChunksOpened: a.chunks.Load(), ChunksReaching: a.reaching, BlocksDecompressed: a.blocks.Load(),
		BytesProcessed: a.bytes.Load(), LinesProcessed: a.lines.Load(),
		PostFilterLines: a.passed.Load(), MetadataBytesProcessed: a.pairs.Load(),
		BlocksSkipped: a.skipped.Load(), BlocksDescribed: a.described.Load() + a.counted.Load(), BlocksColumnar: a.columnar.Load(),
		EntriesReturned: a.returned, Parts: a.parts.Parts, ExecTime: time.Since(started),
	}
}

// labelBytes is about how many bytes a label set takes.
func labelBytes(l labels.Labels) int64 { return int64(l.ByteSize()) + 16 }

// metaBytes is the length of an entry's metadata.
func metaBytes(meta []model.Pair) int64 {
	n := 0
	for _, p := range meta {
		n += len(p.Name) + len(p.Value)
	}
	return int64(n)
}
