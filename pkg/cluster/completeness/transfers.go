package completeness

import (
	"time"

	"logstore/pkg/ring"
)

// A stopping member transfers to its peers what it could not flush in time. If nothing is left, the member leaves as
// one that has flushed: each line is either in the bucket or a write on other members, regular or exposed. Only the
// exposed ones need a repair. The file unfinished.go is about a stop that leaves lines behind.

// Transferred notes that this member has given lines or their index rows to peers, which may be their only holders now.
// It does not wait for the bucket, whose failure may be the reason for a transfer. Until the register has the
// placement, this member counts as a missing replica, or its next process has no record.
func (l *Ledger) Transferred(to ...*ring.Member) {
	_, exposed := PlacementOf(to, l.cfg.Factor, l.cfg.ZoneAware)
	if isReplicated := l.cfg.Factor > 1 && !exposed; isReplicated {
		return
	}
	l.mu.Lock()
	l.transferExposed = true
	l.mu.Unlock()
	l.Expose(Placement{Members: IDs(to)}, time.Now())
	l.save()
}

// TransfersAreReplicated reports whether all that this member has transferred has its replicas on other members.
func (l *Ledger) TransfersAreReplicated() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return !l.transferExposed
}
