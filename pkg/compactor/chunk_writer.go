package compactor

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"logstore/pkg/compactor/leader"
	"logstore/pkg/deletes"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/schema"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
)

// rewriteWorkers bounds the chunks, or groups of small chunks, that are fetched and in memory at a time. Of those,
// maxEncoders are uncompressed at a time, and maxDenseEncoders more for the best level, which takes much CPU time.
const rewriteWorkers, maxEncoders, maxDenseEncoders = 32, 4, 1

// writerDeps holds the dependencies of all chunk writers. It is immutable, so MergeFor may use it during a pass.
type writerDeps struct {
	cfg     *Config
	periods schema.Periods
	chunks  Chunks
	// requests may be nil.
	requests *deletes.Store
	logger   *slog.Logger
	metrics  *metrics
	now      func() time.Time
	lost     *lostChunks
}

// newDue returns the due time of deletion marks that are written now.
func (d *writerDeps) newDue() time.Time { return d.now().Add(d.cfg.chunkDelay()) }

// chunkWriter reads the chunks of a table, and writes the chunks that replace them. It is safe for concurrent use.
type chunkWriter struct {
	deps  *writerDeps
	table string
	// bucket has the index of the table.
	bucket objstore.Bucket
	// term is that of the pass. A helper has none, and relies on the guard of its context.
	term *leader.Term
	// workers holds a value for each running worker, encoders and denseEncoders for each one that encodes.
	workers       chan struct{}
	encoders      chan struct{}
	denseEncoders chan struct{}

	// filling holds a value while batch is used, and storing while a batch is stored.
	filling chan struct{}
	storing chan struct{}
	batch   chunkBatch
	// marksKeys are the keys of the marks of all stored batches.
	marksKeys []string

	unread unreadChunks
	// warnOnce logs the first chunk that merges leave out for good. A lifecycle rule archives whole days.
	warnOnce sync.Once
}

func newChunkWriter(deps *writerDeps, table string, b objstore.Bucket, term *leader.Term) *chunkWriter {
	return &chunkWriter{
		deps:          deps,
		table:         table,
		bucket:        b,
		term:          term,
		workers:       make(chan struct{}, rewriteWorkers),
		encoders:      make(chan struct{}, maxEncoders),
		denseEncoders: make(chan struct{}, maxDenseEncoders),
		filling:       make(chan struct{}, 1),
		storing:       make(chan struct{}, 1),
	}
}

// occupy waits for a free slot. release may be called more than once.
func occupy(ctx context.Context, slots chan struct{}) (release func(), err error) {
	select {
	case slots <- struct{}{}:
		return sync.OnceFunc(func() { <-slots }), nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// each calls fn with the indexes below n, each on a worker. It returns the first error, which cancels the other calls.
func (w *chunkWriter) each(ctx context.Context, n int, fn func(ctx context.Context, i int) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var running sync.WaitGroup
	for i := 0; i < n && ctx.Err() == nil; i++ {
		release, err := occupy(ctx, w.workers)
		if err != nil {
			break
		}
		running.Go(func() {
			defer release()
			if err := fn(ctx, i); err != nil {
				cancel(err)
			}
		})
	}
	running.Wait()
	return context.Cause(ctx)
}

// encoder waits until a worker may decompress and encode chunks.
func (w *chunkWriter) encoder(ctx context.Context, dense bool) (release func(), err error) {
	if dense {
		return occupy(ctx, w.denseEncoders)
	}
	return occupy(ctx, w.encoders)
}

// open fetches a chunk. It returns nil without an error if the chunk is missing or damaged: this is logged, and stops
// neither the table nor the request.
func (w *chunkWriter) open(ctx context.Context, name schema.ChunkName) (*chunk.Chunk, error) {
	c, err := w.deps.chunks.OpenChunk(ctx, name)
	if isLost(err) {
		w.deps.metrics.badChunks.Inc()
		w.deps.logger.Error("cannot read chunk, keeping it", "table", w.table, "chunk", name.Key(), "err", err)
		return nil, nil
	}
	return c, w.unread.tolerate(ctx, err)
}

// isLost reports whether the error of OpenChunk means that the chunk is missing or damaged.
func isLost(err error) bool {
	return errors.Is(err, objstore.ErrNotFound) || errors.Is(err, chunk.ErrCorrupt) || errors.Is(err, chunk.ErrForeign)
}

// encode returns the object and the name of a new chunk. like is the first of the chunks that it replaces.
func (w *chunkWriter) encode(
	like *chunk.Chunk, b *chunk.Builder, opts chunk.Options,
) ([]byte, schema.ChunkName, error) {
	opts.BlockSize = w.deps.cfg.BlockSize
	object, ref, err := chunk.MarshalAvoiding(b.Replacing(like), opts, w.isKeyTaken)
	if err != nil {
		return nil, schema.ChunkName{}, fmt.Errorf("cannot write a new chunk for %s: %w", like.Tenant, err)
	}
	name := schema.ChunkName{ChunkRef: ref, Layout: w.deps.periods.LayoutOf(ref.From)}
	if written, err := chunk.OpenRef(object, ref); err == nil {
		name.KB, name.Entries = written.IndexSize()
		name.Sized = true
	}
	return object, name, nil
}

// isKeyTaken reports whether a key is that of a condemned chunk, or of one in which a delete request hides lines.
func (w *chunkWriter) isKeyTaken(ref model.ChunkRef) bool {
	key := schema.ContentKey(ref)
	rewritten := w.deps.requests != nil && w.deps.requests.WasRewritten(ref.Tenant, key)
	return rewritten || (w.term != nil && w.term.Condemned(key))
}
