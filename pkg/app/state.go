package app

import (
	"context"
	"sync"
	"time"

	"logstore/pkg/objstore/mirror"
)

// maxStateInterval is the longest time for which a change of state may stay in one object store only, if its writer
// has not brought it to the others.
const maxStateInterval = time.Minute

// runCompactor runs the compactor, and meanwhile keeps the state alike in all its object stores. The compactor finds
// the retention in force in its bucket before its first pass, and its last change is copied before the process ends.
func (a *App) runCompactor(ctx context.Context) error {
	a.syncState(ctx)
	defer a.syncState(context.WithoutCancel(ctx))

	ctx, cancel := context.WithCancel(ctx)
	var background sync.WaitGroup
	defer background.Wait()
	defer cancel()
	background.Go(func() { a.inventory.Run(ctx) })
	background.Go(func() {
		tick := time.NewTicker(min(a.set.Compactor.Interval, maxStateInterval))
		defer tick.Stop()
		for {
			select {
			case <-ctx.Done():
				return
			case <-tick.C:
				a.syncState(ctx)
			}
		}
	})
	return a.compactor.Run(ctx)
}

// syncState leaves out the state of alerts, which the ruler writes to all its stores every few seconds.
func (a *App) syncState(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, maxStateInterval)
	defer cancel()
	for _, m := range []*mirror.Mirror{a.state.Retention, a.state.SavedQueries, a.state.Rules} {
		if m != nil {
			_ = m.Sync(ctx) // Sync logs its errors.
		}
	}
}
