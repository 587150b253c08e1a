package membudget

import (
	"context"
	"sync/atomic"
)

// tally counts the bytes that a piece of work has taken, so that they can be returned together. Goroutines of the work
// may outlive it: what they take or give after its end is not counted.
type tally struct{ bytes atomic.Int64 }

// ended is far below any count, so that additions to it stay recognizable.
const ended = -1 << 62

// add counts n bytes, and reports whether the tally was still open.
func (t *tally) add(n int64) bool { return t.bytes.Add(n) > ended/2 }

// end closes the tally and returns its count. A second call returns zero.
func (t *tally) end() int64 { return max(0, t.bytes.Swap(ended)) }

// scope holds the leases of a piece of work.
type scope struct {
	account *Account
	leased  tally
	// spare is the part of leased that LeaseHalf has taken.
	spare tally
}

type scopeKey struct{}

// Scope returns a context for a piece of work, such as one run of the engine. end returns what Lease took in it.
func Scope(ctx context.Context) (inner context.Context, end func()) {
	s := &scope{account: Of(ctx)}
	if s.account == nil {
		return ctx, func() {}
	}
	return context.WithValue(ctx, scopeKey{}, s), func() {
		s.account.Give(s.leased.end())
		s.account.spare.Add(-s.spare.end())
	}
}

// Lease takes n bytes until the innermost scope of the context ends. It is for code that allocates what its caller
// keeps, and so cannot know when to give it back. Outside of a scope nothing is counted.
//
// The work cannot do without a lease. So a refusal for lack of room ends the attempt of InTurn, even if the caller
// ignores the error.
func Lease(ctx context.Context, n int64) error {
	s, _ := ctx.Value(scopeKey{}).(*scope)
	if s == nil || n <= 0 {
		return nil
	}
	if err := s.account.Take(n); err != nil {
		s.account.abandon(err)
		return err
	}
	if !s.leased.add(n) {
		s.account.Give(n)
	}
	return nil
}

// LeaseHalf is Lease for memory whose size others decide, such as what peers send. It counts only until the request
// holds half of its limit. So concurrent requests wait for each other, but the memory alone fails no request.
func LeaseHalf(ctx context.Context, n int64) error {
	s, _ := ctx.Value(scopeKey{}).(*scope)
	if s == nil {
		return nil
	}
	n = max(0, min(n, s.account.Limit()/2-s.account.Held()))
	s.account.spare.Add(n)
	err := Lease(ctx, n)
	if err != nil || !s.spare.add(n) {
		s.account.spare.Add(-n)
	}
	return err
}
