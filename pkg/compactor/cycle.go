package compactor

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"logstore/pkg/compactor/marks"
	"logstore/pkg/deletes"
	"logstore/pkg/objstore"
)

// cycle runs one pass: it removes what is due, then processes every table. The failure of one table does not stop the
// others.
func (c *Compactor) cycle(ctx context.Context) error {
	c.next = time.Time{}
	if err := c.takeOver(ctx); err != nil {
		c.retentionFailed(ctx, err)
		return err
	}
	var errs []error
	ms, err := c.removeExpired(ctx)
	if ms == nil {
		c.retentionFailed(ctx, err)
		return err
	}
	errs = append(errs, err)
	rules, err := c.newRules(ctx)
	if err != nil {
		errs = append(errs, err)
	}
	tables, err := c.listTables(ctx)
	if err != nil {
		c.retentionFailed(ctx, err)
		return errors.Join(append(errs, err)...)
	}
	undo := c.newUndo()
	defer undo.close()
	if v := rules.retention; v != nil {
		errs = append(errs, c.forecast(ctx, tables, ms, v), undo.plan(ctx, v))
	}
	tables = undo.withTables(tables)
	errs = append(errs, c.tables(ctx, tables, ms, rules, undo), c.repairManifests(ctx, ms, tables))
	if err := ctx.Err(); err != nil {
		return errors.Join(append(errs, err)...)
	}
	errs = append(errs, undo.finish(ctx), c.finishRequests(ctx, tables, rules))
	// What was published just now is due after Config.Grace.
	errs = append(errs, c.collectAllGarbage(ctx, rules))
	errs = append(errs, c.countDamaged(ctx))
	if c.deps.Deletes != nil {
		errs = append(errs, c.deps.Deletes.Forget(ctx, c.oldest), c.eraseLate(ctx, tables))
	}
	if c.deps.AfterPass != nil && ctx.Err() == nil {
		errs = append(errs, c.deps.AfterPass(ctx))
	}
	err = errors.Join(errs...)
	if rules.enabled {
		c.metrics.retentionRuns.WithLabelValues(statusOf(err)).Inc()
		if err == nil {
			c.lastRetention = rules.now
			c.metrics.retentionLast.Set(float64(rules.now.Unix()))
			c.metrics.retentionEnded.Set(float64(rules.now.Unix()))
			c.metrics.retentionTook.Set(c.now().Sub(rules.now).Seconds())
		}
	}
	c.status.update(func(s *Status) { s.Tables = len(tables) })
	return err
}

// retentionFailed counts a pass that failed before it could apply retention.
func (c *Compactor) retentionFailed(ctx context.Context, err error) {
	if c.cfg.RetentionEnabled && ctx.Err() == nil {
		c.metrics.retentionRuns.WithLabelValues(statusOf(err)).Inc()
	}
}

// wake schedules the next pass for the given time at the latest.
func (c *Compactor) wake(at time.Time) {
	if c.next.IsZero() || at.Before(c.next) {
		c.next = at
	}
}

// buckets returns the distinct buckets of index tables.
func (c *Compactor) buckets() []objstore.Bucket {
	var out []objstore.Bucket
	for i := range c.periods {
		if b := c.deps.Bucket(i); !slices.Contains(out, b) {
			out = append(out, b)
		}
	}
	return out
}

// bucketManifests are the manifests of each bucket.
type bucketManifests map[objstore.Bucket]manifests

// removeExpired removes the superseded files that are due. With an error it still returns the manifests, unless they
// could not be listed.
func (c *Compactor) removeExpired(ctx context.Context) (bucketManifests, error) {
	out := bucketManifests{}
	pending := 0
	var errs []error
	for _, b := range c.buckets() {
		ms, err := readManifests(ctx, b)
		if err != nil {
			return nil, err
		}
		out[b], err = c.removeSuperseded(ctx, b, ms)
		errs = append(errs, err)
		for _, m := range out[b] {
			if m.Removed == 0 {
				pending += len(m.Superseded)
			}
			if m.unread == nil && !out[b].holdBack(m) {
				c.wake(m.next(c.cfg.Staleness))
			}
		}
	}
	c.status.update(func(s *Status) { s.Pending = pending })
	return out, errors.Join(errs...)
}

// collectAllGarbage removes the chunks whose deletion marks are due.
func (c *Compactor) collectAllGarbage(ctx context.Context, rules *ruleset) error {
	var errs []error
	c.oldest = c.now()
	c.metrics.markFiles.Set(0)
	for _, b := range c.buckets() {
		ms, err := readManifests(ctx, b)
		if err != nil {
			c.oldest = time.Time{}
		}
		if err == nil {
			err = c.collectGarbage(ctx, b, ms, rules)
		}
		for _, m := range ms {
			if m.unread == nil && !ms.holdBack(m) {
				c.wake(m.next(c.cfg.Staleness))
			}
			if since := m.since(); since.Before(c.oldest) {
				c.oldest = since
			}
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// dueRequests reads the delete requests and adds those that are due to the rules. Entries that are still in memory
// could reach the bucket after the tables were rewritten, so they are flushed first.
func (c *Compactor) dueRequests(ctx context.Context, r *ruleset) error {
	if err := c.restoreRewrites(ctx); err != nil {
		return err
	}
	if err := c.deps.Deletes.MergeEvents(ctx, nil, c.lock.checkHeld); err != nil {
		return err
	}
	due := c.deps.Deletes.Due(c.cfg.DeleteBatch)
	known := map[string]bool{}
	fresh := false
	for _, f := range due {
		name := f.Part.Name()
		known[name] = true
		if c.carried[name] == nil {
			fresh = true
		}
	}
	for name := range c.carried {
		if !known[name] {
			delete(c.carried, name)
		}
	}
	if fresh && c.deps.Flush != nil {
		err := c.deps.Flush(ctx)
		away := errors.Is(err, ErrUnresponsive)
		if away && !c.waits {
			c.logger.Warn("peer unresponsive, delaying delete requests", "err", err)
		}
		if c.waits = away; away {
			return nil
		}
		if err != nil {
			return fmt.Errorf("cannot flush before delete requests are processed: %w", err)
		}
	}
	for _, f := range due {
		if c.carried[f.Part.Name()] == nil {
			c.carried[f.Part.Name()] = map[tableID]string{}
		}
		r.filters[f.Part.Tenant] = append(r.filters[f.Part.Tenant], f)
	}
	return nil
}

// tables processes all tables.
func (c *Compactor) tables(ctx context.Context, tables []*table, ms bucketManifests, rules *ruleset, undo *undo) error {
	var mu sync.Mutex
	var errs []error
	group := errgroup.Group{}
	group.SetLimit(c.cfg.Parallelism)
	jobs := make([]*tableJob, len(tables))
	for i, t := range tables {
		compact := i >= c.cfg.SkipNewest && (c.cfg.NewestTables == 0 || i < c.cfg.SkipNewest+c.cfg.NewestTables)
		jobs[i] = &tableJob{c: c, t: t, rules: rules, mu: &mu, compact: compact, restored: undo.rows[t.id()]}
	}
	for _, j := range c.withWork(ctx, jobs, ms) {
		if ctx.Err() != nil {
			break
		}
		t := j.t
		group.Go(func() error {
			tableCtx, cancel := ctx, context.CancelFunc(func() {})
			if c.cfg.TableTimeout > 0 {
				tableCtx, cancel = context.WithTimeout(ctx, c.cfg.TableTimeout)
			}
			defer cancel()
			err := j.run(tableCtx, ms[t.bucket])
			mu.Lock()
			defer mu.Unlock()
			if j.published {
				delete(undo.rows, t.id())
			}
			if err != nil {
				c.metrics.tables.WithLabelValues("failed").Inc()
				errs = append(errs, fmt.Errorf("cannot compact table %s: %w", t.name, err))
				return nil
			}
			c.backlog.Done(t.prefix())
			return nil
		})
	}
	_ = group.Wait() // The functions return nil.
	return errors.Join(errs...)
}

// finishRequests applies the delete requests that are done in all of their tables to the chunks outside the index, and
// marks them as processed. A request that may concern an unread chunk stays pending, and holds up no other.
func (c *Compactor) finishRequests(ctx context.Context, tables []*table, rules *ruleset) error {
	var errs []error
	finished := map[string][]*deletes.Filter{}
	for tenant, filters := range rules.filters {
		filters = slices.DeleteFunc(slices.Clone(filters), func(f *deletes.Filter) bool { return !c.isDone(f, tables) })
		if len(filters) > 0 {
			var err error
			finished[tenant], err = c.deleteFromOrphans(ctx, tenant, filters, tables)
			errs = append(errs, err)
		}
	}
	finished, err := c.deleteFromExpired(ctx, finished)
	return errors.Join(append(errs, err, c.markProcessed(ctx, finished, tables, rules))...)
}

// markProcessed marks delete requests, by tenant, as processed. Readers may still find the replaced chunks for a while:
// these are recorded, so that the requests still hide lines in them, and only in them.
func (c *Compactor) markProcessed(ctx context.Context, finished map[string][]*deletes.Filter, tables []*table, rules *ruleset) error {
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
	if err := c.eraseSkipIndexes(ctx, finished, tables, map[string]bool{}); err != nil {
		return err
	}
	if err := c.recordRewritten(ctx, rules.filters, done, tables); err != nil {
		return err
	}
	if err := pointRequests.Hit(); err != nil {
		return err
	}
	if err := c.deps.Deletes.MergeEvents(ctx, done, c.lock.checkHeld); err != nil {
		return err
	}
	for _, p := range done {
		delete(c.carried, p.Name())
		c.logger.Info("delete request processed", "tenant", p.Tenant, "request", p.Name())
	}
	return nil
}

// restoreRewrites replaces damaged records of rewritten chunks. The new ones are for all processed requests, because
// those of the damaged records are unknown.
func (c *Compactor) restoreRewrites(ctx context.Context) error {
	filters := map[string][]*deletes.Filter{}
	var parts []deletes.Part
	for _, tenant := range c.deps.Deletes.DamagedRewrites(ctx) {
		filters[tenant] = c.deps.Deletes.Processed(tenant)
		for _, f := range filters[tenant] {
			parts = append(parts, f.Part)
		}
	}
	if len(parts) == 0 {
		return nil
	}
	return c.recordRewritten(ctx, filters, parts, nil)
}

// recordRewritten records for each tenant the replaced chunks with deletion marks that overlap its delete requests.
// Given the tables, it also records which of these chunks are emptied.
func (c *Compactor) recordRewritten(ctx context.Context, filters map[string][]*deletes.Filter, done []deletes.Part, tables []*table) error {
	parts := map[string][]deletes.Part{}
	for _, p := range done {
		parts[p.Tenant] = append(parts[p.Tenant], p)
	}
	chunks := map[string][]marks.Mark{}
	// The rest of an orphan has no row, so the tables cannot tell whether an orphan is emptied. An expired chunk is
	// not emptied either: it may come back.
	indexed := map[string][]marks.Mark{}
	for _, b := range c.buckets() {
		objects, err := marks.List(ctx, b, marks.Replaced, marks.Orphan, marks.Expired)
		if err != nil {
			return err
		}
		for _, o := range objects {
			marked, err := o.Read(ctx)
			if isDamaged(err) && !o.Due.After(c.now()) {
				err = nil // Readers no longer find those chunks. Until then the requests hide lines in all.
			}
			if err != nil {
				return err
			}
			for _, m := range marked {
				first, last := m.Name.Bounds()
				tenant := m.Name.Tenant
				if len(parts[tenant]) > 0 && slices.ContainsFunc(filters[tenant], func(f *deletes.Filter) bool { return f.Overlaps(first, last+int64(time.Millisecond)-1) }) {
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
		if tables != nil {
			var err error
			if emptied, err = c.emptiedChunks(ctx, tenant, indexed[tenant], tables); err != nil {
				return err
			}
		}
		if err := c.lock.checkHeld(); err != nil {
			return err
		}
		if err := c.recordAnnounced(ctx, list, contentKeysOf(chunks[tenant]), contentKeysOf(emptied)); err != nil {
			return err
		}
	}
	return nil
}

// isDone reports whether a delete request was applied to all of its tables in their current state.
func (c *Compactor) isDone(f *deletes.Filter, tables []*table) bool {
	on := c.carried[f.Part.Name()]
	for _, t := range tables {
		if !c.concerns(f, t.day) {
			continue
		}
		// The chunks of a damaged index file reappear when the index is rebuilt.
		if state, ok := on[tableID{t.period, t.day}]; !ok || state != t.state() || t.damaged > 0 {
			return false
		}
	}
	return true
}
