package completeness

import (
	"slices"

	"logstore/pkg/ring"
)

// facts gathers the facts of a read. The view before is from before the first member was asked, and the view after is
// from after the request began. They may be the same. Placements of both views count: if a placement has ended in
// between, the read may have asked its new holder too early.
func (l *Ledger) facts(members []ring.Member, absent, outside []absentee, before, after *view) facts {
	f := facts{factor: l.cfg.Factor, zoned: l.cfg.ZoneAware, absent: slices.Clone(absent)}
	for _, a := range outside {
		i := slices.IndexFunc(f.absent, func(b absentee) bool { return b.id == a.id })
		if i < 0 {
			f.absent = append(f.absent, a)
		} else {
			f.absent[i].removed = f.absent[i].removed && a.removed
		}
		f.uninformed = f.uninformed || after.latest(a.id) == nil
	}
	// known has the members whose absence the facts would show, and those that have no lines.
	known := map[string]bool{}
	for i := range members {
		known[members[i].ID] = true
		f.uninformed = f.uninformed || l.deps.Bucket != nil && after.recordOf(&members[i]) == nil
	}
	for _, a := range f.absent {
		known[a.id] = true
	}
	for id := range after.byID {
		known[id] = known[id] || after.latest(id).Left
	}
	for a, r := range after.records {
		if !known[r.ID] && before.records[a] != nil || r.Left && r.Cluster != l.cfg.Cluster {
			continue // All members have flushed since it departed, or it belongs to another cluster.
		}
		f.add(r, known)
		if old := before.records[a]; old != r {
			f.addReplaced(old, r, known)
		}
	}
	return f
}

// add adds a record. A holder that is not known is left out of its placement, so that it does not count as present.
func (f *facts) add(r *record, known map[string]bool) {
	if !r.Left {
		f.factor, f.zoned = min(f.factor, r.Factor), f.zoned && r.ZoneAware
		f.uninformed = f.uninformed || r.Unrecorded
	}
	for _, p := range r.Exposed {
		p.Members = slices.DeleteFunc(slices.Clone(p.Members), func(id string) bool { return !known[id] })
		f.exposed = append(f.exposed, p)
	}
}

// addReplaced adds the record that r has replaced during a read, which is nil if the author had none. If there were
// more records in between, a placement may have begun and ended unseen.
func (f *facts) addReplaced(old, r *record, known map[string]bool) {
	if old == nil {
		old = &record{Left: true}
	}
	f.add(old, known)
	f.uninformed = f.uninformed || r.Number > old.Number+1 && r.Ends != old.Ends
}
