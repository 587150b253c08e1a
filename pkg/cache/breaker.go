package cache

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"logstore/internal/backoff"
)

// Bounds of the pause between two probes of a server that failed, which grows exponentially.
const (
	firstProbe = 200 * time.Millisecond
	lastProbe  = 10 * time.Second
)

// A server has recovered when it has responded for steady times its cooldown. One that fails earlier gets a cooldown
// twice as long: it may cost a small part of the time, but no more, and one that is slow now and then is still used
// for most of it. After maxUps relapses, a recovery is logged only once it has lasted.
const (
	steady = 10
	maxUps = 3
)

// cooldown returns the pause before a server that failed again so often is probed.
func cooldown(relapses int) time.Duration {
	return backoff.Exponential(firstProbe, lastProbe, relapses)
}

// largeBytes is how many bytes a server must return during a late read for that not to count as a failure: it is late
// because of the size of the values.
const largeBytes = 256 << 10

// breaker is a circuit breaker: it stops calls to a server that does not respond in time. It is closed in normal
// operation. The first failure opens it, and so does a series of slow responses. It closes when a probe with the key
// that failed succeeds.
type breaker struct {
	guard *breakerRegistry
	// at is the server's address, if the cache has several.
	at string
	// probe reads a key and returns an error if the server does not respond in time. A missing value is no error.
	probe func(ctx context.Context, key string) error
	// brought counts the bytes of all values that the server returned.
	brought atomic.Int64

	mu          sync.Mutex
	open        bool      // changes together with the registry's count
	gone        bool      // the server is no longer used
	key         string    // of the read or write that failed
	closed      time.Time // when it closed
	relapses    int       // how often in a row it opened soon after it had closed
	outageStart time.Time // when the outage began that was logged last; zero once its end was logged
	lost        int       // calls that were not made since then
	refusals    int       // values that the server refused in a row
	refused     time.Time // when it refused all writes last
	// slowFor is how long reads have waited for the server since its last prompt response.
	slowFor      time.Duration
	lastResponse time.Time
}

func newBreaker(g *breakerRegistry, at string, probe func(ctx context.Context, key string) error) *breaker {
	return &breaker{guard: g, at: at, probe: probe}
}

// allow reports whether the server may be called.
func (b *breaker) allow() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.open {
		b.lost++
	}
	return !b.open
}

// isDown reports whether the breaker is open, without counting a call.
func (b *breaker) isDown() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.open
}

// busy reports whether the server has returned much data since brought had the given value.
func (b *breaker) busy(since int64) bool { return b.brought.Load()-since >= largeBytes }

// maxSlowFor is how long a server may respond slowly, without one prompt response, before the breaker opens.
const maxSlowFor = time.Second

// responded records a successful read of key and others, which brought so many bytes. Time in which several reads were
// slow together counts once, so that one pause of the server or of this process does not open the breaker.
func (b *breaker) responded(key string, took time.Duration, bytes int) {
	now := time.Now()
	b.mu.Lock()
	if isPrompt(took, bytes) {
		b.slowFor = 0
	} else {
		b.slowFor += min(took, now.Sub(b.lastResponse))
	}
	b.lastResponse = now
	tooSlow := b.slowFor >= maxSlowFor
	b.mu.Unlock()
	if tooSlow {
		b.failed(key, errSlow)
	}
}

// failed opens the breaker: a read or write of key failed with err, or was late.
func (b *breaker) failed(key string, err error) {
	now := time.Now()
	b.mu.Lock()
	if b.open || b.gone {
		b.mu.Unlock()
		return
	}
	if b.closed.IsZero() || now.Sub(b.closed) >= steady*cooldown(b.relapses) {
		b.relapses = 0
	} else {
		b.relapses++
	}
	b.open, b.key = true, key
	b.guard.count(1)
	first := b.outageStart.IsZero()
	if first {
		b.outageStart, b.lost = now, 0
	}
	b.mu.Unlock()
	if first {
		b.guard.logger.Warn("cache unavailable, continuing without it", "cache", b.guard.name(b.at), "err", err)
	}
	b.guard.tasks.Go(b.probeUntilUp)
}

// check probes the server with a key in the background, before a query needs it. A slow response is no failure: a
// process that starts is busy.
func (b *breaker) check(key string) {
	b.guard.tasks.Go(func(ctx context.Context) {
		if err := b.probe(ctx, key); err != nil && !errors.Is(err, errSlow) && ctx.Err() == nil {
			b.failed(key, err)
		}
	})
}

// A server may respond and refuse all writes: it has no memory left, or it is a replica. A few refusals in a row may
// be due to large values. Lasting refusals are logged once, and again if they return after refusedForget.
const (
	allWrites     = 3
	refusedForget = time.Hour
)

// wrote records a write to which the server responded: it stored some values, or refused all of them with err.
func (b *breaker) wrote(values int, err error) {
	now := time.Now()
	b.mu.Lock()
	if err == nil {
		b.refusals = 0
	} else {
		b.refusals += values
	}
	all := b.refusals >= allWrites
	tell := all && now.Sub(b.refused) >= refusedForget
	if all {
		b.refused = now
	}
	b.mu.Unlock()
	if tell {
		b.guard.logger.Warn("cache rejects writes, reads continue", "cache", b.guard.name(b.at), "err", err)
	}
}

// probeUntilUp probes the server until it responds, closes the breaker and logs that the server is available again.
func (b *breaker) probeUntilUp(ctx context.Context) {
	b.mu.Lock()
	key, relapses := b.key, b.relapses
	b.mu.Unlock()
	for n := relapses; ; n++ {
		if !b.isDown() || backoff.Sleep(ctx, cooldown(n)) != nil {
			return
		}
		if b.probe(ctx, key) == nil {
			break
		}
	}
	closed := b.close()
	if relapses >= maxUps && backoff.Sleep(ctx, steady*cooldown(relapses)) != nil {
		return
	}
	b.settle(closed)
}

func (b *breaker) close() time.Time {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.open {
		b.open, b.closed, b.slowFor = false, time.Now(), 0
		b.guard.count(-1)
	}
	return b.closed
}

// settle logs that the server is available again, unless it failed again since the breaker closed.
func (b *breaker) settle(closed time.Time) {
	b.mu.Lock()
	if b.open || b.gone || b.closed != closed {
		b.mu.Unlock()
		return
	}
	down, lost := b.closed.Sub(b.outageStart), b.lost
	b.outageStart = time.Time{}
	b.mu.Unlock()
	b.guard.logger.Info("cache available again", "cache", b.guard.name(b.at), "after", down.Round(time.Millisecond), "calls_without_it", lost)
}

// leave disables the breaker of a server that the cache no longer uses.
func (b *breaker) leave() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.open {
		b.guard.count(-1)
	}
	b.open, b.gone = false, true
}
