package cpupool

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"logstore/internal/lru"
)

const (
	// reserveFor is how long slots are withheld after a push. It outlasts the pause between two batches of a client.
	reserveFor = 10 * time.Second
	// reservedShare is the inverse of the share of the slots that is withheld. At least one slot is withheld, unless it
	// is the only one.
	reservedShare = 8
	// overdueAfter is how long goroutines wait while no slot changes hands, before the pool takes all slots back.
	overdueAfter = 20 * turn
	// maxTotals bounds the IDs whose time is remembered, since nothing tells a peer that an export has ended.
	maxTotals = 1024
)

// Pool has the slots of a process. It is safe for concurrent use. A nil Pool bounds nothing.
type Pool struct {
	slots   int
	created time.Time
	// reservedUntil is the age of the pool until which slots are withheld.
	reservedUntil atomic.Int64
	// entered counts the queries.
	entered atomic.Int64
	// held is the length of holders, and queued the length of waiting. Both are written under mu.
	held   atomic.Int64
	queued atomic.Int64
	// epoch counts how often all slots were taken back. It is written under mu.
	epoch atomic.Int64

	mu      sync.Mutex
	holders []*Slot
	waiting []*Slot
	// maxLong bounds the long queries that get slots (long_queries.go). Zero is no bound.
	maxLong int
	// inOrder is set if the next free slot goes to the oldest waiter.
	inOrder bool
	// overdue calls takeBack. It runs while goroutines wait, and each granted slot starts it anew.
	overdue *time.Timer
	// totals has query.total by the IDs of EnterPart.
	totals *lru.Cache[uint64, *time.Duration]
}

// New returns a pool with a slot for each processor.
func New(processors int) *Pool {
	return &Pool{slots: max(1, processors), created: time.Now(), totals: lru.New[uint64, *time.Duration](maxTotals)}
}

// Reserve withholds slots from queries for the next seconds. It is called for each push, and does not block.
func (p *Pool) Reserve() { p.reservedUntil.Store(int64(time.Since(p.created) + reserveFor)) }

// Size returns the number of slots that queries may hold now.
func (p *Pool) Size() int {
	if int64(time.Since(p.created)) >= p.reservedUntil.Load() {
		return p.slots
	}
	return max(1, p.slots-max(1, p.slots/reservedShare))
}

// nextLocked returns the index of the waiter that gets the next slot, or -1. Slots go alternately to the query that has
// computed the least, so that a small query does not queue behind large ones, and to the oldest waiter, so that no
// query starves. Paused queries get none, and background work gets a slot only if no query does.
func (p *Pool) nextLocked() int {
	next, paused := -1, p.pausedLocked()
	for i, s := range p.waiting {
		passes := next >= 0 && !p.inOrder && *s.query.total < *p.waiting[next].query.total
		goesFirst := next < 0 || passes
		mayCompute := s.unpaused || !slices.Contains(paused, s.query)
		if goesFirst && mayCompute && !s.query.inBackground() {
			next = i
		}
	}
	if next < 0 {
		return slices.IndexFunc(p.waiting, func(s *Slot) bool { return s.query.inBackground() })
	}
	return next
}

// grantLocked gives the free slots to waiters.
func (p *Pool) grantLocked() {
	restart := p.queued.Load() == 0
	for len(p.holders) < p.Size() {
		next := p.nextLocked()
		if next < 0 {
			break
		}
		p.holdLocked(next, turnState{})
		p.inOrder, restart = !p.inOrder, true
	}
	p.held.Store(int64(len(p.holders)))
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

// holdLocked gives a slot to waiter i, for the rest of a turn. The zero state begins a new turn.
func (p *Pool) holdLocked(i int, t turnState) {
	s := p.waiting[i]
	p.waiting, p.holders = slices.Delete(p.waiting, i, i+1), append(p.holders, s)
	s.held, s.epoch, s.heldSince, s.turn = true, p.epoch.Load(), time.Now(), t
	if t.began.IsZero() {
		s.turn.began = s.heldSince
	}
	close(s.granted)
}

// takeBack frees all slots. Their holders go on, and wait for a new slot when their turn ends.
func (p *Pool) takeBack() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.epoch.Add(1)
	p.holders = nil
	p.grantLocked()
}

// query is the account of one query in a pool.
type query struct {
	pool *Pool
	ctx  context.Context
	// owner may be nil.
	owner *Owner
	// number is larger for a younger query.
	number int64

	// The mutex of the pool guards the fields below. used is how long the query has held slots, and rank is scratch
	// memory of pausedLocked.
	used time.Duration
	rank int
	// total is how long all parts of the same work have held slots (EnterPart), unpaused ones included.
	total *time.Duration
	// lastTurn is how long the query has computed in its latest turn.
	lastTurn time.Duration
	// kept stands among the holders for a slot that is kept for the query, until keeping fires (turns.go).
	kept    *Slot
	keeping *time.Timer
}

type queryKey struct{}

// Enter returns a context with the account of a new query, for NewSlot.
func (p *Pool) Enter(ctx context.Context) context.Context {
	if p == nil {
		return ctx
	}
	owner, _ := ctx.Value(ownerKey{}).(*Owner)
	q := &query{pool: p, ctx: ctx, owner: owner, number: p.entered.Add(1), total: new(time.Duration)}
	if outer, ok := ctx.Value(queryKey{}).(*query); ok && outer.pool == p {
		q.total = outer.total
	}
	return context.WithValue(ctx, queryKey{}, q)
}

// EnterPart is Enter for a part of the work with an ID, such as a page of an export. Queries that are entered in the
// returned context are parts, too. A part queues with the time of all parts. But only its own time makes it pause: a
// part has a timeout, and the whole may take hours.
func (p *Pool) EnterPart(ctx context.Context, id uint64) context.Context {
	if p == nil {
		return ctx
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	total, known := p.totals.Get(id)
	if !known {
		total = new(time.Duration)
		p.totals.Put(id, total, 1)
	}
	ctx = p.Enter(ctx)
	ctx.Value(queryKey{}).(*query).total = total
	return ctx
}

// acquire waits until the slot is held, or until its context ends.
func (p *Pool) acquire(s *Slot) error {
	// Without contention the slot is kept, but its time is still charged after each turn.
	uncontended := s.held && s.epoch == p.epoch.Load() && p.queued.Load() == 0 && p.held.Load() <= int64(p.Size())
	if uncontended && time.Since(s.heldSince) < turn {
		return nil
	}
	s.granted = make(chan struct{})
	p.mu.Lock()
	p.offerLocked(s)
	p.waiting = append(p.waiting, s)
	p.resumeLocked(s.query)
	p.grantLocked()
	p.mu.Unlock()
	select {
	case <-s.granted:
		return nil
	case <-s.ctx.Done():
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if i := slices.Index(p.waiting, s); i >= 0 {
		p.waiting = slices.Delete(p.waiting, i, i+1)
	}
	p.freeLocked(s)
	p.grantLocked()
	return s.ctx.Err()
}

func (p *Pool) release(s *Slot) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.offerLocked(s)
	p.resumeLocked(s.query)
	p.grantLocked()
}

// freeLocked ends the hold of a slot, and charges its time. A slot that was taken back is free already.
func (p *Pool) freeLocked(s *Slot) {
	if !s.held {
		return
	}
	s.held = false
	p.holders = slices.DeleteFunc(p.holders, func(holder *Slot) bool { return holder == s })
	took := time.Since(s.heldSince)
	if !s.unpaused {
		s.query.used += took
	}
	*s.query.total += took
	s.turn.computed += took
	s.query.lastTurn = s.turn.computed
	if owner := s.query.owner; owner != nil {
		owner.used.Add(int64(took))
	}
}
