package completeness

import (
	"maps"
	"time"

	"logstore/pkg/ring"
)

// lessee is a process that may rely on the report of this member until the end of a lease.
type lessee struct {
	addr   string
	leased time.Time
}

// lessees returns the other members of the ring, and the members without tokens. One of the latter counts as soon as
// it has pinged, even if gossip does not know it yet or has found it dead.
func (l *Ledger) lessees() []lessee {
	members := l.sync()
	var tokenless []ring.Member
	if l.deps.Tokenless != nil {
		tokenless = l.deps.Tokenless()
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	leases := maps.Clone(l.tokenless)
	for i := range tokenless {
		if m := &tokenless[i]; !m.Self && leases[m.Addr].IsZero() {
			leases[m.Addr] = time.Time{}
		}
	}
	for i := range members {
		if m := &members[i]; !m.Self {
			leases[m.Addr] = later(leases[m.Addr], l.peerLocked(m.ID).leased)
		}
	}
	out := make([]lessee, 0, len(leases))
	for addr, leased := range leases {
		out = append(out, lessee{addr: addr, leased: later(leased, l.leasesSince)})
	}
	return out
}

func later(a, b time.Time) time.Time {
	if a.Before(b) {
		return b
	}
	return a
}
