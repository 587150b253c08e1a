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

	mu      sync.Mutex
	waiting []*waiter
	// inOrder is set if the next free slot goes to the oldest waiter.
	inOrder bool
}

type waiter struct {
	query   *Query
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
	for len(p.waiting) > 0 && p.held.Load() < int64(p.Size()) {
		next := 0
		for i, w := range p.waiting {
			if !p.inOrder && w.query.turns < p.waiting[next].query.turns {
				next = i
			}
		}
		w := p.waiting[next]
		p.waiting, p.inOrder = slices.Delete(p.waiting, next, next+1), !p.inOrder
		p.held.Add(1)
		w.query.turns++
		close(w.granted)
	}
	p.queued.Store(int64(len(p.waiting)))
}

// Query is the account of one query in a pool. A nil Query bounds nothing.
type Query struct {
	pool *Pool
	// turns counts the slots that the query has got. The mutex of the pool guards it.
	turns int
}

// Enter returns the account of a new query.
func (p *Pool) Enter() *Query {
	if p == nil {
		return nil
	}
	return &Query{pool: p}
}

// Slot returns the handle by which one goroutine of the query holds a slot.
func (q *Query) Slot() Slot { return Slot{query: q} }

// Slot is held by one goroutine at a time. The zero Slot never waits.
type Slot struct {
	query *Query
	held  bool
}

// Acquire waits until the slot is held, or until ctx ends. A slot that is held already goes to a waiting goroutine
// first, so Acquire is called before each piece of work.
func (s *Slot) Acquire(ctx context.Context) error {
	if err := ctx.Err(); err != nil || s.query == nil {
		return err
	}
	p := s.query.pool
	if s.held && p.queued.Load() == 0 && p.held.Load() <= int64(p.Size()) {
		return nil
	}
	w := &waiter{query: s.query, granted: make(chan struct{})}
	p.mu.Lock()
	if s.held {
		p.held.Add(-1)
	}
	p.waiting = append(p.waiting, w)
	p.grantLocked()
	p.mu.Unlock()
	s.held = true
	select {
	case <-w.granted:
		return nil
	case <-ctx.Done():
	}
	p.mu.Lock()
	if i := slices.Index(p.waiting, w); i >= 0 {
		p.waiting, s.held = slices.Delete(p.waiting, i, i+1), false
		p.queued.Store(int64(len(p.waiting)))
	}
	p.mu.Unlock()
	s.Release()
	return ctx.Err()
}

// Release gives the slot back, if it is held.
func (s *Slot) Release() {
	if !s.held {
		return
	}
	s.held = false
	p := s.query.pool
	p.mu.Lock()
	defer p.mu.Unlock()
	p.held.Add(-1)
	p.grantLocked()
}
