package membudget

import (
	"context"
	"fmt"
)

// TakeLasting takes n bytes that the context's request needs before its queries can begin, such as for parsing them.
// It waits for room. The caller calls done when the request will begin no further query.
//
// InTurn cannot give these bytes back while a query waits. If many requests held such bytes, none of them might find
// room for a reservation. So all lasting bytes together leave room for the largest one, and further requests wait here,
// where they hold nothing.
func TakeLasting(ctx context.Context, n int64, waiting func(int)) (done func(), err error) {
	a := Of(ctx)
	if a == nil || n <= 0 {
		return func() {}, nil
	}
	b := a.budget
	if n > b.one {
		return nil, &Error{sentinel: ErrTooLarge, Limit: b.one}
	}

	weight := min(n, b.lastingBound())
	if !b.lasting.TryAcquire(weight) {
		waiting(1)
		err := b.lasting.Acquire(ctx, weight)
		waiting(-1)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", ErrWaited, err)
		}
	}
	done = func() { b.lasting.Release(weight) }
	if err := takeInTurn(ctx, n, waiting); err != nil {
		done()
		return nil, err
	}
	return done, nil
}

// lastingBound returns what large requests may hold beside the largest reservation.
func (b *Budget) lastingBound() int64 { return max(1, b.largeBound()-b.one) }
