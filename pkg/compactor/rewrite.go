package compactor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"golang.org/x/sync/errgroup"

	"logstore/pkg/deletes"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/schema"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
)

// maxWaiting bounds the names of chunks that are held until they are worked on.
const maxWaiting = 16 << 10

// rewriteWorkers bounds the chunks, or groups of small chunks, that are fetched and in memory at a time. Of those,
// maxEncoders are uncompressed at a time, and maxDenseEncoders more for the best level, which takes much CPU time.
const rewriteWorkers, maxEncoders, maxDenseEncoders = 32, 4, 1

// rewriter rewrites chunks that delete requests concern, and merges small ones.
type rewriter struct {
	c       *Compactor
	p       *plan
	filters map[string][]*deletes.Filter
	labels  map[streamID]labels.Labels
	merge   bool
	// again is set if processed requests must be applied again to the chunks that were rewritten for them.
	again bool
	// encoders and denseEncoders hold a value for each worker that encodes.
	encoders, denseEncoders chan struct{}

	// touched are the chunks of which some entries may have to be removed.
	touched []touchedChunk
	// run are the chunks of the current stream, streams those before it that may have work.
	run     []schema.ChunkName
	stream  streamID
	streams []streamRun
	// waiting is the number of chunks in touched and streams.
	waiting int

	// mu guards the plan while workers add to it.
	mu sync.Mutex
}

type touchedChunk struct {
	id      streamID
	name    schema.ChunkName
	filters []*deletes.Filter
}

// streamRun is a stream with chunks that may be merged.
type streamRun struct {
	id     streamID
	chunks []schema.ChunkName
}

// chunk adds a chunk of the compaction group. It is called in the order of the rows.
func (r *rewriter) chunk(ctx context.Context, id streamID, name schema.ChunkName) error {
	if id != r.stream {
		r.endStream()
		r.stream = id
		if r.waiting > maxWaiting {
			if err := r.work(ctx); err != nil {
				return err
			}
		}
	}
	if touching := r.touching(id, name); len(touching) > 0 {
		first, last := name.Bounds()
		for _, f := range touching {
			if f.Covers(first, last) {
				r.p.removed[name.Key()] = reasonDelete
				return ctx.Err()
			}
		}
		r.touched = append(r.touched, touchedChunk{id, name, touching})
		r.waiting++
		return ctx.Err()
	}
	// A chunk over midnight has rows in two tables. It is not merged, so that each table can be compacted by itself.
	if r.merge && len(r.c.periods.DayRanges(name.From, name.Through)) == 1 {
		r.run = append(r.run, name)
	}
	return ctx.Err()
}

// touching returns the delete requests that concern a chunk.
func (r *rewriter) touching(id streamID, name schema.ChunkName) []*deletes.Filter {
	first, last := name.Bounds()
	var out []*deletes.Filter
	filters := r.filters[id.tenant]
	if r.again {
		filters = append(slices.Clip(filters), r.c.deps.Deletes.PastFilters(id.tenant, schema.ContentKey(name.ChunkRef))...)
	}
	for _, f := range filters {
		if f.Overlaps(first, last) && f.MatchStream(r.labels[id]) {
			out = append(out, f)
		}
	}
	return out
}

func (r *rewriter) endStream() {
	// The index may tell that a single chunk is too small to be compressed again.
	large := len(r.run) == 1 && r.c.cfg.recompresses() && (!r.run[0].Sized || r.run[0].KB >= 2*minRecompressed/1024)
	if len(r.run) > 1 || large {
		r.streams = append(r.streams, streamRun{r.stream, r.run})
		r.waiting += len(r.run)
		r.run = nil
	}
	r.run = r.run[:0]
}

// finish writes the new chunks.
func (r *rewriter) finish(ctx context.Context) error {
	r.endStream()
	if err := r.work(ctx); err != nil {
		return err
	}
	return r.c.deps.Chunks.SyncObjects(ctx)
}

// work writes the new chunks for those that were collected.
func (r *rewriter) work(ctx context.Context) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(rewriteWorkers)
	r.encoders, r.denseEncoders = make(chan struct{}, maxEncoders), make(chan struct{}, maxDenseEncoders)
	for _, t := range r.touched {
		if ctx.Err() != nil {
			break
		}
		group.Go(func() error { return r.rewrite(ctx, t) })
	}
	for _, s := range r.streams {
		if ctx.Err() != nil {
			break
		}
		group.Go(func() error { return r.mergeStream(ctx, s) })
	}
	r.touched, r.streams, r.waiting = nil, nil, 0
	return group.Wait()
}

// rewrite removes the entries of a chunk that match delete requests.
func (r *rewriter) rewrite(ctx context.Context, t touchedChunk) error {
	c, err := r.open(ctx, t.name)
	if c == nil {
		return err
	}
	release, err := r.encoder(ctx, false)
	if err != nil {
		return err
	}
	defer release()
	m := deletes.NewMatcher(t.filters, c.Labels)
	gone := 0
	b, err := chunk.Merge(chunk.MergeOptions{BlockSize: r.c.cfg.BlockSize, Keep: func(ts int64, line []byte, metadata []model.Pair) bool {
		match := m.Match(ts, line, metadata)
		if match {
			gone++
		}
		return !match
	}}, c)
	if err != nil {
		return fmt.Errorf("cannot rewrite chunk %s: %w", t.name.Key(), err)
	}
	if gone == 0 {
		return nil
	}
	r.c.metrics.linesDeleted.WithLabelValues(t.id.tenant).Add(float64(gone))
	if b.Entries() > 0 {
		opts := chunk.Options{Encoding: c.Encoding, Version4: c.Version >= chunk.Version4}
		if err := r.put(ctx, t.id, c, b, opts, release); err != nil {
			return err
		}
	}
	r.remove(t.name, reasonDelete)
	return nil
}

// open fetches a chunk. It returns nil without an error if the chunk is missing or damaged: this is logged, and stops
// neither the table nor the request, because no reader could use the chunk.
func (r *rewriter) open(ctx context.Context, name schema.ChunkName) (*chunk.Chunk, error) {
	c, err := r.c.deps.Chunks.OpenChunk(ctx, name)
	if errors.Is(err, objstore.ErrNotFound) || errors.Is(err, chunk.ErrCorrupt) || errors.Is(err, chunk.ErrForeign) {
		r.c.metrics.badChunks.Inc()
		r.c.logger.Error("cannot read chunk, keeping it", "table", r.p.o.name, "chunk", name.Key(), "err", err)
		return nil, nil
	}
	return c, err
}

// put stores a new chunk of a stream and adds its row. like is a chunk of the stream that it replaces. encoded is
// called before the upload.
func (r *rewriter) put(
	ctx context.Context, id streamID, like *chunk.Chunk, b *chunk.Builder, opts chunk.Options, encoded func(),
) error {
	n := b.Chunk()
	n.Tenant, n.Fingerprint, n.Labels = like.Tenant, like.Fingerprint, like.Labels
	opts.BlockSize = r.c.cfg.BlockSize
	object, ref, err := r.c.marshalChunk(n, opts)
	encoded()
	if err != nil {
		return fmt.Errorf("cannot write a new chunk for %s: %w", id.tenant, err)
	}
	if err := r.c.lock.checkHeld(); err != nil {
		return err
	}
	name := schema.ChunkName{ChunkRef: ref, Layout: r.c.periods.LayoutOf(ref.From)}
	r.p.o.mu.Lock()
	r.p.o.written = append(r.p.o.written, mark{id.series, name})
	r.p.o.mu.Unlock()
	if _, err := r.c.deps.Chunks.PutObject(ctx, ref, object); err != nil {
		return err
	}
	r.c.metrics.chunksWritten.Inc()
	r.c.metrics.bytesWritten.Add(float64(len(object)))
	if err := pointChunkWritten.Hit(); err != nil {
		return err
	}
	if written, err := chunk.OpenRef(object, ref); err == nil {
		name.KB, name.Entries = written.IndexSize()
		name.Sized = true
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, span := range r.c.periods.DayRanges(ref.From, ref.Through) {
		// The rows of another day are added when that day's table has its turn: its chunk is rewritten to the same
		// bytes.
		if span.Period == r.p.o.period && span.Day == r.p.o.day {
			var rows schema.RowBuffer
			r.p.o.p.AppendChunk(&rows, span, id.series, name)
			r.p.added = append(r.p.added, rows.Rows...)
			r.p.addedTo[id]++
		}
	}
	return nil
}

func (r *rewriter) remove(name schema.ChunkName, why reason) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.p.removed[name.Key()] = why
}

// mergeStream merges the small chunks of a stream, those of one fingerprint with each other. It compresses the
// others again.
func (r *rewriter) mergeStream(ctx context.Context, s streamRun) error {
	byFingerprint := map[uint64][]sizedChunk{}
	for _, name := range s.chunks {
		object, err := r.c.deps.Chunks.StatChunk(ctx, name)
		if errors.Is(err, objstore.ErrNotFound) {
			r.c.metrics.badChunks.Inc()
			r.c.logger.Error("indexed chunk missing in the bucket", "table", r.p.o.name, "chunk", name.Key())
			continue
		}
		if err != nil {
			return err
		}
		byFingerprint[name.Fingerprint] = append(byFingerprint[name.Fingerprint], sizedChunk{name, object.Size, object.ModTime})
	}
	for _, all := range byFingerprint {
		merged := map[schema.ChunkName]bool{}
		for _, group := range groupSmall(all, int64(r.c.cfg.ChunkTarget)) {
			for _, c := range group {
				merged[c.name] = true
			}
			if err := r.mergeGroup(ctx, s.id, group); err != nil {
				return err
			}
		}
		all = slices.DeleteFunc(all, func(c sizedChunk) bool { return merged[c.name] })
		if err := r.recompressAll(ctx, s.id, all); err != nil {
			return err
		}
	}
	return nil
}

type sizedChunk struct {
	name    schema.ChunkName
	size    int64
	written time.Time
}

// groupSmall returns the small ones of some chunks, by time, in groups of at least two that are about full together. No
// other chunk begins between those of a group: the new one would overlap it, and then counts must read the lines of
// both.
func groupSmall(all []sizedChunk, target int64) [][]sizedChunk {
	slices.SortFunc(all, func(a, b sizedChunk) int {
		return cmp.Or(cmp.Compare(a.name.From, b.name.From), cmp.Compare(a.name.Through, b.name.Through))
	})
	var out [][]sizedChunk
	var group []sizedChunk
	size := int64(0)
	flush := func() {
		if len(group) > 1 {
			out = append(out, group)
		}
		group, size = nil, 0
	}
	for _, s := range all {
		small := s.size < target/2
		if !small || size+s.size > target {
			flush()
		}
		if !small {
			continue
		}
		group = append(group, s)
		size += s.size
	}
	flush()
	return out
}

// mergeGroup merges several chunks into one.
func (r *rewriter) mergeGroup(ctx context.Context, id streamID, group []sizedChunk) error {
	var chunks []*chunk.Chunk
	var names []schema.ChunkName
	version4 := false
	for _, small := range group {
		c, err := r.open(ctx, small.name)
		if err != nil {
			return err
		}
		// A chunk without blocks has lost its lines. Its row and object are useless, but harmless.
		if c != nil && len(c.Blocks) > 0 && (len(chunks) == 0 || labels.Equal(c.Labels, chunks[0].Labels)) {
			chunks, names = append(chunks, c), append(names, small.name)
			version4 = version4 || c.Version >= chunk.Version4
		}
	}
	if len(chunks) < 2 {
		return nil
	}
	dense := worthDense(chunks...) && r.due(group...) && r.spend(group...)
	release, err := r.encoder(ctx, dense)
	if err != nil {
		return err
	}
	defer release()
	b, err := chunk.Merge(chunk.MergeOptions{BlockSize: r.c.cfg.BlockSize}, chunks...)
	if err != nil {
		return fmt.Errorf("cannot merge chunks of %s: %w", names[0].Key(), err)
	}
	opts := chunk.Options{Encoding: r.c.cfg.ChunkEncoding, Dense: dense, Version4: version4}
	if err := r.put(ctx, id, chunks[0], b, opts, release); err != nil {
		return err
	}
	for _, name := range names {
		r.remove(name, reasonMerge)
	}
	r.c.metrics.chunksMerged.Add(float64(len(names)))
	return nil
}
