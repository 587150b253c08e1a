package querier

import (
	"context"
	"time"

	"logstore/pkg/limits"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
)

type internalKey struct{}

// internalQueries marks a context whose queries the store writes.
type internalQueries struct {
	// text and pipeline are the user's log query from which they are derived, if that query has stages.
	text     string
	pipeline *syntax.LogQuery
	// ofPipes is set for the queries of BeginPipes.
	ofPipes bool
	// ofDeletion is set for the queries of WithDeletionQueries.
	ofDeletion bool
}

// WithInternalQueries returns a context for the queries that the store writes for itself to answer a request, such as
// the counts and samples behind patterns. subject is the query or search that the user has given, or empty.
//
// This file alone decides which limits bind internal queries. A user cannot rewrite an internal query and does not get
// its result, so the limits on the form of LogQL and on the size of results do not apply. All other limits do: label
// policies, retention, lookback, and the limits of cost.
//
// The selector of the subject is treated like that of a request for series. A subject with a pipeline is the user's own
// LogQL, and blocked_queries applies to it.
func WithInternalQueries(ctx context.Context, subject string) context.Context {
	internal, _ := ctx.Value(internalKey{}).(internalQueries)
	if query, err := syntax.ParseLog(subject); err == nil && len(query.Stages) > 0 {
		internal = internalQueries{text: subject, pipeline: query}
	}
	return context.WithValue(ctx, internalKey{}, internal)
}

// WithDeletionQueries returns a context for the internal queries about a delete request. Like the request, they are not
// bound by max_query_length.
func WithDeletionQueries(ctx context.Context) context.Context {
	return context.WithValue(ctx, internalKey{}, internalQueries{ofDeletion: true})
}

// BeginPipes returns a context for the queries that the pipes of a search stand for, and the most lines that the result
// may have, or 0. It fails if the limits would refuse to list the lines of the search.
//
// These are internal queries, because a ranking needs all groups. But the user has written them, so the limits on
// text and selectors apply to each of them.
func (q *Querier) BeginPipes(ctx context.Context, lines engine.Query) (_ context.Context, maxLines int, _ error) {
	ids, err := q.tenantIDs(ctx)
	if err != nil {
		return nil, 0, err
	}
	lim := q.strictest(ids)
	ctx = context.WithValue(ctx, internalKey{}, internalQueries{ofPipes: true})
	_, err = q.prepare(ctx, ids, lim, engine.LogRequest{Query: lines}, true)
	return ctx, lim.MaxEntriesLimitPerQuery, err
}

// limitsOf returns the limits that bind a query of the tenants. leastLength is engine.Query.LeastLength.
func (q *Querier) limitsOf(ctx context.Context, ids []string, leastLength time.Duration) *limits.Limits {
	lim := q.strictest(ids)
	internal, ok := ctx.Value(internalKey{}).(internalQueries)
	if !ok {
		return lim
	}

	lifted := *lim
	if internal.ofDeletion {
		lifted.MaxQueryLength = 0
	} else if lim.MaxQueryLength > 0 {
		lifted.MaxQueryLength = max(lim.MaxQueryLength, leastLength)
	}
	lifted.MaxQueryRange = internalRange(&lifted)
	lifted.MaxEntriesLimitPerQuery = 0
	lifted.MaxQuerySeries = 0
	lifted.VolumeMaxSeries = 0
	return &lifted
}

// internalRange returns the limit of the range vectors of internal queries. Such a vector covers the whole time range
// of its request, rounded outwards. So max_query_length takes the place of max_query_range, and bounds the cost.
func internalRange(lim *limits.Limits) time.Duration {
	const rounding = time.Minute
	boundByLookback := lim.MaxQueryLookback > 0 && lim.MaxQueryLookback <= lim.MaxQueryLength
	if lim.MaxQueryRange == 0 || lim.MaxQueryLength == 0 || boundByLookback {
		return 0
	}
	return max(lim.MaxQueryRange, lim.MaxQueryLength+rounding)
}

// checkWording applies the limits on text and selectors to the LogQL that the user has written.
func (q *Querier) checkWording(ctx context.Context, text string, expr syntax.Expr, ids []string) error {
	internal, ok := ctx.Value(internalKey{}).(internalQueries)
	switch {
	case !ok || internal.ofPipes:
		return q.checkPolicy(ctx, text, expr, ids)
	case internal.pipeline != nil:
		return q.checkBlocked(ctx, internal.text, internal.pipeline, ids)
	}
	return nil
}
