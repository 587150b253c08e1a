package engine

import (
	"cmp"
	"context"
	"math"
	"slices"
	"time"

	"logstore/pkg/format/chunk"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
	"logstore/pkg/logql/pipeline"
)

// pruner selects the blocks of a range aggregation that need not be read.
type pruner struct {
	// columns is set if blocks may be answered by their skip index, lengths if that must have the lengths of the lines.
	columns, lengths bool
	// fields are the parts with which blocks may be answered by columns of their lines.
	fields skipindex.Parts
	// filters are the zones of filters by which blocks may be ruled out.
	filters skipindex.Parts
	// bound is one of the buckets' bounds: the one that rounded timestamps answer worst.
	bound int64
	// first and last bound what the query wants.
	first, last int64
}

func newPruner(p *rangePlan, b *buckets) pruner {
	k := pruner{
		columns: p.additive && p.pipe.MetadataOnly(), lengths: p.pipe.ValueIsLength(), filters: p.pipe.Filters(),
	}
	k.first, k.last = b.span()
	k.bound = b.bounds[0]
	for _, bound := range b.bounds {
		if bound%int64(time.Millisecond) != 0 {
			k.bound = bound
			break
		}
		if bound%int64(time.Second) != 0 {
			k.bound = bound
		}
	}
	return k
}

// useful reports whether the block index of a chunk could spare reads.
func (k *pruner) useful(p *boundedChunk) bool {
	return k.columns || k.fields != 0 || k.filters != 0 || p.first < k.first || p.last > k.last
}

// parts returns the parts of a chunk's skip index that the query needs.
func (k *pruner) parts(p *boundedChunk) skipindex.Parts {
	if k.columns || p.surrounds(k.first, k.last) {
		return k.filters | skipindex.Columns
	}
	return k.filters
}

// fewBlocks says when reading blocks is cheaper than fetching the columns of their chunk: if it is one block in so many.
const fewBlocks = 16

// withFields returns the block index of a chunk with some parts, and also with the parts for columns of fields unless
// the predicates leave few of its blocks. get returns nil if there is no block index.
func withFields(parts, fields skipindex.Parts, predicates []skipindex.Predicate, get indexSource) (logql.BlockIndex, error) {
	if len(predicates) == 0 || fields == 0 {
		return get(parts | fields)
	}
	blockIndex, err := get(parts)
	if blockIndex == nil || err != nil {
		return nil, err
	}
	blocks, left := blockIndex.Blocks(), 0
	for i := range blocks {
		if blocks[i].MayContain(predicates) {
			left++
		}
	}
	if left*fewBlocks <= len(blocks) {
		return blockIndex, nil
	}
	return get(parts | fields)
}

// fetching returns the function with which withFields gets a block index that may not be in memory.
func fetching(ctx context.Context, p logql.LazyChunk) indexSource {
	return func(parts skipindex.Parts) (logql.BlockIndex, error) { return p.BlockIndex(ctx, parts|maskParts(p)) }
}

// fromMemory returns the function with which withFields gets a block index that is in memory.
func fromMemory(p logql.LazyChunk) indexSource {
	return func(parts skipindex.Parts) (logql.BlockIndex, error) {
		return p.CachedBlockIndex(parts | maskParts(p)), nil
	}
}

// exclude removes the chunks in which, by skip indexes in memory, no line can pass, and returns the streams that have
// others. In a search for something rare these are nearly all, so that little is left to open. It goes over the chunks
// in the order of the streams, which is mostly that of their skip indexes in memory: in any other order it takes
// several times as long.
func (q *query) exclude(ctx context.Context, streams []*stream, pipe *pipeline.Pipeline, first, last int64) ([]*stream, error) {
	left := streams[:0]
	for i, st := range streams {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		predicates := pipe.Predicates(st.labels)
		q.prefetch(streams, i, predicates)
		if pipe.Refuses(st.labels) {
			continue
		}
		st.chunks = slices.DeleteFunc(st.chunks, func(p boundedChunk) bool {
			return q.canSkip(&p, predicates, first, last)
		})
		if len(st.chunks) > 0 {
			left = append(left, st)
		}
	}
	return left, nil
}

// prefetch must be called for each stream in turn, before BlockStats or CanSkip of all its chunks.
func (q *query) prefetch(streams []*stream, i int, predicates []skipindex.Predicate) {
	if i%prefetchStreams != 0 || len(streams) < prefetchStreams {
		return
	}
	q.prefetching = q.prefetching[:0]
	for _, st := range streams[i:min(i+prefetchStreams, len(streams))] {
		for k := range st.chunks {
			q.prefetching = append(q.prefetching, st.chunks[k].LazyChunk)
		}
	}
	if w, ok := q.prefetching[0].(logql.LazyChunk); ok {
		w.Prefetch(q.prefetching, predicates)
	}
}

// prefetchStreams is how many streams' chunks are prefetched at once.
const prefetchStreams = 128

// canSkip reports whether, by its skip index in memory, no entry of a chunk meets the predicates, and counts the chunk
// then.
func (q *query) canSkip(p *boundedChunk, predicates []skipindex.Predicate, first, last int64) bool {
	x, ok := p.LazyChunk.(logql.LazyChunk)
	if !ok || len(predicates) == 0 && !p.surrounds(first, last) {
		return false
	}
	blocks, ok := x.CanSkip(predicates, first, last)
	if ok {
		q.acct.chunks.Add(1)
		q.acct.skipped.Add(int64(blocks))
	}
	return ok
}

// openChunk opens a chunk, or its block index, and returns the blocks that matter: ones that their skip index answers,
// and others, which are read. shared are the spans of time that the chunk may share with others of the stream.
func (s *scan) openChunk(ctx context.Context, st *stream, p boundedChunk, shared []closedSpan) ([]blockRead, error) {
	if o, ok := p.LazyChunk.(logql.LazyChunk); ok && s.skip.useful(&p) {
		selection, err := s.selectBlocks(st, &p, shared, fetching(ctx, o))
		if err != nil {
			return nil, err
		}
		if selection.index != nil {
			s.q.acct.skipped.Add(selection.skipped)
			return s.readBlocks(ctx, selection.index, selection.answered, selection.wanted)
		}
	}
	c, err := p.Open(ctx)
	if err != nil {
		return nil, err
	}
	spans := blockSpans(nil, c, s.buckets.touches)
	left := spans[:0]
	for _, a := range spans {
		if a.narrow(p.first, p.last) {
			left = append(left, a)
		}
	}
	return left, nil
}

// blockSpans appends the blocks that keep accepts.
func blockSpans(dst []blockRead, c *chunk.Chunk, keep func(first, last int64) bool) []blockRead {
	for i := range c.Blocks {
		b := &c.Blocks[i]
		if b.Entries > 0 && keep(b.MinTime, b.MaxTime) {
			dst = append(dst, blockRead{block: b, first: b.MinTime, last: b.MaxTime})
		}
	}
	return dst
}

// choose selects blocks by the parts that the block index has.
func (s *scan) choose(st *stream, mask logql.Mask, blockIndex logql.BlockIndex, predicates []skipindex.Predicate, shared []closedSpan) blockSelection {
	out := blockSelection{index: blockIndex}
	blocks := blockIndex.Blocks()
	for i := range blocks {
		b := &blocks[i]
		switch {
		case b.Entries == 0 || !s.buckets.touches(b.MinTime, b.MaxTime) || !b.Touches(s.skip.first, s.skip.last):
		case !b.MayContain(predicates):
			out.skipped++
		default:
			a := blockRead{first: b.MinTime, last: b.MaxTime, described: b, blockIndex: blockIndex, number: i}
			// Blocks that overlap are merged, for which they are read whatever their skip index has: it takes fewer
			// requests to do so here.
			if !masked(mask, b) && !touchesAny(shared, b.MinTime, b.MaxTime) && s.answers(st, &a) && !s.fields.readsLines(&a) {
				if out.answered == nil {
					out.answered = make([]blockRead, 0, len(blocks)-i)
				}
				out.answered = append(out.answered, a)
			} else {
				out.wanted = append(out.wanted, a)
			}
		}
	}
	return out
}

// readBlocks appends the wanted blocks, having read them.
func (s *scan) readBlocks(ctx context.Context, blockIndex logql.BlockIndex, out, wanted []blockRead) ([]blockRead, error) {
	if len(wanted) == 0 {
		return out, nil
	}
	numbers := make([]int, len(wanted))
	for k := range wanted {
		numbers[k] = wanted[k].number
	}
	c, err := blockIndex.Read(ctx, numbers)
	if err != nil {
		return nil, err
	}
	for k, a := range wanted {
		if b := &c.Blocks[k]; b.Entries > 0 && s.buckets.touches(b.MinTime, b.MaxTime) {
			a.block, a.first, a.last = b, b.MinTime, b.MaxTime
			out = append(out, a)
		}
	}
	return out, nil
}

// answers reports whether the skip index of a block suffices, with the columns of its lines where these are needed.
func (s *scan) answers(st *stream, a *blockRead) bool {
	b := a.described
	if !b.Unique || !s.skip.columns && s.skip.fields == 0 {
		return false
	}
	fixed := s.skip.columns && s.plan.fixed(st.labels, b.MetaBytes > 0)
	one := s.buckets.index(a.first) == s.buckets.index(a.last)
	if fixed && one {
		return true
	}
	if !one && !(b.HasTimes() && b.Clean(s.skip.bound)) || s.plan.timed && !b.Exact() || s.skip.lengths && !b.HasLengths() {
		return false
	}
	if s.skip.columns {
		return fixed || b.HasColumns(s.plan.pipe.WantsMetadata)
	}
	if b.MetaBytes > 0 && !b.HasColumns(s.plan.pipe.WantsMetadata) {
		return false
	}
	var ok bool
	a.columns, ok = s.fields.find(st, a)
	return ok
}

// entries is the number of entries in the block.
func (s *blockRead) entries() int {
	if s.block != nil {
		return s.block.Entries
	}
	return 1 // it is answered by its skip index, which takes little time
}

// closedSpan is a span of time, both ends inclusive.
type closedSpan struct{ first, last int64 }

// sharedSpans returns where chunks, which are ordered by their first timestamps, overlap by more than the millisecond
// to which their bounds are rounded: most likely they are replicas there and hold the same entries.
func sharedSpans(chunks []boundedChunk) (out []closedSpan) {
	const rounding = int64(time.Millisecond)
	end := int64(math.MinInt64)
	for _, p := range chunks {
		first, last := p.first+rounding, p.last-rounding
		if last < first {
			first, last = p.first, p.last
		}
		if first <= end {
			c := closedSpan{first, min(last, end)}
			if n := len(out); n > 0 && c.first <= out[n-1].last {
				out[n-1].last = max(out[n-1].last, c.last)
			} else {
				out = append(out, c)
			}
		}
		end = max(end, last)
	}
	return out
}

// touchesAny reports whether one of the spans, which are in order and apart, overlaps [first, last].
func touchesAny(spans []closedSpan, first, last int64) bool {
	i, _ := slices.BinarySearchFunc(spans, first, func(c closedSpan, first int64) int { return cmp.Compare(c.last, first) })
	return i < len(spans) && spans[i].first <= last
}
