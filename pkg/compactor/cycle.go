package compactor

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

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
	errs = append(errs, c.forecast(ctx, tables, ms, rules))
	undo, err := c.planUndo(ctx, rules)
	defer undo.close()
	tables = undo.withTables(tables)
	errs = append(errs, err, c.tables(ctx, tables, ms, rules, undo), c.repairManifests(ctx, ms, tables))
	if err := ctx.Err(); err != nil {
		return errors.Join(append(errs, err)...)
	}
	errs = append(errs, undo.finish(ctx), c.finishRequests(ctx, tables, rules))
	// What was published just now is due after Config.Grace.
	errs = append(errs, c.collectAllGarbage(ctx, rules, undo))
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
func (c *Compactor) collectAllGarbage(ctx context.Context, rules *ruleset, undo *undo) error {
	var errs []error
	c.oldest = c.now()
	c.metrics.markFiles.Set(0)
	for _, b := range c.buckets() {
		ms, err := readManifests(ctx, b)
		if err != nil {
			c.oldest = time.Time{}
		}
		if err == nil {
			var next int64
			next, err = c.collectGarbage(ctx, b, ms, rules, undo)
			if next > 0 {
				c.wake(time.UnixMilli(next))
			}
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
			if err := j.run(tableCtx, ms[t.bucket]); err != nil {
				c.metrics.tables.WithLabelValues("failed").Inc()
				mu.Lock()
				defer mu.Unlock()
				errs = append(errs, fmt.Errorf("cannot compact table %s: %w", t.name, err))
				return nil
			}
			c.backlog.Done(t.prefix())
			if j.published {
				mu.Lock()
				defer mu.Unlock()
				delete(undo.rows, t.id())
			}
			return nil
		})
	}
	_ = group.Wait() // The functions return nil.
	return errors.Join(errs...)
}

// finishRequests marks the delete requests as processed that were applied to all of their tables. Readers may still
// find the replaced chunks for a while: these are recorded, so that the requests still hide lines in them, and only in
// them.
func (c *Compactor) finishRequests(ctx context.Context, tables []*table, rules *ruleset) error {
	if c.deps.Deletes == nil {
		return nil
	}
	var done []deletes.Part
	finished := map[string][]*deletes.Filter{}
	for tenant, filters := range rules.filters {
		filters = slices.DeleteFunc(slices.Clone(filters), func(f *deletes.Filter) bool { return !c.isDone(f, tables) })
		if len(filters) == 0 {
			continue
		}
		if err := c.deleteFromOrphans(ctx, tenant, filters, tables); err != nil {
			return err
		}
		finished[tenant] = filters
		for _, f := range filters {
			done = append(done, f.Part)
		}
	}
	if len(done) == 0 {
		return nil
	}
	if err := c.deleteFromExpired(ctx, finished); err != nil {
		return err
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
	chunks := map[string][]mark{}
	// The rest of an orphan has no row, so the tables cannot tell whether an orphan is emptied. An expired chunk is
	// not emptied either: it may come back.
	indexed := map[string][]mark{}
	for _, b := range c.buckets() {
		var keys []string
		err := b.List(ctx, marksPrefix, func(o objstore.ObjectInfo) error {
			if name, ok := parseMarksKey(o.Key); ok && !name.ofNewChunks {
				keys = append(keys, o.Key)
			}
			return nil
		})
		if err != nil {
			return fmt.Errorf("cannot list marks: %w", err)
		}
		for _, key := range keys {
			marks, err := readMarks(ctx, b, key)
			if due, ok := marksDue(key); errors.Is(err, errDamaged) && ok && due <= c.now().UnixMilli() {
				err = nil // Readers no longer find those chunks. Until then the requests hide lines in all.
			}
			if err != nil {
				return err
			}
			name, _ := parseMarksKey(key)
			for _, m := range marks {
				first, last := m.name.Bounds()
				tenant := m.name.Tenant
				if len(parts[tenant]) > 0 && slices.ContainsFunc(filters[tenant], func(f *deletes.Filter) bool { return f.Overlaps(first, last+int64(time.Millisecond)-1) }) {
					chunks[tenant] = append(chunks[tenant], m)
					if !name.ofOrphans && !name.expired {
						indexed[tenant] = append(indexed[tenant], m)
					}
				}
			}
		}
	}
	for tenant, list := range parts {
		var emptied []mark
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
