package ingester

import (
	"context"
	"fmt"
	"sync"
	"time"

	"logstore/internal/backoff"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/schema"
	"logstore/pkg/wal"
)

// walTruncator removes the segments of the WAL that are not needed any more, in one goroutine at a time.
type walTruncator struct {
	mu sync.Mutex
	// limits has, for each segment of marks, the highest segments of the other logs that its marks may refer to.
	limits map[uint64]markLimit
	// hold is held while segments are removed.
	hold sync.Mutex
}

type markLimit struct{ data, parts uint64 }

func (t *walTruncator) init(i *Ingester) {
	t.limits = map[uint64]markLimit{}
	for seg := i.flushed.Oldest(); seg < i.flushed.Segment(); seg++ {
		t.limits[seg] = markLimit{i.data.Segment() - 1, i.checkpoints.Segment() - 1}
	}
}

// removable returns the segment of marks below which all can be removed, if the other logs begin at these segments.
func (t *walTruncator) removable(oldest, current, data, parts uint64) uint64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	for seg := oldest; seg < current; seg++ {
		if l, ok := t.limits[seg]; ok && (l.data >= data || l.parts >= parts) {
			return seg
		}
		delete(t.limits, seg)
	}
	return current
}

// noteFlushed records that marks were written to a segment.
func (i *Ingester) noteFlushed(seg uint64) {
	i.truncator.mu.Lock()
	defer i.truncator.mu.Unlock()
	// A checkpoint that is being written now may be in the next segment.
	i.truncator.limits[seg] = markLimit{i.data.Segment(), i.checkpoints.Segment() + 1}
}

// runWALTruncator removes unneeded segments, and writes checkpoints of what old segments are still needed for.
func (i *Ingester) runWALTruncator(ctx context.Context) {
	defer close(i.drain.stopped)
	ticker := time.NewTicker(i.cfg.CheckpointPeriod)
	defer ticker.Stop()
	for {
		i.continueDrain(ctx)
		begin := time.Now()
		i.truncateLogs()
		// A truncation visits all chunks. With very many streams, one for each new segment takes a tenth of the CPU time.
		pause := min(20*time.Since(begin), time.Second)
		i.releasePages()
		i.endDrain()
		if size := i.data.Size(); size > i.cfg.WALSize {
			i.checkpoint(ctx, i.cutoff(size))
			i.truncateLogs()
		} else if backoff.Sleep(ctx, pause) != nil {
			return
		}
		select {
		case <-ticker.C:
		case <-i.walSignal:
		case r := <-i.drain.requests:
			i.beginRequestedDrain(r)
		case <-ctx.Done():
			return
		}
	}
}

// cutoff returns the segment from which on the log is at most three quarters of WALSize long.
func (i *Ingester) cutoff(size int64) uint64 {
	seg := i.data.Oldest()
	for seg < i.data.Segment() && size-i.data.SizeBefore(seg) > i.cfg.WALSize*3/4 {
		seg++
	}
	return seg
}

// truncateLogs is the WAL truncation: it removes the segments that neither chunks nor pushes in flight need.
func (i *Ingester) truncateLogs() {
	if i.streams.unflushedChunks.Load() == 0 && i.inflight.idle() {
		// Everything is flushed, so that the current segments can be removed, too.
		i.data.Cut()
		i.checkpoints.Cut()
		i.flushed.Cut()
	}
	// The order matters: a push that is not in flight any more is in a chunk, or began in this segment or later.
	data, parts := i.data.Segment(), i.checkpoints.Segment()
	// The same applies to checkpoints and pages that are being written.
	data, parts = i.inflight.lowest(data), i.inflightCheckpoints.lowest(parts)
	i.streams.eachChunk(func(p *memChunk) {
		if seg := p.oldestSegmentLocked(); seg != 0 {
			data = min(data, seg)
		}
		if p.checkpoint != 0 {
			parts = min(parts, p.checkpoint)
		}
	})
	i.truncator.hold.Lock()
	defer i.truncator.hold.Unlock()
	removed := 0
	for _, l := range []struct {
		log    *wal.Log
		before uint64
	}{{i.data, data}, {i.checkpoints, parts}} {
		n, err := l.log.TruncateBefore(l.before)
		if err != nil {
			i.log.Error("cannot truncate WAL", "err", err)
		}
		removed += n
	}
	marks := i.truncator.removable(i.flushed.Oldest(), i.flushed.Segment(), i.data.Oldest(), i.checkpoints.Oldest())
	if i.data.Size() == 0 && i.checkpoints.Size() == 0 {
		marks = i.flushed.Segment()
	}
	if _, err := i.flushed.TruncateBefore(marks); err != nil {
		i.log.Error("cannot truncate WAL", "err", err)
	}
	i.metrics.segmentsRemoved.Add(float64(removed))
}

// holdCheckpoints keeps the segments of the log of checkpoints from the current one on, until release is called: by
// then the chunks refer to the segments that they need.
func (i *Ingester) holdCheckpoints() (release func()) {
	if i.checkpoints == nil {
		return func() {}
	}
	seg := i.checkpoints.Segment()
	_ = i.inflightCheckpoints.begin(seg) // fails only after a close, and these are never closed
	return func() { i.inflightCheckpoints.end(seg) }
}

// checkpoint writes pages and checkpoints of all chunks with entries that are only in data segments below seg.
func (i *Ingester) checkpoint(ctx context.Context, seg uint64) {
	begin := time.Now()
	var chunks []*memChunk
	i.streams.eachChunk(func(p *memChunk) {
		if p.state != chunkIndexed && p.segment != 0 && p.segment < seg {
			chunks = append(chunks, p)
		}
	})
	if len(chunks) == 0 {
		return
	}
	i.metrics.checkpoints.Inc()
	before := i.checkpoints.Stats().Bytes
	if err := i.spillChunks(ctx, func(p *memChunk) bool { return p.segment != 0 && p.segment < seg }); err != nil {
		i.metrics.checkpointFailures.Inc()
		return
	}
	for _, p := range chunks {
		if ctx.Err() != nil {
			return
		}
		if err := i.writeCheckpoint(p); err != nil {
			i.log.Error("cannot write checkpoint, keeping old WAL segments", "err", err)
			i.metrics.checkpointFailures.Inc()
			return
		}
	}
	bytes := i.checkpoints.Stats().Bytes - before
	i.metrics.checkpointBytes.Add(float64(bytes))
	i.log.Info("checkpoint written", "chunks", len(chunks), "bytes", bytes, "below_segment", seg, "duration", time.Since(begin))
	i.flushOldCheckpoints()
}

// writeCheckpoint logs the entries of a chunk that are in no checkpoint yet, compressed.
func (i *Ingester) writeCheckpoint(p *memChunk) error {
	s := p.stream
	s.mu.Lock()
	if p.state == chunkIndexed || len(p.fresh) == 0 || p.b == nil || p.checkpointing != 0 {
		s.mu.Unlock()
		return nil
	}
	index, raw, cut := p.b.Cut()
	if cut {
		p.sealing++
		p.rawBytes += raw.Bytes()
	}
	seqs, from, to := p.fresh, p.checkpointed, p.b.Blocks()
	p.fresh, p.checkpointing, p.segment = nil, p.segment, 0
	s.mu.Unlock()
	if cut {
		i.sealer.seal(sealJob{p: p, index: index, raw: raw})
	}
	defer i.holdCheckpoints()()
	seg, err := i.logCheckpoint(p, seqs, from, to)
	s.mu.Lock()
	defer s.mu.Unlock()
	defer func() { p.checkpointing = 0 }()
	switch {
	case p.state == chunkIndexed:
	case err != nil:
		p.fresh.union(seqs)
		p.segment = lowest(p.segment, p.checkpointing)
	default:
		p.checkpointed = to
		if p.checkpoint == 0 {
			p.checkpoint = seg
		}
	}
	return err
}

func (i *Ingester) logCheckpoint(p *memChunk, seqs seqSet, from, to int) (uint64, error) {
	s := p.stream
	s.mu.Lock()
	c := p.b.Chunk()
	s.mu.Unlock()
	c.Blocks = c.Blocks[from:to]
	return i.logBlocks(p, seqs, c)
}

// logBlocks writes blocks of a chunk, which have the batches seqs, to the log of checkpoints, and returns the segment.
func (i *Ingester) logBlocks(p *memChunk, seqs seqSet, c *chunk.Chunk) (uint64, error) {
	s := p.stream
	c.Tenant, c.Labels, c.Fingerprint = s.tenant.name, s.labels, schema.Fingerprint(s.labels)
	object, _, err := chunk.Marshal(c, chunk.Options{Encoding: i.cfg.Encoding, BlockSize: i.cfg.BlockSize})
	if err != nil {
		return 0, fmt.Errorf("cannot write a part of %s: %w", s.labels, err)
	}
	record := appendCheckpoint(make([]byte, 0, len(object)+512), definition{id: p.id, tenant: s.tenant.name, labels: s.labels}, seqs)
	at, err := i.checkpoints.Append(append(record, object...), wal.AnySegment)
	if err != nil {
		i.logFailed(err)
	}
	return at.Segment, err
}

// flushOldCheckpoints closes the chunks in the older half of the log of checkpoints if that exceeds WALSize.
func (i *Ingester) flushOldCheckpoints() {
	if i.checkpoints.Size() <= i.cfg.WALSize {
		return
	}
	middle := i.checkpoints.Oldest() + (i.checkpoints.Segment()-i.checkpoints.Oldest())/2
	i.streams.eachChunk(func(p *memChunk) {
		if p.state == chunkOpen && p.checkpoint != 0 && p.checkpoint <= middle {
			i.sealer.closeChunkLocked(p, reasonWAL)
		}
	})
}
