package cpupool

import (
	"context"
	"time"
)

const (
	// turn is how long a goroutine computes before it offers its slot to others.
	turn = 5 * time.Millisecond
	// checkEvery is the cost after which Work looks at the context and the clock. It takes between some microseconds
	// and a millisecond.
	checkEvery = 64 << 10
)

// Slot is the handle by which one goroutine computes for a query. A nil Slot never waits, and its work never ends.
type Slot struct {
	// cost is the cost that was reported since the last check. It stays above checkEvery once err is set.
	cost int
	ctx  context.Context
	// query is nil if the context has no account: then the slot never waits.
	query *query
	// unpaused is set by NewUnpausedSlot.
	unpaused bool
	// held is set while the goroutine has a slot. The slot counts only while epoch is the pool's epoch.
	held      bool
	epoch     int64
	heldSince time.Time
	turn      turnState
	// granted is closed when the goroutine, which waits for a slot, has got one.
	granted chan struct{}
	// began is the time of the first check of the current turn, or zero.
	began time.Time
	err   error
}

// NewSlot returns a slot for the query of a context that comes from Pool.Enter. The slot is not held yet. For another
// context it only reports when the context has ended.
func NewSlot(ctx context.Context) *Slot {
	q, _ := ctx.Value(queryKey{}).(*query)
	return &Slot{ctx: ctx, query: q}
}

// NewUnpausedSlot is NewSlot for the work before and after the blocks of a query are read. That work takes turns, but
// neither makes a query long nor pauses with it: a query that has read its lines frees their memory only by ending.
func NewUnpausedSlot(ctx context.Context) *Slot {
	s := NewSlot(ctx)
	s.unpaused = true
	return s
}

// Work reports the cost of the next step, in bytes that the step looks at. At the end of a turn it calls Acquire, also
// if the slot is not held: work that is shorter than a turn needs no slot, and longer work must be followed by Release.
//
// Work returns false once the query has ended. The caller then skips the step and returns any value. Whoever made the
// slot must check Err before a result is used.
func (s *Slot) Work(cost int) bool {
	if s == nil {
		return true
	}
	s.cost += cost
	return s.cost < checkEvery || s.check()
}

// check ends the turn if it is over, and reports whether the query goes on.
func (s *Slot) check() bool {
	if s.err == nil {
		s.err = s.ctx.Err()
	}
	switch {
	case s.err != nil:
	case s.began.IsZero():
		s.began = time.Now()
	case time.Since(s.began) >= turn:
		s.err = s.Acquire()
	}
	if s.cost = 0; s.err != nil {
		s.cost = checkEvery
	}
	return s.err == nil
}

// Err returns the error of the context if Work has returned false. Results since then are wrong.
func (s *Slot) Err() error {
	if s == nil {
		return nil
	}
	return s.err
}

// Acquire waits until the slot is held, or until the context ends. A slot that is held already goes to a waiting
// goroutine first, unless the turn of its query goes on (turns.go).
func (s *Slot) Acquire() error {
	if s == nil {
		return nil
	}
	s.began = time.Time{}
	if err := s.ctx.Err(); err != nil || s.query == nil {
		return err
	}
	return s.query.pool.acquire(s)
}

// Release gives the slot back, if it is held.
func (s *Slot) Release() {
	if s == nil {
		return
	}
	s.began = time.Time{}
	if s.held {
		s.query.pool.release(s)
	}
}

// Without runs wait, such as a write to the network, without the slot, and then acquires the slot if it was held.
// Unlike Release, it does not let the work begin anew, so many short steps between waits need a slot, too.
func (s *Slot) Without(wait func()) {
	if s == nil || !s.held {
		wait()
		return
	}
	s.Release()
	wait()
	if s.err = s.Acquire(); s.err != nil {
		s.cost = checkEvery
	}
}
