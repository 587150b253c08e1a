package cloud

import (
	"context"
	"io"
	"time"

	"logstore/pkg/objstore"
)

// idleTimeout ends a request in which no byte is transferred for a while. Unlike a deadline it does not end a large
// body on a slow line.
type idleTimeout struct {
	timeout time.Duration
	timer   *time.Timer
	cancel  context.CancelCauseFunc
}

// shortStall is the longest idle timeout of requests that a query can do without.
const shortStall = 10 * time.Second

// newIdleTimeout returns a context that ends with ErrStalled once the timeout passes without a call of progressed.
// stop must be called.
func newIdleTimeout(ctx context.Context, timeout time.Duration) (context.Context, *idleTimeout) {
	if objstore.CanDoWithout(ctx) && (timeout <= 0 || timeout > shortStall) {
		timeout = shortStall
	}
	ctx, cancel := context.WithCancelCause(ctx)
	w := &idleTimeout{timeout: timeout, cancel: cancel}
	if timeout > 0 {
		w.timer = time.AfterFunc(timeout, func() { cancel(objstore.ErrStalled) })
	}
	return ctx, w
}

func (w *idleTimeout) progressed() {
	if w.timer != nil {
		w.timer.Reset(w.timeout)
	}
}

func (w *idleTimeout) stop() {
	if w.timer != nil {
		w.timer.Stop()
	}
	w.cancel(context.Canceled)
}

// watchedReader resets the idle timeout at each read from a body that is sent or received.
type watchedReader struct {
	io.Reader
	dog *idleTimeout
}

// Read implements io.Reader.
func (r watchedReader) Read(p []byte) (int, error) {
	r.dog.progressed()
	return r.Reader.Read(p)
}
