package engine

import (
	"cmp"
	"context"
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// stream is a stream of the Queryable without chunks that are not needed.
type stream struct {
	labels labels.Labels
	// chunks are ordered by their first timestamp.
	chunks []boundedChunk
}

// boundedChunk is a chunk and its bounds.
type boundedChunk struct {
	logql.LazyChunk
	first, last int64
}

// surrounds reports whether the chunk has entries before and behind a span: it may have none in between.
func (p *boundedChunk) surrounds(first, last int64) bool { return p.first < first && p.last > last }

// maskParts returns the parts of the skip index that the chunk's mask needs.
func maskParts(c logql.LazyChunk) skipindex.Parts {
	if m := c.Mask(); m != nil {
		return m.Parts()
	}
	return 0
}

// masked reports whether a mask, which may be nil, may hide entries of a block.
func masked(m logql.Mask, b *skipindex.Block) bool { return m != nil && m.Touches(b) }

// selectStreams selects streams from the Queryable and drops chunks that hold the same entries as another one or that
// keep rejects by their bounds.
func (q *query) selectStreams(ctx context.Context, matchers []*labels.Matcher, span model.Interval, keep func(first, last int64) bool) ([]*stream, error) {
	if slices.ContainsFunc(matchers, syntax.IsAllStreams) {
		// Loki's counts of the lines of other streams are no logs.
		matchers = append(slices.Clip(matchers), labels.MustNewMatcher(labels.MatchEqual, model.AggregatedMetricLabel, ""))
	}
	found, err := q.src.Select(ctx, logql.Selection{
		Matchers: matchers, Interval: span, ShardIndex: q.p.ShardIndex, ShardCount: q.p.ShardCount,
	})
	if err != nil {
		return nil, err
	}
	total := 0
	for i := range found {
		total += len(found[i].Chunks)
	}
	// Two allocations for all, since there may be very many streams of one chunk.
	streams, all, chunks := make([]*stream, 0, len(found)), make([]stream, len(found)), make([]boundedChunk, 0, total)
	for i := range found {
		begin := len(chunks)
		for _, p := range found[i].Chunks {
			if first, last := p.Bounds(); span.Overlaps(first, last) && keep(first, last) {
				chunks = append(chunks, boundedChunk{p, first, last})
			}
		}
		if len(chunks) > begin {
			all[i] = stream{labels: found[i].Labels, chunks: dropRepeats(chunks[begin:len(chunks):len(chunks)])}
			streams = append(streams, &all[i])
		}
	}
	q.acct.streams.Add(int64(len(streams)))
	return streams, nil
}

// dropRepeats orders the chunks and leaves one of each key.
func dropRepeats(chunks []boundedChunk) []boundedChunk {
	if apart(chunks) {
		return chunks
	}
	seen := make(map[string]bool, len(chunks))
	chunks = slices.DeleteFunc(chunks, func(p boundedChunk) bool {
		key := p.Key()
		repeat := key != "" && seen[key]
		seen[key] = true
		return repeat
	})
	slices.SortStableFunc(chunks, func(a, b boundedChunk) int { return cmp.Compare(a.first, b.first) })
	return chunks
}

// apart reports whether each chunk begins after the end of the one before it: then they are in order, and have no
// duplicates.
func apart(chunks []boundedChunk) bool {
	for i := 1; i < len(chunks); i++ {
		if chunks[i].first <= chunks[i-1].last {
			return false
		}
	}
	return true
}
