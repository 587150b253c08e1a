package compactor

import (
	"math/rand/v2"
	"time"
)

// turns times the passes of a cluster that shares a bucket. The holder of that bucket's lock releases it after each
// pass, and then pauses for longer than a waiting cluster does between its attempts. So the clusters take turns.
//
// A holder may also be dead, in a long pass, or of a release that keeps the lock. So the wait for an older bucket is
// bounded, and a pass then works on the other buckets. Only the goroutine of the passes uses this type.
type turns struct {
	cfg *Config
	// waiting is set if the last attempt has found a lock taken.
	waiting bool
	// patience is when a pass runs without the locks that are taken; zero if no pass is put off.
	patience time.Time
}

// putOff notes whether the lock of an older bucket is taken, and reports whether the pass waits for it.
func (t *turns) putOff(busy bool, now time.Time) bool {
	t.waiting = busy
	if busy && t.patience.IsZero() {
		t.patience = now.Add(min(t.cfg.Interval, t.cfg.LockTTL))
	}
	if busy && now.Before(t.patience) {
		return true
	}
	t.patience = time.Time{}
	return false
}

// hurry keeps the next pass from being put off.
func (t *turns) hurry(now time.Time) { t.patience = now }

// pause returns the time until the next attempt, given the pause that the work alone asks for.
func (t *turns) pause(wanted time.Duration, shared bool) time.Duration {
	retry := min(t.cfg.Interval, t.cfg.LockTTL) / 8
	switch {
	case t.waiting:
		// Two clusters that each got one of two locks must not try again at the same moment.
		return retry - rand.N(retry/2+1)
	case shared:
		return max(wanted, 2*retry)
	}
	return wanted
}
