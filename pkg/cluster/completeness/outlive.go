package completeness

import (
	"slices"
	"time"

	"logstore/pkg/ring"
)

// A member has outlived an absent peer when all lines that the member had when the peer fell silent are in the bucket.
// From then on the two share no line that could be lacking. The member says so in its record, so that the fact survives
// the member, and reaches members that start later. It names the peer's last sign of life: any later one voids the
// statement.

// outlived reports whether one record says that its member has outlived another record. Both may be nil.
func (v *view) outlived(survivor, r *record) bool {
	return survivor != nil && r != nil && slices.Contains(survivor.Outlived, v.stamps[r.author()])
}

// apart reports whether either record has outlived the other one.
func (v *view) apart(a, b *record) bool { return v.outlived(a, b) || v.outlived(b, a) }

// noteAbsencesLocked finds the records that this member has to outlive, and withdraws the statements that are void.
func (l *Ledger) noteAbsencesLocked(v *view) {
	absences := map[author]time.Time{}
	var outlived []string
	for a, r := range v.records {
		stated := slices.Contains(l.outlived, v.stamps[a])
		if a == l.author || !l.absentLocked(v, r) {
			if stated {
				l.version++ // The peer is back without a sign of life in the register, so readers have to be told.
			}
			continue
		}

		since, known := l.absences[a]
		if !known {
			since = time.Now()
			l.Review()
		}
		absences[a] = since
		if stated {
			outlived = append(outlived, v.stamps[a])
		}
	}

	l.absences = absences
	l.outlived = outlived
}

// absentLocked reports whether a record belongs to no healthy member, and still has a bearing on reads.
func (l *Ledger) absentLocked(v *view, r *record) bool {
	own := l.cfg.spread()
	harmless := r.Left && len(r.Exposed) == 0 && own.and(r.spread) == own
	if harmless || r.Cluster != l.cfg.Cluster || v.renamed(r) {
		return false
	}

	_, outside := l.departureNameLocked(v, r)
	return outside || !l.listed[r.ID].Healthy
}

// outlivableLocked returns the stamps of the records that this member would newly outlive with a watermark.
func (l *Ledger) outlivableLocked(watermark time.Time) (stamps []string) {
	v := l.observed
	self := l.listed[l.cfg.Self.ID]
	if !l.cfg.Writes || self == nil || self.State != ring.Active {
		return nil // Before a member has joined, all peers look absent to it.
	}

	// The statement of a member also speaks for its former disks.
	var former *record
	if r := v.formerDisk(self.ID, self); r != nil && l.departed[r.formerName()].dead {
		former = r
	}

	for a, since := range l.absences {
		r := v.records[a]
		if written := v.written(r); written.After(since) {
			since = written.Add(quietAfter)
		}
		free := former == nil || r.ID == self.ID || v.apart(former, r)
		if free && watermark.After(since) && !slices.Contains(l.outlived, v.stamps[a]) {
			stamps = append(stamps, v.stamps[a])
		}
	}
	return stamps
}

// outlive notes the records that this member has outlived by now.
func (l *Ledger) outlive() {
	l.mu.Lock()
	waiting := len(l.outlivableLocked(time.Now())) > 0
	l.mu.Unlock()
	if !waiting {
		return
	}

	watermark := l.deps.Watermark()
	l.mu.Lock()
	defer l.mu.Unlock()

	if stamps := l.outlivableLocked(watermark); len(stamps) > 0 {
		l.outlived = slices.Concat(l.outlived, stamps)
		l.ends++ // Readers have to find the index files of these lines.
		l.version++
	}
}

// outlivedByAllLocked reports whether no member shares a line with a record that is not in the bucket.
func (l *Ledger) outlivedByAllLocked(v *view, r *record) bool {
	for i := range l.members {
		if !v.outlived(v.recordOf(&l.members[i]), r) {
			return false
		}
	}
	for id := range v.byID {
		other := v.latest(id)
		if other != r && !other.Left && other.Cluster == l.cfg.Cluster && !v.renamed(other) && !v.apart(other, r) {
			return false
		}
	}
	return len(l.members) > 0
}
