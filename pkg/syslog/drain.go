package syslog

import (
	"context"
	"errors"
	"io"
	"time"
)

const (
	// silence is the time without bytes after which a line counts as complete, and a connection as idle.
	silence = 5 * time.Second
	// drainWait is how long a socket that is to be closed may wait for data in total, in steps of drainStep.
	drainWait = 300 * time.Millisecond
	drainStep = 100 * time.Millisecond
)

// drainer runs the blocking calls of a socket, and ends them without losing what the kernel has already received.
//
// After stop has ended, calls continue until they have waited for drainWait in total. Buffered data needs no waiting,
// so all of it is read, however long the queue holds the reader up between the calls. Only a sender that is faster than
// the reader keeps the socket open, until abort ends.
type drainer struct {
	stop        context.Context
	abort       context.Context
	setDeadline func(time.Time) error
	// release ends the use of the drainer.
	release func() bool
	waited  time.Duration
}

func newDrainer(stop, abort context.Context, setDeadline func(time.Time) error) *drainer {
	return &drainer{
		stop:        stop,
		abort:       abort,
		setDeadline: setDeadline,
		release:     context.AfterFunc(stop, func() { _ = setDeadline(time.Now()) }), // The socket may be closed.
	}
}

// do runs a call that obeys the deadline. It returns errSilence if the call has timed out, and io.EOF when the socket
// is drained.
func (d *drainer) do(call func() error) error {
	// The deadline is set before stop is looked at, so that it never replaces the deadline that the end of stop sets.
	// If the socket is closed, the call reports it.
	_ = d.setDeadline(time.Now().Add(silence))
	if d.stop.Err() == nil {
		if err := call(); !errors.Is(err, errSilence) || d.stop.Err() == nil {
			return err
		}
	}
	for d.waited < drainWait && d.abort.Err() == nil {
		begin := time.Now()
		_ = d.setDeadline(begin.Add(drainStep))
		err := call()
		d.waited += min(time.Since(begin), drainStep) // More than a step is time in which the process did not run.
		if !errors.Is(err, errSilence) {
			return err
		}
	}
	return io.EOF
}
