package completeness

import (
	"context"
	"maps"
	"slices"
	"time"

	"logstore/pkg/cluster/watermark"
	"logstore/pkg/ring"
)

// settle ends what has waited for lines to get into the bucket: exposures, the missing replicas of departed members,
// and the spread of an earlier configuration. Members are not asked about an exposure that has had a write within the
// time idle.
func (l *Ledger) settle(ctx context.Context, idle time.Duration) {
	defer l.save()
	l.sync()
	l.outlive()
	if !l.unsettled(idle) {
		return
	}

	marks := watermark.Marks{Members: l.deps.Watermarks(ctx).Members} // No warning depends on the clock of a peer.
	l.mu.Lock()
	for name, d := range l.departed {
		if d.dead && l.allStoredLocked(marks, d.at, nil) && !l.sharedOutsideLocked(name, d) {
			d.dead = false
			l.setDepartureLocked(name, d)
		}
	}
	l.mu.Unlock()

	holders := l.vouching(ctx, marks)
	l.mu.Lock()
	l.endLocked(func(e *exposure) bool { return l.safeLocked(e, holders) })
	raised := l.spread != l.cfg.spread() && l.allStoredLocked(marks, l.started, nil) &&
		!slices.ContainsFunc(l.outsideLocked(), func(a absentee) bool { return !a.removed })
	if raised {
		l.spread = l.cfg.spread()
		l.ends++
		l.version++
	}
	l.mu.Unlock()

	if raised {
		l.writeNote()
	}
}

// sharedOutsideLocked reports whether another member that is expected back, and whose watermark nobody can ask for, may
// have the other replicas of a departure's lines.
func (l *Ledger) sharedOutsideLocked(name string, d departure) bool {
	v := l.observed
	r := v.latest(d.id)
	if name != d.id {
		r = v.formerDisk(d.id, l.listed[d.id])
	}

	for _, other := range l.departed {
		if other.id != d.id && other.mayRun() && !v.apart(r, v.latest(other.id)) {
			return true
		}
	}
	return false
}

// unsettled reports whether anything waits for the watermarks of the members.
func (l *Ledger) unsettled(idle time.Duration) bool {
	l.mu.Lock()
	defer l.mu.Unlock()

	maps.DeleteFunc(l.departed, func(_ string, d departure) bool { return time.Since(d.at) > l.cfg.Horizon })
	waiting := l.spread != l.cfg.spread()
	for _, e := range l.own {
		waiting = waiting || !e.newest.IsZero() && time.Since(e.newest) > idle && !l.standingLocked(e.Placement)
	}
	for _, d := range l.departed {
		waiting = waiting || d.dead
	}
	return waiting
}

// safeLocked reports whether the writes without hints of an exposure need no placement any more.
func (l *Ledger) safeLocked(e *exposure, marks watermark.Marks) bool {
	switch {
	case l.standingLocked(e.Placement):
		return false
	case len(e.Zones) > 0:
		return l.allStoredLocked(marks, e.newest, e.Zones)
	case slices.ContainsFunc(e.Members, func(id string) bool { return l.listed[id] != nil }):
		return marks.Stored(e.Members, e.newest)
	}

	// No holder is in the ring. The lines of a renamed holder are on some member of the ring.
	renamed := slices.ContainsFunc(e.Members, func(id string) bool {
		r := l.observed.latest(id)
		return r != nil && l.observed.renamed(r)
	})
	return time.Since(e.newest) > l.cfg.Horizon ||
		renamed && len(l.outsideLocked()) == 0 && l.allStoredLocked(marks, e.newest, nil)
}

// allStoredLocked reports whether each member of the ring has put into the bucket what it had at a time. With zones,
// only the members in these zones count.
func (l *Ledger) allStoredLocked(marks watermark.Marks, at time.Time, zones []string) bool {
	return len(l.members) > 0 && !slices.ContainsFunc(l.members, func(m ring.Member) bool {
		return (zones == nil || slices.Contains(zones, m.Zone)) && !marks.Stored([]string{m.ID}, at)
	})
}

// Watermarks asks the members for their watermarks. It returns those that speak for all lines which were ever stored
// under the member's ID.
func (l *Ledger) Watermarks(ctx context.Context) watermark.Marks {
	return l.vouching(ctx, l.deps.Watermarks(ctx))
}

// vouching returns the watermarks without those of members that have lost a disk, or may have: an empty disk has
// nothing to flush, but the lines of the former disk are not in the bucket.
func (l *Ledger) vouching(ctx context.Context, marks watermark.Marks) watermark.Marks {
	unrecorded := func(m ring.Member) bool {
		v := l.view.Load()
		return !marks.Members[m.ID].IsZero() && v.recordOf(&m) == nil && v.latest(m.ID) != nil
	}
	if slices.ContainsFunc(l.sync(), unrecorded) && l.view.Load().expired() && l.listing.err() == nil {
		_ = l.listing.now(ctx) // Without a new view, such a member does not vouch.
		l.sync()
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	vouching := watermark.Marks{Members: maps.Clone(marks.Members), Cluster: marks.Cluster}
	for _, m := range l.members {
		if unrecorded(m) {
			delete(vouching.Members, m.ID)
		}
	}
	for _, a := range l.outsideLocked() {
		delete(vouching.Members, a.id)
	}
	return vouching
}
