package ingester

import (
	"context"
	"slices"
	"time"

	"logstore/internal/backoff"
	"logstore/internal/monotime"
)

// A forced flush concerns the chunks that were open or closed at a certain time, its cutoff. Later chunks neither
// prolong the flush nor fail it, so it ends although pushes go on. A repeated flush with the same cutoff closes no
// further chunk.

// flushPoll is the time between two looks at a chunk that a flush waits for.
const flushPoll = 5 * time.Millisecond

// existedAt reports whether a chunk may have entries of pushes that had returned by a time.
func (p *memChunk) existedAt(cutoff time.Time) bool { return p.opened <= monotime.Of(cutoff) }

// force closes the chunks that existed at the cutoff, and ends the pauses of those that wait: see Ingester.Flush.
func (f *flusher) force(cutoff time.Time) {
	f.streams.eachChunk(func(p *memChunk) {
		if !p.existedAt(cutoff) {
			return
		}
		if p.state == chunkOpen {
			f.sealer.closeChunkLocked(p, reasonForced)
		}
		if !p.awaitsCover || f.lifecycle.state() != Running {
			f.flushes.hurry(p)
		}
	})
}

// forceAndWait is force, and waits until these chunks are stored and indexed. It refers to the chunks of one stripe at
// a time, so that a slow chunk does not keep all flushed chunks in memory.
func (f *flusher) forceAndWait(ctx context.Context, cutoff time.Time) error {
	f.force(cutoff)
	isLater := func(p *memChunk) bool { return !p.existedAt(cutoff) }
	for stripe := range stripeCount {
		for _, p := range slices.DeleteFunc(f.streams.unflushed(stripe), isLater) {
			for p.isBeingFlushed() {
				if backoff.Sleep(ctx, flushPoll) != nil {
					return context.Cause(ctx)
				}
			}
		}
	}
	return nil
}

// isBeingFlushed reports whether a chunk is closed and not indexed yet. A chunk that is open after force belongs to a
// push that was still in flight.
func (p *memChunk) isBeingFlushed() bool {
	p.stream.mu.Lock()
	defer p.stream.mu.Unlock()
	return p.state == chunkClosed || p.state == chunkQueued
}

// failedSince returns the error of an unflushed chunk that existed at the cutoff and has failed since, or nil.
func (f *flusher) failedSince(cutoff time.Time) (err error) {
	if !f.flushes.lastFailure.Load().isSince(cutoff) {
		return nil // This spares a healthy flush the visit of all chunks.
	}
	f.streams.eachChunk(func(p *memChunk) {
		if p.state != chunkIndexed && p.existedAt(cutoff) && p.failure.isSince(cutoff) {
			err = p.failure.err
		}
	})
	return err
}

// isSince reports whether there is a failure, and it happened at a time or later.
func (f *flushFailure) isSince(t time.Time) bool { return f != nil && !f.at.Before(t) }
