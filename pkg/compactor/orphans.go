package compactor

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"logstore/pkg/compactor/leader"
	"logstore/pkg/compactor/marks"
	"logstore/pkg/deletes"
	"logstore/pkg/format/schema"
	"logstore/pkg/objstore"
)

// An orphan is a chunk that no table references and no deletion mark lists. A flush leaves one if its process dies, or
// its disk is lost, before the index row is stored. No query reads an orphan, but its deleted lines must not stay in
// the bucket. So a delete request is processed only after a listing of the tenant's chunks.
//
// An orphan may be the only copy of its other lines, which rebuild-index can recover. So it is replaced like any other
// chunk, except that the replacement gets no row either.
//
// An orphan may also be a chunk whose row is still on its way, as during the restore of a backup. So its mark is due
// only after Config.orphanDelay, and the request stays pending for that long. If the chunk gains a row meanwhile, the
// request hides and removes its lines as in any other chunk, and the sweep spares the rest.

// deleteFromOrphans applies delete requests of one tenant to the tenant's orphans. It returns the requests that have
// reached all orphans, also with an error.
func (d *deleteState) deleteFromOrphans(
	ctx context.Context, term *leader.Term, tables []*table, due *dueRequests, tenant string, filters []*deletes.Filter,
) ([]*deletes.Filter, error) {
	known, orphans, err := d.knownChunks(ctx, tables, due, tenant, filters)
	if err != nil {
		return nil, err
	}
	marksDue := d.writers.newDue().Add(d.cfg.orphanDelay())
	b := d.buckets.newest()
	w := newChunkWriter(d.writers, marks.OrphansTable, b, term)
	replaced := marks.NewWriter(b, marks.Replaced, marks.OrphansTable, marksDue)
	clean := func(name schema.ChunkName, o objstore.ObjectInfo) error {
		misses := func(f *deletes.Filter) bool { return !f.Overlaps(name.Bounds()) }
		overlapping := slices.DeleteFunc(slices.Clone(filters), misses)
		if known.hasKey(name) || len(overlapping) == 0 {
			return nil
		}
		// The replacement is younger than earlier requests, so rebuild-index would not apply these to it.
		missed := missedRequests(d.requests, name, o)
		r, err := w.replace(ctx, rewriteRequest{name: name, filters: slices.Concat(filters, missed)})
		if r == nil || err != nil {
			return w.unread.postpone(err, overlapping...)
		}
		replaced.Add(marks.Mark{Series: r.Series, Name: name})
		orphans[name] = marksDue
		return nil
	}
	skip, skipped := objstore.SkipUnreadable()
	err = d.chunks.EachChunkOf(ctx, []string{tenant}, clean, skip)
	if err == nil {
		err = w.flush(ctx)
	}
	if err == nil {
		err = withdrawMarks(ctx, b, w.marksKeys)
	}
	if err == nil {
		err = replaced.Finish(ctx)
	}
	// An unreadable directory of the tenant may have orphans of any stream and time.
	if err = cmp.Or(err, skipped.Within(tenant)); err != nil {
		return nil, fmt.Errorf("cannot apply delete requests to the unindexed chunks of %s: %w", tenant, err)
	}
	waits := func(f *deletes.Filter) bool { return d.hold(f, orphans, due.at) || w.unread.holdsUp(f) }
	return slices.DeleteFunc(filters, waits), w.unread.err
}

// hold makes a delete request wait for the rows of the marked orphans that it overlaps, and reports whether it waits.
// A request waits once, or later requests for the same orphan could hold it up for ever.
func (d *deleteState) hold(f *deletes.Filter, orphans map[schema.ChunkName]time.Time, began time.Time) bool {
	name, until := f.Part.Name(), began
	for orphan, due := range orphans {
		if end := due.Add(-d.cfg.chunkDelay()); f.Overlaps(orphan.Bounds()) && end.After(until) {
			until = end
		}
	}
	if _, hasWaited := d.heldUntil[name]; !hasWaited && until.After(began) {
		d.heldUntil[name] = began.Add(until.Sub(began)) // This time is monotonic.
		d.logger.Info("chunks without index found, delaying delete request", "tenant", f.Part.Tenant, "request", name,
			"until", until.UTC().Format(time.RFC3339))
	}
	return d.isHeld(f, began)
}

// isHeld reports whether a delete request waits for the rows of orphans, and schedules a pass for the end of the wait.
func (d *deleteState) isHeld(f *deletes.Filter, began time.Time) bool {
	until := d.heldUntil[f.Part.Name()]
	if until.After(began) {
		d.next.wake(until)
	}
	return until.After(began)
}

// knownChunks returns the sorted hashes of the keys of a tenant's chunks that are marked, or referenced by a table that
// the delete requests concern. orphans has the due times of its marked orphans.
func (d *deleteState) knownChunks(
	ctx context.Context, tables []*table, due *dueRequests, tenant string, filters []*deletes.Filter,
) (hashes chunkSet, orphans map[schema.ChunkName]time.Time, err error) {
	add := func(name schema.ChunkName) {
		if name.Tenant == tenant {
			hashes.addKey(name)
		}
	}
	for _, t := range tables {
		if slices.ContainsFunc(filters, func(f *deletes.Filter) bool { return due.concerns(f, t.day) }) {
			err := d.tables.eachReferenced(ctx, t, []string{tenant}, func(m marks.Mark) { add(m.Name) })
			if err != nil {
				return nil, nil, err
			}
		}
	}
	// Kept marks count: the late chunk of a frozen leader has lines of earlier delete requests, and its replacement
	// would escape the sweep.
	orphans = map[schema.ChunkName]time.Time{}
	err = marks.Each(ctx, d.buckets.all(), func(o marks.Object, m marks.Mark) {
		if add(m.Name); o.Kind == marks.Orphan && m.Name.Tenant == tenant {
			orphans[m.Name] = o.Due
		}
	})
	slices.Sort(hashes)
	return hashes, orphans, err
}

// missedRequests returns the processed delete requests that may have passed over a chunk outside the index.
func missedRequests(
	requests *deletes.Store, name schema.ChunkName, object objstore.ObjectInfo,
) (missed []*deletes.Filter) {
	if requests == nil {
		return nil
	}
	for _, past := range requests.Applied(name.Tenant) {
		if object.ModTime.Before(past.Since) {
			missed = append(missed, past.Filter)
		}
	}
	return missed
}
