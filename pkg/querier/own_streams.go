package querier

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"

	"logstore/pkg/logql"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model/warn"
)

// A search such as service:web also finds a field of that name in the lines of other services. Skip indexes rule out
// most of those lines, but not plain text that has the same words, nor lines without a skip index. So large services
// could make every search of a small service exceed a limit. Such a search runs once more, over the streams of its
// service alone, and the answer says so. The limits thus still bound what a query reads.

// exceededCostLimit returns the name of the limit on reading that an error reports, or "".
func exceededCostLimit(err error) string {
	switch {
	case errors.Is(err, engine.ErrMaxBytesRead):
		return "the limit on bytes read"
	case errors.Is(err, engine.ErrMaxChunks):
		return "max_chunks_per_query"
	case errors.Is(err, engine.ErrCardinality):
		return "cardinality_limit"
	case errors.Is(err, engine.ErrMaxMemory):
		return "the memory limit"
	}
	return ""
}

// namesService reports whether a search in an expression requires a service.
func namesService(expr syntax.Expr) (found bool) {
	syntax.Walk(expr, func(e syntax.Expr) {
		if query, ok := e.(*syntax.LogQuery); ok {
			found = found || syntax.ServiceSelectors(query.Stages) != nil
		}
	})
	return found
}

// evaluateOwnStreams evaluates a query that a limit has refused, without the streams of other services. It returns the
// refusal if no stream has the service.
func (r *request) evaluateOwnStreams(req engine.Request, refusal error) (engine.Result, error) {
	own := &ownStreams{Queryable: r.src}
	// Neither other members nor the keys of the cache know of the restriction.
	r.src, r.spread, r.noCache = own, nil, true
	res, err := r.evaluate(req)
	if err == nil && !own.found.Load() {
		return engine.Result{Stats: res.Stats}, refusal
	}
	if err == nil {
		res.Warnings = append(res.Warnings, warn.LinesMissing.Text("only the service's own streams were "+
			"searched, because looking for its name in the fields of other services exceeds %s",
			exceededCostLimit(refusal)))
	}
	return res, err
}

// ownStreams is a Queryable in which a search that requires a service selects only the streams of that service.
type ownStreams struct {
	logql.Queryable
	// found is set once such a search has selected a stream.
	found atomic.Bool
}

// Select implements logql.Queryable.
func (o *ownStreams) Select(ctx context.Context, sel logql.Selection) ([]logql.Stream, error) {
	selectors := syntax.ServiceSelectors(sel.Stages)
	if selectors == nil {
		return o.Queryable.Select(ctx, sel)
	}
	var all []logql.Stream
	for _, matchers := range selectors {
		narrow := sel
		narrow.Matchers = slices.Concat(sel.Matchers, matchers)
		streams, err := o.Queryable.Select(ctx, narrow)
		if err != nil {
			return nil, err
		}
		all = append(all, streams...)
	}
	if len(all) > 0 {
		o.found.Store(true)
	}
	return all, nil
}
