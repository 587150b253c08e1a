package ingester

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"logstore/pkg/format/schema"
)

// flusher takes closed chunks to the store (flush.go), and closes those that are old or idle (flush_loop.go). It agrees
// with the other replicas on who stores which entries (covers.go, offer.go). At a shutdown it gives the peers what it
// could not store (transfer.go). It has no lock of its own: a chunk belongs to one of its goroutines at a time.
type flusher struct {
	cfg *Config
	// These are the fields of Deps with the same names. The last three may be nil.
	periods   schema.Periods
	store     ChunkStore
	keys      KeyCheck
	transfer  Transfer
	answering func(context.Context) (context.Context, func())

	lifecycle *lifecycle
	streams   *streamMap
	memory    *memoryAccount
	peers     *peers
	bounds    *chunkBounds
	describer *describer
	sealer    *sealer
	logs      *logs
	metrics   *metrics
	log       *slog.Logger

	// secondaryRank is the OfferedChunk.Rank of the streams whose first replica is another member. It is random.
	secondaryRank uint32
	// flushes has the chunks that the sealer has closed.
	flushes *flushQueue
	// rows takes the stored chunks to runIndexer.
	rows chan *memChunk
	// computing has a value for each worker that compresses or describes entries: see compute.
	computing chan struct{}
	// hurryAt is set during the flush of a shutdown. From that time on, chunks are stored as they are.
	hurryAt atomic.Pointer[time.Time]
	// purge is set until the chunks of a replay with a purge are flushed.
	purge atomic.Pointer[Purge]
}

// run runs the flush pipeline. It returns after ctx has ended and stop was called.
func (f *flusher) run(ctx context.Context) {
	var wg sync.WaitGroup
	for range f.cfg.ConcurrentFlushes {
		wg.Go(func() { f.runWorker(ctx) })
	}
	wg.Go(func() { f.runOfferer(ctx) })
	wg.Go(func() { f.runIndexer(ctx) })
	wg.Wait()
}

// stop wakes the goroutines that wait for chunks, and makes them return.
func (f *flusher) stop() { f.flushes.close() }
