package ingester

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"time"
)

// leastDrainShare keeps the logs from being drained while they have less than this fraction of the disk and pushes are
// accepted: a drain would free little, and store many small chunks.
const leastDrainShare = 100

// drain is the flush of all chunks that need the segments which existed at its beginning. It ends when these segments
// are removed. Pushes go on meanwhile, into new segments and chunks. A drain that cannot end, because the bucket is
// unavailable, is not followed by another one: so it does not cut the new chunks into small ones.
type drain struct {
	// requests takes the calls of Drain to runWALTruncator, and stopped is closed when that has returned.
	requests chan drainRequest
	stopped  chan struct{}

	// The other fields belong to runWALTruncator. The drain removes the segments below data and parts.
	data  uint64
	parts uint64
	// relog is set if some of these segments are lost.
	relog bool
	// pagesFrom is the oldest segment of the log of checkpoints when the pages were last released.
	pagesFrom uint64
	// awaited are closed when the drain ends.
	awaited []chan struct{}
}

// drainRequest asks for a drain of the data segments below data, and of all checkpoints. ended is closed after it.
type drainRequest struct {
	data  uint64
	ended chan struct{}
}

// drainPoll is the time between two rounds of a drain that a caller waits for.
const drainPoll = 100 * time.Millisecond

// Drain is FlushWait, and also waits until no segment of the logs has an entry that was acknowledged before the call.
// Pushes go on meanwhile.
func (i *Ingester) Drain(ctx context.Context) error {
	if !i.logs.enabled() || i.Replayed() != nil {
		return i.FlushWait(ctx)
	}
	// The cut precedes the flush, so that the chunks which are opened meanwhile need no old segment, and stay open.
	request := drainRequest{data: i.logs.data.Cut(), ended: make(chan struct{})}
	if err := i.FlushWait(ctx); err != nil {
		return err
	}

	poll := time.NewTicker(drainPoll)
	defer poll.Stop()
	for requests := i.drain.requests; ; {
		select {
		case requests <- request:
			requests = nil
		case <-poll.C:
			notify(i.logs.signal)
		case <-request.ended:
			return nil
		case <-i.drain.stopped:
			return fmt.Errorf("%w: %s", ErrNotReady, Stopping)
		case <-ctx.Done():
			return fmt.Errorf("cannot remove flushed entries from the WAL: %w", context.Cause(ctx))
		}
	}
}

// beginRequestedDrain begins the drain of a request, or extends the running drain. The log of checkpoints is cut only
// now, after the flush and between two pages: until then, entries of the flushed chunks could still be written to it.
func (i *Ingester) beginRequestedDrain(r drainRequest) {
	d := &i.drain
	d.parts = i.spiller.cutBetweenPages()
	i.logs.flushed.Cut()
	d.data, d.awaited = max(d.data, r.data), append(d.awaited, r.ended)
	i.logs.draining.Store(true)
}

// waitsForLocked reports whether a chunk keeps a segment that the drain is to remove.
func (d *drain) waitsForLocked(p *memChunk) bool {
	data := p.oldestSegmentLocked()
	return data != 0 && data < d.data || p.checkpoint != 0 && p.checkpoint < d.parts
}

// continueDrain begins a drain if one is due, and closes the chunks that the running drain waits for. That is repeated
// until the drain ends, since a push that was in flight at its beginning may open a chunk later.
func (i *Ingester) continueDrain(ctx context.Context) {
	d := &i.drain
	lost := i.logs.noticeLostSegments()
	if lost || i.logs.isDrainDue() {
		i.logs.draining.Store(true)
		d.data, d.parts = i.logs.cutAll()
		d.relog = d.relog || lost
		if !lost {
			i.log.Info("WAL is short of disk space, flushing all chunks", "bytes", i.logs.size())
		}
	}
	i.logs.drainWanted.Store(false)
	if !i.logs.draining.Load() {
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
			i.sealer.closeChunkLocked(p, reasonWAL)
		}
		waiting = append(waiting, p)
	})
	// A flushed chunk that is retained in memory keeps the files of its pages open, and so their blocks.
	for _, p := range slices.Backward(s.others) {
		if p.state == chunkIndexed && len(p.fragments) > 0 {
			i.memory.unlinkLocked(s, p)
		}
	}
	return waiting
}

// endDrain ends the drain if its segments are removed.
func (i *Ingester) endDrain() {
	d := &i.drain
	if !i.logs.draining.Load() || i.logs.data.Oldest() < d.data || i.logs.checkpoints.Oldest() < d.parts {
		return
	}
	if d.relog {
		i.log.Info("entries of the lost WAL segments are flushed or logged again")
	}
	d.relog = false
	i.logs.draining.Store(false)
	for _, ended := range d.awaited {
		close(ended)
	}
	d.awaited = nil
}

// releasePages drops the references to removed segments of the log of checkpoints. Their files keep their blocks until
// the garbage collector closes them, for which a drain does not wait.
func (i *Ingester) releasePages() {
	oldest := i.logs.checkpoints.Oldest()
	if oldest == i.drain.pagesFrom {
		return
	}
	i.drain.pagesFrom = oldest
	hasPages := i.spiller.releaseFileBefore(oldest)
	if hasPages && i.logs.draining.Load() {
		runtime.GC()
	}
}
