package ingester

import (
	"context"
	"time"

	"logstore/internal/backoff"
	"logstore/internal/diskbudget"
	"logstore/internal/failpoint"
	"logstore/internal/monotime"
	"logstore/pkg/format/schema"
)

// The flush pipeline: queues on the arrows, functions between them. Functions named run... are goroutines.
//
//	closeChunkLocked      called by pushes, runFlushLoop, runMemory, walTruncator, Flush
//	   |
//	   | sealer.jobs      blocks to compress; an open chunk has its full blocks here as well
//	   v
//	sealer.run            several; the one that seals the last block of a closed chunk passes the chunk on
//	   |
//	   | flushQueue.ready <-- timers <-------- flushQueue.waiting <-- failed chunks (retry), secondary replicas (delaysFlush)
//	   |                  <-- runOfferer <---- flushQueue.offers <--- runFlusher, if a peer may have more (offer.go)
//	   v
//	runFlusher            several; stores the chunk object and its skip index in the bucket
//	   |
//	   | Ingester.rows
//	   v
//	runIndexer            writes the index entries of many chunks at once, and announces them (covers.go)
//	   |
//	   v
//	indexed               logs the sequence numbers as flushed; the stream drops the chunk after chunk_retain_period

// The critical points for a crash during a flush.
var (
	pointSealed  = failpoint.New("ingester/sealed", "a chunk is closed and encoded, nothing of it is in the bucket")
	pointStored  = failpoint.New("ingester/stored", "a chunk's object is in the bucket, its index rows are not written")
	pointIndexed = failpoint.New("ingester/indexed", "a chunk's index rows are on the disk, the log does not know that it is flushed")
	pointMarked  = failpoint.New("ingester/marked", "the log knows that a chunk is flushed, its lines are still in memory")
)

// flushReason is the reason why a chunk was closed, with the label values of Loki's metrics.
type flushReason string

const (
	reasonFull   flushReason = "full"
	reasonIdle   flushReason = "idle"
	reasonAge    flushReason = "max_age"
	reasonSynced flushReason = "synced"
	reasonForced flushReason = "forced"
	reasonMemory flushReason = "memory"
	reasonWAL    flushReason = "wal"
	reasonLate   flushReason = "late"
	reasonPeer   flushReason = "peer"
)

// The index rows of chunks are written in batches: each call waits for the disk, and a row among thousands costs a
// tenth of one among a few.
const (
	// rowsBatch is the maximum number of chunks in a batch.
	rowsBatch = 8 << 10
	// rowsPause is the time that a batch waits for more chunks, and rowsLongPause the limit while rowsMany more are
	// being flushed.
	rowsPause     = 20 * time.Millisecond
	rowsLongPause = 500 * time.Millisecond
	rowsMany      = 256
)

// Flush closes all chunks and returns; they are stored asynchronously. Failed chunks are retried at once. Chunks that
// wait for a promised cover go on waiting, unless the ingester is stopping.
func (i *Ingester) Flush() {
	i.streams.eachChunk(func(p *memChunk) {
		if p.state == chunkOpen {
			i.sealer.closeChunkLocked(p, reasonForced)
		}
		if !p.awaitsCover || i.State() != Running {
			i.flushes.hurry(p)
		}
	})
}

// FlushWait closes all chunks and waits until every closed chunk is stored and indexed. It fails until the replay has
// finished, because the log has lines that are in no chunk yet.
func (i *Ingester) FlushWait(ctx context.Context) error {
	if err := i.Replayed(); err != nil {
		return err
	}
	i.Flush()
	for i.flushes.outstanding.Load() > 0 {
		if backoff.Sleep(ctx, 5*time.Millisecond) != nil {
			return context.Cause(ctx)
		}
	}
	return nil
}

// FlushFailedSince returns the error of the last attempt to flush a chunk that has failed after a time, or nil.
func (i *Ingester) FlushFailedSince(since time.Time) error {
	if last := i.flushes.lastFailure.Load(); last != nil && !last.at.Before(since) {
		return last.err
	}
	return nil
}

func (i *Ingester) runFlusher(ctx context.Context) {
	for {
		p, ok := i.flushes.ready.get()
		if !ok {
			return
		}
		if i.shouldOffer(p) {
			i.flushes.offers.put(p)
			continue
		}
		if !p.stored {
			if err := i.storeObject(ctx, p); err != nil {
				i.retry(ctx, p, "cannot store chunk, retrying", err)
				continue
			}
			p.stored = true
		}
		select {
		case i.rows <- p:
		case <-ctx.Done():
			return
		}
	}
}

// retry schedules the next attempt after a backoff.
func (i *Ingester) retry(ctx context.Context, p *memChunk, what string, err error) {
	if ctx.Err() != nil {
		return
	}
	if diskbudget.IsFull(err) {
		i.logs.evacuateCaches() // The bucket may be a directory that shares a quota with the caches.
	}
	p.attempts++
	p.stream.mu.Lock()
	p.awaitsCover = false
	p.stream.mu.Unlock()
	i.metrics.flushFailures.Inc()
	i.flushes.lastFailure.Store(&flushFailure{at: time.Now(), err: err})
	pause := backoff.Delay(i.cfg.MinBackoff, i.cfg.MaxBackoff, p.attempts-1)
	i.log.Warn(what, "stream", p.stream.labels.String(), "tenant", p.stream.tenant.name, "attempt", p.attempts, "next", pause, "err", err)
	i.flushes.later(p, pause)
}

// runIndexer writes the index rows of stored chunks in batches.
func (i *Ingester) runIndexer(ctx context.Context) {
	var batch []*memChunk
	for {
		clear(batch) // Flushed chunks would keep the files of their pages open.
		batch = batch[:0]
		select {
		case p := <-i.rows:
			batch = append(batch, p)
		case <-ctx.Done():
			return
		}
		batch = i.collect(ctx, batch)
		entries := make([]schema.IndexEntry, 0, len(batch))
		for _, p := range batch {
			for k := range p.rows {
				entries = append(entries, p.rows[k].entry)
			}
		}
		attempt, cancel := context.WithTimeout(ctx, i.cfg.FlushTimeout)
		err := i.store.PutIndex(attempt, entries)
		cancel()
		if err == nil {
			err = pointIndexed.Hit()
		}
		if err != nil {
			for _, p := range batch {
				i.retry(ctx, p, "cannot index chunk, retrying", err)
			}
			continue
		}
		i.announce(ctx, batch)
		i.indexed(batch)
	}
}

// collect waits briefly for more chunks.
func (i *Ingester) collect(ctx context.Context, batch []*memChunk) []*memChunk {
	longest := time.Now().Add(rowsLongPause)
	pause := time.NewTimer(rowsPause)
	defer pause.Stop()
	for len(batch) < rowsBatch {
		select {
		case p := <-i.rows:
			batch = append(batch, p)
		case <-pause.C:
			if i.flushes.outstanding.Load() < int64(len(batch)+rowsMany) || !time.Now().Before(longest) {
				return batch
			}
			pause.Reset(rowsPause)
		case <-ctx.Done():
			return batch
		}
	}
	return batch
}

// indexed marks chunks as flushed, first in the log, and removes them from their streams after the retain period.
func (i *Ingester) indexed(batch []*memChunk) {
	i.logs.logFlushed(batch)
	_ = pointMarked.Hit() // it cannot fail any more
	now := monotime.Now()
	for _, p := range batch {
		s := p.stream
		s.mu.Lock()
		p.state, p.indexed = chunkIndexed, now
		// Its entries are in the bucket, so it needs no segments of the logs any more.
		p.segment, p.unlogged, p.checkpoint, p.fresh = 0, 0, 0, nil
		if !i.retains(p) {
			i.memory.unlinkLocked(s, p)
		}
		s.mu.Unlock()
		i.metrics.flushed(p.reason)
	}
	i.streams.unflushedChunks.Add(-int64(len(batch)))
	if i.flushes.outstanding.Add(-int64(len(batch))) == 0 {
		notify(i.logs.signal)
	}
}

// retains reports whether a chunk stays readable after its flush. A processed delete request hides lines only in
// chunks with the keys of rewritten objects, so a chunk that is not stored under its own key must go.
func (i *Ingester) retains(p *memChunk) bool {
	if i.State() == Starting { // A replay waits for the memory, and there are no queries yet.
		return false
	}
	return i.cfg.ChunkRetain > 0 && !p.trimmed
}
