package ingester

import (
	"context"
	"time"

	"logstore/internal/monotime"
)

// Flush closes all chunks and returns; they are stored asynchronously. Failed chunks are retried at once. Chunks that
// wait for a promised cover go on waiting, unless the ingester is stopping.
func (i *Ingester) Flush() { i.flusher.force(time.Now()) }

// FlushWait is FlushBefore for all entries that were received before the call.
func (i *Ingester) FlushWait(ctx context.Context) error { return i.FlushBefore(ctx, time.Now()) }

// FlushBefore closes the chunks with entries that were received by a time, and waits until they are stored and indexed.
// It fails until the replay has finished, because the log has lines that are in no chunk yet.
func (i *Ingester) FlushBefore(ctx context.Context, cutoff time.Time) error {
	if err := i.Replayed(); err != nil {
		return err
	}
	if replayed := *i.replayed.Load(); replayed.After(cutoff) {
		cutoff = replayed // The chunks of the replay have entries of any age.
	}
	return i.flusher.forceAndWait(ctx, cutoff)
}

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
	return i.truncator.awaitDrain(ctx, request)
}

// FlushFailedSince returns the error of an unflushed chunk that existed at a time and has failed since, or nil.
func (i *Ingester) FlushFailedSince(since time.Time) error { return i.flusher.failedSince(since) }

// HasUnflushed reports whether there may be entries that are neither in the bucket nor transferred, including those
// of a log that was not replayed completely.
func (i *Ingester) HasUnflushed() bool {
	if i.replayed.Load() == nil {
		return true
	}
	for k := range stripeCount {
		if len(i.streams.unflushed(k)) > 0 {
			return true
		}
	}
	return false
}

// FlushedBefore returns a time before which the chunks of all pushes that have returned are flushed. It returns the
// zero time unless the ingester is running and the chunks of the replay are flushed, which have lines of any age.
func (i *Ingester) FlushedBefore() time.Time {
	opened := monotime.Now()
	for k := range stripeCount {
		for _, p := range i.streams.unflushed(k) {
			opened = min(opened, p.opened)
		}
	}
	oldest := monotime.Time(opened)
	if replayed := i.replayed.Load(); replayed == nil || !oldest.After(*replayed) || i.State() != Running {
		return time.Time{}
	}
	return oldest
}

// AddCovers handles the announcement of a peer (covers.go).
func (i *Ingester) AddCovers(stored []StoredChunk) { i.flusher.addCovers(stored) }

// AnswerOffer handles the offer of a peer (offer.go). It returns the indexes of the chunks for which it promises a
// cover.
func (i *Ingester) AnswerOffer(offer Offer) (promised []int) { return i.flusher.answerOffer(offer) }
