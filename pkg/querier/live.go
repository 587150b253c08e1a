package querier

import (
	"context"
	"time"

	"logstore/pkg/limits"
	"logstore/pkg/logql/pipeline"
	"logstore/pkg/logql/syntax"
)

// LiveQuery is a query over pushed lines, which the caller evaluates itself. It has what makes these lines look like
// those that Query returns.
type LiveQuery struct {
	Tenants []string
	// Expr is rewritten as that of any other query.
	Expr   syntax.Expr
	Levels pipeline.Levels
	// Limits are the strictest limits of the tenants.
	Limits *limits.Limits
}

// PrepareLive returns the LiveQuery of an expression for the tenants of the context. categorize is that of an
// engine.LogRequest.
func (q *Querier) PrepareLive(ctx context.Context, expr syntax.Expr, categorize bool) (LiveQuery, error) {
	ids, err := q.tenantIDs(ctx)
	if err != nil {
		return LiveQuery{}, err
	}
	if err := syntax.RefuseFound(expr); err != nil {
		return LiveQuery{}, err
	}
	lim := q.strictest(ids)
	if expr, err = rewrite(expr, ids, lim); err != nil {
		return LiveQuery{}, err
	}
	return LiveQuery{
		Tenants: ids,
		Expr:    expr,
		Levels:  q.levelsOf(ids, asksForLevels(ctx, expr, categorize)),
		Limits:  lim,
	}, nil
}

// OldestVisible returns the timestamp before which max_query_lookback hides lines at a time.
func (l LiveQuery) OldestVisible(now time.Time) int64 { return oldestVisible(l.Limits, now) }
