package cpupool

import (
	"context"
	"slices"
	"time"
)

// A query offers its slot after each block, and many release it there, because another goroutine has the next block.
// If each offer ended the turn, a query of tiny blocks would compute for microseconds, and then wait for milliseconds.
//
// So a turn belongs to the query, not to the goroutine. It goes on until the query has computed half as long as the
// next waiter did in its last turn. Until then the pool keeps the offered slot for any goroutine of the query, as an
// anticipatory disk scheduler does. Queries of equally small blocks keep nothing from each other, and none keeps a slot
// from a new query. With more than half, two queries would lengthen each other's turns.

// keepFor is how long a kept slot stays unused at most. After that its query probably waits for the network.
const keepFor = time.Millisecond

// turnState is the progress of a turn.
type turnState struct {
	began time.Time
	// computed is how long goroutines have held the slot in this turn.
	computed time.Duration
}

// offerLocked ends the hold of a slot, and keeps the slot for its query if the turn goes on.
func (p *Pool) offerLocked(s *Slot) {
	counted := s.held && s.epoch == p.epoch.Load()
	isFirst := s.query.lastTurn == 0 // Many queries need a slot only once.
	p.freeLocked(s)
	if !counted || isFirst || !p.turnGoesOnLocked(s) {
		return
	}
	q := s.query
	q.kept = &Slot{query: q, unpaused: s.unpaused, turn: s.turn}
	p.holders = append(p.holders, q.kept)
	if q.keeping != nil {
		q.keeping.Reset(keepFor)
		return
	}
	q.keeping = time.AfterFunc(keepFor, q.endTurn)
	context.AfterFunc(q.ctx, q.endTurn)
}

// turnGoesOnLocked reports whether a slot that was just freed stays with its query.
func (p *Pool) turnGoesOnLocked(s *Slot) bool {
	q := s.query
	if len(p.waiting) == 0 || q.inBackground() || q.ctx.Err() != nil || time.Since(s.turn.began) >= turn {
		return false
	}
	withheld := len(p.holders) >= p.Size()
	if withheld || slices.ContainsFunc(p.holders, q.owns) {
		return false
	}
	next := p.nextLocked()
	return next >= 0 && s.turn.computed < p.waiting[next].query.lastTurn/2
}

func (q *query) owns(s *Slot) bool { return s.query == q }

// resumeLocked gives the slot that is kept for a query to the oldest waiter of that query, if there are both.
func (p *Pool) resumeLocked(q *query) {
	kept := q.kept
	if kept == nil {
		return
	}
	if i := slices.IndexFunc(p.waiting, q.owns); i >= 0 && p.dropKeptLocked(q) {
		p.holdLocked(i, kept.turn)
	}
}

// dropKeptLocked frees the slot that is kept for a query. It returns false if there is none, or if it was taken back.
func (p *Pool) dropKeptLocked(q *query) bool {
	i := slices.Index(p.holders, q.kept)
	q.kept = nil
	q.keeping.Stop()
	if i >= 0 {
		p.holders = slices.Delete(p.holders, i, i+1)
	}
	return i >= 0
}

// endTurn gives the slot that is kept for the query to others.
func (q *query) endTurn() {
	p := q.pool
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.dropKeptLocked(q) {
		p.grantLocked()
	}
}
