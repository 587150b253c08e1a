package leader

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"logstore/pkg/objstore"
)

// runningLocked reports whether the lease has not ended. Both clocks must agree: the monotonic clock stands still while
// the machine is suspended, and the wall clock may be set back.
func (l *Lock) runningLocked() bool {
	now := l.deps.Now()
	return !l.until.IsZero() && now.Before(l.until) && now.Round(0).Before(l.until.Round(0))
}

// checkFence returns ErrLost unless the lock is held with the given fence.
func (l *Lock) checkFence(fence uint64) error {
	if err := l.CheckHeld(); err != nil {
		return err
	}
	if l.currentFence() != fence {
		return ErrLost
	}
	return nil
}

func (l *Lock) currentFence() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.fence
}

// Guard returns a context with which buckets are changed only while the lease of the current fence runs. The
// older buckets whose locks AcquireOlder did not get are not changed at all.
func (l *Lock) Guard(ctx context.Context) context.Context {
	fence := l.currentFence()
	ctx = objstore.WithReadOnly(ctx, l.olderLeases().readOnly)
	return objstore.WithWriteGuard(ctx, func() error { return l.checkFence(fence) })
}

// isOwn reports whether the newest object of the lock is the one that this process holds.
func (l *Lock) isOwn(newest *lease, fence uint64) bool {
	return newest != nil && l.checkFence(fence) == nil &&
		(newest.Nonce == l.nonce || newest.damage != nil && l.conditional > 0)
}

// renew extends the lease of the current fence. It never takes another fence, and it fails once the lease has ended.
func (l *Lock) renew(ctx context.Context) error {
	if err := l.CheckHeld(); err != nil {
		return err
	}
	newest, fence, err := l.newest(ctx)
	if err != nil {
		return fmt.Errorf("cannot read the compactor's lock: %w", err)
	}
	if fence < l.currentFence() {
		return fmt.Errorf("cannot confirm the compactor's lock: the lock file is not among the objects listed in %s",
			lockPrefix)
	}
	if !l.isOwn(newest, fence) {
		l.lose()
		return ErrLost
	}
	return l.extend(ctx, fence)
}

// extend writes the object of a held fence again. A write that returns after the end of the lease does not revive the
// lease, because another member may have taken over before the write took effect.
func (l *Lock) extend(ctx context.Context, fence uint64) error {
	begun := l.deps.Now()
	if err := l.deps.Bucket.Put(ctx, lockKey(fence), l.body(begun)); err != nil {
		return fmt.Errorf("cannot renew the compactor's lock: %w", err)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.runningLocked() {
		l.until = time.Time{}
		return ErrLost
	}
	l.until = begun.Add(l.cfg.LockTTL)
	return nil
}

// Keep renews the lease until the context ends. The context that it returns has the guard of the current fence, and
// ends when the lease has ended.
func (l *Lock) Keep(ctx context.Context) (work context.Context, stop func()) {
	work, cancel := context.WithCancelCause(l.Guard(ctx))
	done := make(chan struct{})
	go func() {
		defer close(done)
		ticker := time.NewTicker(l.cfg.LockTTL / 4)
		defer ticker.Stop()
		for {
			select {
			case <-work.Done():
				return
			case <-ticker.C:
			}
			attempt, end := context.WithTimeout(work, l.cfg.LockTTL/4)
			err := l.renew(attempt)
			for _, older := range l.olderLeases().held {
				err = errors.Join(err, older.renew(attempt))
			}
			end()
			if err != nil && work.Err() == nil {
				l.deps.Logger.Warn("cannot renew compactor lock; compaction stops on this member if the lock expires",
					"err", err)
			}
			if l.CheckHeld() != nil {
				l.lose()
				cancel(ErrLost)
				return
			}
		}
	}()
	return work, func() {
		cancel(nil)
		<-done
	}
}

// leaseRecheck is how long a helper relies on one reading of the leader's lease, unless the lease ends earlier.
const leaseRecheck = time.Second

// OnBehalfOf returns the context for work that this member does for the leader with the given fence. The guard of the
// context reads that leader's lock from the bucket, so a leader that is frozen or cut off cannot keep its helpers
// writing after the end of its lease.
func (l *Lock) OnBehalfOf(ctx context.Context, fence uint64) context.Context {
	var validUntil atomic.Int64
	return objstore.WithWriteGuard(ctx, func() error {
		now := l.deps.Now().UnixMilli()
		// More than leaseRecheck is left only if the clock was set back.
		if left := validUntil.Load() - now; left > 0 && left <= leaseRecheck.Milliseconds() {
			return nil
		}
		expires, err := l.readLease(ctx, fence)
		validUntil.Store(min(expires, now+leaseRecheck.Milliseconds()))
		return err
	})
}

// readLease returns when the lease of a fence ends, in milliseconds, or ErrLost unless the bucket has a running one. A
// successor removes the objects of lower fences.
func (l *Lock) readLease(ctx context.Context, fence uint64) (expires int64, err error) {
	body, err := l.deps.Bucket.Get(ctx, lockKey(fence))
	if err != nil && !errors.Is(err, objstore.ErrNotFound) {
		return 0, fmt.Errorf("cannot read the compactor's lock: %w", err)
	}
	var held lease
	if json.Unmarshal(body, &held) != nil || l.deps.Now().UnixMilli() >= held.Expires {
		return 0, ErrLost
	}
	return held.Expires, nil
}

// State returns the last fence of this process, and reports whether its lease runs.
func (l *Lock) State() (fence uint64, held bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.fence, l.runningLocked()
}
