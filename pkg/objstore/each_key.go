package objstore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"
)

// smallRequests bounds the concurrent requests of EachKey.
const smallRequests = 16

// EachKey calls fn concurrently for the keys, until a call fails.
func EachKey(ctx context.Context, keys []string, fn func(ctx context.Context, key string) error) error {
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

// Absent returns the keys that the bucket does not have.
func Absent(ctx context.Context, b Bucket, keys []string) ([]string, error) {
	var gone sync.Map
	err := EachKey(ctx, keys, func(ctx context.Context, key string) error {
		_, err := b.Stat(ctx, key)
		if errors.Is(err, ErrNotFound) {
			gone.Store(key, true)
		} else if err != nil {
			return fmt.Errorf("cannot check whether an object exists in the object store: %w", err)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(slices.Clone(keys), func(key string) bool {
		_, missing := gone.Load(key)
		return !missing
	}), nil
}
