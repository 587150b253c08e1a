package completeness

import (
	"slices"
	"time"

	"logstore/pkg/ring"
)

// A stopping member transfers to its peers what it could not flush in time. If each line gets all its replicas there,
// no redundancy is lost. Reads still count the member as a missing replica, which only its return with its disk or a
// repair ends. So the peers put the repair off while that return is likely, and no other member is missing.

// restartTime is how long the peers wait for such a member. By default, the ring waits as long for a dead one.
const restartTime = 5 * time.Minute

// awaitedRestart is a process that has stopped after giving all its unflushed lines their replicas on other members.
type awaitedRestart struct {
	incarnation uint64
	until       time.Time
}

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

// AwaitRestart notes that the process of a peer stops, and that its transfers are replicated.
func (l *Ledger) AwaitRestart(incarnation uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.restart = awaitedRestart{incarnation: incarnation, until: time.Now().Add(restartTime)}
}

// awaitsRestartLocked reports whether the repair of a loss can wait, provided that it is the only one.
func (l *Ledger) awaitsRestartLocked(lost loss) bool {
	isAwaited := lost.cause == StateRemoved && l.departed[lost.name].incarnation == l.restart.incarnation
	mayGoMissing := func(m ring.Member) bool { return !m.Healthy || m.State == ring.Leaving }
	return isAwaited && time.Now().Before(l.restart.until) && !slices.ContainsFunc(l.members, mayGoMissing)
}
