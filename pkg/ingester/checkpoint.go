package ingester

import (
	"context"
	"fmt"
	"time"

	"logstore/pkg/format/chunk"
	"logstore/pkg/format/schema"
)

// checkpoint writes pages and checkpoints of all chunks with entries that are only in data segments below seg.
func (t *walTruncator) checkpoint(ctx context.Context, seg uint64) {
	begin := time.Now()
	var chunks []*memChunk
	t.streams.eachChunk(func(p *memChunk) {
		if p.state != chunkIndexed && p.segment != 0 && p.segment < seg {
			chunks = append(chunks, p)
		}
	})
	if len(chunks) == 0 {
		return
	}
	t.metrics.checkpoints.Inc()
	before := t.logs.checkpoints.Stats().Bytes
	if err := t.spiller.spillChunks(ctx, func(p *memChunk) bool { return p.segment != 0 && p.segment < seg }); err != nil {
		t.metrics.checkpointFailures.Inc()
		return
	}
	for _, p := range chunks {
		if ctx.Err() != nil {
			return
		}
		if err := t.writeCheckpoint(p); err != nil {
			t.log.Error("cannot write checkpoint, keeping old WAL segments", "err", err)
			t.metrics.checkpointFailures.Inc()
			return
		}
	}
	bytes := t.logs.checkpoints.Stats().Bytes - before
	t.metrics.checkpointBytes.Add(float64(bytes))
	t.log.Info("checkpoint written", "chunks", len(chunks), "bytes", bytes, "below_segment", seg, "duration", time.Since(begin))
	t.flushOldCheckpoints()
}

// writeCheckpoint logs the entries of a chunk that are in no checkpoint yet, compressed.
func (t *walTruncator) writeCheckpoint(p *memChunk) error {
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
		t.sealer.seal(sealJob{p: p, index: index, raw: raw})
	}
	defer t.logs.holdCheckpoints()()
	seg, err := t.logBlockRange(p, seqs, from, to)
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

func (t *walTruncator) logBlockRange(p *memChunk, seqs seqSet, from, to int) (uint64, error) {
	s := p.stream
	s.mu.Lock()
	c := p.b.Chunk()
	s.mu.Unlock()
	c.Blocks = c.Blocks[from:to]
	return t.logBlocks(p, seqs, c)
}

// logBlocks writes blocks of a chunk, which have the batches seqs, to the log of checkpoints, and returns the segment.
func (t *walTruncator) logBlocks(p *memChunk, seqs seqSet, c *chunk.Chunk) (uint64, error) {
	s := p.stream
	c.Tenant, c.Labels, c.Fingerprint = s.tenant.name, s.labels, schema.Fingerprint(s.labels)
	object, _, err := chunk.Marshal(c, chunk.Options{Encoding: t.cfg.Encoding, BlockSize: t.cfg.BlockSize})
	if err != nil {
		return 0, fmt.Errorf("cannot write a part of %s: %w", s.labels, err)
	}
	record := appendCheckpoint(make([]byte, 0, len(object)+512), definition{id: p.id, tenant: s.tenant.name, labels: s.labels}, seqs)
	return t.logs.logCheckpoint(append(record, object...))
}

// flushOldCheckpoints closes the chunks in the older half of the log of checkpoints if that exceeds WALSize.
func (t *walTruncator) flushOldCheckpoints() {
	if !t.logs.hasLongCheckpoints() {
		return
	}
	middle := t.logs.checkpoints.Oldest() + (t.logs.checkpoints.Segment()-t.logs.checkpoints.Oldest())/2
	t.streams.eachChunk(func(p *memChunk) {
		if p.state == chunkOpen && p.checkpoint != 0 && p.checkpoint <= middle {
			t.sealer.closeChunkLocked(p, reasonWAL)
		}
	})
}
