package completeness

import (
	"slices"
	"time"

	"logstore/pkg/ring"
)

// The causes of a loss, besides StateLostDisk and StateRemoved.
const (
	causeReplaced   = "replaced"
	causeHandedOver = "handed_over"
)

// loss is an event after which the lines that this member had received may lack a replica for good. A member that is
// only down is no loss: its disk may come back.
type loss struct {
	// name is the key of the departure, and member its ID. Both are empty for a hand-over.
	name   string
	member string
	cause  string
	at     time.Time
	// doubtful is set if the next listing is likely to show that the member has left no line behind.
	doubtful bool
}

// PeerHandedOver notes that a stopping peer has given lines or index rows to other members, which may have had them
// already. The note survives a restart of this member.
func (l *Ledger) PeerHandedOver() {
	l.mu.Lock()
	l.handOverAt, l.changed = time.Now(), true
	l.mu.Unlock()
	l.save()
}

// noteStored ends a hand-over if the lines that this member had received by a time are in the bucket.
func (l *Ledger) noteStored(cutoff time.Time) {
	l.mu.Lock()
	if !l.handOverAt.IsZero() && !l.handOverAt.After(cutoff) {
		l.handOverAt, l.changed = time.Time{}, true
	}
	l.mu.Unlock()
	l.save()
	l.Review()
}

// losses returns the losses that this member has not outlived, by the last listing of the register. isReplaced reports
// whether a new member has taken the place of a dead one.
func (l *Ledger) losses(isReplaced func(*ring.Member) bool) (found []loss) {
	l.sync()
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.joined {
		return nil // Before a member has joined, all peers look absent to it.
	}
	if !l.handOverAt.IsZero() {
		found = append(found, loss{cause: causeHandedOver, at: l.handOverAt})
	}

	v := l.observed
	for name, d := range l.departed {
		r, cause := v.latest(d.id), StateRemoved
		if name != d.id {
			r, cause = v.formerDisk(d.id, l.listed[d.id]), StateLostDisk
		}
		if d.isLoss() && l.mayShareLinesLocked(r) {
			doubtful := d.leaving && !v.began.After(d.at)
			found = append(found, loss{name: name, member: d.id, cause: cause, at: d.at, doubtful: doubtful})
		}
	}
	for a, since := range l.absences {
		r := v.records[a]
		m := l.listed[r.ID]
		isDeadInRing := m != nil && r == v.recordOf(m) && !r.Left
		if isDeadInRing && isReplaced(m) && l.mayShareLinesLocked(r) {
			found = append(found, loss{name: r.ID, member: r.ID, cause: causeReplaced, at: since})
		}
	}
	return found
}

// suspectedCauses returns the causes of the losses that cannot be ruled out for peers that the ring shows as healthy.
// A replacement is often ready before the failure detector or the register confirms the loss.
func (l *Ledger) suspectedCauses(mayBeReplaced func(*ring.Member) bool) (causes []string) {
	l.sync()
	l.mu.Lock()
	defer l.mu.Unlock()
	for id, m := range l.listed {
		r := l.observed.latest(id)
		mayShareLines := r != nil && !r.Left && l.mayShareLinesLocked(r)
		switch {
		case m.Self || !m.Healthy || !mayShareLines:
		case l.observed.recordOf(m) == nil:
			causes = append(causes, StateLostDisk)
		case mayBeReplaced(m):
			causes = append(causes, causeReplaced)
		}
	}
	return causes
}

// isLoss reports whether the replicas of a departure are written off. A member that only the register shows is starting
// or cut off for as long as it may run.
func (d departure) isLoss() bool {
	removedFromRing := !d.unseen && d.incarnation != 0
	return d.dead && (removedFromRing || !d.mayRun())
}

// mayShareLinesLocked reports whether this member may have unflushed replicas of the lines of a record, which may be
// nil.
func (l *Ledger) mayShareLinesLocked(r *record) bool {
	if r == nil {
		return l.cfg.Factor > 1
	}
	return max(l.cfg.Factor, r.Factor) > 1 && !slices.Contains(l.outlived, l.observed.stamps[r.author()])
}

// awaitsRecord reports whether a peer runs a new process whose record this member has not seen. Only that record tells
// whether the peer still has its disk.
func (l *Ledger) awaitsRecord() bool {
	v := l.view.Load()
	return slices.ContainsFunc(l.sync(), func(m ring.Member) bool {
		return !m.Self && m.Healthy && v.recordOf(&m) == nil && v.latest(m.ID) != nil
	})
}
