package ingester

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/membudget"
	"logstore/internal/trace"
	"logstore/pkg/format/chunk"
	"logstore/pkg/logql"
	"logstore/pkg/model/tenant"
)

var _ logql.Queryable = (*Ingester)(nil)

// chunkView is a lazy chunk of a query.
type chunkView struct {
	logql.Unindexed
	i           *Ingester
	p           *memChunk
	key         string
	first, last int64
	size        int
}

// Key is the content key of the chunk's object, empty until it is encoded.
func (v *chunkView) Key() string { return v.key }

// Bounds returns the time range of the entries at the time of Select.
func (v *chunkView) Bounds() (first, last int64) { return v.first, v.last }

// Size returns the approximate size of the entries in bytes.
func (v *chunkView) Size() int { return v.size }

// Open returns a snapshot of the chunk. Blocks are not copied; the lines of a small chunk are.
func (v *chunkView) Open(ctx context.Context) (*chunk.Chunk, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	c, err := v.i.assemble(v.p, nil)
	return c.Chunk, err
}

// find returns the selected streams of the context's tenant, for any time.
func (i *Ingester) find(ctx context.Context, sel logql.Selection) ([]*stream, error) {
	if i.State() == Starting {
		return nil, i.Ready()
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
	// Streams of one stripe are in the same pages.
	slices.SortFunc(found, func(a, b *stream) int {
		return cmp.Or(cmp.Compare(a.hash%stripeCount, b.hash%stripeCount), cmp.Compare(a.hash, b.hash))
	})
	return found, ctx.Err()
}

// selectedStreamBytes is about what a stream takes in the result of Select, with the one chunk that most have.
const selectedStreamBytes = 160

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
	out := make([]logql.Stream, 0, len(found))
	for _, s := range found {
		if chunks := i.views(s, sel); len(chunks) > 0 {
			out = append(out, logql.Stream{Labels: s.whole(), Chunks: chunks})
		}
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

// views returns the chunks that may have entries in the interval.
func (i *Ingester) views(s *stream, sel logql.Selection) []logql.LazyChunk {
	s.mu.Lock()
	defer s.mu.Unlock()
	var out []logql.LazyChunk
	s.chunksLocked(func(p *memChunk) {
		if sel.Interval.Overlaps(p.first, p.last) {
			out = append(out, &chunkView{i: i, p: p, key: p.key, first: p.first, last: p.last, size: p.size})
		}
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
