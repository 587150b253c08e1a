package ingester

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/background"
	"logstore/internal/backoff"
	"logstore/internal/monotime"
	"logstore/pkg/format/chunk"
	"logstore/pkg/model"
	"logstore/pkg/wal"
)

const (
	// progressPeriod is the time between two log messages about the progress of a replay.
	progressPeriod = 3 * time.Second
	// maxOrphans bounds the size of batches that wait for the definition of their stream.
	maxOrphans = 64 << 20
)

// Progress is the progress of a replay.
type Progress struct {
	// Done and Total are bytes of the logs.
	Done, Total int64
	Entries     int64
	Elapsed     time.Duration
}

// String returns the progress with an estimate of the remaining time.
func (p Progress) String() string {
	if p.Total == 0 {
		return "the write-ahead log is about to be replayed"
	}
	text := fmt.Sprintf("replaying the write-ahead log: %d %% of %d MB, %d entries",
		100*p.Done/p.Total, p.Total>>20, p.Entries)
	if p.Done > 0 && p.Elapsed > time.Second {
		left := time.Duration(float64(p.Elapsed) * float64(p.Total-p.Done) / float64(p.Done))
		text += fmt.Sprintf(", about %s left", left.Round(time.Second))
	}
	return text
}

type progress struct {
	done, total, entries, begin atomic.Int64
}

func (p *progress) snapshot() Progress {
	now := Progress{Done: p.done.Load(), Total: p.total.Load(), Entries: p.entries.Load()}
	if b := p.begin.Load(); b != 0 {
		now.Elapsed = time.Duration(monotime.Now() - b)
	}
	return now
}

// replayer reads the logs and appends their entries to streams. Most of the work of a replay is compression, which the
// sealers do concurrently.
type replayer struct {
	streams  *streamMap
	memory   *memoryAccount
	appender *appender
	spiller  *spiller
	logs     *logs
	progress *progress
	// onDamage is Deps.LogsDamaged.
	onDamage func(context.Context)
	metrics  *metrics
	log      *slog.Logger

	known map[uint64]*replayStream
	// flushedSeqs has the flushed sequence numbers of each stream.
	flushedSeqs map[uint64]seqSet
	highest     uint64
	pairs       []model.Pair
	// page is the buffer for a decompressed page or push.
	page []byte

	orphans      []orphan
	orphanBytes  int
	lost         int
	base         int64
	damages      int
	left         int
	recovered    int
	lastProgress time.Time
}

// replayStream is the definition of a stream's number, and the sequence numbers that were replayed or flushed.
type replayStream struct {
	def  definition
	s    *stream
	seen seqSet
}

// orphan is a batch without a preceding definition of its stream.
type orphan struct {
	id   uint64
	run  entryBatch
	data []byte
	seg  uint64
}

// run restores the entries that were logged and not flushed.
func (r *replayer) run(ctx context.Context) error {
	if !r.logs.enabled() {
		return nil
	}
	r.metrics.replayActive.Set(1)
	defer r.metrics.replayActive.Set(0)
	begin := time.Now()
	r.progress.begin.Store(monotime.Of(begin))
	r.progress.total.Store(r.logs.size())
	r.lastProgress = begin
	err := r.read(ctx, r.logs.flushed, r.readMarks)
	if err == nil {
		err = r.read(ctx, r.logs.checkpoints, r.readCheckpoint)
	}
	if err == nil {
		err = r.read(ctx, r.logs.data, r.readPush)
	}
	if err != nil {
		return fmt.Errorf("cannot replay the write-ahead log: %w", err)
	}
	r.adoptOrphans()
	r.finish(begin)
	if r.damages+r.lost > 0 && r.onDamage != nil {
		r.onDamage(ctx)
	}
	return nil
}

// finish sets the next stream and sequence numbers.
func (r *replayer) finish(begin time.Time) {
	r.streams.nextID.Store(r.highest)
	for id, rs := range r.known {
		if rs.s != nil && rs.s.id == id {
			rs.s.lastSeq = max(rs.s.lastSeq, rs.seen.last())
		}
	}
	took := time.Since(begin)
	r.progress.done.Store(r.progress.total.Load())
	r.metrics.replaySeconds.Set(took.Seconds())
	r.metrics.recoveredEntries.Add(float64(r.progress.entries.Load()))
	if r.lost > 0 {
		r.log.Error("WAL corrupt, batches of unknown streams lost: their lines cannot be replayed without "+
			"the stream labels", "batches", r.lost)
		r.metrics.lostBatches.Add(float64(r.lost))
	}
	if r.progress.total.Load() > 0 {
		r.log.Info("WAL replay finished", "bytes", r.progress.total.Load(), "entries", r.progress.entries.Load(), "streams", r.recovered,
			"flushed_batches", r.left, "damages", r.damages, "duration", took)
	}
}

// read calls fn for all records of a log, with their positions. It waits while the memory limit is exceeded. Damage is
// logged and skipped.
func (r *replayer) read(ctx context.Context, log *wal.Log, fn func(b []byte, at wal.Position) error) error {
	reader := log.Reader()
	for reader.Next() {
		if err := r.waitMemory(ctx); err != nil {
			return err
		}
		seg, offset := reader.Position()
		if err := fn(reader.Record(), wal.Position{Segment: seg, Offset: offset}); err != nil {
			r.damages++
			r.metrics.corruptions.Inc()
			r.log.Error("corrupt or unknown WAL record, skipping", "segment", seg, "offset", offset, "err", err)
		}
		done, _ := reader.Progress()
		r.report(r.base + done)
	}
	done, _ := reader.Progress()
	r.base += done
	for _, d := range reader.Damages() {
		r.damages++
		r.metrics.corruptions.Inc()
		r.log.Error("WAL corrupt, skipping the damaged part", "file", d.File, "offset", d.Offset, "bytes", d.Length, "reason", d.Reason)
	}
	return reader.Err()
}

func (r *replayer) report(done int64) {
	r.progress.done.Store(done)
	if now := time.Now(); now.Sub(r.lastProgress) >= progressPeriod {
		r.lastProgress = now
		p := r.progress.snapshot()
		r.log.Info("replaying WAL", "percent", 100*p.Done/max(p.Total, 1), "bytes", p.Total, "entries", p.Entries, "elapsed", p.Elapsed.Round(time.Second))
	}
}

func (r *replayer) readMarks(b []byte, _ wal.Position) error {
	if b[0] != recordFlushed {
		return fmt.Errorf("%w: unknown type %d", errRecord, b[0])
	}
	return readMarks(b[1:], func(id uint64, seqs seqSet) {
		r.highest = max(r.highest, id)
		seqs.union(r.flushedSeqs[id])
		r.flushedSeqs[id] = seqs
	})
}

// define records the definition of a stream's number.
func (r *replayer) define(def definition) *replayStream {
	rs := r.known[def.id]
	if rs == nil {
		rs = &replayStream{def: def, seen: slices.Clone(r.flushedSeqs[def.id])}
		r.known[def.id] = rs
		r.highest = max(r.highest, def.id)
	}
	return rs
}

// stream creates the stream at its first entries.
func (r *replayer) stream(rs *replayStream) {
	if rs.s != nil {
		return
	}
	t := r.streams.pinTenant(rs.def.tenant)
	defer t.unpin()
	s := newStream(rs.def.id, t, rs.def.labels, labels.StableHash(rs.def.labels))
	rs.s, _ = r.streams.add(s, func() bool { return true })
	if rs.s == s {
		t.streams.Add(1)
		r.recovered++
		r.metrics.streamsCreated.WithLabelValues(t.name).Inc()
		r.metrics.recoveredStreams.Inc()
	}
}

func (r *replayer) readCheckpoint(b []byte, at wal.Position) error {
	if b[0] == recordSpill {
		return r.readPage(b[1:], at)
	}
	if b[0] != recordCheckpoint {
		return fmt.Errorf("%w: unknown type %d", errRecord, b[0])
	}
	def, seqs, object, err := readCheckpoint(b[1:])
	if err != nil {
		return err
	}
	rs := r.define(def)
	if rs.seen.containsAll(seqs) {
		r.left++
		r.metrics.duplicates.Inc()
		return nil
	}
	rs.seen.union(seqs)
	r.stream(rs)
	return r.appendCheckpoint(rs, seqs, object, at.Segment)
}

// readPage adds references to a page to its chunks; the page stays on disk. A chunk may be flushed as soon as it has
// its fragment, so the page must be complete before.
func (r *replayer) readPage(b []byte, at wal.Position) error {
	items, size, skip, err := readPage(b)
	if err != nil {
		return err
	}
	fragments, needed := make([]*fragment, len(items)), false
	for k := range items {
		fragments[k] = &items[k].fragment
		needed = needed || !r.define(items[k].def).seen.containsAll(items[k].seqs)
	}
	if needed {
		// The type of the record precedes b.
		offset := at.Offset + wal.HeaderSize + 1 + int64(skip)
		if err := r.indexPage(at.Segment, offset, b[skip:], size, fragments); err != nil {
			return err
		}
	}

	now, from := monotime.Now(), 0
	for k := range items {
		r.takeFragment(&items[k], from, at.Segment, now)
		from += int(items[k].fragment.size)
	}
	return nil
}

// indexPage completes the fragments of a page. The log does not have the skip indexes, so they are built again.
func (r *replayer) indexPage(seg uint64, offset int64, frames []byte, size int, fragments []*fragment) error {
	file, err := r.spiller.segmentFile(seg)
	if err != nil {
		return err
	}
	if r.page, err = pageEncoding.AppendDecompress(r.page[:0], frames, size, size); err != nil {
		return err
	}
	return r.spiller.indexPage(pagePlace{file: file, offset: offset}, frames, r.page, fragments)
}

// takeFragment adds a fragment of a page to its chunk, unless that was flushed or replayed before. Its batches begin
// at the offset from of r.page.
func (r *replayer) takeFragment(item *pageItem, from int, seg uint64, now int64) {
	rs, f := r.define(item.def), item.fragment
	if rs.seen.containsAll(item.seqs) {
		r.left++
		r.metrics.duplicates.Inc()
		return
	}
	rs.seen.union(item.seqs)
	r.stream(rs)
	r.progress.entries.Add(int64(f.entries))
	s := rs.s
	s.mu.Lock()
	defer s.mu.Unlock()
	p := r.appender.openLocked(s, rs.def.id, f.oldest, f.newest, now)
	p.addFragmentLocked(f)
	p.summaries.restoredFragment(r.page[from:from+int(f.size)], &r.pairs)
	p.position.replayPage(item.seqs, seg)
	p.first, p.last = min(p.first, f.oldest), max(p.last, f.newest)
	p.size += int(f.size)
	r.appender.appendedLocked(p, now)
}

func (r *replayer) readPush(b []byte, at wal.Position) error {
	b, err := pushOf(b, &r.page)
	if err != nil {
		return err
	}
	return readPush(b, func(d definition) { r.define(d) }, func(id uint64, run entryBatch) {
		if rs := r.known[id]; rs != nil {
			r.take(rs, run, b[run.lo:run.hi], at.Segment)
			return
		}
		r.orphan(id, run, b[run.lo:run.hi], at.Segment)
	})
}

// take appends a batch to its stream, unless it was flushed or replayed before.
func (r *replayer) take(rs *replayStream, run entryBatch, data []byte, seg uint64) {
	if rs.seen.contains(run.seq) {
		r.left++
		r.metrics.duplicates.Inc()
		return
	}
	rs.seen.add(run.seq)
	r.stream(rs)
	if err := run.Scan(data); err != nil {
		r.log.Error("cannot read WAL batch, skipping", "stream", rs.def.labels.String(), "segment", seg, "err", err)
		r.metrics.lostBatches.Inc()
		return
	}
	run.inspect(data, &r.pairs)
	rs.s.mu.Lock()
	r.appender.appendBatchLocked(rs.s, rs.def.id, run, data, seg, monotime.Now(), &r.pairs)
	rs.s.mu.Unlock()
	r.progress.entries.Add(int64(run.Entries))
	r.metrics.recoveredBytes.Add(float64(len(data)))
}

func (r *replayer) orphan(id uint64, run entryBatch, data []byte, seg uint64) {
	r.highest = max(r.highest, id)
	if r.orphanBytes+len(data) > maxOrphans {
		r.lost++
		return
	}
	r.orphanBytes += len(data)
	r.orphans = append(r.orphans, orphan{id: id, run: run, data: slices.Clone(data), seg: seg})
}

// adoptOrphans appends the batches whose streams were defined in a later record, after damage to an earlier one.
func (r *replayer) adoptOrphans() {
	for _, o := range r.orphans {
		if rs := r.known[o.id]; rs != nil {
			r.take(rs, o.run, o.data, o.seg)
		} else if !r.flushedSeqs[o.id].contains(o.run.seq) {
			r.lost++
		}
	}
	r.orphans = nil
}

// waitMemory applies the memory limits of pushes to the replay: it waits until enough was compressed and flushed.
func (r *replayer) waitMemory(ctx context.Context) error {
	r.memory.signalIfShort()
	if err := r.memory.waitHeads(ctx, nil); err != nil && !errors.Is(err, ErrMemory) {
		return err
	}
	for r.memory.used.Load() > r.memory.limit() {
		background.Wake(r.memory.signal)
		if err := backoff.Sleep(ctx, 5*time.Millisecond); err != nil {
			return err
		}
		r.report(r.progress.done.Load())
	}
	return nil
}

// appendCheckpoint adds the entries of a checkpoint to the open chunk of its stream.
func (r *replayer) appendCheckpoint(rs *replayStream, seqs seqSet, object []byte, seg uint64) error {
	c, err := chunk.Open(object)
	if err != nil {
		r.metrics.lostBatches.Inc()
		return err
	}
	s, now := rs.s, monotime.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	first, last, _ := c.Bounds()
	p := r.appender.openLocked(s, rs.def.id, first, last, now)
	if p.b == nil {
		r.appender.promoteLocked(p, &r.pairs)
	}
	r.progress.entries.Add(int64(r.appender.appendChunkLocked(p, c)))
	p.position.replayCheckpoint(seqs, seg)
	p.first, p.last = min(p.first, first), max(p.last, last)
	p.size += c.Bytes() + 1
	r.appender.appendedLocked(p, now)
	return nil
}
