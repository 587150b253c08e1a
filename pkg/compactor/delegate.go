package compactor

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"logstore/pkg/objstore"
)

// OnBehalfOf returns the context for work that this member does for the leader with the given fence. Before each write
// the guard of the context reads that leader's lock from the bucket, so a leader that is frozen or cut off cannot keep
// its helpers writing after the end of its lease. OnBehalfOf may be called concurrently.
func (c *Compactor) OnBehalfOf(ctx context.Context, fence uint64) context.Context {
	return objstore.WithWriteGuard(ctx, func() error { return c.lock.checkLease(ctx, fence) })
}

// checkLease returns errLost unless the bucket has a running lease of the fence. A successor removes the objects of
// lower fences.
func (l *lock) checkLease(ctx context.Context, fence uint64) error {
	body, err := l.bucket.Get(ctx, lockKey(fence))
	if err != nil && !errors.Is(err, objstore.ErrNotFound) {
		return fmt.Errorf("cannot read the compactor's lock: %w", err)
	}
	var held lease
	if json.Unmarshal(body, &held) != nil || l.now().UnixMilli() >= held.Expires {
		return errLost
	}
	return nil
}
