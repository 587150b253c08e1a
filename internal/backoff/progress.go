package backoff

import (
	"context"
	"time"
)

// WithProgressTimeout is context.WithTimeout for work that may be slow. The timeout starts again if left, which counts
// the remaining work, has fallen meanwhile. It does so at most renewals times. cancel must be called.
func WithProgressTimeout(
	parent context.Context, timeout time.Duration, renewals int, left func() int,
) (_ context.Context, cancel func()) {
	ctx, end := context.WithTimeout(parent, timeout*time.Duration(1+renewals))
	ctx, giveUp := context.WithCancelCause(ctx)
	before, watched := left(), make(chan struct{})
	go func() {
		defer close(watched)
		for ; renewals > 0 && Sleep(ctx, timeout) == nil; renewals-- {
			now := left()
			if now >= before {
				giveUp(context.DeadlineExceeded)
			}
			before = now
		}
	}()
	return ctx, func() {
		end()
		<-watched
	}
}
