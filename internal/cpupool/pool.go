package cpupool

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// reserveFor is how long slots are withheld after a push. It outlasts the pause between two batches of a client.
	reserveFor = 10 * time.Second
	// reservedShare is the inverse of the share of the slots that is withheld. At least one slot is withheld, unless it
	// is the only one.
	reservedShare = 8
	// overdueAfter is how long goroutines wait while no slot changes hands, before the pool takes all slots back.
	overdueAfter = 20 * turn
)

// Pool has the slots of a process. It is safe for concurrent use. A nil Pool bounds nothing.
type Pool struct {
	slots   int
	created time.Time
	// reservedUntil is the age of the pool until which slots are withheld.
	reservedUntil atomic.Int64
	// held is the number of slots in use, and queued the length of waiting. Both are written under mu.
	held   atomic.Int64
	queued atomic.Int64
	// epoch counts how often all slots were taken back. It is written under mu.
	epoch atomic.Int64

	mu      sync.Mutex
	waiting []*waiter
	// inOrder is set if the next free slot goes to the oldest waiter.
	inOrder bool
	// overdue calls takeBack. It runs while goroutines wait, and each granted slot starts it anew.
	overdue *time.Timer
}

type waiter struct {
	slot    *Slot
	granted chan struct{}
}

// New returns a pool with a slot for each processor.
func New(processors int) *Pool { return &Pool{slots: max(1, processors), created: time.Now()} }

// Reserve withholds slots from queries for the next seconds. It is called for each push, and does not block.
func (p *Pool) Reserve() { p.reservedUntil.Store(int64(time.Since(p.created) + reserveFor)) }

// Size returns the number of slots that queries may hold now.
func (p *Pool) Size() int {
	if int64(time.Since(p.created)) >= p.reservedUntil.Load() {
		return p.slots
	}
	return max(1, p.slots-max(1, p.slots/reservedShare))
}

// grantLocked gives the free slots to waiters. They go alternately to the query that has had the fewest, so that a
// small query does not queue behind large ones, and to the oldest waiter, so that no query starves.
func (p *Pool) grantLocked() {
	restart := p.queued.Load() == 0
	for len(p.waiting) > 0 && p.held.Load() < int64(p.Size()) {
		next := 0
		for i, w := range p.waiting {
			if !p.inOrder && w.slot.query.turns < p.waiting[next].slot.query.turns {
				next = i
			}
		}
		w := p.waiting[next]
		p.waiting, p.inOrder = slices.Delete(p.waiting, next, next+1), !p.inOrder
		p.held.Add(1)
		w.slot.query.turns++
		w.slot.held, w.slot.epoch = true, p.epoch.Load()
		close(w.granted)
		restart = true
	}
	p.queued.Store(int64(len(p.waiting)))
	switch {
	case len(p.waiting) == 0:
		if p.overdue != nil {
			p.overdue.Stop()
		}
	case p.overdue == nil:
		p.overdue = time.AfterFunc(overdueAfter, p.takeBack)
	case restart:
		p.overdue.Reset(overdueAfter)
	}
}

// takeBack frees all slots. Their holders go on, and wait for a new slot when their turn ends.
func (p *Pool) takeBack() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.epoch.Add(1)
	p.held.Store(0)
	p.grantLocked()
}

// query is the account of one query in a pool.
type query struct {
	pool *Pool
	// turns counts the slots that the query has got. The mutex of the pool guards it.
	turns int
}

type queryKey struct{}

// Enter returns a context with the account of a new query, for NewSlot.
func (p *Pool) Enter(ctx context.Context) context.Context {
	if p == nil {
		return ctx
	}
	return context.WithValue(ctx, queryKey{}, &query{pool: p})
}

// acquire waits until the slot is held, or until its context ends.
func (p *Pool) acquire(s *Slot) error {
	if s.held && s.epoch == p.epoch.Load() && p.queued.Load() == 0 && p.held.Load() <= int64(p.Size()) {
		return nil
	}
	w := &waiter{slot: s, granted: make(chan struct{})}
	p.mu.Lock()
	p.freeLocked(s)
	p.waiting = append(p.waiting, w)
	p.grantLocked()
	p.mu.Unlock()
	select {
	case <-w.granted:
		return nil
	case <-s.ctx.Done():
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if i := slices.Index(p.waiting, w); i >= 0 {
		p.waiting = slices.Delete(p.waiting, i, i+1)
	}
	p.freeLocked(s)
	p.grantLocked()
	return s.ctx.Err()
}

func (p *Pool) release(s *Slot) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.freeLocked(s)
	p.grantLocked()
}

// freeLocked ends the hold of a slot. A slot that was taken back is free already.
func (p *Pool) freeLocked(s *Slot) {
	if s.held && s.epoch == p.epoch.Load() {
		p.held.Add(-1)
	}
	s.held = false
}
