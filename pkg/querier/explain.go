package querier

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"sync"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/blockplan"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/objstore"
)

// Explanation describes how a query was answered.
type Explanation struct {
	Parts []ExplainedPart `json:"parts"`
	// CachedResults is how many results of earlier queries were used, of how many that were looked for.
	CachedResults   int64 `json:"cached_results"`
	RequestedCached int64 `json:"requested_cached_results"`
	// BytesFetched is how many compressed bytes of chunks came from the bucket, and BytesFromCache from the cache of chunks.
	BytesFetched   int64 `json:"bytes_fetched"`
	BytesFromCache int64 `json:"bytes_from_cache"`
	// BucketRequests and BucketBytes count all that the members asked of the bucket: index, skip indexes and chunks.
	BucketRequests int64 `json:"bucket_requests"`
	BucketBytes    int64 `json:"bucket_bytes"`
}

// countTraffic returns a context that counts its requests to the bucket, and a function that adds them to statistics.
func countTraffic(ctx context.Context) (_ context.Context, add func(*engine.Stats)) {
	traffic := &objstore.Traffic{}
	return objstore.WithTraffic(ctx, traffic), func(s *engine.Stats) {
		s.BucketRequests += traffic.Requests.Load()
		s.BucketBytes += traffic.Bytes.Load()
	}
}

// ExplainedPart is a selector of a query with the stages behind it.
type ExplainedPart struct {
	Query   string         `json:"query"`
	Streams int64          `json:"streams"`
	Chunks  int64          `json:"chunks"`
	Blocks  ExplainedBlock `json:"blocks"`
	// Reasons says why lines were needed, the most frequent reason first.
	Reasons []ExplainedReason `json:"reasons,omitempty"`
	// BytesRead and LinesRead are what was decompressed and searched.
	BytesRead int64 `json:"bytes_read"`
	LinesRead int64 `json:"lines_read"`
	// Advice is what would make the part faster.
	Advice []string `json:"advice,omitempty"`
}

// ExplainedBlock counts blocks by what answered them.
type ExplainedBlock struct {
	// Index: the statistics of their chunk were enough. RuledOut: by the skip index, no line can match.
	Index    int64 `json:"index"`
	RuledOut int64 `json:"ruled_out"`
	// SkipIndex and Columns: their timestamps and metadata were, or the fields that earlier queries had parsed.
	SkipIndex int64 `json:"skip_index"`
	Columns   int64 `json:"columns"`
	// Vocabulary: the skip index says which of their lines have the words of the line filters.
	Vocabulary int64 `json:"vocabulary"`
	// Lines: they were decompressed.
	Lines int64 `json:"lines"`
}

// ExplainedReason counts the blocks that were decompressed for one reason.
type ExplainedReason struct {
	// Reason is a stable name, and Text completes the sentence "These blocks were read because".
	Reason string `json:"reason"`
	Text   string `json:"text"`
	Blocks int64  `json:"blocks"`
}

// explainReasons returns the reasons of the planner that applied to some block of a part.
func explainReasons(p *engine.PartStats) (reasons []ExplainedReason) {
	for r := blockplan.NoReason + 1; r < blockplan.Reasons; r++ {
		if n := p.Reasons[r]; n > 0 {
			reasons = append(reasons, ExplainedReason{Reason: r.String(), Text: r.Text(), Blocks: n})
		}
	}
	slices.SortStableFunc(reasons, func(a, b ExplainedReason) int { return cmp.Compare(b.Blocks, a.Blocks) })
	return reasons
}

// Explain describes how the parts of a query were answered, in their order in the query. If a line filter may be the
// cost of a part, it calls run once to look at the skip indexes.
func Explain(req engine.Request, s *engine.Stats, run func(engine.Request) (engine.Result, error)) Explanation {
	expr := req.Common().Expr
	check := sync.OnceValue(func() engine.ColumnCheck {
		step, instant := timingOf(req)
		// The answer stands without this advice.
		res, _ := run(engine.ColumnCheckRequest{Query: req.Common(), Step: step, Instant: instant})
		found, _ := res.Value.(engine.ColumnCheck)
		return found
	})

	e := Explanation{
		Parts: []ExplainedPart{}, CachedResults: s.Results.Found, RequestedCached: s.Results.Requested,
		BytesFetched: s.Chunks.BytesFromBucket, BytesFromCache: s.Chunks.BytesFromCache,
		BucketRequests: s.BucketRequests, BucketBytes: s.BucketBytes,
	}
	var seen []uint64
	add := func(q *syntax.LogQuery, metric bool) {
		id := engine.PartOf(q)
		if slices.Contains(seen, id) {
			return
		}
		seen = append(seen, id)
		part := ExplainedPart{Query: q.String()}
		if i := slices.IndexFunc(s.Parts, func(p engine.PartStats) bool { return p.Part == id }); i >= 0 {
			p := &s.Parts[i]
			part.Streams, part.Chunks, part.BytesRead, part.LinesRead = p.Streams, p.Chunks, p.Bytes, p.Lines
			part.Blocks = ExplainedBlock{
				Index:      p.Counted,
				RuledOut:   p.Skipped,
				SkipIndex:  p.Described,
				Columns:    p.Columnar - p.ByVocabulary,
				Vocabulary: p.ByVocabulary,
				Lines:      p.Read,
			}
			part.Reasons = explainReasons(p)
			part.Advice = advise(q, p)
			if metric && p.Read > 0 && (p.Read >= p.Skipped || p.Bytes >= fewBytes) && engine.FiltersLinesAndParses(q) {
				part.Advice = append(adviseFieldFilter(check(), id), part.Advice...)
			}
		}
		e.Parts = append(e.Parts, part)
	}
	if q, ok := expr.(*syntax.LogQuery); ok {
		add(q, false)
		return e
	}
	syntax.Walk(expr, func(e syntax.Expr) {
		if agg, ok := e.(*syntax.RangeAggregation); ok {
			add(agg.Query, true)
		}
	})
	return e
}

const (
	// fewBytes is how much a part may read without anything to say about it.
	fewBytes = 4 << 20
	// manyStreams is how many streams a selector may match before a narrower one is proposed.
	manyStreams = 1000
)

// advise returns what would make a part read less.
func advise(q *syntax.LogQuery, p *engine.PartStats) (advice []string) {
	if p.Streams >= manyStreams && !onlyExact(q.Matchers) {
		advice = append(advice, fmt.Sprintf("The selector matches %d streams. Add label matchers to narrow it.",
			p.Streams))
	}
	if p.Bytes < fewBytes {
		return advice
	}
	filters := slices.ContainsFunc(q.Stages, func(st syntax.Stage) bool {
		f, ok := st.(*syntax.LineFilter)
		return ok && !f.Op.Negated()
	})
	if !filters && p.Skipped == 0 {
		advice = append(advice, "No line filter lets the query skip blocks. If all relevant lines contain the same "+
			`text, add a filter before the other stages: |= "text".`)
	}
	switch {
	case p.Reasons[blockplan.ColumnMissing] > 0:
		advice = append(advice,
			"Repeating this query can be faster: once two queries have read a block, "+
				"the fields that they use are cached as columns.")
	case p.Reasons[blockplan.Shape] > 0 && slices.ContainsFunc(q.Stages, syntax.Parses):
		advice = append(advice, "Columns cannot answer this part, because all parsed labels are kept, a stage "+
			"rewrites the line, or drop, keep or label_format comes before a parser. Group by the labels that you "+
			"need: sum by (status) (rate(...)), or avg_over_time(...) by (status).")
	}
	return advice
}

// adviseFieldFilter suggests a filter on a field if columns would answer a part without its line filters.
func adviseFieldFilter(check engine.ColumnCheck, part uint64) []string {
	field, ok := check[part]
	if !ok {
		return nil
	}

	filter := `| field="value", if that field has few values`
	if field.Whole {
		filter = fmt.Sprintf("| %s=%q", field.Label, field.Text)
	} else if field.Label != "" {
		filter = fmt.Sprintf("| %s=~%q", field.Label, ".*"+regexp.QuoteMeta(field.Text)+".*")
	}
	return []string{"The line filter makes this part decompress its lines, although columns would answer the rest. " +
		"If you mean the text of one field, replace the line filter with a filter on that field after " +
		"the parser: " + filter + "."}
}

// onlyExact reports whether a selector has no matcher that could be narrower.
func onlyExact(matchers []*labels.Matcher) bool {
	return !slices.ContainsFunc(matchers, func(m *labels.Matcher) bool { return m.Type != labels.MatchEqual })
}
