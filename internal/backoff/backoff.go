package backoff

import (
	"context"
	"math/rand/v2"
	"time"
)

// Backoff is the state of one sequence of retries. The first pause is Min, each further one is twice as long, up to Max.
// Jitter takes up to half of each.
type Backoff struct {
	Min, Max time.Duration
	retries  int
}

// Next returns the next pause.
func (b *Backoff) Next() time.Duration {
	b.retries++
	return Delay(b.Min, b.Max, b.retries-1)
}

// Wait sleeps for the next pause. It returns the error of ctx if that ends earlier.
func (b *Backoff) Wait(ctx context.Context) error { return Sleep(ctx, b.Next()) }

// Reset is called after a success: the next pause is Min again.
func (b *Backoff) Reset() { b.retries = 0 }

// Delay returns the pause before a retry, which counts from 0, with jitter.
func Delay(shortest, longest time.Duration, retry int) time.Duration {
	d := max(0, Exponential(shortest, longest, retry))
	return d - rand.N(d/2+1)
}

// Exponential returns the pause before a retry, which counts from 0, without jitter.
func Exponential(shortest, longest time.Duration, retry int) time.Duration {
	if retry < 62 && shortest <= longest>>retry {
		return shortest << retry
	}
	return longest
}

// Sleep returns after d, or earlier with the error of ctx.
func Sleep(ctx context.Context, d time.Duration) error {
	if d <= 0 {
		return ctx.Err()
	}
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-timer.C:
		return nil
	}
}
