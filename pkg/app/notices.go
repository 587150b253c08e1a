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

// isChunkKeyTaken reports whether a new chunk must not get a content key, because the compactor may remove the chunk
// with that key, or because a delete request hides lines in it.
func (a *App) isChunkKeyTaken(tenant, contentKey string) bool {
	return a.notices.Condemned(contentKey) || a.deletes != nil && a.deletes.WasRewritten(tenant, contentKey)
}
