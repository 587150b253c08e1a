package querier

import (
	"context"
	"errors"
	"fmt"

	"golang.org/x/sync/semaphore"

	"logstore/internal/membudget"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
)

// inTurn runs a whole request, and runs it again after a wait if other requests hold the memory that it needs.
//
// Only the member that a client has asked waits. A part that it sends to another member fails there if memory stays
// short, and runs elsewhere (execShard): two members whose queries waited for each other's memory would deadlock.
func (q *Querier) inTurn(ctx context.Context, run *runningQuery, fn func(context.Context) error) error {
	err := membudget.InTurn(ctx, func(n int) {
		q.registry.wait(run, n)
		q.countWait(n)
	}, fn)
	return explainWait(ctx, err)
}

// TakeMatchers takes the memory of the regular expressions that the parser will compile for a request
// (syntax.MatcherBytes). It waits for room, at most for query_timeout. The caller calls done after the request's last
// query.
func (q *Querier) TakeMatchers(ctx context.Context, bytes int64) (done func(), err error) {
	if bytes == 0 {
		return func() {}, nil
	}
	lim := q.deps.Limits.For("") // Formatting a query needs no tenant.
	if ids, err := q.tenantIDs(ctx); err == nil {
		lim = q.strictest(ids)
	}
	ctx, cancel := timed(ctx, lim)
	defer cancel()
	done, err = membudget.TakeLasting(ctx, bytes, q.countWait)
	return done, explainWait(ctx, err)
}

// countWait is told by membudget that a wait begins or ends.
func (q *Querier) countWait(change int) {
	if change > 0 {
		q.metrics.memoryWaits.Inc()
	}
}

// boundLocalRuns returns the bound on the query's concurrent runs in this process, or nil for none. Each run needs the
// memory of the regular expressions, so a query that one process answers might else be too large for a cluster.
func (r *request) boundLocalRuns() *semaphore.Weighted {
	if r.spread == nil || r.query.SmallRegexps {
		return nil
	}
	bytes := syntax.RegexpCost(r.query.Expr).Bytes(max(1, r.engine.MaxParallelism))
	if bytes == 0 {
		return nil
	}
	return semaphore.NewWeighted(max(1, r.engine.Memory.Limit()/2/bytes))
}

// explainWait names the remedy if a request has timed out while it waited for memory.
func explainWait(ctx context.Context, err error) error {
	if errors.Is(err, membudget.ErrWaited) && errors.Is(context.Cause(ctx), ErrTimeout) {
		return fmt.Errorf("%w (limit query_timeout): %w; run fewer large queries at a time, "+
			"or give the process more memory", ErrQueued, membudget.ErrWaited)
	}
	return err
}

// selectionTooLarge turns the error of a source that a run's memory cannot hold into an error of the query, which
// names the remedy and is not tried on other members.
func selectionTooLarge(err error, memory *membudget.Account) error {
	if !errors.Is(err, membudget.ErrTooLarge) {
		return err
	}
	return fmt.Errorf("%w (limit: %d bytes): it selects too many streams and chunks; use a more specific stream "+
		"selector or a shorter time range, or give the process more memory", engine.ErrMaxMemory, memory.Limit())
}
