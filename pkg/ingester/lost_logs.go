package ingester

import (
	"context"
	"slices"
)

// verifyTicks is the number of checks of the disk between two comparisons of the logs with their directories. Each
// write checks the segment that it goes to.
const verifyTicks = 2

// verify looks for segments that somebody else has removed or cut.
func (l *logs) verify() {
	for _, w := range l.all() {
		if err := w.Verify(); err != nil {
			l.log.Debug("cannot check whether WAL segment files were removed or replaced", "err", err)
		}
	}
}

// lostSegments returns the number of segments that were lost since the start.
func (l *logs) lostSegments() (n int64) {
	for _, w := range l.all() {
		n += w.Stats().Lost
	}
	return n
}

// noticeLostSegments reports whether segments were lost since its last call, and logs that.
func (l *logs) noticeLostSegments() bool {
	if l.lostSegments() == l.lostSeen.Load() {
		return false
	}
	l.verify() // The others may be gone as well, and one drain serves them all.
	lost := l.lostSegments()
	l.log.Error("WAL segments were removed or replaced, logging and flushing their entries again",
		"dir", l.cfg.WALDir, "segments", lost-l.lostSeen.Swap(lost))
	if l.onLost != nil {
		l.onLost()
	}
	l.identity.Reopen()
	return true
}

// relog writes each of the closed chunks to the log of checkpoints as a whole, unless its flush comes first. The next
// round of the drain has the chunks that are left.
func (t *walTruncator) relog(ctx context.Context, chunks []*memChunk) {
	for _, p := range chunks {
		if ctx.Err() != nil || t.relogChunk(p) != nil {
			return
		}
	}
}

// relogChunk writes a checkpoint with all entries of a closed chunk, which then needs no older segment. If a replay
// also finds some of the entries in an older segment, they are duplicates, which queries and flushes drop.
func (t *walTruncator) relogChunk(p *memChunk) error {
	s := p.stream
	s.mu.Lock()
	skip, seqs := p.state == chunkIndexed || p.position.isCheckpointing(), slices.Clone(p.position.seqs)
	s.mu.Unlock()
	if skip {
		return nil
	}
	c, err := p.assemble(t.cfg.BlockSize)
	if err != nil || len(c.Blocks) == 0 {
		return nil //nolint:nilerr // The flush reports a damaged page, and the other chunks are not affected.
	}
	defer t.logs.holdCheckpoints()()
	seg, err := t.logBlocks(p, seqs, c.Chunk)
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	p.position.relog(seg)
	return nil
}
