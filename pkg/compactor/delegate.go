package compactor

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"logstore/pkg/objstore"
)

// leaseRecheck is how long a helper relies on one reading of the leader's lease, unless the lease ends earlier.
const leaseRecheck = time.Second

// OnBehalfOf returns the context for work that this member does for the leader with the given fence. The guard of the
// context reads that leader's lock from the bucket, so a leader that is frozen or cut off cannot keep its helpers
// writing after the end of its lease. OnBehalfOf may be called concurrently.
func (c *Compactor) OnBehalfOf(ctx context.Context, fence uint64) context.Context {
	var validUntil atomic.Int64
	return objstore.WithWriteGuard(ctx, func() error {
		now := c.now().UnixMilli()
		if now < validUntil.Load() {
			return nil
		}
		expires, err := c.lock.readLease(ctx, fence)
		validUntil.Store(min(expires, now+leaseRecheck.Milliseconds()))
		return err
	})
}

// readLease returns when the lease of a fence ends, in milliseconds, or errLost unless the bucket has a running one. A
// successor removes the objects of lower fences.
func (l *lock) readLease(ctx context.Context, fence uint64) (expires int64, err error) {
	body, err := l.bucket.Get(ctx, lockKey(fence))
	if err != nil && !errors.Is(err, objstore.ErrNotFound) {
		return 0, fmt.Errorf("cannot read the compactor's lock: %w", err)
	}
	var held lease
	if json.Unmarshal(body, &held) != nil || l.now().UnixMilli() >= held.Expires {
		return 0, errLost
	}
	return held.Expires, nil
}

// MergeFor runs a task for a leader, with a context of OnBehalfOf. When it returns without a failure, the new chunks
// are durable. MergeFor may be called concurrently.
func (c *Compactor) MergeFor(ctx context.Context, task *MergeTask) MergeResult {
	period, _, ok := c.periods.FindTable(task.Table)
	if !ok {
		return MergeResult{Failure: fmt.Sprintf("the schema of this member has no table %q", task.Table)}
	}
	m := &merger{
		chunkWriter: c.newChunkWriter(task.Table, c.deps.Bucket(period), nil, func() error { return nil }),
		spent:       &atomic.Int64{},
		budget:      task.Budget,
	}
	result, err := m.run(ctx, task)
	if err == nil {
		err = cmp.Or(m.flush(ctx), m.unread.err)
	}
	result.Marks = m.marksKeys
	if err != nil {
		result.Failure = err.Error()
	}
	return result
}
