package ingester

import (
	"context"
	"runtime"
	"slices"
	"sync/atomic"
)

// leastDrainShare keeps the logs from being drained while they have less than this fraction of the disk and pushes are
// accepted: a drain would free little, and store many small chunks.
const leastDrainShare = 100

// drain is the flush of all chunks that need the segments which existed at its beginning. It ends when these segments
// are removed. Pushes go on meanwhile, into new segments and chunks. A drain that cannot end, because the bucket is
// unavailable, is not followed by another one: so it does not cut the new chunks into small ones.
type drain struct {
	// wanted asks for a drain, and active is set during one.
	wanted atomic.Bool
	active atomic.Bool
	// lostSeen is the number of lost segments for which a drain was begun.
	lostSeen atomic.Int64

	// The other fields belong to runWALTruncator. The drain removes the segments below data and parts.
	data  uint64
	parts uint64
	// relog is set if some of these segments are lost.
	relog bool
	// pagesFrom is the oldest segment of the log of checkpoints when the pages were last released.
	pagesFrom uint64
}

// waitsForLocked reports whether a chunk keeps a segment that the drain is to remove.
func (d *drain) waitsForLocked(p *memChunk) bool {
	data := p.oldestSegmentLocked()
	return data != 0 && data < d.data || p.checkpoint != 0 && p.checkpoint < d.parts
}

// wantDrain asks for a drain, unless one is running.
func (i *Ingester) wantDrain() {
	if !i.drain.active.Load() && !i.drain.wanted.Swap(true) {
		notify(i.walSignal)
	}
}

// continueDrain begins a drain if one is due, and closes the chunks that the running drain waits for. That is repeated
// until the drain ends, since a push that was in flight at its beginning may open a chunk later.
func (i *Ingester) continueDrain(ctx context.Context) {
	d := &i.drain
	lost := i.noticeLostSegments()
	if lost || !d.active.Load() && d.wanted.Load() && i.logBytes() > 0 {
		d.active.Store(true)
		d.data, d.parts, d.relog = i.data.Cut(), i.checkpoints.Cut(), d.relog || lost
		i.flushed.Cut()
		if !lost {
			i.log.Info("WAL is short of disk space, flushing all chunks", "bytes", i.logBytes())
		}
	}
	d.wanted.Store(false)
	if !d.active.Load() {
		return
	}
	var waiting []*memChunk
	for k := range stripeCount {
		i.streams.each(k, func(s *stream) {
			s.mu.Lock()
			defer s.mu.Unlock()
			waiting = i.drainStreamLocked(s, waiting)
		})
	}
	if d.relog {
		i.relog(ctx, waiting)
	}
}

// drainStreamLocked closes the chunks of a stream that the drain waits for, and appends them to waiting.
func (i *Ingester) drainStreamLocked(s *stream, waiting []*memChunk) []*memChunk {
	s.chunksLocked(func(p *memChunk) {
		if !i.drain.waitsForLocked(p) {
			return
		}
		if p.state == chunkOpen {
			i.closeChunkLocked(p, reasonWAL)
		}
		waiting = append(waiting, p)
	})
	// A flushed chunk that is retained in memory keeps the files of its pages open, and so their blocks.
	for _, p := range slices.Backward(s.others) {
		if p.state == chunkIndexed && len(p.fragments) > 0 {
			i.unlinkLocked(s, p)
		}
	}
	return waiting
}

// endDrain ends the drain if its segments are removed.
func (i *Ingester) endDrain() {
	d := &i.drain
	if !d.active.Load() || i.data.Oldest() < d.data || i.checkpoints.Oldest() < d.parts {
		return
	}
	if d.relog {
		i.log.Info("entries of the lost WAL segments are flushed or logged again")
	}
	d.relog = false
	d.active.Store(false)
}

// releasePages drops the references to removed segments of the log of checkpoints. Their files keep their blocks until
// the garbage collector closes them, for which a drain does not wait.
func (i *Ingester) releasePages() {
	oldest := i.checkpoints.Oldest()
	if oldest == i.drain.pagesFrom {
		return
	}
	i.drain.pagesFrom = oldest
	i.spilling.Lock()
	hasPages := i.lastFileSegment != 0
	if i.lastFileSegment < oldest {
		i.lastFile = nil
	}
	i.spilling.Unlock()
	if !hasPages {
		return
	}
	i.pages.mu.Lock()
	i.pages.init()
	i.pages.mu.Unlock()
	if i.drain.active.Load() {
		runtime.GC()
	}
}
