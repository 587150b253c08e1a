package shipper

import (
	"maps"
	"math"
	"slices"
	"sync"
	"time"

	"logstore/pkg/format/schema"
	"logstore/pkg/model"
)

// A process numbers its announcements of uploads. A member that gets all of them lists only the tables that they name,
// and only for the tenants that they name. A member that learns of a number that it has missed lists everything again.
// So a member that has observed the position of a process finds all rows that Unannounced of that process omits.

// maxRuns bounds the processes whose positions are remembered.
const maxRuns = 4096

// Position is the number of announcements that a process has made.
type Position struct {
	// Run is a random number that identifies the process.
	Run uint64 `json:"run"`
	Seq uint64 `json:"seq"`
}

// Change is the announcement of uploads. A Change without files stands for any change.
type Change struct {
	Position
	Files []ChangedFile `json:"files,omitempty"`
}

// ChangedFile is an uploaded index file.
type ChangedFile struct {
	upload
	// Tenants have rows in the file. None are named if they are unknown.
	Tenants []string `json:"tenants,omitempty"`
}

// positions are the announcements that this process has acted on.
type positions struct {
	mu    sync.Mutex
	byRun map[uint64]uint64
}

func (p *positions) setLocked(at Position) {
	if p.byRun == nil || len(p.byRun) >= maxRuns {
		p.byRun = map[uint64]uint64{}
	}
	p.byRun[at.Run] = at.Seq
}

// Apply makes lookups see the files of a change. It returns true if it could not tell which listings are out of date,
// and has outdated all of them.
func (s *Shipper) Apply(c Change) (all bool) {
	return s.remote.apply(c)
}

func (x *remoteIndex) apply(c Change) (all bool) {
	x.seen.mu.Lock()
	defer x.seen.mu.Unlock()
	seq, known := x.seen.byRun[c.Run]
	if all = len(c.Files) == 0 || !known || c.Seq > seq+1; all {
		x.outdate()
	}
	for i := range c.Files {
		x.applyFile(&c.Files[i])
	}
	x.seen.setLocked(Position{Run: c.Run, Seq: max(seq, c.Seq)})
	return all
}

// Observe makes lookups see all files that a process had announced at a position. It returns true if announcements
// were missed.
func (s *Shipper) Observe(at Position) (missed bool) {
	return s.remote.observe(at)
}

func (x *remoteIndex) observe(at Position) (missed bool) {
	x.seen.mu.Lock()
	defer x.seen.mu.Unlock()
	if seq, known := x.seen.byRun[at.Run]; known && seq >= at.Seq {
		return false
	}
	x.outdate()
	x.seen.setLocked(at)
	return true
}

func (x *remoteIndex) applyFile(f *ChangedFile) {
	period, day, ok := x.periods.FindTable(f.Table)
	if !ok {
		return
	}
	x.recent.add([]upload{f.upload}, true)
	if t := x.known(tableKey{period, day}); t != nil {
		t.outdateFor(f.Tenants)
	}
	names := &x.copies.names[period]
	names.mu.Lock()
	defer names.mu.Unlock()
	if !names.names[f.Table] {
		names.outage, names.stale = outage{}, true
	}
}

// known returns a table in the bucket, nil if no lookup has used it.
func (x *remoteIndex) known(key tableKey) *remoteTable {
	c := x.downloadsOf(key)
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.tables[key]
}

// outdateFor makes the next lookup of one of the tenants list again; of any tenant if there are none.
func (l *bucketListing) outdateFor(tenants []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.outage, l.stale = outage{}, l.stale || len(tenants) == 0
	if l.staleFor == nil {
		l.staleFor = map[string]bool{}
	}
	for _, id := range tenants {
		l.staleFor[id] = true
	}
}

// need prepares a lookup of a tenant. The empty tenant stands for all.
func (l *bucketListing) need(tenant string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.stale = l.stale || l.staleFor[tenant] || tenant == "" && len(l.staleFor) > 0
}

// noteTenants records the hours of the chunks whose rows are about to be written to a file.
func (l *localFiles) noteTenants(f *localFile, entries []headEntry) {
	const ms = int64(time.Millisecond)
	l.mu.Lock()
	defer l.mu.Unlock()
	if f.tenants == nil {
		f.tenants = map[string]model.Interval{}
	}
	for i := range entries {
		c := &entries[i].chunk
		hours := model.Covering(c.From*ms, min(c.Through, math.MaxInt64/ms)*ms, time.Hour)
		if before, ok := f.tenants[c.Tenant]; ok {
			hours = model.Interval{Start: min(hours.Start, before.Start), End: max(hours.End, before.End)}
		}
		f.tenants[c.Tenant] = hours
	}
}

// announce tells this and the other members of uploaded files, or without files of any change. The caller holds
// uploadTurn.
func (u *uploader) announce(files []*localFile, uploads []upload) {
	u.local.mu.Lock()
	c := Change{Position: Position{Run: u.local.announced.Run, Seq: u.local.announced.Seq + 1}}
	for i, f := range files {
		c.Files = append(c.Files, ChangedFile{upload: uploads[i], Tenants: slices.Sorted(maps.Keys(f.tenants))})
	}
	u.local.mu.Unlock()
	u.remote.apply(c)
	if u.uploaded != nil {
		u.uploaded(c)
	}
	u.local.mu.Lock()
	defer u.local.mu.Unlock()
	u.local.announced = c.Position
	for _, f := range files {
		f.announced = true
	}
}

// Unannounced returns the times of which a tenant may have rows that other members find only by asking this one, and
// the position of this process. A day of which this member has lost a file counts, too: its lookups have the warning.
// So do the hours of lines in another bucket, until the other members know of them.
func (s *Shipper) Unannounced(tenant string) (held model.Intervals, at Position) {
	return s.uploader.unannounced(tenant)
}

func (u *uploader) unannounced(tenant string) (held model.Intervals, at Position) {
	held = u.deliveries.Unpublished(tenant)
	for _, lost := range u.local.losses.all() {
		held = append(held, wholeOfDay(lost.key.day))
	}
	u.local.mu.Lock()
	defer u.local.mu.Unlock()
	for _, f := range u.local.files {
		switch hours, has := f.tenants[tenant]; {
		case f.announced:
		case f.tenants == nil: // The file is from an earlier run or from another member.
			held = append(held, wholeOfDay(f.day))
		case has:
			held = append(held, hours)
		}
	}
	return held, u.local.announced
}

func wholeOfDay(day int64) model.Interval {
	start := day * schema.MillisPerDay * int64(time.Millisecond)
	return model.Covering(start, start, 24*time.Hour)
}
