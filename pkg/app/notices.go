package app

import (
	"context"

	"golang.org/x/sync/errgroup"
)

// runIndex runs the shipper, and the watch over the compactor's notices on which its lookups depend.
func (a *App) runIndex(ctx context.Context) error {
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error { return a.notices.Run(ctx) })
	group.Go(func() error { return a.shipper.Run(ctx) })
	return group.Wait()
}
