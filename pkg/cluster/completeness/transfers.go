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
// The bucket may not take the record that says so. If all transfers have their replicas, the member then tells its
// peers. They repeat that in their own records, and all members read its last record as one that has left.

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

// PeerFinished notes that the process of a stopping peer has transferred all its unflushed lines to enough members.
func (l *Ledger) PeerFinished(incarnation uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, m := range l.members {
		if m.Incarnation == incarnation && m.State == ring.Leaving && !m.Self {
			l.setStopsLocked(&l.finished, append(slices.Clone(l.finished), process{ID: m.ID, Incarnation: incarnation}))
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
		return !slices.ContainsFunc(v.byID[p.ID], func(r *record) bool { return r.process() == p })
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
		if !r.Left && !r.Unrecorded && slices.Contains(stops, r.process()) {
			left := *r
			left.Left, left.Ends = true, r.Ends+1
			records[i] = &left
		}
	}
}
