package app

import (
	"context"
	"errors"
	"time"
)

// flush starts flushing what is in memory and then the index, and returns at once. The flush goes on whether or not
// anybody calls wait. wait returns the first failure, because the ingester retries for as long as the bucket is down.
func (a *App) flush() (wait func(context.Context) error) {
	begin, done := time.Now(), make(chan error, 1)
	a.tasks.Go(func(ctx context.Context) {
		ctx, cancel := context.WithTimeout(ctx, a.set.Ingester.FlushTimeout)
		defer cancel()
		err := a.watermarks.FlushBefore(ctx, begin)
		switch {
		case errors.Is(err, context.Canceled):
			a.logger.Info("shutdown interrupted the requested flush", "duration", time.Since(begin))
		case err != nil:
			a.logger.Error("flush failed, keeping the unflushed lines and retrying", "err", err)
		default:
			a.ledger.Review()
			a.logger.Info("flushed", "duration", time.Since(begin))
			if a.compactor != nil {
				a.compactor.MergeRequests(ctx)
			}
		}
		if err == nil && a.writes() {
			err = a.recovery.LokiWALsReplayed() // The caller takes success to mean that the bucket has all lines.
		}
		done <- err
	})

	return func(ctx context.Context) (err error) {
		for err == nil {
			select {
			case err = <-done:
				return err
			case <-ctx.Done():
				return ctx.Err()
			case <-time.After(time.Second):
			}
			if a.ingester != nil {
				err = a.ingester.FlushFailedSince(begin)
			}
		}
		return err
	}
}
