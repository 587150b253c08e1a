package completeness

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"logstore/internal/backoff"
	"logstore/pkg/cluster/rpc"
	"logstore/pkg/ring"
)

// announceRetry is the pause between two attempts to tell a peer of a placement.
const announceRetry = 100 * time.Millisecond

// exposure is a placement for which this member answers. It ends when it has neither pins nor lines without hints.
type exposure struct {
	Placement
	// pins counts the calls of Pin that Unpin has not undone.
	pins int
	// newest is the time of the last write that has no hint. It is zero if the lines of all such writes are safe.
	newest time.Time
	// announced is closed when all peers know the placement, or know that their report is not current. It is nil
	// before the first call of Announce.
	announced chan struct{}
}

// Expose records a write without a hint, which was stored at a time. The placement lasts until the lines are safe.
// Announce must follow before the write is acknowledged.
func (l *Ledger) Expose(p Placement, stored time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.exposeLocked(p, stored)
}

// Pin records hints with a placement, which lasts until Unpin. Announce must follow before a write is acknowledged.
func (l *Ledger) Pin(p Placement) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.exposureLocked(p).pins++
}

// Unpin undoes Pin: the lines of the hints have more holders now, or they are safe, or Expose has recorded them. If
// the placement ends, the peers that answer are told before Unpin returns.
func (l *Ledger) Unpin(ctx context.Context, p Placement) {
	l.save()
	l.mu.Lock()
	before := l.version
	l.exposureLocked(p).pins--
	l.endLocked(func(*exposure) bool { return false })
	ended := l.version != before
	l.mu.Unlock()
	if ended {
		l.tell(ctx)
	}
}

// Announce returns when a write with the placement may be acknowledged: each peer knows the placement, does not run,
// or has lost its lease. Only the first call for a placement, and those concurrent with it, wait.
func (l *Ledger) Announce(ctx context.Context, p Placement) {
	l.save()
	l.mu.Lock()
	e := l.own[p.Key()]
	if e == nil { // it has ended already
		l.mu.Unlock()
		return
	}
	first := e.announced == nil
	if first {
		e.announced = make(chan struct{})
	}
	announced := e.announced
	l.mu.Unlock()
	if first {
		l.announce(context.WithoutCancel(ctx))
		close(announced)
	}
	<-announced
}

// announce tells the report to each peer that holds a lease, or waits for the end of the lease.
func (l *Ledger) announce(ctx context.Context) {
	var wg sync.WaitGroup
	defer wg.Wait()
	for _, to := range l.lessees() {
		wg.Go(func() {
			ctx, cancel := context.WithDeadline(ctx, to.leased.Add(lease))
			defer cancel()
			for ctx.Err() == nil {
				if err := l.deps.Peers.Ping(ctx, to.addr); err == nil || errors.Is(err, rpc.ErrNotRunning) {
					break
				}
				_ = backoff.Sleep(ctx, announceRetry) // the loop checks the context
			}
		})
	}
}

// tell sends the report to the peers that answer in time. The others get it with the next ping.
func (l *Ledger) tell(ctx context.Context) {
	var wg sync.WaitGroup
	defer wg.Wait()
	for _, to := range l.lessees() {
		if l.deps.Peers.Health(to.addr) == rpc.Healthy {
			wg.Go(func() { _ = l.deps.Peers.Ping(ctx, to.addr) }) // the next ping makes up for an error
		}
	}
}

func (l *Ledger) exposureLocked(p Placement) *exposure {
	key := p.Key()
	e := l.own[key]
	if e == nil {
		e = &exposure{Placement: p}
		l.own[key] = e
		l.version++
	}
	return e
}

func (l *Ledger) exposeLocked(p Placement, stored time.Time) {
	e := l.exposureLocked(p)
	l.changed = l.changed || e.newest.IsZero()
	if stored.After(e.newest) {
		e.newest = stored
	}
}

// adoptLocked makes this member answer for the placements of another one, whose writes were stored before now.
func (l *Ledger) adoptLocked(list []Placement, now time.Time) {
	for _, p := range list {
		l.exposeLocked(p, now)
	}
}

// endLocked forgets the writes without hints of the exposures that safe accepts, and ends the exposures of which
// nothing is left.
func (l *Ledger) endLocked(safe func(*exposure) bool) {
	for key, e := range l.own {
		if !e.newest.IsZero() && safe(e) {
			e.newest, l.changed = time.Time{}, true
		}
		if e.newest.IsZero() && e.pins <= 0 {
			delete(l.own, key)
			l.ended[key] = endedPlacement{Placement: e.Placement, at: time.Now()}
			l.version++
		}
	}
}

// runSettle calls settle periodically until ctx ends.
func (l *Ledger) runSettle(ctx context.Context) {
	for backoff.Sleep(ctx, settlePeriod) == nil {
		l.settle(ctx)
		l.save()
	}
}

// settle ends the exposures whose lines are safe. Members are not asked about an exposure that still gets writes. A
// dead member that has departed stops counting when all members have made safe what they had at that time.
func (l *Ledger) settle(ctx context.Context) {
	l.sync()
	idle := false
	l.mu.Lock()
	for _, e := range l.own {
		idle = idle || !e.newest.IsZero() && time.Since(e.newest) > settlePeriod/2
	}
	for _, d := range l.departed {
		idle = idle || d.dead
	}
	l.mu.Unlock()
	if !idle {
		return
	}
	stored := l.deps.Stored(ctx)
	l.mu.Lock()
	defer l.mu.Unlock()
	for id, d := range l.departed {
		if d.dead && !slices.ContainsFunc(l.members, func(m ring.Member) bool { return !stored[m.ID].After(d.at) }) {
			d.dead = false
			l.departed[id], l.changed = d, true
		}
	}
	l.endLocked(func(e *exposure) bool {
		if len(e.Zones) > 0 {
			return !slices.ContainsFunc(l.members, func(m ring.Member) bool {
				return slices.Contains(e.Zones, m.Zone) && !stored[m.ID].After(e.newest)
			})
		}
		abandoned := time.Since(e.newest) > l.cfg.Horizon && !slices.ContainsFunc(e.Members, l.listedLocked)
		return abandoned || Safe(e.Members, e.newest, stored)
	})
}
