package ingester

import (
	"context"
	"fmt"
	"time"

	"logstore/internal/background"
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
//	   |                  <-- runOfferer <---- flushQueue.offers <--- runWorker, if a peer may have more (offer.go)
//	   v
//	runWorker             several; stores the chunk object and its skip index in the bucket
//	   |
//	   | flusher.rows
//	   v
//	runIndexer            writes the index entries of many chunks at once, and announces them (covers.go)
//	   |
//	   v
//	indexed               logs the sequence numbers as flushed; the stream drops the chunk after chunk_retain_period

// The critical points for a crash during a flush.
var (
	pointSealed  = failpoint.New("ingester/sealed", "a chunk is encoded, but not yet uploaded")
	pointStored  = failpoint.New("ingester/stored", "a chunk is uploaded, but not yet indexed")
	pointIndexed = failpoint.New("ingester/indexed",
		"a chunk is indexed on disk, but not yet recorded as flushed in the WAL")
	pointMarked = failpoint.New("ingester/marked", "a chunk is recorded as flushed in the WAL, but is still in memory")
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

// flushBeforeStop flushes everything, up to a timeout. The rest stays in the log; without a log it is lost.
func (f *flusher) flushBeforeStop() error {
	timeout := f.cfg.ShutdownTimeout
	if f.transfer != nil {
		timeout = timeout * 2 / 3 // transferOut has the last third
	}
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	if f.answering != nil && f.logs.enabled() { // Without a log there is no alternative to the bucket.
		var done func()
		ctx, done = f.answering(ctx)
		defer done()
	}
	begin := time.Now()
	f.hurryAt.Store(new(begin.Add(timeout / 3)))
	if err := f.forceAndWait(ctx, begin); err != nil {
		left := f.flushes.outstanding.Load()
		if !f.logs.enabled() && f.transfer == nil {
			return fmt.Errorf("cannot flush everything before shutdown: there is no write-ahead log, so %d chunks "+
				"are lost: %w", left, err)
		}
		f.log.Warn("flush on shutdown incomplete, the rest stays in the WAL", "chunks", left, "err", err)
		return nil
	}
	f.log.Info("flush on shutdown finished", "duration", time.Since(begin))
	return nil
}

func (f *flusher) runWorker(ctx context.Context) {
	for {
		p, ok := f.flushes.ready.get()
		if !ok {
			return
		}
		if f.shouldOffer(p) {
			f.flushes.offers.put(p)
			continue
		}
		if !p.stored {
			if err := f.storeObject(ctx, p); err != nil {
				f.retry(ctx, p, "cannot store chunk, retrying", err)
				continue
			}
			p.stored = true
		}
		select {
		case f.rows <- p:
		case <-ctx.Done():
			return
		}
	}
}

// retry schedules the next attempt after a backoff.
func (f *flusher) retry(ctx context.Context, p *memChunk, what string, err error) {
	if ctx.Err() != nil {
		return
	}
	if diskbudget.IsFull(err) {
		f.logs.evacuateCaches() // The bucket may be a directory that shares a quota with the caches.
	}
	p.attempts++
	failure := &flushFailure{at: time.Now(), err: err}
	p.stream.mu.Lock()
	p.awaitsCover, p.failure = false, failure
	p.stream.mu.Unlock()
	f.metrics.flushFailures.Inc()
	f.flushes.lastFailure.Store(failure)
	pause := backoff.Delay(f.cfg.MinBackoff, f.cfg.MaxBackoff, p.attempts-1)
	f.log.Warn(what, "stream", p.stream.labels.String(), "tenant", p.stream.tenant.name, "attempt", p.attempts, "next", pause, "err", err)
	f.flushes.later(p, pause)
}

// runIndexer writes the index rows of stored chunks in batches.
func (f *flusher) runIndexer(ctx context.Context) {
	var batch []*memChunk
	for {
		clear(batch) // Flushed chunks would keep the files of their pages open.
		batch = batch[:0]
		select {
		case p := <-f.rows:
			batch = append(batch, p)
		case <-ctx.Done():
			return
		}
		batch = f.collect(ctx, batch)
		entries := make([]schema.IndexEntry, 0, len(batch))
		for _, p := range batch {
			for k := range p.rows {
				entries = append(entries, p.rows[k].entry)
			}
		}
		attempt, cancel := context.WithTimeout(ctx, f.cfg.FlushTimeout)
		err := f.store.PutIndex(attempt, entries)
		cancel()
		if err == nil {
			err = pointIndexed.Hit()
		}
		if err != nil {
			for _, p := range batch {
				f.retry(ctx, p, "cannot index chunk, retrying", err)
			}
			continue
		}
		f.announce(ctx, batch)
		f.indexed(batch)
	}
}

// collect waits briefly for more chunks.
func (f *flusher) collect(ctx context.Context, batch []*memChunk) []*memChunk {
	longest := time.Now().Add(rowsLongPause)
	pause := time.NewTimer(rowsPause)
	defer pause.Stop()
	for len(batch) < rowsBatch {
		select {
		case p := <-f.rows:
			batch = append(batch, p)
		case <-pause.C:
			if f.flushes.outstanding.Load() < int64(len(batch)+rowsMany) || !time.Now().Before(longest) {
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
func (f *flusher) indexed(batch []*memChunk) {
	f.logs.logFlushed(batch)
	_ = pointMarked.Hit() // it cannot fail any more
	now := monotime.Now()
	for _, p := range batch {
		s := p.stream
		s.mu.Lock()
		// The counts change under the lock, so that they are right when a wait for the chunk ends.
		f.metrics.flushed(p.reason)
		f.streams.unflushedChunks.Add(-1)
		f.flushes.outstanding.Add(-1)
		p.state, p.indexed = chunkIndexed, now
		p.position.flush()
		if !f.retains(p) {
			f.memory.unlinkLocked(s, p)
		}
		s.mu.Unlock()
	}
	if f.flushes.outstanding.Load() == 0 {
		background.Wake(f.logs.signal)
	}
}

// retains reports whether a chunk stays readable after its flush. A processed delete request hides lines only in
// chunks with the keys of rewritten objects, so a chunk that is not stored under its own key must go.
func (f *flusher) retains(p *memChunk) bool {
	if f.lifecycle.state() == Starting { // A replay waits for the memory, and there are no queries yet.
		return false
	}
	return f.cfg.ChunkRetain > 0 && !p.trimmed
}
