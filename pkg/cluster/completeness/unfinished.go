package completeness

import (
	"cmp"
	"context"
	"math"
	"slices"
	"time"

	"logstore/pkg/ring"
)

// A stop is unfinished if the process ends with lines that it has neither put into the bucket nor transferred. The
// process says so in its record from the beginning of its stop, since it may be killed. The bucket may be down, so its
// peers also take note of a process that falls silent while the ring shows it as leaving. Each member repeats in its
// own record what it has seen or read, because any of them may lose its disk next.
//
// A flush of the ring's members repairs only the lines that these members hold. If the disk of an unfinished stop is
// gone, and so are the disks that may have had its other replicas, their records stay and answers have a warning.
// That ends when an operator gives the member up, or after the horizon.
//
// A gap does not concern a read that begins after the latest timestamp that the process could have accepted. The
// process records that bound. If it could not, the first member that finds its disk gone does so.
//
// Disks that are lost in crashes alone cause no such warning. A new cluster on a copy of the bucket looks the same.
// A lost disk shows only once the next process has written its record.

// process identifies one run of a member.
type process struct {
	ID          string `json:"id"`
	Incarnation uint64 `json:"incarnation"`
	// Exposed is set in a finished stop (transfers.go) if some of its transfers lack replicas.
	Exposed bool `json:"exposed,omitempty"`
	// UntilMillis bounds the timestamps of the lines of an unfinished stop. It is 0 while no bound is known.
	UntilMillis int64 `json:"until,omitempty"`
}

func (p process) untilMillis() int64 { return cmp.Or(p.UntilMillis, math.MaxInt64) }

func (r *record) process() process { return process{ID: r.ID, Incarnation: r.Incarnation} }

func (p process) is(other process) bool {
	return p.ID == other.ID && p.Incarnation == other.Incarnation
}

// BeginStop notes that this process stops, and that its log takes no more lines. The stop counts as unfinished until
// Leave. Run writes the record.
func (l *Ledger) BeginStop() {
	l.noteAhead()
	l.mu.Lock()
	defer l.mu.Unlock()
	self := &l.cfg.Self
	l.ownStop = []process{{ID: self.ID, Incarnation: self.Incarnation, UntilMillis: l.latestAcceptedLocked()}}
	l.version++
}

// noteAhead follows a limit that is raised. A lowered limit does not take back the lines that were accepted before.
func (l *Ledger) noteAhead() {
	if l.deps.MaxAhead == nil {
		return
	}
	ahead := l.deps.MaxAhead().Milliseconds()
	l.mu.Lock()
	defer l.mu.Unlock()
	if ahead > l.aheadMillis {
		l.aheadMillis = ahead
		l.version++
	}
}

// latestAcceptedLocked returns the latest timestamp that any member can have accepted so far, in milliseconds. The
// limits of all members count, because a line is validated by the member that gets the push.
func (l *Ledger) latestAcceptedLocked() int64 {
	ahead := l.aheadMillis
	for _, r := range l.observed.records {
		ahead = max(ahead, r.AheadMillis)
	}
	return time.Now().UnixMilli() + ahead
}

// boundStopsLocked gives a bound to the unfinished stops that lack one, once their disks are gone. Until then the
// process may only be cut off, and still take lines.
func (l *Ledger) boundStopsLocked(v *view) {
	stops := slices.Clone(l.unfinished)
	for i, p := range stops {
		if p.UntilMillis != 0 {
			continue
		}
		if r := l.goneLocked()[p.ID]; r != nil && l.standsForLocked(v, r, p) {
			stops[i].UntilMillis = l.latestAcceptedLocked()
		}
	}
	l.setStopsLocked(&l.unfinished, stops)
}

// gapReachesLocked reports whether the unfinished stops of a member may have left lines at or after a timestamp.
func (l *Ledger) gapReachesLocked(id string, startNanos int64) bool {
	return slices.ContainsFunc(l.unfinished, func(p process) bool {
		return p.ID == id && startNanos/int64(time.Millisecond) <= p.untilMillis()
	})
}

// StopUnfinished writes the record of BeginStop before the process ends, unless the bucket has just failed to take it.
func (l *Ledger) StopUnfinished(ctx context.Context) {
	if l.publishing.err() == nil {
		l.tryPublish(ctx)
	}
}

// endedWhileLeaving reports whether a peer has ended without leaving the ring, although it had begun to. before and now
// are its entries in two states of the ring. If members do not unregister, each stop ends in that way.
func (l *Ledger) endedWhileLeaving(before, now *ring.Member) bool {
	hasEnded := !now.Healthy || now.Incarnation != before.Incarnation
	return !l.cfg.StaysInRing && !now.Self && before.State == ring.Leaving && hasEnded
}

// standsForLocked reports whether a record stands for the disk on which a process has ended. The last former disk
// of a member stands for its earlier ones.
func (l *Ledger) standsForLocked(v *view, r *record, p process) bool {
	if r.ID != p.ID || r.Left || v.renamed(r) {
		return false
	}
	return r.Incarnation == p.Incarnation || r.Incarnation > p.Incarnation && r != v.current(r.ID, l.listed[r.ID])
}

// noteUnfinishedLocked adds the unfinished stops that the ring and the register show, and drops those that have
// finished after all, and those whose disks are back or have no record any more.
func (l *Ledger) noteUnfinishedLocked(v *view, seen []process) {
	if len(seen) > 0 {
		l.stopSeenAt = time.Now()
	}
	stops := slices.Concat(l.unfinished, seen)
	for _, r := range v.records {
		stops = append(stops, r.Unfinished...)
	}
	stops = slices.DeleteFunc(stops, func(p process) bool {
		isAbsent := slices.ContainsFunc(v.byID[p.ID], func(r *record) bool { return l.standsForLocked(v, r, p) })
		return (!isAbsent && v.began.After(l.stopSeenAt)) || slices.ContainsFunc(l.finished, p.is)
	})
	l.setStopsLocked(&l.unfinished, stops)
}

// mergeStops sorts stops in place, and removes duplicates. Each bound of a stop is valid, so the lowest one stays.
func mergeStops(stops []process) []process {
	slices.SortFunc(stops, func(a, b process) int {
		return cmp.Or(
			cmp.Compare(a.ID, b.ID),
			cmp.Compare(a.Incarnation, b.Incarnation),
			cmp.Compare(a.untilMillis(), b.untilMillis()),
		)
	})
	return slices.CompactFunc(stops, func(a, b process) bool { return a.is(b) && a.Exposed == b.Exposed })
}

// setStopsLocked replaces a list of processes that the record of this member has.
func (l *Ledger) setStopsLocked(list *[]process, stops []process) {
	if stops = mergeStops(stops); !slices.Equal(stops, *list) {
		*list = stops
		l.version++
	}
}

// goneLocked returns, by the ID of the member, the record of the last disk that is gone for good.
func (l *Ledger) goneLocked() map[string]*record {
	v, gone := l.observed, map[string]*record{}
	for _, r := range v.records {
		name, outside := l.departureNameLocked(v, r)
		d, departed := l.departed[name]
		if outside && departed && !r.Left && !d.mayRun() && r.after(gone[r.ID]) {
			gone[r.ID] = r
		}
	}
	return gone
}

// isWrittenOffLocked reports whether the loss of a disk causes no warning by itself.
func (l *Ledger) isWrittenOffLocked(r *record) bool {
	v, written := l.observed, l.observed.written(r)
	isUnfinished := slices.ContainsFunc(l.unfinished, func(p process) bool { return l.standsForLocked(v, r, p) })
	isMemberGivenUp := l.forgetting[r.ID] || v.objects[forgottenKey(r.ID)].After(written)
	isDiskGivenUp := l.forgetting[r.formerName()] || !v.objects[forgottenKey(r.formerName())].IsZero()
	return !isUnfinished || isMemberGivenUp || isDiskGivenUp || time.Since(written) >= l.cfg.Horizon
}

// gapsLocked applies the rule to the disks that are gone. It returns, by their IDs, the members whose disks may have
// had all replicas of a line that an unfinished stop has left. The field gap marks the members with such a stop.
func (l *Ledger) gapsLocked() map[string]absentee {
	if len(l.unfinished) == 0 {
		return nil
	}
	gone := l.goneLocked()
	f := facts{factor: l.cfg.Factor, zoned: l.cfg.ZoneAware}
	f.apart = func(a, b string) bool { return l.observed.apart(gone[a], gone[b]) }
	for id, r := range gone {
		a := absentee{id: id, zone: r.Zone, removed: l.isWrittenOffLocked(r)}
		f.absent = append(f.absent, a)
		f.factor, f.zoned = min(f.factor, r.Factor), f.zoned && r.ZoneAware
		if !a.removed {
			f.exposed = append(f.exposed, r.Exposed...)
		}
	}
	gaps := map[string]absentee{}
	for _, a := range judge(&f).causes {
		a.gap, a.outside, a.removed, a.former = !a.removed, true, true, l.listed[a.id] != nil
		gaps[a.id] = a
	}
	return gaps
}

// mayShowGapLocked reports whether the record of a departure has to stay, although all members have flushed since.
// A new process has not seen earlier stops, and after an outage their witnesses may need a tick to record them.
func (l *Ledger) mayShowGapLocked(v *view, r *record) bool {
	_, isGap := l.gapsLocked()[r.ID]
	isNew := l.firstPublishedAt.IsZero() || v.began.Sub(l.firstPublishedAt) < 2*tickPeriod
	return isGap || isNew || len(l.mayHideGapLocked()) > 0
}

// mayHideGapLocked returns the IDs of the members that run a process without a record in the view, while there is an
// unfinished stop. Only that record tells whether such a member has lost the last replica.
func (l *Ledger) mayHideGapLocked() (ids []string) {
	if len(l.unfinished) == 0 {
		return nil
	}
	for id, m := range l.listed {
		if l.observed.recordOf(m) == nil && l.observed.latest(id) != nil {
			ids = append(ids, id)
		}
	}
	return ids
}

// AcceptGap gives up the lost disk of a member if that disk is the cause of a gap, and reports whether it was. The
// member itself may be running again.
func (l *Ledger) AcceptGap(ctx context.Context, id string) bool {
	l.sync()
	l.mu.Lock()
	isCause := l.gapsLocked()[id].gap
	if isCause {
		l.forgetting[l.goneLocked()[id].formerName()] = true
	}
	l.mu.Unlock()
	if isCause {
		l.tryPublish(ctx)
	}
	return isCause
}
