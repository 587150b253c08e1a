package objstore

import (
	"context"
	"errors"
	"slices"
	"time"

	"logstore/internal/growstack"
)

const (
	// ShortUnavailableTimeout is for requests that a query can do without: the rest of its result should be returned
	// within two seconds.
	ShortUnavailableTimeout = 1500 * time.Millisecond
	// UnavailableTimeout is for requests that a caller has to wait for: a query of older lines, or the end of the
	// process.
	UnavailableTimeout = 5 * time.Second
)

type unavailableTimeoutKey struct{}

// WithUnavailableTimeout returns a context whose requests end with ErrUnavailable once their store has not responded
// to any request, of any caller, for timeout. A store that is slow, or has much to send, is waited for. Requests of
// other contexts are bounded only by the time-outs of the store.
func WithUnavailableTimeout(ctx context.Context, timeout time.Duration) context.Context {
	return context.WithValue(ctx, unavailableTimeoutKey{}, timeout)
}

// CanDoWithout reports whether a query continues without the results of the context's requests.
func CanDoWithout(ctx context.Context) bool {
	timeout, ok := ctx.Value(unavailableTimeoutKey{}).(time.Duration)
	return ok && timeout <= ShortUnavailableTimeout
}

// WhileAnswering returns a context that ends, with ErrUnavailable as its cause, once a store of the bucket has not
// responded at all for timeout. It is for callers that wait for requests of other goroutines. done must be called.
func WhileAnswering(ctx context.Context, b Bucket, timeout time.Duration) (_ context.Context, done func()) {
	var all []func()
	for _, w := range layersOf[*unavailableGuard](b) {
		ctx, done = w.health.wait(ctx, timeout)
		all = append(all, done)
	}
	return ctx, func() {
		for _, done := range all {
			done()
		}
	}
}

// Unavailable reports whether a store of the bucket is unresponsive, or does not respond to reads of objects.
func Unavailable(b Bucket) bool {
	return slices.ContainsFunc(layersOf[*unavailableGuard](b), func(w *unavailableGuard) bool { return w.health.unresponsive() || w.reads.unresponsive() })
}

// layersOf returns the outermost decorators of a type, one for each store of a bucket.
func layersOf[T Bucket](b Bucket) (found []T) {
	switch d := b.(type) {
	case T:
		return []T{d}
	case unwrapper:
		return layersOf[T](d.Unwrap())
	case unwrappers:
		for _, inner := range d.UnwrapAll() {
			found = append(found, layersOf[T](inner)...)
		}
	}
	return found
}

// unavailableGuard is a bucket that detects whether its store responds.
type unavailableGuard struct {
	*middleware
	// health is the check of the store as a whole, reads that of reading objects, which may hang while listings work.
	health, reads *healthCheck
	// apart is true if requests run in goroutines of their own, since I/O in a directory of a server that hangs cannot
	// be interrupted.
	apart bool
}

// FailWhenUnavailable returns a bucket whose requests comply with WithUnavailableTimeout. It belongs around Retried,
// so that the timeout ends its pauses too.
func FailWhenUnavailable(b Bucket) Bucket {
	w := &unavailableGuard{health: newHealthCheck(b.Name()), reads: newHealthCheck(b.Name()), apart: IsDirectory(b)}
	_ = EachInner(b, func(inner Bucket) error {
		w.health.ask = func(ctx context.Context) error {
			_, err := inner.Stat(ctx, askKey)
			return err
		}
		w.reads.ask = func(ctx context.Context) error {
			_, err := inner.Get(ctx, askKey)
			return err
		}
		return nil
	})
	w.middleware = &middleware{inner: pagerOf(b), call: w.call}
	return w
}

func (w *unavailableGuard) call(ctx context.Context, op operation, do request) error {
	p := w.health
	if op == opGet {
		p = w.reads
	}
	timeout, ok := ctx.Value(unavailableTimeoutKey{}).(time.Duration)
	if !ok {
		_, err := do(ctx)
		return w.judge(ctx, ctx, p, err)
	}
	inner, done := p.wait(ctx, timeout)
	defer done()
	if inner.Err() != nil {
		return context.Cause(inner)
	}
	if !w.apart {
		_, err := do(inner)
		return w.judge(ctx, inner, p, err)
	}
	ended := make(chan error, 1)
	go func() {
		growstack.Grow()
		_, err := do(inner)
		ended <- err
	}()
	select {
	case err := <-ended:
		return w.judge(ctx, inner, p, err)
	case <-inner.Done():
		return context.Cause(inner)
	}
}

// judge returns the error of a request, and records whether the store responded. A response to a read counts for the
// store as a whole too.
func (w *unavailableGuard) judge(ctx, inner context.Context, p *healthCheck, err error) error {
	if isAnswer(inner, err) {
		p.answered()
		w.health.answered()
	}
	if cause := context.Cause(inner); err != nil && ctx.Err() == nil && errors.Is(cause, ErrUnavailable) {
		return cause
	}
	return err
}
