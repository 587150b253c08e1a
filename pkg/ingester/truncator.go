package ingester

import (
	"context"
	"log/slog"
	"runtime"
	"time"

	"logstore/internal/backoff"
)

// walTruncator keeps the logs short. It removes the segments that no chunk needs. If old segments are still needed, it
// moves their entries into checkpoints and pages (checkpoint.go), or has their chunks flushed (drain.go).
type walTruncator struct {
	cfg     *Config
	streams *streamMap
	memory  *memoryAccount
	sealer  *sealer
	spiller *spiller
	logs    *logs
	metrics *metrics
	log     *slog.Logger

	// requests takes the calls of awaitDrain to run, and stopped is closed when run has returned.
	requests chan drainRequest
	stopped  chan struct{}

	// The other fields belong to the goroutine of run.
	drain drain
	// pagesFrom is the oldest segment of the log of checkpoints when the pages were last released.
	pagesFrom uint64
}

// run removes unneeded segments, and writes checkpoints of what old segments are still needed for.
func (t *walTruncator) run(ctx context.Context) {
	defer close(t.stopped)
	ticker := time.NewTicker(t.cfg.CheckpointPeriod)
	defer ticker.Stop()
	for {
		t.continueDrain(ctx)
		begin := time.Now()
		t.truncate()
		// A truncation visits all chunks. With very many streams, one for each new segment takes a tenth of the CPU
		// time.
		pause := min(20*time.Since(begin), time.Second)
		t.releasePages()
		t.endDrain()
		if size := t.logs.data.Size(); size > t.cfg.WALSize {
			t.checkpoint(ctx, t.logs.cutoff(size))
			t.truncate()
		} else if backoff.Sleep(ctx, pause) != nil {
			return
		}
		select {
		case <-ticker.C:
		case <-t.logs.signal:
		case r := <-t.requests:
			t.beginRequestedDrain(r)
		case <-ctx.Done():
			return
		}
	}
}

// truncate is the WAL truncation: it removes the segments that neither chunks nor pushes in flight need.
func (t *walTruncator) truncate() {
	if t.streams.unflushedChunks.Load() == 0 && t.logs.inflight.idle() {
		// Everything is flushed, so that the current segments can be removed, too.
		t.logs.cutAll()
	}
	// The order matters: a push that is not in flight any more is in a chunk, or began in this segment or later.
	// The same applies to checkpoints and pages that are being written.
	data, parts := t.logs.lowestInFlight()
	t.streams.eachChunk(func(p *memChunk) {
		data = lowest(data, p.position.oldestData())
		parts = lowest(parts, p.position.oldestCheckpoint())
	})
	t.logs.truncateBefore(data, parts)
}

// releasePages drops the references to removed segments of the log of checkpoints. Their files keep their blocks until
// the garbage collector closes them, for which a drain does not wait.
func (t *walTruncator) releasePages() {
	oldest := t.logs.checkpoints.Oldest()
	if oldest == t.pagesFrom {
		return
	}
	t.pagesFrom = oldest
	hasPages := t.spiller.releaseFileBefore(oldest)
	if hasPages && t.logs.draining.Load() {
		runtime.GC()
	}
}
