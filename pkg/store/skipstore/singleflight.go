package skipstore

import (
	"context"

	"golang.org/x/sync/singleflight"
)

// shared deduplicates concurrent loads (singleflight). It caches no result.
type shared[T any] struct{ group singleflight.Group }

// loaded is the result of a load. canceled is set if the context of its caller has ended.
type loaded[T any] struct {
	value    T
	err      error
	canceled bool
}

// do returns the result of load, or that of a concurrent call. If the context of that caller ends, the others load
// again.
func (f *shared[T]) do(ctx context.Context, load func() (T, error)) (T, error) {
	for ctx.Err() == nil {
		answer := f.group.DoChan("", func() (any, error) {
			value, err := load()
			return loaded[T]{value, err, ctx.Err() != nil}, nil
		})
		select {
		case <-ctx.Done():
		case r := <-answer:
			if l := r.Val.(loaded[T]); !l.canceled {
				return l.value, l.err
			}
		}
	}
	var none T
	return none, ctx.Err()
}
