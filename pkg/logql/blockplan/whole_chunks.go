package blockplan

import (
	"context"
	"math"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
)

// Excludes removes the chunks of a stream in which no entry can pass, by skip indexes in memory. It returns the other
// chunks, and the number of blocks that were ruled out. In a search for something rare, nearly no chunk is left.
func (p *Planner) Excludes(stream labels.Labels, chunks []Chunk) (left []Chunk, ruledOut int) {
	predicates := p.predicates(stream)
	if len(predicates) == 0 {
		// A text that is too short for Bloom filters still rules out lines in memory.
		predicates = p.textTest(stream).Predicates()
	}
	left = chunks[:0]
	byBounds := 0
	for i := range chunks {
		c := &chunks[i]
		if len(predicates) > 0 || p.surrounds(c) {
			if blocks, ok := c.CanSkip(predicates, p.needs.First, p.needs.Last); ok {
				ruledOut += blocks
				continue
			}
		}
		if blocks, ok := p.outOfBounds(stream, c); ok {
			ruledOut += blocks
			byBounds++
			continue
		}
		left = append(left, *c)
	}
	chunksSkippedByBounds.Taken(byBounds)
	chunksSkippedByFilters.Taken(len(chunks) - len(left) - byBounds)
	return left, ruledOut
}

// Total has the statistics of all entries of a chunk.
type Total struct {
	skipindex.Stats
	// Answers is set if the statistics answer the chunk.
	Answers bool
	// alone is set if the chunk shares no timestamp with another one.
	alone bool
	// after is the first timestamp of any later chunk.
	after int64
}

// CountsChunks reports whether Count can answer a chunk of the query.
func (p *Planner) CountsChunks() bool { return p.metadataOnly && p.needs.Pipeline.Trivial() }

// Count returns the totals of the sorted chunks of a stream, reusing dst. A total answers a chunk if all entries are of
// one series and in one bucket, and the chunk shares no timestamp with another one, so that there are no duplicates.
func (p *Planner) Count(dst []Total, stream labels.Labels, chunks []Chunk) []Total {
	dst = dst[:0]
	for i := range chunks {
		dst = append(dst, p.total(&chunks[i]))
	}
	after := int64(math.MaxInt64)
	for i := len(dst) - 1; i >= 0; i-- {
		dst[i].after = after
		after = min(after, dst[i].First)
	}

	before := int64(math.MinInt64) // the last timestamp of any earlier chunk
	for i := range dst {
		t := &dst[i]
		t.alone = (i == 0 || before < t.First) && t.Last < t.after
		before = max(before, t.Last)
		t.Answers = t.Answers && t.alone && p.needs.OneSeries(stream, t.MetaBytes > 0) && p.inOneBucket(t.First, t.Last)
	}
	return dst
}

// total returns what is known of a chunk without a fetch. Without statistics it has the bounds of the chunk.
func (p *Planner) total(c *Chunk) Total {
	t := Total{Stats: skipindex.Stats{First: c.First, Last: c.Last}}
	if c.Last-c.First > 2*rounding && !p.inOneBucket(c.First+rounding, c.Last-rounding) {
		return t
	}
	if sizes := c.Sizes(logql.BlockStats); sizes.Exact() {
		return Total{Stats: sizes.Stats, Answers: true}
	}
	if p.lengths {
		return t
	}
	// The index has the number of entries, but neither their lengths nor whether some have metadata.
	if sizes := c.Sizes(logql.EntryCount); sizes.Exact() {
		t.Blocks, t.Entries, t.MetaBytes, t.Answers = 1, sizes.Entries, 1, true
	}
	return t
}

// minSizedKB is the size from which on the rounding of an index to whole KiB is at most 3 % of a chunk.
const minSizedKB = 16

// Estimate says how a volume counts some chunks that hang together.
type Estimate struct {
	// Chunks is their number.
	Chunks int
	// ByIndex is set if their sizes are taken from the index, so that they need no plans.
	ByIndex bool
	// First is the plan of the first chunk, if its block index was loaded for the decision.
	First Plan
}

// Estimate returns how many of the sorted chunks of a stream hang together, from the first on, and whether a volume
// takes their sizes from the index without opening them. It does not if one of them is unknown to the index, such as
// what is in memory, or if some were merged to another, which lies beside them for a while. Other chunks of the same
// time are counted each, as Loki does.
//
// The index is only an estimate for a chunk that is small, or that reaches beyond one bucket. Such a chunk is left to
// its skip index. If it has none, as the chunks of a Loki, the estimate is taken, because reading all these chunks
// would take too long. But a chunk whose size was rounded to 0 is read.
func (p *Planner) Estimate(ctx context.Context, stream labels.Labels, chunks []Chunk) (Estimate, error) {
	e := Estimate{Chunks: entangled(chunks)}
	if chunks = chunks[:e.Chunks]; merged(chunks) {
		return e, nil
	}
	for i := range chunks {
		c := &chunks[i]
		sizes := c.Sizes(logql.IndexSize)
		if !sizes.Known() || sizes.Bytes == 0 {
			return e, nil
		}
		inside := c.First >= p.needs.First && c.Last <= p.needs.Last
		if sizes.Bytes >= minSizedKB<<10 && inside && p.inOneBucket(c.First, c.Last) {
			continue
		}

		plan, err := p.Plan(ctx, stream, c, nil)
		if i == 0 {
			e.First = plan
		}
		if plan.Index != nil || err != nil {
			return e, err
		}
	}
	e.ByIndex = true
	return e, nil
}

// entangled returns how many sorted chunks may have the same entries as others of them, from the first on. One that
// begins in the millisecond in which the one before it ends follows it: an index knows no shorter time, and so it is
// with busy streams.
func entangled(chunks []Chunk) int {
	start, end := chunks[0].First, chunks[0].Last
	for n := 1; n < len(chunks); n++ {
		first, last := chunks[n].First, chunks[n].Last
		follows := first > start && last > end && end-first < rounding
		if first > end || follows {
			return n
		}
		if last > end {
			start, end = first, last
		}
	}
	return len(chunks)
}

// merged reports whether the longest of the chunks covers several others.
func merged(chunks []Chunk) bool {
	if len(chunks) < 3 {
		return false
	}
	longest := &chunks[0]
	for i := range chunks {
		if c := &chunks[i]; c.Last-c.First > longest.Last-longest.First {
			longest = c
		}
	}
	covered := -1 // itself
	for i := range chunks {
		if c := &chunks[i]; c.First >= longest.First && c.Last <= longest.Last {
			covered++
		}
	}
	return covered > 1
}
