package ingester

import (
	"context"
	"maps"
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/membudget"
	"logstore/internal/trace"
	"logstore/pkg/logql"
	"logstore/pkg/model/tenant"
)

var _ logql.Queryable = (*Ingester)(nil)

// OnLookup makes each lookup of streams call fn, which may add warnings to the answer. It must be called before Run.
func (i *Ingester) OnLookup(fn func(context.Context, logql.Selection)) { i.onLookup = fn }

// find returns the selected streams of the context's tenant, for any time.
func (i *Ingester) find(ctx context.Context, sel logql.Selection) ([]*stream, error) {
	if i.State() == Starting {
		return nil, i.Ready()
	}
	if i.onLookup != nil {
		i.onLookup(ctx, sel)
	}
	id, err := tenant.ID(ctx)
	if err != nil {
		return nil, err
	}
	t := i.streams.tenant(id)
	if t == nil {
		return nil, ctx.Err()
	}
	found := t.index.find(sel.Matchers)
	if sel.ShardCount > 0 {
		found = slices.DeleteFunc(found, func(s *stream) bool { return s.wholeHash()%sel.ShardCount != sel.ShardIndex })
	}
	if sel.Share != nil {
		found = slices.DeleteFunc(found, func(s *stream) bool { return !sel.Share.Has(s.wholeHash()) })
	}
	return found, ctx.Err()
}

// selectedStreamBytes is about what a stream takes in the result of Select, with the one chunk that most have.
const selectedStreamBytes = 200

// viewsAtOnce is how many views Select allocates together once the expected ones are used up.
const viewsAtOnce = 32

// Select returns the streams with entries in memory, in closed and open chunks.
func (i *Ingester) Select(ctx context.Context, sel logql.Selection) ([]logql.Stream, error) {
	ctx, span := trace.Start(ctx, "ingester select")
	found, err := i.find(ctx, sel)
	span.Int("logstore.streams", int64(len(found)))
	span.End(err)
	if err != nil {
		return nil, err
	}
	if err := membudget.Lease(ctx, int64(len(found))*selectedStreamBytes); err != nil {
		return nil, err
	}
	// Few allocations for all, since there may be very many streams of one chunk. But a replica lacks few of them.
	expected := len(found)
	if sel.Held != nil {
		expected = 0
	}
	out := make([]logql.Stream, 0, expected)
	views, chunks := make([]chunkView, 0, expected), make([]logql.LazyChunk, 0, expected)
	shared := &viewSelection{
		wanted:    sel.Interval,
		oneOfMany: len(found) >= i.manyStreams,
		blockSize: i.cfg.BlockSize,
		describer: i.describer,
	}
	if sel.WholeBlocks {
		shared.wanted = allTime
	}
	for _, s := range found {
		// Chunks point to the earlier views, so a copy of these would be garbage.
		if views = views[len(views):]; cap(views) == 0 {
			views = make([]chunkView, 0, min(len(found), viewsAtOnce))
		}
		if views = appendViews(views, s, &sel); len(views) == 0 {
			continue
		}
		begin := len(chunks)
		for k := range views {
			views[k].selection = shared
			chunks = append(chunks, &views[k])
		}
		out = append(out, logql.Stream{Labels: s.whole(), Chunks: slices.Clip(chunks[begin:])})
	}
	if slices.ContainsFunc(found, (*stream).isShard) {
		out = mergeShards(out)
	}
	return out, nil
}

// mergeShards merges the shards of each stream.
func mergeShards(streams []logql.Stream) []logql.Stream {
	at := make(map[string]int, len(streams))
	out := streams[:0]
	for _, s := range streams {
		key := string(s.Labels.Bytes(nil))
		if k, ok := at[key]; ok {
			out[k].Chunks = append(out[k].Chunks, s.Chunks...)
			continue
		}
		at[key] = len(out)
		out = append(out, s)
	}
	return out
}

// appendViews appends the chunks that may have entries in the interval.
func appendViews(out []chunkView, s *stream, sel *logql.Selection) []chunkView {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.chunksLocked(func(p *memChunk) {
		if !sel.Interval.Overlaps(p.first, p.last) {
			return
		}
		// A chunk with a key stays, because it hides its copy in the bucket from the caller's union of sources.
		digest := p.digestLocked(sel.Interval)
		if sel.Held != nil && p.key == "" && sel.Held(digest) {
			return
		}
		out = append(out, chunkView{
			p:      p,
			key:    p.key,
			first:  p.first,
			last:   p.last,
			size:   p.size,
			digest: digest,
		})
	})
	return out
}

// overlaps reports whether the stream may have entries in the interval in memory.
func (s *stream) overlaps(sel logql.Selection) (found bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.chunksLocked(func(p *memChunk) { found = found || sel.Interval.Overlaps(p.first, p.last) })
	return found
}

// LabelNames returns the label names of the matching streams.
func (i *Ingester) LabelNames(ctx context.Context, sel logql.Selection) ([]string, error) {
	found, err := i.find(ctx, sel)
	if err != nil {
		return nil, err
	}
	names := map[string]struct{}{}
	for _, s := range found {
		if s.overlaps(sel) {
			s.whole().Range(func(l labels.Label) { names[l.Name] = struct{}{} })
		}
	}
	return slices.Sorted(maps.Keys(names)), nil
}

// LabelValues returns the values that the matching streams have under a name.
func (i *Ingester) LabelValues(ctx context.Context, name string, sel logql.Selection) ([]string, error) {
	found, err := i.find(ctx, sel)
	if err != nil {
		return nil, err
	}
	if sel.WholeDays {
		sel.Interval = sel.Days()
	}
	values := map[string]struct{}{}
	for _, s := range found {
		v := s.value(name)
		if _, known := values[v]; v != "" && !known && s.overlaps(sel) {
			values[v] = struct{}{}
		}
	}
	return slices.Sorted(maps.Keys(values)), nil
}

// Series returns the label sets of the matching streams.
func (i *Ingester) Series(ctx context.Context, sel logql.Selection) ([]labels.Labels, error) {
	found, err := i.find(ctx, sel)
	if err != nil {
		return nil, err
	}
	out := make([]labels.Labels, 0, len(found))
	for _, s := range found {
		if s.overlaps(sel) {
			out = append(out, s.whole())
		}
	}
	if slices.ContainsFunc(found, (*stream).isShard) {
		slices.SortFunc(out, labels.Compare)
		out = slices.CompactFunc(out, labels.Equal)
	}
	return out, nil
}
