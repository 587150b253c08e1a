package completeness

import (
	"context"
	"sync/atomic"
	"time"

	"logstore/pkg/objstore"
)

// Ticket marks a moment. It is a count and not a time, so it orders events that the clock cannot tell apart.
type Ticket uint64

// sharedCall runs a function on the bucket for concurrent callers, one run at a time. A caller is served by any run
// that has begun after the caller took its ticket.
type sharedCall struct {
	run     func(context.Context) error
	timeout time.Duration
	// begun counts the runs.
	begun atomic.Uint64
	last  atomic.Pointer[outcome]
	// turn has a value during a run.
	turn chan struct{}
}

// outcome is the result of the run with a number.
type outcome struct {
	number Ticket
	err    error
}

func newSharedCall(timeout time.Duration, run func(context.Context) error) *sharedCall {
	c := &sharedCall{run: run, timeout: timeout, turn: make(chan struct{}, 1)}
	c.last.Store(&outcome{})
	return c
}

func (c *sharedCall) ticket() Ticket { return Ticket(c.begun.Load()) }

// err returns the error of the last run.
func (c *sharedCall) err() error { return c.last.Load().err }

// now returns the result of a run that begins after this call.
func (c *sharedCall) now(ctx context.Context) error { return c.since(ctx, c.ticket()) }

// since returns the result of a run that has begun after a ticket was taken, and makes such a run if there is none.
func (c *sharedCall) since(ctx context.Context, t Ticket) error {
	if last := c.last.Load(); last.number > t {
		return last.err
	}
	select {
	case c.turn <- struct{}{}:
		defer func() { <-c.turn }()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	if last := c.last.Load(); last.number > t {
		return last.err
	}
	number := Ticket(c.begun.Add(1))
	bounded, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	err := c.run(objstore.WithUnavailableTimeout(bounded, objstore.ShortUnavailableTimeout))
	if err == nil || ctx.Err() == nil { // The end of one caller's context is no result for the other callers.
		c.last.Store(&outcome{number: number, err: err})
	}
	return err
}
