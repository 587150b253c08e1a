package querier

import (
	"context"
	"errors"
	"time"

	"logstore/internal/backoff"
	"logstore/internal/membudget"
	"logstore/pkg/cluster/completeness"
	"logstore/pkg/logql/engine"
	"logstore/pkg/objstore"
	"logstore/pkg/querier/schedule"
)

// retry calls fn, and retries it after temporary errors, at most MaxRetries times.
func (q *Querier) retry(ctx context.Context, fn func() error) error {
	pauses := backoff.Backoff{Min: 50 * time.Millisecond, Max: 2 * time.Second}
	for attempt := 0; ; attempt++ {
		err := fn()
		if errors.Is(err, membudget.ErrFull) && membudget.Repeatable(ctx) {
			return err // The request waits for memory when it holds none (inTurn).
		}
		if err == nil || ctx.Err() != nil || !mayPass(err) || attempt >= q.cfg.MaxRetries {
			return err
		}
		q.metrics.retries.Inc()
		if err := pauses.Wait(ctx); err != nil {
			return err
		}
	}
}

// mayPass reports whether another attempt may succeed. The bucket client retries requests by itself: after it gave up, or
// if the bucket refused the request, the error is final.
func mayPass(err error) bool {
	for _, final := range []error{
		ErrLimit, schedule.ErrOutstanding, membudget.ErrTooLarge, objstore.ErrGaveUp,
		completeness.ErrIncomplete, context.Canceled, context.DeadlineExceeded,
	} {
		if errors.Is(err, final) {
			return false
		}
	}
	_, asked := errors.AsType[*objstore.RequestError](err)
	return !engine.IsBadQuery(err) && (!asked || objstore.IsTemporary(err))
}
