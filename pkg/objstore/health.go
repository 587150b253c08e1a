package objstore

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"
)

// ErrUnavailable is returned for a request that was given up because the store did not respond at all. Such errors
// wrap ErrGaveUp too.
var ErrUnavailable = errors.New("the object store does not answer")

const (
	// askAfter is how long the store may send no response, while requests wait, before it is probed; askTime is the
	// timeout of a probe.
	askAfter = 700 * time.Millisecond
	askTime  = 2 * time.Second
	// lookEvery is the shortest interval between two calls of look.
	lookEvery = 250 * time.Millisecond
	// askOn is how long an unresponsive store is still probed after the last request began to wait for it.
	askOn = 15 * time.Second
	// askKey is the key that probes request. No object has it.
	askKey = "__logstore__/ping"
)

// healthCheck detects whether a store responds. A response to any request counts. When none arrives while requests
// wait, the store is probed by a small request, one for all that wait. This distinguishes a store that hangs or
// refuses connections from one that is slow or has much to send.
type healthCheck struct {
	name string
	// ask sends the probe.
	ask func(ctx context.Context) error

	mu      sync.Mutex
	waiting map[*waiter]struct{}
	// since is when the store last responded, or when a request began to wait after that.
	since time.Time
	// wanted is when the last request began to wait.
	wanted time.Time
	// looking is true while a call of look is scheduled, asking while a probe is under way, and mute from the start of
	// a probe until the store responds or probing ends.
	looking, asking, unanswered bool
	// due is the time for which look is scheduled.
	due time.Time
	// why is the error of the last probe, nil if it timed out.
	why error
}

func newHealthCheck(name string) *healthCheck {
	return &healthCheck{name: name, waiting: map[*waiter]struct{}{}}
}

// waiter is a context that is cancelled once the store has been unresponsive for timeout.
type waiter struct {
	timeout time.Duration
	cancel  context.CancelCauseFunc
}

// wait returns a context that ends, with ErrUnavailable as its cause, once the store has been unresponsive for
// timeout. done must be called.
func (p *healthCheck) wait(ctx context.Context, timeout time.Duration) (_ context.Context, done func()) {
	ctx, giveUp := context.WithCancelCause(ctx)
	w := &waiter{timeout, giveUp}
	now := time.Now()
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.wanted = now; len(p.waiting) == 0 && !p.unanswered {
		p.since = now
	}
	if p.unanswered && now.Sub(p.since) >= timeout {
		giveUp(p.unresponsiveErrorLocked(now.Sub(p.since)))
		return ctx, func() {}
	}
	p.waiting[w] = struct{}{}
	if !p.looking {
		p.looking = true
		p.lookLocked(now, askAfter)
	}
	return ctx, func() {
		p.mu.Lock()
		delete(p.waiting, w)
		p.mu.Unlock()
		giveUp(nil)
	}
}

// unresponsiveErrorLocked returns the error for a store that has been unresponsive for d.
func (p *healthCheck) unresponsiveErrorLocked(d time.Duration) error {
	text := ""
	if p.why != nil {
		text = ": " + p.why.Error()
	}
	return fmt.Errorf("%w: no response from %s for %s%s (%w)",
		ErrUnavailable, p.name, d.Round(100*time.Millisecond), text, ErrGaveUp)
}

// answered records a response of the store.
func (p *healthCheck) answered() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.since, p.unanswered = time.Now(), false
}

func (p *healthCheck) unresponsive() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.unanswered && time.Since(p.since) >= ShortUnavailableTimeout
}

// look cancels the contexts whose timeout has passed, and starts a probe if it is time.
func (p *healthCheck) look() {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := time.Now()
	if late := now.Sub(p.due); late > lookEvery {
		// This process did not run for a while, and could not receive responses.
		if p.since = p.since.Add(late); p.since.After(now) {
			p.since = now
		}
	}
	idle := now.Sub(p.since)
	for w := range p.waiting {
		if p.unanswered && idle >= w.timeout {
			w.cancel(p.unresponsiveErrorLocked(idle))
			delete(p.waiting, w)
		}
	}
	if len(p.waiting) == 0 && (!p.unanswered || now.Sub(p.wanted) >= askOn) {
		p.looking, p.unanswered = false, false
		return
	}
	if idle >= askAfter && !p.asking {
		p.asking, p.unanswered = true, true
		go p.question()
	}
	next := lookEvery
	if !p.unanswered {
		next = max(askAfter-idle, lookEvery)
	}
	p.lookLocked(now, next)
}

func (p *healthCheck) lookLocked(now time.Time, after time.Duration) {
	p.due = now.Add(after)
	time.AfterFunc(after, p.look)
}

// question probes the store.
func (p *healthCheck) question() {
	ctx, cancel := context.WithTimeout(context.Background(), askTime)
	defer cancel()
	err := p.ask(ctx)
	answered := isAnswer(ctx, err)
	if answered {
		p.answered()
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.asking, p.why = false, nil; !answered && ctx.Err() == nil {
		p.why = err
	}
}

// isAnswer reports whether the store responded to a request, if only with an error such as throttling.
func isAnswer(ctx context.Context, err error) bool {
	return err == nil || ctx.Err() == nil && !errors.Is(err, context.Canceled) && (IsBusy(err) || !IsTemporary(err))
}
