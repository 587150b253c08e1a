package ingester

import (
	"context"
	"fmt"
	"slices"
	"time"

	"logstore/internal/background"
)

// leastDrainShare keeps the logs from being drained while they have less than this fraction of the disk and pushes are
// accepted: a drain would free little, and store many small chunks.
const leastDrainShare = 100

// drain is the flush of all chunks that need the segments which existed at its beginning. It ends when these segments
// are removed. Pushes go on meanwhile, into new segments and chunks. A drain that cannot end, because the bucket is
// unavailable, is not followed by another one: so it does not cut the new chunks into small ones.
type drain struct {
	// The drain removes the segments below data and parts.
	data  uint64
	parts uint64
	// relog is set if some of these segments are lost.
	relog bool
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

// awaitDrain hands a request to the goroutine of run, and waits until its drain has ended.
func (t *walTruncator) awaitDrain(ctx context.Context, request drainRequest) error {
	poll := time.NewTicker(drainPoll)
	defer poll.Stop()
	for requests := t.requests; ; {
		select {
		case requests <- request:
			requests = nil
		case <-poll.C:
			background.Wake(t.logs.signal)
		case <-request.ended:
			return nil
		case <-t.stopped:
			return fmt.Errorf("%w: %s", ErrNotReady, Stopping)
		case <-ctx.Done():
			return fmt.Errorf("cannot remove flushed entries from the WAL: %w", context.Cause(ctx))
		}
	}
}

// beginRequestedDrain begins the drain of a request, or extends the running drain. The log of checkpoints is cut only
// now, after the flush and between two pages: until then, entries of the flushed chunks could still be written to it.
func (t *walTruncator) beginRequestedDrain(r drainRequest) {
	d := &t.drain
	d.parts = t.spiller.cutBetweenPages()
	t.logs.flushed.Cut()
	d.data, d.awaited = max(d.data, r.data), append(d.awaited, r.ended)
	t.logs.draining.Store(true)
}

// waitsForLocked reports whether a chunk keeps a segment that the drain is to remove.
func (d *drain) waitsForLocked(p *memChunk) bool {
	return isBelow(p.position.oldestData(), d.data) || isBelow(p.position.oldestCheckpoint(), d.parts)
}

// continueDrain begins a drain if one is due, and closes the chunks that the running drain waits for. That is repeated
// until the drain ends, since a push that was in flight at its beginning may open a chunk later.
func (t *walTruncator) continueDrain(ctx context.Context) {
	d := &t.drain
	lost := t.logs.noticeLostSegments()
	if lost || t.logs.isDrainDue() {
		t.logs.draining.Store(true)
		d.data, d.parts = t.logs.cutAll()
		d.relog = d.relog || lost
		if !lost {
			t.log.Info("WAL is short of disk space, flushing all chunks", "bytes", t.logs.size())
		}
	}
	t.logs.drainWanted.Store(false)
	if !t.logs.draining.Load() {
		return
	}
	var waiting []*memChunk
	for k := range stripeCount {
		t.streams.each(k, func(s *stream) {
			s.mu.Lock()
			defer s.mu.Unlock()
			waiting = t.drainStreamLocked(s, waiting)
		})
	}
	if d.relog {
		t.relog(ctx, waiting)
	}
}

// drainStreamLocked closes the chunks of a stream that the drain waits for, and appends them to waiting.
func (t *walTruncator) drainStreamLocked(s *stream, waiting []*memChunk) []*memChunk {
	s.chunksLocked(func(p *memChunk) {
		if !t.drain.waitsForLocked(p) {
			return
		}
		if p.state == chunkOpen {
			t.sealer.closeChunkLocked(p, reasonWAL)
		}
		waiting = append(waiting, p)
	})
	// A flushed chunk that is retained in memory keeps the files of its pages open, and so their blocks.
	for _, p := range slices.Backward(s.others) {
		if p.state == chunkIndexed && len(p.fragments) > 0 {
			t.memory.unlinkLocked(s, p)
		}
	}
	return waiting
}

// endDrain ends the drain if its segments are removed.
func (t *walTruncator) endDrain() {
	d := &t.drain
	if !t.logs.draining.Load() || t.logs.data.Oldest() < d.data || t.logs.checkpoints.Oldest() < d.parts {
		return
	}
	if d.relog {
		t.log.Info("entries of the lost WAL segments have been flushed or written to the WAL again")
	}
	d.relog = false
	t.logs.draining.Store(false)
	for _, ended := range d.awaited {
		close(ended)
	}
	d.awaited = nil
}
