package completeness

import (
	"slices"
	"time"

	"logstore/pkg/ring"
)

// lostDisk ends the name of a departure that stands for a former disk of a member.
const lostDisk = " (former disk)"

// formerName returns the name of the departure that stands for the disk of a record.
func (r *record) formerName() string { return r.ID + " " + r.Disk + lostDisk }

// current returns the record of the present disk of an ID, or nil. m is the member of the ring with that ID, or nil.
func (v *view) current(id string, m *ring.Member) *record {
	if m != nil && v.recordOf(m) != nil {
		return v.recordOf(m)
	}
	return v.latest(id)
}

// formerDisk returns the record of the last disk that an ID has lost with lines on it, or nil. That record stands for
// the earlier disks, too.
func (v *view) formerDisk(id string, m *ring.Member) (found *record) {
	current := v.current(id, m)
	for _, r := range v.byID[id] {
		if r != current && !r.Left && !v.renamed(r) && r.after(found) {
			found = r
		}
	}
	return found
}

// inherited reports whether a later record of the same ID says all that the record of an earlier disk says, and every
// listing finds that later record. So a member that loses its disk at each start keeps two records.
func (v *view) inherited(r *record, m *ring.Member) bool {
	current := v.current(r.ID, m)
	return slices.ContainsFunc(v.byID[r.ID], func(heir *record) bool {
		stands := r.Left || heir != current && !heir.Left && !v.renamed(heir)
		return stands && heir.WAL != nil && heir.after(r) && time.Since(v.written(heir)) >= listTimeout
	})
}

// renamed reports whether a later process has all lines of a record under another ID.
func (v *view) renamed(r *record) bool { return v.continued[r.name()] }

// findRenames fills view.continued. A member of an earlier release shows a rename only by its disk.
func (v *view) findRenames() {
	v.continued = map[string]bool{}
	for _, r := range v.records {
		for _, name := range r.Continues {
			v.continued[name] = true
		}
		for _, earlier := range v.records {
			if r.WAL == nil && earlier.Disk == r.Disk && r.after(earlier) {
				v.continued[earlier.name()] = true
			}
		}
	}
}
