package compactor

import (
	"context"
	"errors"
	"slices"
	"sync"

	"logstore/pkg/format/schema"
	"logstore/pkg/objstore"
)

// tableJob is the work on one table in a pass.
type tableJob struct {
	c     *Compactor
	t     *table
	rules *ruleset
	// mu guards what the jobs of a pass share: the rules, and the compactor's seen, carried and unpublished.
	mu *sync.Mutex
	// compact is set if the table may be compacted in this pass.
	compact bool
	// damaged are the manifests of the table that cannot be read: the table is rewritten.
	damaged manifests
}

// need is the work that a table needs.
type need struct {
	// compact: it has too many files. expire: chunks may be expired. requests: delete requests concern it and were not
	// applied to it. merge: its small chunks are to be merged. again: a manifest is damaged, so that superseded files
	// count again, with rows of chunks that requests had removed.
	compact, expire, requests, merge, again bool
}

func (n need) any() bool { return n.compact || n.expire || n.requests || n.merge }

// run lists the table and does the work that it needs.
func (j *tableJob) run(ctx context.Context, ms manifests) (err error) {
	if err := j.t.list(ctx, ms); err != nil {
		return err
	}
	for _, key := range j.t.late {
		if err := j.c.removeLate(ctx, j.t.bucket, key); err != nil {
			return err
		}
	}
	j.damaged = ms.unread(j.t.p, j.t.name)
	for _, m := range j.damaged {
		if !isDamaged(m.unread) {
			return m.unread
		}
	}
	defer func() {
		for _, m := range j.damaged {
			m.repaired = err == nil
		}
	}()
	j.mu.Lock()
	n := j.needs()
	j.mu.Unlock()
	if !n.any() || len(j.t.files) == 0 {
		if len(j.t.files) == 0 {
			j.noteSeen(nil, false)
		}
		return nil
	}
	began := j.c.now()
	o, err := j.c.open(ctx, j.t)
	if errors.Is(err, objstore.ErrNotFound) {
		return nil // A file was removed concurrently: the next pass lists the table again.
	}
	if err != nil {
		return err
	}
	defer o.close()
	defer func() {
		if err != nil && len(o.written) > 0 {
			j.mu.Lock()
			defer j.mu.Unlock()
			j.c.unpublished = append(j.c.unpublished, unpublished{j.t, o.written})
		}
	}()
	if n.expire || n.requests {
		defer func() { j.c.metrics.markSeconds.WithLabelValues(statusOf(err)).Observe(j.c.now().Sub(began).Seconds()) }()
	}
	j.c.metrics.bytesFetched.Add(float64(o.bytes))
	plans, err := j.plan(ctx, o, n)
	if err != nil {
		return err
	}
	merged := n.merge || j.t.merged() && !n.compact
	outputs, err := j.write(ctx, o, plans, n, merged)
	if err != nil {
		return err
	}
	if len(outputs) > 0 {
		j.c.logTable(o, outputs, plans, began)
		j.c.metrics.tables.WithLabelValues("written").Inc()
	} else {
		j.c.metrics.tables.WithLabelValues("unchanged").Inc()
	}
	j.noteSeen(plans, merged)
	return nil
}

// needs returns the work that the table needs. The caller holds j.mu.
func (j *tableJob) needs() need {
	c, t := j.c, j.t
	id := tableID{t.period, t.day}
	n := need{compact: j.compact && t.uncompacted()}
	first := t.day * schema.MillisPerDay
	seen := c.seen[id]
	same := seen != nil && seen.state == t.state() && len(j.damaged) == 0
	if j.rules.mayExpire(first) {
		n.expire = !same || seen.rules != j.rules.fingerprint(seen.tenants) || j.rules.now.UnixMilli() >= seen.nextExpiry
	}
	for _, filters := range j.rules.filters {
		for _, f := range filters {
			if c.concerns(f, t.day) && c.carried[f.Part.Name()][id] != t.state() {
				n.requests = true
			}
		}
	}
	old := c.cfg.MergeAfter > 0 && j.rules.now.UnixMilli() >= first+schema.MillisPerDay+c.cfg.MergeAfter.Milliseconds()
	n.again = len(j.damaged) > 0
	n.compact = n.compact || n.again
	n.merge = j.compact && old && !t.merged() && !(same && seen.merged)
	return n
}

// plan returns the plans of all compaction groups, or none if no row can change.
func (j *tableJob) plan(ctx context.Context, o *openTable, n need) (map[*compactionGroup]*plan, error) {
	plans := map[*compactionGroup]*plan{}
	if !n.expire && !n.requests && !n.merge && !n.again {
		return plans, nil
	}
	// The jobs of a pass share its rules. The retention of tenants is created on first use, so each job has a map of
	// its own.
	rules := *j.rules
	rules.tenants = map[string]*retention{}
	for _, u := range o.groups {
		p, err := j.c.newPlan(ctx, o, u, &rules, n)
		if err != nil {
			return nil, err
		}
		plans[u] = p
	}
	return plans, nil
}

// write writes and publishes the compaction groups that change.
func (j *tableJob) write(ctx context.Context, o *openTable, plans map[*compactionGroup]*plan, n need, merged bool) ([]*output, error) {
	// One file may have rows of several groups: if a dirty group is rewritten, all dirty ones are.
	dirt := n.compact || n.merge
	for u, p := range plans {
		dirt = dirt || (u.dirty && p.changes())
	}
	marks := j.c.newMarks(o)
	var outputs []*output
	for i, u := range o.groups {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		p := plans[u]
		// After small chunks were merged, all files are rewritten: their names mark that.
		if !(u.dirty && dirt) && !(p != nil && p.changes()) && !n.merge {
			continue
		}
		out, err := j.c.writeGroup(o, u, p, i, marks)
		if err != nil {
			return nil, err
		}
		outputs = append(outputs, out)
	}
	if len(outputs) == 0 {
		return nil, nil
	}
	for _, m := range o.moved {
		if err := marks.add(m.series, []byte(m.name.Key())); err != nil {
			return nil, err
		}
	}
	if err := j.c.announceHorizon(ctx, plans); err != nil {
		return nil, err
	}
	if err := j.c.publish(ctx, o, outputs, merged, marks, j.damaged); err != nil {
		return nil, err
	}
	return outputs, nil
}

// noteSeen caches the result of this pass for the current state of the table.
func (j *tableJob) noteSeen(plans map[*compactionGroup]*plan, merged bool) {
	j.mu.Lock()
	defer j.mu.Unlock()
	seen := &seenTable{state: j.t.state(), nextExpiry: maxMilli, merged: merged}
	for _, p := range plans {
		seen.tenants = append(seen.tenants, p.tenants...)
		seen.nextExpiry = min(seen.nextExpiry, p.nextExpiry)
	}
	slices.Sort(seen.tenants)
	seen.tenants = slices.Compact(seen.tenants)
	if len(plans) > 0 {
		seen.rules = j.rules.fingerprint(seen.tenants)
	}
	j.c.seen[tableID{j.t.period, j.t.day}] = seen
	if len(plans) > 0 || len(j.t.files) == 0 {
		j.carryLocked()
	}
}

// carryLocked records that the delete requests of this pass were applied to the table.
func (j *tableJob) carryLocked() {
	for _, filters := range j.rules.filters {
		for _, f := range filters {
			if j.c.concerns(f, j.t.day) {
				j.c.carried[f.Part.Name()][tableID{j.t.period, j.t.day}] = j.t.state()
			}
		}
	}
}
