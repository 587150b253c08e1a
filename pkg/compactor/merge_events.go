package compactor

import (
	"context"
	"errors"
)

// MergeRequests merges new delete requests and cancellations into their table, if this member leads and is between two
// passes. A flush calls it, so that a backup which copies the index before the events has them, too.
// A backup does not rely on that, so a failure is only logged.
func (c *Compactor) MergeRequests(ctx context.Context) {
	done := make(chan struct{})
	select {
	case c.merges <- done:
	default:
		return // A pass may last for hours.
	}
	select {
	case <-done:
	case <-ctx.Done():
	}
}

// mergeBetweenPasses does the work of MergeRequests, in the goroutine of Run.
func (c *Compactor) mergeBetweenPasses(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, stopTime)
	defer cancel()
	requests := c.deps.Deletes
	leads := c.deps.Owner == nil || c.deps.Owner()
	if !leads || !c.cfg.RetentionEnabled || requests == nil {
		return
	}
	if requests.Unsettled() != nil || !requests.UnmergedEvents(ctx) {
		return
	}
	err := c.lockAndMergeEvents(ctx, 1)
	if err := errors.Join(err, c.lock.ReleaseShared(ctx)); err != nil {
		c.deps.Logger.Warn("cannot merge recent changes into the delete request table, retrying in the next pass",
			"err", err)
	}
}

// lockAndMergeEvents takes the compactor's lock, unless another member has it, and merges the events so many times.
// The caller releases the lock.
func (c *Compactor) lockAndMergeEvents(ctx context.Context, times int) error {
	if held, err := c.lock.Acquire(ctx); err != nil || !held {
		return err
	}
	for range times {
		if err := c.deps.Deletes.MergeEvents(c.lock.Guard(ctx), nil, c.lock.CheckHeld); err != nil {
			return err
		}
	}
	return nil
}
