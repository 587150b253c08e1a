package completeness

import (
	"slices"
	"time"

	"logstore/pkg/ring"
)

// A stopping member transfers to its peers what it could not flush in time. If nothing is left, the member leaves as
// one that has flushed: each line is either in the bucket or a write on other members, regular or exposed. Only the
// exposed ones need a repair. The file unfinished.go is about a stop that leaves lines behind.
//
// The bucket may not take the member's last record. The member then tells its peers, which repeat that in their own
// records. If all transfers have their replicas, members read its last record as one that has left. Otherwise that
// record lacks placements, so the member counts as a missing replica until the peers have flushed.

// Transferred notes that this member has given lines or their index rows to peers, which may be their only holders now.
// It does not wait for the bucket, whose failure may be the reason for a transfer. Until the register has the
// placement, this member counts as a missing replica, or its next process has no record.
func (l *Ledger) Transferred(to ...*ring.Member) {
	_, exposed := PlacementOf(to, l.cfg.Factor, l.cfg.ZoneAware)
	isReplicated := l.cfg.Factor > 1 && !exposed
	l.mu.Lock()
	l.transferred, l.transferExposed = true, l.transferExposed || !isReplicated
	l.mu.Unlock()
	if isReplicated {
		return
	}
	l.Expose(Placement{Members: IDs(to)}, time.Now())
	l.save()
}

// TransfersAreReplicated reports whether all that this member has transferred has its replicas on other members.
func (l *Ledger) TransfersAreReplicated() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return !l.transferExposed
}

// PeerFinished notes that the process of a stopping peer has left no line behind. exposed is set if it has
// transferred some to too few members.
func (l *Ledger) PeerFinished(incarnation uint64, exposed bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, m := range l.members {
		if m.Incarnation == incarnation && m.State == ring.Leaving && !m.Self {
			l.stopSeenAt = time.Now()
			stop := process{ID: m.ID, Incarnation: incarnation, Exposed: exposed}
			l.setStopsLocked(&l.finished, append(slices.Clone(l.finished), stop))
		}
	}
}

// noteFinishedLocked adds the finished stops that the register shows, and drops those that have no record any more.
func (l *Ledger) noteFinishedLocked(v *view) {
	stops := slices.Clone(l.finished)
	for _, r := range v.records {
		stops = append(stops, r.Finished...)
	}
	l.setStopsLocked(&l.finished, slices.DeleteFunc(stops, func(p process) bool {
		hasRecord := slices.ContainsFunc(v.byID[p.ID], func(r *record) bool { return p.is(r.process()) })
		return !hasRecord && v.began.After(l.stopSeenAt)
	}))
}

// markFinished replaces the records of finished stops by the records that their processes could not write. A record
// that may lack placements stays as it is.
func (l *Ledger) markFinished(records []*record) {
	l.mu.Lock()
	stops := slices.Clone(l.finished)
	l.mu.Unlock()
	for _, r := range records {
		stops = append(stops, r.Finished...)
	}
	for i, r := range records {
		isReplicated := func(p process) bool { return p.is(r.process()) && !p.Exposed }
		if !r.Left && !r.Unrecorded && slices.ContainsFunc(stops, isReplicated) {
			left := *r
			left.Left, left.Ends = true, r.Ends+1
			records[i] = &left
		}
	}
}
