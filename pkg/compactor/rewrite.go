package compactor

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/compactor/marks"
	"logstore/pkg/deletes"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/schema"
	"logstore/pkg/model"
)

// maxWaiting bounds the names of chunks that are held until they are worked on.
const maxWaiting = 16 << 10

// rewriter rewrites chunks that delete requests concern, and queues the others for merging.
type rewriter struct {
	*chunkWriter
	merges  *mergeQueue
	p       *plan
	filters map[string][]*deletes.Filter
	labels  map[streamID]labels.Labels
	merge   bool
	// again is set if processed requests must be applied again to the chunks that were rewritten for them.
	again bool

	// touched are the chunks of which some entries may have to be removed.
	touched []touchedChunk
	// run are the chunks of the current stream that may be merged.
	run    []schema.ChunkName
	stream streamID
	// lone are chunks of one tenant whose sizes are yet to be looked up.
	lone []loneChunk

	// mu guards the plan while workers add to it.
	mu sync.Mutex
}

type touchedChunk struct {
	id      streamID
	name    schema.ChunkName
	filters []*deletes.Filter
}

// chunk adds a chunk of the compaction group. It is called in the order of the rows.
func (r *rewriter) chunk(ctx context.Context, id streamID, name schema.ChunkName) error {
	if id != r.stream {
		if err := r.endStream(ctx); err != nil {
			return err
		}
		r.stream = id
		if len(r.touched) > maxWaiting {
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
		return ctx.Err()
	}
	// A chunk over midnight has rows in two tables. It is not merged, so that each table can be compacted by itself.
	if r.merge && len(r.deps.periods.DayRanges(name.From, name.Through)) == 1 {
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
		filters = append(slices.Clip(filters), r.deps.requests.PastFilters(id.tenant, schema.ContentKey(name.ChunkRef))...)
	}
	for _, f := range filters {
		if f.Overlaps(first, last) && f.MatchStream(r.labels[id]) {
			out = append(out, f)
		}
	}
	return out
}

// endStream queues the chunks of the current stream for merging, if they may have work.
func (r *rewriter) endStream(ctx context.Context) error {
	run := r.run
	r.run = r.run[:0]
	if len(run) == 1 {
		return r.addLone(ctx, loneChunk{id: r.stream, name: run[0]})
	}
	if len(run) > 1 {
		return r.merges.add(r.p, r.stream, run)
	}
	return nil
}

// finish ends the last stream, and rewrites the remaining chunks.
func (r *rewriter) finish(ctx context.Context) error {
	if err := r.endStream(ctx); err != nil {
		return err
	}
	if err := r.queueLone(ctx); err != nil {
		return err
	}
	return r.work(ctx)
}

// work rewrites the chunks that were collected.
func (r *rewriter) work(ctx context.Context) error {
	touched := r.touched
	r.touched = nil
	return r.each(ctx, len(touched), func(ctx context.Context, i int) error { return r.rewrite(ctx, touched[i]) })
}

// rewrite removes the entries of a chunk that match delete requests.
func (r *rewriter) rewrite(ctx context.Context, t touchedChunk) error {
	rest, err := r.replace(ctx, rewriteRequest{name: t.name, filters: t.filters, indexed: &t.id})
	// A request that is applied again cannot wait: its lines would come back with the new files.
	if err != nil && !r.again {
		return r.unread.postpone(err, t.filters...)
	}
	if rest == nil || err != nil {
		return err
	}
	r.deps.metrics.linesDeleted.WithLabelValues(t.id.tenant).Add(float64(rest.gone))

	r.mu.Lock()
	defer r.mu.Unlock()
	if !rest.empty {
		r.p.addChunk(t.id, rest.Name)
	}
	r.p.removed[t.name.Key()] = reasonDelete
	return nil
}

// rewriteRequest asks for a chunk without the entries that delete requests match.
type rewriteRequest struct {
	name    schema.ChunkName
	filters []*deletes.Filter
	// indexed is the chunk's stream in the index, which all filters select. If it is nil, the chunk's labels decide.
	indexed *streamID
	// newKey has the chunk written again even if no entry matches.
	newKey bool
}

// substitute is what takes the place of a chunk.
type substitute struct {
	marks.Mark
	// gone counts the removed entries. empty is set if no entry is left, so that there is no new chunk.
	gone  int
	empty bool
}

// replace writes a chunk again. It returns nil if the chunk stays as it is.
func (w *chunkWriter) replace(ctx context.Context, r rewriteRequest) (*substitute, error) {
	c, err := w.open(ctx, r.name)
	if c == nil {
		if err == nil {
			w.deps.lost.add(r.name.ChunkRef)
		}
		return nil, err
	}
	s := &substitute{}
	if r.indexed != nil {
		s.Series = r.indexed.series
	} else {
		s.Series = schema.SeriesIDOf(c.Labels)
		r.filters = slices.DeleteFunc(r.filters, func(f *deletes.Filter) bool { return !f.MatchStream(c.Labels) })
	}

	release, err := w.encoder(ctx, false)
	if err != nil {
		return nil, err
	}
	defer release()
	rest, gone, err := w.without(c, r.filters)
	if err != nil {
		return nil, fmt.Errorf("cannot rewrite chunk %s: %w", r.name.Key(), err)
	}
	if gone == 0 && !r.newKey {
		return nil, nil
	}
	if s.gone, s.empty = gone, rest.Entries() == 0; s.empty {
		return s, nil
	}

	var object []byte
	object, s.Name, err = w.encode(c, rest, chunk.Options{Encoding: c.Encoding, Version4: c.Version >= chunk.Version4})
	if release(); err != nil {
		return nil, err
	}
	return s, w.put(ctx, s.Mark, object)
}

// without returns the entries of a chunk that no filter matches, and the number of the others. The filters must select
// the chunk's stream.
func (w *chunkWriter) without(c *chunk.Chunk, filters []*deletes.Filter) (rest *chunk.Builder, gone int, err error) {
	m := deletes.NewMatcher(filters, c.Labels)
	keep := func(ts int64, line []byte, metadata []model.Pair) bool {
		match := m.Match(ts, line, metadata)
		if match {
			gone++
		}
		return !match
	}
	rest, err = chunk.Merge(chunk.MergeOptions{BlockSize: w.deps.cfg.BlockSize, Keep: keep}, c)
	return rest, gone, err
}
