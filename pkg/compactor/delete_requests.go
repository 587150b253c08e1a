package compactor

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"time"

	"logstore/pkg/compactor/leader"
	"logstore/pkg/compactor/marks"
	"logstore/pkg/deletes"
	"logstore/pkg/format/schema"
)

// deleteState carries out delete requests. It chooses those of a pass, which the jobs apply to the tables. It then
// applies them to what is outside the index, and marks them as processed.
type deleteState struct {
	cfg     *Config
	periods schema.Periods
	buckets indexBuckets
	// requests and flush are Deps.Deletes and Deps.Flush. Both may be nil.
	requests *deletes.Store
	flush    func(ctx context.Context) error
	chunks   Chunks
	tables   *tableStore
	marks    *markStore
	writers  *writerDeps
	next     *nextPass
	logger   *slog.Logger
	now      func() time.Time

	// applied has the tables to which delete requests were applied, with their state at that time, by Part.Name. While
	// the jobs of the tables run, it belongs to their dueRequests.
	applied map[string]map[tableID]string
	// heldUntil has the delete requests that wait for the rows of orphans, by Part.Name.
	heldUntil map[string]time.Time
	// waitsForPeer is true while delete requests wait for an unresponsive member.
	waitsForPeer bool
	// late is the state of eraseLate.
	late lateBundles
}

// follow forgets which bundles were examined, because another leader may write further ones.
func (d *deleteState) follow() { d.late = lateBundles{} }

// prepare returns the delete requests that a pass applies. The result is empty after an error, and never nil.
func (d *deleteState) prepare(ctx context.Context, term *leader.Term, began time.Time) (*dueRequests, error) {
	due := &dueRequests{
		at:           began,
		maxChunkSpan: d.cfg.MaxChunkSpan,
		byTenant:     map[string][]*deletes.Filter{},
		applied:      d.applied,
	}
	filters, err := d.readDue(ctx, term)
	for _, f := range filters {
		due.add(f)
	}
	return due, err
}

// readDue reads the delete requests and returns those that are due. Entries that are still in memory could reach the
// bucket after the tables were rewritten, so they are flushed first.
func (d *deleteState) readDue(ctx context.Context, term *leader.Term) ([]*deletes.Filter, error) {
	if !d.cfg.RetentionEnabled || d.requests == nil {
		return nil, nil
	}
	// The home of the requests may fall into doubt, or leave it, while they are read. So both ends are checked.
	if err := d.requests.Unsettled(); err != nil {
		return nil, fmt.Errorf("delete requests cannot be processed: %w", err)
	}
	if err := d.restoreRewrites(ctx, term); err != nil {
		return nil, err
	}
	if err := d.requests.MergeEvents(ctx, nil, term.CheckHeld); err != nil {
		return nil, err
	}
	if err := d.requests.Unsettled(); err != nil {
		return nil, fmt.Errorf("delete requests cannot be processed: %w", err)
	}
	batch := d.cfg.DeleteBatch
	if batch > 0 {
		batch += len(d.heldUntil) // Requests that only wait take no place from the others.
	}
	due := d.requests.Due(batch)
	known := map[string]bool{}
	fresh := false
	var released []string
	for _, f := range due {
		name := f.Part.Name()
		known[name] = true
		if d.applied[name] == nil {
			fresh = true
		}
		// Orphans are often those of an absent member, which may have returned with more lines during the wait.
		if until := d.heldUntil[name]; !until.IsZero() && !until.After(d.now()) {
			fresh, released = true, append(released, name)
		}
	}
	for name := range d.applied {
		if !known[name] {
			delete(d.applied, name)
			delete(d.heldUntil, name)
		}
	}
	if fresh && d.flush != nil {
		err := d.flush(ctx)
		away := errors.Is(err, ErrUnresponsive)
		if away && !d.waitsForPeer {
			d.logger.Warn("peer unresponsive, delaying delete requests", "err", err)
		}
		d.waitsForPeer = away
		if away {
			return nil, nil
		}
		if err != nil {
			return nil, fmt.Errorf("cannot flush in-memory logs before processing delete requests: %w", err)
		}
	}
	for _, name := range released {
		d.heldUntil[name] = time.Time{}
	}
	return due, nil
}

// finish applies the delete requests that are done in all of their tables to the chunks outside the index, and
// marks them as processed. A request that may concern an unread chunk stays pending, and holds up no other.
func (d *deleteState) finish(ctx context.Context, term *leader.Term, tables []*table, due *dueRequests) error {
	var errs []error
	finished := map[string][]*deletes.Filter{}
	for tenant, filters := range due.byTenant {
		filters = slices.DeleteFunc(slices.Clone(filters), func(f *deletes.Filter) bool {
			return !due.isDone(f, tables) || d.isHeld(f, due.at)
		})
		if len(filters) > 0 {
			var err error
			finished[tenant], err = d.deleteFromOrphans(ctx, term, tables, due, tenant, filters)
			errs = append(errs, err)
		}
	}
	finished, err := d.deleteFromExpired(ctx, term, finished)
	return errors.Join(append(errs, err, d.markProcessed(ctx, term, tables, due, finished))...)
}

// cleanUp forgets the rewritten chunks that no reader finds any more, and erases the skip indexes that came late.
// oldestChange is the time of the oldest table change that readers may not see yet.
func (d *deleteState) cleanUp(ctx context.Context, tables []*table, oldestChange time.Time) error {
	if d.requests == nil {
		return nil
	}
	if len(d.applied) == 0 {
		d.writers.lost.clear()
	}
	return errors.Join(d.requests.Forget(ctx, oldestChange), d.eraseLate(ctx, tables))
}

// markProcessed marks delete requests, by tenant, as processed. Readers may still find the replaced chunks for a while:
// these are recorded, so that the requests still hide lines in them, and only in them.
func (d *deleteState) markProcessed(
	ctx context.Context, term *leader.Term, tables []*table, due *dueRequests, finished map[string][]*deletes.Filter,
) error {
	maps.DeleteFunc(finished, func(_ string, filters []*deletes.Filter) bool { return len(filters) == 0 })
	var done []deletes.Part
	for _, filters := range finished {
		for _, f := range filters {
			done = append(done, f.Part)
		}
	}
	if len(done) == 0 {
		return nil
	}
	if err := d.eraseSkipIndexes(ctx, tables, finished, map[string]bool{}); err != nil {
		return err
	}
	if err := d.recordRewritten(ctx, term, tables, due.byTenant, done, true); err != nil {
		return err
	}
	if err := pointRequests.Hit(); err != nil {
		return err
	}
	if err := d.requests.MergeEvents(ctx, done, term.CheckHeld); err != nil {
		return err
	}
	for i, part := range done {
		delete(d.applied, part.Name())
		delete(d.heldUntil, part.Name())
		sameRequest := i > 0 && done[i-1].Tenant == part.Tenant && done[i-1].ID == part.ID
		if !sameRequest {
			d.logger.Info("delete request processed", "tenant", part.Tenant, "request", part.Name())
		}
	}
	return nil
}

// restoreRewrites replaces damaged records of rewritten chunks. The new ones are for all processed requests, because
// those of the damaged records are unknown.
func (d *deleteState) restoreRewrites(ctx context.Context, term *leader.Term) error {
	filters := map[string][]*deletes.Filter{}
	var parts []deletes.Part
	for _, tenant := range d.requests.DamagedRewrites(ctx) {
		filters[tenant] = d.requests.Processed(tenant)
		for _, f := range filters[tenant] {
			parts = append(parts, f.Part)
		}
	}
	if len(parts) == 0 {
		return nil
	}
	return d.recordRewritten(ctx, term, nil, filters, parts, false)
}

// recordRewritten records for each tenant the replaced chunks with deletion marks that overlap its delete requests.
// With withEmptied, it also records which of these chunks are emptied; only that needs the tables.
func (d *deleteState) recordRewritten(
	ctx context.Context, term *leader.Term, tables []*table, filters map[string][]*deletes.Filter, done []deletes.Part,
	withEmptied bool,
) error {
	parts := map[string][]deletes.Part{}
	for _, part := range done {
		parts[part.Tenant] = append(parts[part.Tenant], part)
	}
	chunks := map[string][]marks.Mark{}
	// The rest of an orphan has no row, so the tables cannot tell whether an orphan is emptied. An expired chunk is
	// not emptied either: it may come back.
	indexed := map[string][]marks.Mark{}
	for _, b := range d.buckets.all() {
		objects, err := marks.List(ctx, b, marks.Replaced, marks.Orphan, marks.Expired)
		if err != nil {
			return err
		}
		for _, o := range objects {
			marked, err := o.Read(ctx)
			if isDamaged(err) && !o.Due.After(d.now()) {
				err = nil // Readers no longer find those chunks. Until then the requests hide lines in all.
			}
			if err != nil {
				return err
			}
			for _, m := range marked {
				first, last := m.Name.Bounds()
				tenant := m.Name.Tenant
				overlaps := func(f *deletes.Filter) bool { return f.Overlaps(first, last+int64(time.Millisecond)-1) }
				if len(parts[tenant]) > 0 && slices.ContainsFunc(filters[tenant], overlaps) {
					chunks[tenant] = append(chunks[tenant], m)
					if o.Kind == marks.Replaced {
						indexed[tenant] = append(indexed[tenant], m)
					}
				}
			}
		}
	}
	for tenant, list := range parts {
		var emptied []marks.Mark
		if withEmptied {
			var err error
			if emptied, err = d.emptiedChunks(ctx, tables, tenant, indexed[tenant]); err != nil {
				return err
			}
		}
		if err := term.CheckHeld(); err != nil {
			return err
		}
		lost := d.writers.lost.overlapping(tenant, filters[tenant])
		err := d.recordAnnounced(ctx, term, list, contentKeysOf(chunks[tenant]), contentKeysOf(emptied), lost...)
		if err != nil {
			return err
		}
	}
	return nil
}

// recordAnnounced records the chunks that were rewritten for the parts of one tenant while a notice condemns them. A
// record that arrives late would otherwise hide lines that were pushed again.
func (d *deleteState) recordAnnounced(
	ctx context.Context, term *leader.Term, parts []deletes.Part, contentKeys, emptied []string, lost ...string,
) error {
	announced, err := term.Condemn(ctx, d.buckets.newest(), "", slices.Concat(contentKeys, lost))
	if err != nil {
		return err
	}
	if err := d.requests.RecordRewritten(ctx, parts, contentKeys, emptied, lost...); err != nil {
		return err
	}
	return announced.Remove(ctx)
}
