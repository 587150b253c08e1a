package querier

import (
	"context"
	"errors"
	"fmt"

	"logstore/internal/membudget"
	"logstore/pkg/logql/engine"
)

// inTurn runs a whole request, and runs it again after a wait if other requests hold the memory that it needs.
//
// Only the member that a client has asked waits. A part that it sends to another member fails there if memory stays
// short, and runs elsewhere (execShard): two members whose queries waited for each other's memory would deadlock.
func (q *Querier) inTurn(ctx context.Context, run *runningQuery, fn func(context.Context) error) error {
	err := membudget.InTurn(ctx, func(n int) {
		q.registry.wait(run, n)
		if n > 0 {
			q.metrics.memoryWaits.Inc()
		}
	}, fn)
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
