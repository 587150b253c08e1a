package querier

import (
	"context"
	"slices"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/querier/fanout"
)

const (
	// stillInMemory is for how long a line is in the memory of the ingesters at least, by the default of
	// chunk_idle_period: of later lines memory knows also that there are none.
	stillInMemory = 30 * time.Minute
	// memoryTime bounds the request to the members.
	memoryTime = 5 * time.Second
)

// withMemory returns the context for all reads of a request. While the object store does not respond, they go on without
// it if the ingesters can answer, for the whole of the request: they have streams of a selector in the interval, or it
// is so recent that they would have them. What is only in the object store is never left out of an answer that has
// nothing else.
func (q *Querier) withMemory(ctx context.Context, ids []string, selectors [][]*labels.Matcher, span model.Interval) context.Context {
	return logql.WithMemoryAnswers(ctx, func() bool {
		if len(q.deps.Sources) < 2 {
			return false
		}
		if span.Start >= q.now().Add(-stillInMemory).UnixNano() {
			return true
		}
		memory := q.deps.Sources[0]
		if len(ids) > 1 {
			memory = fanout.Tenants(memory, ids)
		}
		ctx, cancel := context.WithTimeout(logql.WithFetchStats(fanout.WithoutSurvey(ctx), &logql.FetchStats{}), memoryTime)
		defer cancel()
		for _, matchers := range selectors {
			streams, err := memory.Select(ctx, logql.Selection{Matchers: matchers, Interval: span})
			if err == nil && slices.ContainsFunc(streams, func(s logql.Stream) bool { return slices.ContainsFunc(s.Chunks, touching(span)) }) {
				return true
			}
		}
		return false
	})
}

// touching returns a function that reports whether a chunk may have entries of an interval.
func touching(span model.Interval) func(logql.LazyChunk) bool {
	return func(p logql.LazyChunk) bool { return span.Overlaps(p.Bounds()) }
}

// readBy returns the selectors of a query, and the interval of all that it reads.
func readBy(req engine.Request) (selectors [][]*labels.Matcher, span model.Interval) {
	p := req.Common()
	before, ahead, _ := reach(p.Expr)
	syntax.Walk(p.Expr, func(e syntax.Expr) {
		if query, ok := e.(*syntax.LogQuery); ok {
			selectors = append(selectors, query.Matchers)
		}
	})
	start := p.Start
	if _, instant := timingOf(req); instant {
		start = p.End
	}
	return selectors, model.Interval{Start: start - int64(before), End: p.End + int64(ahead) + 1}
}
