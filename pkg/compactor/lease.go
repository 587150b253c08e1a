package compactor

import (
	"context"
	"fmt"
	"time"

	"logstore/pkg/objstore"
)

// runningLocked reports whether the lease has not ended. Both clocks must agree: the monotonic clock stands still while
// the machine is suspended, and the wall clock may be set back.
func (l *lock) runningLocked() bool {
	now := l.now()
	return !l.until.IsZero() && now.Before(l.until) && now.Round(0).Before(l.until.Round(0))
}

// checkFence returns errLost unless the lock is held with the given fence.
func (l *lock) checkFence(fence uint64) error {
	if err := l.checkHeld(); err != nil {
		return err
	}
	if l.currentFence() != fence {
		return errLost
	}
	return nil
}

func (l *lock) currentFence() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.fence
}

// guard returns a context with which buckets are changed only while the lease of the current fence runs.
func (l *lock) guard(ctx context.Context) context.Context {
	fence := l.currentFence()
	return objstore.WithWriteGuard(ctx, func() error { return l.checkFence(fence) })
}

// isOwn reports whether the newest object of the lock is the one that this process holds.
func (l *lock) isOwn(newest *lease, fence uint64) bool {
	return newest != nil && l.checkFence(fence) == nil &&
		(newest.Nonce == l.nonce || newest.damage != nil && l.conditional > 0)
}

// renew extends the lease of the current fence. It never takes another fence, and it fails once the lease has ended.
func (l *lock) renew(ctx context.Context) error {
	if err := l.checkHeld(); err != nil {
		return err
	}
	newest, fence, err := l.newest(ctx)
	if err != nil {
		return fmt.Errorf("cannot read the compactor's lock: %w", err)
	}
	if fence < l.currentFence() {
		return fmt.Errorf("the listing of %s lacks the compactor's lock", lockPrefix)
	}
	if !l.isOwn(newest, fence) {
		l.lose()
		return errLost
	}
	return l.extend(ctx, fence)
}

// extend writes the object of a held fence again. A write that returns after the end of the lease does not revive the
// lease, because another member may have taken over before the write took effect.
func (l *lock) extend(ctx context.Context, fence uint64) error {
	begun := l.now()
	if err := l.bucket.Put(ctx, lockKey(fence), l.body(begun)); err != nil {
		return fmt.Errorf("cannot renew the compactor's lock: %w", err)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.runningLocked() {
		l.until = time.Time{}
		return errLost
	}
	l.until = begun.Add(l.ttl)
	return nil
}

// keep renews the lease until the context ends. The context that it returns has the guard of the current fence, and
// ends when the lease has ended.
func (l *lock) keep(ctx context.Context) (work context.Context, stop func()) {
	work, cancel := context.WithCancelCause(l.guard(ctx))
	done := make(chan struct{})
	go func() {
		defer close(done)
		ticker := time.NewTicker(l.ttl / 4)
		defer ticker.Stop()
		for {
			select {
			case <-work.Done():
				return
			case <-ticker.C:
			}
			attempt, end := context.WithTimeout(work, l.ttl/4)
			err := l.renew(attempt)
			end()
			if err != nil && work.Err() == nil {
				l.logger.Warn("cannot renew compactor lock", "err", err)
			}
			if l.checkHeld() != nil {
				l.lose()
				cancel(errLost)
				return
			}
		}
	}()
	return work, func() {
		cancel(nil)
		<-done
	}
}
