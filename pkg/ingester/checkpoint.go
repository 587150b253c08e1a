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
	isDue := func(p *memChunk) bool { return p.position.hasFreshBefore(seg) }
	var chunks []*memChunk
	t.streams.eachChunk(func(p *memChunk) {
		if p.state != chunkIndexed && isDue(p) {
			chunks = append(chunks, p)
		}
	})
	if len(chunks) == 0 {
		return
	}
	t.metrics.checkpoints.Inc()
	before := t.logs.checkpoints.Stats().Bytes
	if err := t.spiller.spillChunks(ctx, isDue); err != nil {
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
	if p.state == chunkIndexed || !p.position.hasFresh() || p.b == nil || p.position.isCheckpointing() {
		s.mu.Unlock()
		return nil
	}
	index, raw, cut := p.b.Cut()
	if cut {
		p.sealing++
		p.rawBytes += raw.Bytes()
	}
	from, to := p.position.checkpointedBlocks, p.b.Blocks()
	seqs := p.position.beginCheckpoint()
	s.mu.Unlock()
	if cut {
		t.sealer.seal(sealJob{p: p, index: index, raw: raw})
	}
	defer t.logs.holdCheckpoints()()
	seg, err := t.logBlockRange(p, seqs, from, to)
	s.mu.Lock()
	defer s.mu.Unlock()
	if err != nil {
		p.position.failCheckpoint(seqs)
		return err
	}
	p.position.completeCheckpoint(seg, to)
	return nil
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
		return 0, fmt.Errorf("cannot write a WAL checkpoint for stream %s: %w", s.labels, err)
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
		if p.state == chunkOpen && isBelow(p.position.oldestCheckpoint(), middle+1) {
			t.sealer.closeChunkLocked(p, reasonWAL)
		}
	})
}
