package cpupool

import (
	"cmp"
	"context"
	"slices"
	"sync/atomic"
	"time"
)

// longAfter is how long a query holds slots before it counts as long.
const longAfter = 100 * time.Millisecond

// Owner says for whom queries compute, and counts their time.
type Owner struct {
	Tenant string
	// Urgent queries never count as long.
	Urgent bool
	// Background work is no query. It gets only the slots for which no query waits, and never counts as long.
	Background bool

	used atomic.Int64
}

// Used returns how long the owner's queries have held slots. Time in which they waited for anything is not in it.
func (o *Owner) Used() time.Duration { return time.Duration(o.used.Load()) }

type ownerKey struct{}

// WithOwner returns a context in which Pool.Enter makes queries of the owner. A query without an owner never counts as
// long.
func WithOwner(ctx context.Context, o *Owner) context.Context {
	return context.WithValue(ctx, ownerKey{}, o)
}

// LimitLong lets only n long queries compute at a time.
func (p *Pool) LimitLong(n int) {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.maxLong = n
}

func (q *query) isLong() bool {
	return q.owner != nil && !q.owner.Urgent && !q.owner.Background && q.used >= longAfter
}

func (q *query) inBackground() bool { return q.owner != nil && q.owner.Background }

// pausedLocked returns the long queries that get no slot now, because maxLong others go first.
//
// Only queries that hold a slot or wait for one compete, so a query that waits for the bucket keeps no other query from
// computing. The oldest query of each tenant goes first, then the second oldest of each, and so on. The oldest query of
// a tenant may also exceed maxLong, up to twice that number, so that one tenant's queries do not stop another's.
func (p *Pool) pausedLocked() []*query {
	if p.maxLong == 0 || len(p.holders)+len(p.waiting) <= p.maxLong {
		return nil
	}
	var long []*query
	for _, slots := range [][]*Slot{p.holders, p.waiting} {
		for _, s := range slots {
			if !s.unpaused && s.query.isLong() && !slices.Contains(long, s.query) {
				long = append(long, s.query)
			}
		}
	}
	if len(long) <= p.maxLong {
		return nil
	}

	slices.SortFunc(long, func(a, b *query) int { return cmp.Compare(a.number, b.number) })
	queriesOf := map[string]int{}
	for _, q := range long {
		q.rank = queriesOf[q.owner.Tenant]
		queriesOf[q.owner.Tenant]++
	}
	slices.SortStableFunc(long, func(a, b *query) int { return cmp.Compare(a.rank, b.rank) })
	return long[min(max(p.maxLong, len(queriesOf)), 2*p.maxLong):]
}
