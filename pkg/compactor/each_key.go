package compactor

import (
	"context"

	"golang.org/x/sync/errgroup"
)

// smallRequests bounds the concurrent requests that check or remove index files. A table has a file for each tenant.
const smallRequests = 16

// eachKey calls fn concurrently for the keys, until a call fails.
func eachKey(ctx context.Context, keys []string, fn func(ctx context.Context, key string) error) error {
	group, groupCtx := errgroup.WithContext(ctx)
	group.SetLimit(smallRequests)
	for _, key := range keys {
		group.Go(func() error {
			if err := groupCtx.Err(); err != nil {
				return err
			}
			return fn(ctx, key) // A request that is under way is not cancelled by the failure of another.
		})
	}
	return group.Wait()
}
