package completeness

import (
	"context"
	"slices"
	"time"

	"logstore/internal/backoff"
	"logstore/internal/rendezvous"
	"logstore/pkg/ring"
)

// A member needs current reports of all others only for a read that misses a member, and such a read pings for them
// (refresh). What cannot be made up for later is the last report of a member that has died. So while a member does not
// read and the ring is healthy, it pings every second only the members of which it is a witness. Each member has more
// witnesses than replicas may fail, and one in each zone. They pass its report on. So the pings of an idle member do
// not grow with the cluster.
const (
	minWitnesses = 3
	// busyFor is how long after a read all members are pinged.
	busyFor = 2 * time.Minute
	// witnessLag is the time in which a witness notices a death: a period of pings, and a margin.
	witnessLag = 1250 * time.Millisecond
)

// witnessing remembers of which members this one is a witness.
type witnessing struct {
	among []ring.Member
	of    map[string]bool
}

// Watched returns the addresses of the members that have to be pinged every second, or nil if all have to be. The
// result must not be modified.
func (l *Ledger) Watched() map[string]bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	witnesses := max(minWitnesses, l.cfg.Factor)
	unsettled := slices.ContainsFunc(l.members, func(m ring.Member) bool { return !m.Writable() })
	reading := time.Since(l.started) < time.Duration(l.readingUntil.Load())
	if unsettled || reading || len(l.members) <= witnesses {
		return nil
	}
	same := func(a, b ring.Member) bool { return a.ID == b.ID && a.Addr == b.Addr && a.Zone == b.Zone }
	if !slices.EqualFunc(l.witnessing.among, l.members, same) {
		l.witnessing = witnessing{among: l.members, of: witnessedBySelf(l.members, witnesses)}
	}
	for i := range l.members {
		if m := &l.members[i]; !m.Self && !l.witnessing.of[m.Addr] {
			l.peerLocked(m.ID).unwatched = true
		}
	}
	return l.witnessing.of
}

// witnessedBySelf returns the addresses of the members of which this one is a witness: it is among their first choices,
// or their first choice in its zone.
func witnessedBySelf(members []ring.Member, witnesses int) map[string]bool {
	of := map[string]bool{}
	for i := range members {
		others := slices.Delete(slices.Clone(members), i, i+1)
		rendezvous.Sort(members[i].ID, others, func(m ring.Member) string { return m.ID })
		rank := slices.IndexFunc(others, func(m ring.Member) bool { return m.Self })
		if rank < 0 {
			continue
		}
		sameZone := func(m ring.Member) bool { return m.Zone == others[rank].Zone }
		if rank < witnesses || !slices.ContainsFunc(others[:rank], sameZone) {
			of[members[i].Addr] = true
		}
	}
	return of
}

// inform refreshes the reports for a read that misses a member. If a member has just died that this one was not
// watching, inform waits until the witnesses have noticed that, too.
func (l *Ledger) inform(ctx context.Context) {
	for l.refresh(ctx); l.awaitsWitness() && backoff.Sleep(ctx, witnessLag/5) == nil; {
		l.refresh(ctx)
	}
}

func (l *Ledger) awaitsWitness() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	for _, p := range l.peers {
		if now.Before(p.awaitedUntil) && !p.current(now) {
			return true
		}
	}
	return false
}
