package compactor

import (
	"context"
	"time"

	"logstore/pkg/compactor/marks"
	"logstore/pkg/deletes"
	"logstore/pkg/objstore"
)

// A backup has the deletion marks of its time. When it is restored into the bucket of a running store, these marks are
// mostly overdue, and they may arrive hours before their chunks and before the index that references these chunks. The
// chunks need not look young either, because cp -a keeps the times of files.
//
// The leader recognizes such marks by their age: they were written before its last listing, yet that listing lacked
// them. Their delay then begins anew. For up to maxRestore, a missing index or chunk may still be on its way.
//
// Pending delete requests of a backup are recognized in the same way. After either sign, all delete requests wait for
// maxRestore. A request would otherwise take the chunks without an index for orphans, and remove them.

// maxRestore is the longest restore that is provided for.
const maxRestore = 24 * time.Hour

// maxWriteLag allows for slow writes, frozen leaders and wrong clocks, so that these do not hold up delete requests.
const maxWriteLag = time.Hour

// markArrivals remembers the last listing of the marks in each bucket.
type markArrivals struct {
	// delay is the time from the writing of marks until they are due.
	delay    time.Duration
	listings map[objstore.Bucket]marksListing
	// lastRestored is when marks have last arrived that were older than maxWriteLag.
	lastRestored time.Time
}

type marksListing struct {
	began time.Time
	// restored has the keys of all objects. The value is when an object came back from a backup, and otherwise zero.
	restored map[string]time.Time
}

// list returns all objects of marks in a bucket.
func (a *markArrivals) list(ctx context.Context, b objstore.Bucket, now time.Time) ([]marks.Object, error) {
	objects, err := marks.List(ctx, b)
	if err != nil {
		return nil, err
	}
	last := a.listings[b]
	// The times in keys have no fractions of milliseconds.
	next := marksListing{began: now.Truncate(time.Millisecond), restored: make(map[string]time.Time, len(objects))}
	for _, o := range objects {
		restored, known := last.restored[o.Key]
		if written := o.Due.Add(-a.delay); !known && written.Before(last.began) {
			restored = now
			if last.began.Sub(written) > maxWriteLag {
				a.lastRestored = now
			}
		}
		next.restored[o.Key] = restored
	}
	a.listings[b] = next
	return objects, nil
}

// remove removes a listed object. successors are the keys of the objects that the leader has written in its place.
func (a *markArrivals) remove(ctx context.Context, o marks.Object, successors ...string) error {
	restored := a.listings[o.Bucket].restored
	for _, key := range successors {
		restored[key] = restored[o.Key]
	}
	if err := o.Remove(ctx); err != nil {
		return err
	}
	delete(restored, o.Key)
	return nil
}

// due returns when the chunks of a listed object may be removed.
func (a *markArrivals) due(o marks.Object) time.Time {
	if anew := a.listings[o.Bucket].restored[o.Key].Add(a.delay); anew.After(o.Due) {
		return anew
	}
	return o.Due
}

// restoring reports whether a listed object belongs to a backup of which other parts may still arrive.
func (a *markArrivals) restoring(o marks.Object, now time.Time) bool {
	return now.Before(a.listings[o.Bucket].restored[o.Key].Add(maxRestore))
}

// requestArrivals remembers the last reading of the delete requests.
type requestArrivals struct {
	read time.Time
	// pending has the tenant and the ID of each request that was not processed.
	pending      map[[2]string]bool
	lastRestored time.Time
}

func (a *requestArrivals) note(requests []deletes.Request, now time.Time) {
	pending := map[[2]string]bool{}
	for _, r := range requests {
		if r.Status() == deletes.Processed {
			continue
		}
		key := [2]string{r.Tenant, r.ID}
		pending[key] = true
		if !a.pending[key] && a.read.Sub(time.UnixMilli(r.Created)) > maxWriteLag {
			a.lastRestored = now
		}
	}
	a.read, a.pending = now, pending
}

// awaitsRestore reports whether the delete requests that are due must wait, because a restore may be under way.
func (p *pass) awaitsRestore(ctx context.Context) (bool, error) {
	for _, b := range p.buckets() {
		if _, err := p.arrivals.list(ctx, b, p.now()); err != nil {
			return false, err
		}
	}
	noticed := p.arrivals.lastRestored
	if p.requestArrivals.lastRestored.After(noticed) {
		noticed = p.requestArrivals.lastRestored
	}
	until := noticed.Add(maxRestore)
	if !p.now().Before(until) {
		return false, nil
	}
	p.logger.Warn("restore of a backup noticed, delaying delete requests", "until", until.UTC().Format(time.RFC3339))
	return true, nil
}
