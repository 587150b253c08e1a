package poller

import (
	"context"
	"sync"
	"time"

	"logstore/internal/background"
)

// MaxWait bounds the wait for one poll, counted from its beginning. So a remote side that hangs delays the callers
// once, and not each of them in turn.
const MaxWait = 3 * time.Second

// Config holds the intervals of a Poller.
type Config struct {
	// Interval is the time between two polls while the state is used, and after a poll has failed.
	Interval time.Duration
	// IdleInterval is the time between two polls otherwise. It has no effect if it is less than Interval.
	IdleInterval time.Duration
	// Busy reports whether to poll at Interval although the state is not used. It may be nil.
	Busy func() bool
}

// Poller schedules the polls of one state. It is safe for concurrent use.
type Poller struct {
	cfg Config
	// wake receives a value when a poll is requested.
	wake chan struct{}

	mu      sync.Mutex
	running bool
	// last is when the last finished poll began, and failed is set if that poll has failed.
	last   time.Time
	failed bool
	// warmUntil is the time until which the state counts as used.
	warmUntil time.Time
	// pending is closed at the end of the poll that is requested or under way; nil if there is none. Callers wait for
	// that poll until deadline.
	pending  chan struct{}
	deadline time.Time
}

// New returns a poller. It polls nothing before Run.
func New(cfg Config) *Poller { return &Poller{cfg: cfg, wake: make(chan struct{}, 1)} }

// Run calls poll at once, and then whenever it is due, until the context ends.
func (p *Poller) Run(ctx context.Context, poll func(context.Context) error) {
	ticker := time.NewTicker(p.cfg.Interval)
	defer ticker.Stop()
	for due := true; ctx.Err() == nil; {
		if due {
			p.pollOnce(ctx, poll)
		}
		select {
		case <-ctx.Done():
		case <-p.wake:
			due = true
			ticker.Reset(p.cfg.Interval)
		case <-ticker.C:
			due = p.due() || p.cfg.Busy != nil && p.cfg.Busy()
		}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.running = false; p.pending != nil {
		close(p.pending)
		p.pending = nil
	}
}

func (p *Poller) pollOnce(ctx context.Context, poll func(context.Context) error) {
	began := time.Now()
	p.mu.Lock()
	p.running = true
	p.expectLocked()
	p.mu.Unlock()
	err := poll(ctx)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.last, p.failed = began, err != nil
	close(p.pending)
	p.pending = nil
}

// expectLocked creates pending unless it exists, and reports whether it has created it.
func (p *Poller) expectLocked() bool {
	if p.pending != nil {
		return false
	}
	p.pending, p.deadline = make(chan struct{}), time.Now().Add(MaxWait)
	return true
}

// Age returns the time since t. The monotonic clock stands still while the machine is suspended, so the wall clock
// counts, too.
func Age(t time.Time) time.Duration { return max(time.Since(t), time.Since(t.Round(0))) }

func (p *Poller) due() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.failed || time.Now().Before(p.warmUntil) || Age(p.last)+p.cfg.Interval/2 >= p.cfg.IdleInterval
}

// Wake requests a poll, and does not wait for it.
func (p *Poller) Wake() {
	background.Wake(p.wake)
}

// Use returns when the state is about as recent as Interval, or after MaxWait. It does not wait without Run, or while
// polls fail. For the time warm it keeps the polls at Interval, so that further calls need not wait.
//
// So the state may still be old afterwards. A caller must check the Age of its last successful reading.
func (p *Poller) Use(warm time.Duration) {
	p.mu.Lock()
	if until := time.Now().Add(warm); until.After(p.warmUntil) {
		p.warmUntil = until
	}
	// The quarter is the time that a regular poll may take without delaying anybody.
	if !p.running || p.failed || Age(p.last) <= p.cfg.Interval+p.cfg.Interval/4 {
		p.mu.Unlock()
		return
	}
	if p.expectLocked() {
		p.Wake()
	}
	pending, timer := p.pending, time.NewTimer(time.Until(p.deadline))
	p.mu.Unlock()
	defer timer.Stop()
	select {
	case <-pending:
	case <-timer.C:
	}
}

// Last returns when the last finished poll began, or the zero time.
func (p *Poller) Last() time.Time {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.last
}
