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
		f.addAbsent(a)
		f.uninformed = f.uninformed || after.latest(a.id) == nil
	}

	// known has the members whose absence the facts would show, and those that have no lines.
	known := map[string]bool{}
	listed := map[string]*ring.Member{}
	for i := range members {
		m := &members[i]
		known[m.ID] = true
		listed[m.ID] = m
		f.uninformed = f.uninformed || l.deps.Bucket != nil && after.recordOf(m) == nil
	}
	for id := range after.byID {
		known[id] = known[id] || after.latest(id).Left
	}

	records := map[string]*record{}
	for _, a := range f.absent {
		known[a.id] = true
		records[a.id] = after.current(a.id, listed[a.id])
		if a.former {
			records[a.id] = after.formerDisk(a.id, listed[a.id])
		}
	}

	// A member of the ring may come back without a sign of life in the bucket, so nobody has outlived it yet.
	outlived := func(survivor, r *record) bool {
		return after.outlived(survivor, r) && (listed[r.ID] == nil || r != after.current(r.ID, listed[r.ID]))
	}
	f.apart = func(a, b string) bool { return outlived(records[a], records[b]) || outlived(records[b], records[a]) }

	for a, r := range after.records {
		if !known[r.ID] && before.records[a] != nil || r.Left && r.Cluster != l.cfg.Cluster {
			continue // All members have flushed since it departed, or it belongs to another cluster.
		}

		// stored reports whether a member has put its replicas of the record's writes into the bucket.
		stored := func(id string) bool { return id != r.ID && outlived(after.current(id, listed[id]), r) }
		if !slices.ContainsFunc(f.absent, func(a absentee) bool { return !a.removed && !stored(a.id) }) {
			continue
		}

		f.add(r, known, stored)
		if old := before.records[a]; old != r {
			f.add(old, known, stored)
			f.uninformed = f.uninformed || r.skipsEnds(old)
		}
	}
	return f
}

// addAbsent adds an absentee. A member and its former disk count once, because no write has both as holders.
func (f *facts) addAbsent(a absentee) {
	i := slices.IndexFunc(f.absent, func(b absentee) bool { return b.id == a.id })
	if i < 0 {
		f.absent = append(f.absent, a)
		return
	}

	same := &f.absent[i]
	same.removed = same.removed && a.removed
	same.former = same.former && a.former
	same.gap = same.gap || a.gap
	if same.zone != a.zone {
		same.zone = ""
	}
}

// add adds a record, which may be nil. A holder that is not known is left out of its placement, so that it does not
// count as present.
func (f *facts) add(r *record, known map[string]bool, stored func(holder string) bool) {
	if r == nil {
		return
	}

	// A member that has left has placed lines on other members, too.
	f.factor = min(f.factor, r.Factor)
	f.zoned = f.zoned && r.ZoneAware
	f.uninformed = f.uninformed || r.Unrecorded && !r.Left
	for _, p := range r.Exposed {
		if !slices.ContainsFunc(p.Members, stored) {
			p.Members = slices.DeleteFunc(slices.Clone(p.Members), func(id string) bool { return !known[id] })
			f.exposed = append(f.exposed, p)
		}
	}
}

// skipsEnds reports whether a placement may have begun and ended between an older record, or none, and this one.
func (r *record) skipsEnds(old *record) bool {
	if old == nil {
		old = &record{}
	}
	return r.Number > old.Number+1 && r.Ends != old.Ends
}
