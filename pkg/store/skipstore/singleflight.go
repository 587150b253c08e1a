package skipstore

import (
	"context"
	"sync/atomic"
)

// shared deduplicates concurrent loads (singleflight). It caches no result. The first caller loads in its own
// goroutine: the stacks of new goroutines would take a tenth of the CPU time of a short query.
type shared[T any] struct{ running atomic.Pointer[loaded[T]] }

// loaded is the result of a load. valid is set unless the context of its caller has ended.
type loaded[T any] struct {
	done  chan struct{}
	value T
	err   error
	valid bool
}

// do returns the result of load, or that of a concurrent call. load must end with the context. If the context of the
// loading caller ends, the others load again.
func (f *shared[T]) do(ctx context.Context, load func() (T, error)) (T, error) {
	for ctx.Err() == nil {
		l := f.running.Load()
		if l == nil {
			l = f.lead(ctx, load)
		}

		select {
		case <-ctx.Done():
		case <-l.done:
			if l.valid {
				return l.value, l.err
			}
		}
	}
	var none T
	return none, ctx.Err()
}

// lead runs the load, unless another caller has begun one. Then the result is not valid.
func (f *shared[T]) lead(ctx context.Context, load func() (T, error)) *loaded[T] {
	l := &loaded[T]{done: make(chan struct{})}
	defer close(l.done)

	if f.running.CompareAndSwap(nil, l) {
		defer f.running.Store(nil)
		l.value, l.err = load()
		l.valid = ctx.Err() == nil
	}
	return l
}
