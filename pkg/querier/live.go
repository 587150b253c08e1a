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
	// Expr keeps the lines of several tenants apart.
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
	if len(ids) > 1 {
		if expr, err = keepTenant(expr); err != nil {
			return LiveQuery{}, err
		}
	}
	return LiveQuery{
		Tenants: ids,
		Expr:    expr,
		Levels:  q.levelsOf(ids, asksForLevels(ctx, expr, categorize)),
		Limits:  q.strictest(ids),
	}, nil
}

// OldestVisible returns the timestamp before which max_query_lookback hides lines at a time.
func (l LiveQuery) OldestVisible(now time.Time) int64 { return oldestVisible(l.Limits, now) }
