package compactor

import (
	"context"
	"errors"
	"time"

	"logstore/pkg/compactor/leader"
	"logstore/pkg/objstore"
)

// tableJob is the work on one table in a pass.
type tableJob struct {
	cfg     *Config
	store   *tableStore
	seen    *seenTables
	writers *writerDeps
	// compacted is Deps.Compacted, and may be nil.
	compacted func(day int64)
	metrics   *metrics
	now       func() time.Time

	// The jobs of a pass share these fields.
	term   *leader.Term
	began  time.Time
	expiry *tableExpiry
	due    *dueRequests
	merges *mergePool

	t *table
	// manifests are those of the table's bucket.
	manifests manifests
	// compact is set if the table may be compacted in this pass.
	compact bool
	// damaged are the manifests of the table that cannot be read: the table is rewritten.
	damaged manifests
	// restored are local files with the rows of expired chunks that come back (undo.go).
	restored []string
	// published is set when the job has published new files.
	published bool
}

// run lists the table and does the work that it needs.
func (j *tableJob) run(ctx context.Context) (err error) {
	if err := j.t.list(ctx, j.manifests); err != nil {
		return err
	}
	for _, key := range j.t.late {
		if err := j.term.RemoveLate(ctx, j.t.bucket, key); err != nil {
			return err
		}
	}
	j.damaged = j.manifests.unread(j.t.p, j.t.name)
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
	n := j.needs()
	if len(n.tenants) == 0 {
		// No file can have rows of the tenants whose delete requests are due.
		j.noteSeen(nil, nil, false)
		j.due.noteApplied(j.t, &unreadChunks{})
		return nil
	}
	began := j.now()
	o, err := j.store.open(ctx, j.t, n.tenants, j.restored...)
	if errors.Is(err, objstore.ErrNotFound) {
		return nil // A file was removed concurrently: the next pass lists the table again.
	}
	if err != nil {
		return err
	}
	defer o.close()
	if n.expire || n.requests {
		defer func() { j.metrics.markSeconds.WithLabelValues(statusOf(err)).Observe(j.now().Sub(began).Seconds()) }()
	}
	j.metrics.bytesFetched.Add(float64(o.bytes))
	writer := newChunkWriter(j.writers, o.name, o.bucket, j.term)
	if err := writer.copyChunks(ctx, o.moved); err != nil {
		return err
	}
	plans, err := j.plan(ctx, o, writer, n)
	if err == nil {
		err = writer.flush(ctx)
	}
	if err != nil {
		return err
	}
	unfinished := o.recompression.unfinished() || writer.unread.failed.Load() > 0
	merged := !unfinished && (n.merge || j.t.allMerged(j.t.files) && !n.compact)
	outputs, err := j.write(ctx, o, plans, n, merged)
	if err != nil {
		return err
	}
	if j.published = len(outputs) > 0; j.published {
		j.store.logTable(o, outputs, plans, began)
		j.metrics.tables.WithLabelValues("written").Inc()
	} else {
		j.metrics.tables.WithLabelValues("unchanged").Inc()
	}
	j.noteSeen(o.groups, plans, merged)
	if len(plans) > 0 || len(o.groups) == 0 {
		j.due.noteApplied(j.t, &writer.unread)
	}
	if (n.compact || n.merge) && len(outputs) > 0 && j.compacted != nil {
		j.compacted(j.t.day)
	}
	return errors.Join(withdrawMarks(ctx, o.bucket, append(writer.marksKeys, o.helpersMarks...)), writer.unread.err)
}

// plan returns the plans of all compaction groups, or none if no row can change.
func (j *tableJob) plan(ctx context.Context, o *openTable, writer *chunkWriter, n need) (map[*compactionGroup]*plan, error) {
	plans := map[*compactionGroup]*plan{}
	if !n.expire && !n.requests && !n.merge && !n.again {
		return plans, nil
	}
	merges := j.merges.newQueue(ctx, o, writer)
	var err error
	for _, u := range o.groups {
		if plans[u], err = newPlan(ctx, merges, u, j.expiry, j.due, n); err != nil {
			break
		}
	}
	if err := merges.finish(err); err != nil {
		return nil, err
	}
	for _, p := range plans {
		if err := p.complete(); err != nil {
			return nil, err
		}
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
	removed := newRemovals(o.bucket, o.name, j.writers.newDue())
	var outputs []*output
	for i, u := range o.groups {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		p := plans[u]
		// After small chunks were merged, all opened files are rewritten: their names mark that.
		if !(u.dirty && dirt) && !(p != nil && p.changes()) && !n.merge {
			continue
		}
		out, err := writeGroup(o, u, p, i, removed)
		if err != nil {
			return nil, err
		}
		outputs = append(outputs, out)
	}
	if len(outputs) == 0 {
		return nil, nil
	}
	for _, m := range o.moved {
		removed.replaced.Add(m)
	}
	expired := &leader.Horizon{}
	for _, p := range plans {
		expired.Raise(&p.horizon)
	}
	if err := j.term.AnnounceHorizon(ctx, expired); err != nil {
		return nil, err
	}
	if err := j.store.publish(ctx, j.term, o, outputs, merged, removed, j.damaged); err != nil {
		return nil, err
	}
	return outputs, nil
}
