package ingester

import (
	"context"
	"fmt"
	"time"

	"logstore/internal/backoff"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/schema"
)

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
		if size := i.logs.data.Size(); size > i.cfg.WALSize {
			i.checkpoint(ctx, i.logs.cutoff(size))
			i.truncateLogs()
		} else if backoff.Sleep(ctx, pause) != nil {
			return
		}
		select {
		case <-ticker.C:
		case <-i.logs.signal:
		case r := <-i.drain.requests:
			i.beginRequestedDrain(r)
		case <-ctx.Done():
			return
		}
	}
}

// truncateLogs is the WAL truncation: it removes the segments that neither chunks nor pushes in flight need.
func (i *Ingester) truncateLogs() {
	if i.streams.unflushedChunks.Load() == 0 && i.logs.inflight.idle() {
		// Everything is flushed, so that the current segments can be removed, too.
		i.logs.cutAll()
	}
	// The order matters: a push that is not in flight any more is in a chunk, or began in this segment or later.
	// The same applies to checkpoints and pages that are being written.
	data, parts := i.logs.lowestInFlight()
	i.streams.eachChunk(func(p *memChunk) {
		if seg := p.oldestSegmentLocked(); seg != 0 {
			data = min(data, seg)
		}
		if p.checkpoint != 0 {
			parts = min(parts, p.checkpoint)
		}
	})
	i.logs.truncateBefore(data, parts)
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
	before := i.logs.checkpoints.Stats().Bytes
	if err := i.spiller.spillChunks(ctx, func(p *memChunk) bool { return p.segment != 0 && p.segment < seg }); err != nil {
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
	bytes := i.logs.checkpoints.Stats().Bytes - before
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
	defer i.logs.holdCheckpoints()()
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
	return i.logs.logCheckpoint(append(record, object...))
}

// flushOldCheckpoints closes the chunks in the older half of the log of checkpoints if that exceeds WALSize.
func (i *Ingester) flushOldCheckpoints() {
	if !i.logs.hasLongCheckpoints() {
		return
	}
	middle := i.logs.checkpoints.Oldest() + (i.logs.checkpoints.Segment()-i.logs.checkpoints.Oldest())/2
	i.streams.eachChunk(func(p *memChunk) {
		if p.state == chunkOpen && p.checkpoint != 0 && p.checkpoint <= middle {
			i.sealer.closeChunkLocked(p, reasonWAL)
		}
	})
}
