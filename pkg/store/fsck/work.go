package fsck

import (
	"cmp"
	"context"

	"golang.org/x/sync/errgroup"
)

// Progress is called with the additional work that was found, and with the work that was done.
type Progress func(more, done int64)

// Add calls the function, unless it is nil.
func (p Progress) Add(more, done int) {
	if p != nil {
		p(int64(more), int64(done))
	}
}

// Reporter tells an operator what a long job does.
type Reporter interface {
	// Notef shows a line that is no part of the result.
	Notef(format string, args ...any)
	// Begin starts a step. The caller calls end when the step has ended.
	Begin(step string) (progress Progress, end func())
}

// InParallel calls fn for the items, at most limit at a time, until a call fails.
func InParallel[T any](ctx context.Context, limit int, items []T, fn func(context.Context, T) error) error {
	group, groupCtx := errgroup.WithContext(ctx)
	group.SetLimit(max(1, limit))
	for _, item := range items {
		if groupCtx.Err() != nil {
			break
		}
		group.Go(func() error { return fn(groupCtx, item) })
	}
	return cmp.Or(group.Wait(), ctx.Err())
}
