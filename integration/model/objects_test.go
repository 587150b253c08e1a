//go:build linux

package model

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"logstore/pkg/compactor"
	"logstore/pkg/compactor/marks"
	"logstore/pkg/config"
	"logstore/pkg/config/bucketset"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/schema"
	"logstore/pkg/logql/logqltest/refeval"
	"logstore/pkg/store/fsck"
)

// crashedCompactor kills the member that writes for a pass of the compactor, which merges small chunks or carries out
// a delete request. Then the work changes, so that the next pass does not write the same chunks again.
func (d *drawer) crashedCompactor() {
	tenant, window := tenants[0], d.windows[len(d.windows)-1]
	d.add(Op{Kind: opSettle})
	for range 2 {
		d.add(Op{Kind: opPush, Members: d.one(), Batch: d.batch(tenant, window)})
		d.add(Op{Kind: opFlush, Members: d.all()})
	}
	if d.IntN(3) == 0 {
		d.delete(tenant, window)
	}
	d.add(Op{
		Kind:   opTrap,
		Fault:  oneOf(d.Rand, opKill, opKill, opWipe),
		Object: oneOf(d.Rand, "any", "chunk", "chunk", "chunk", "index", "manifest"),
		After:  d.IntN(4) > 0,
		N:      d.IntN(2),
	}, Op{Kind: opAwait}, Op{Kind: opStart, Members: d.all()}, Op{Kind: opSleep, Sleep: 5 * time.Second})
	d.delete(tenant, window)
	d.sleep(time.Second, 3*time.Minute)
}

// awaitOrphans lets the time pass for which delete requests wait for the rows of chunks that have none.
func (w *world) awaitOrphans(m *member) {
	buckets, err := bucketset.New(m.config, slog.New(slog.DiscardHandler), prometheus.NewRegistry())
	w.must(err)
	buckets.Open = w.openBucket
	index, err := buckets.Index()
	w.must(err)
	orphans, err := marks.List(context.Background(), index[len(index)-1], marks.Orphan)
	w.must(err)
	if len(orphans) > 0 {
		w.count("orphans awaited")
		time.Sleep(time.Until(orphans[len(orphans)-1].Due) + 2*compactionInterval)
	}
}

// inspect opens the stores of a configuration as the command check does, without latency and faults.
func (w *world) inspect(cfg *config.Config) *fsck.Bucket {
	buckets, err := bucketset.New(cfg, slog.New(slog.DiscardHandler), prometheus.NewRegistry())
	w.must(err)
	buckets.Open = w.openBucket
	b := &fsck.Bucket{Periods: buckets.Periods, Superseded: compactor.Superseded, Marked: compactor.Marked, Dir: w.dir}
	b.Chunks, err = buckets.Chunks()
	w.must(err)
	b.Index, err = buckets.Index()
	w.must(err)
	return b
}

// checkObjects looks at the objects of the bucket, as the command check does. The compactor may be in the middle of a
// pass, so a finding counts only if it lasts.
func (w *world) checkObjects(m *member, lastFault time.Time) {
	b := w.inspect(m.config)
	for attempt := 0; ; attempt++ {
		violation, message := retained, cmp.Or(w.findDeletedLine(b), w.findDeletedSkipIndex(b), w.findDeletedStream(b))
		message = cmp.Or(message, w.findStrayShortForm(b))
		if message == "" {
			violation, message = inconsistent, w.findInconsistency(b, lastFault)
		}
		if message == "" {
			return
		}
		if attempt == 2 {
			w.fail(violation, "%s", message)
		}
		time.Sleep(5 * compactionInterval)
	}
}

// findDeletedLine reads all chunks, whether an index names them or not.
func (w *world) findDeletedLine(b *fsck.Bucket) string {
	ctx := context.Background()
	listing, err := b.List(ctx, fsck.AllDays, func(int64) {})
	w.must(err)
	for _, o := range listing.Objects {
		if o.Tenant == busyTenant {
			continue
		}
		c, _, err := b.Open(ctx, o.ChunkName)
		if err != nil {
			return fmt.Sprintf("chunk %s cannot be read: %v", o.Key(), err)
		}
		w.count("chunks examined")
		for it := chunk.Iterate(c); it.Next(); {
			e := refeval.Entry{Stream: c.Labels}
			e.Line, e.Metadata = string(it.Line()), it.Metadata()
			l := w.oracle.find(o.Tenant, it.Timestamp(), identityOf(&e))
			if l == nil {
				w.fail(wrong, "chunk %s has a line that no client has sent: %d %q", o.Key(), it.Timestamp(), e.Line)
			}
			if l.presence == forbidden {
				return fmt.Sprintf("chunk %s has %s, deleted by %s", o.Key(), l, w.oracle.deletes[l.deletedBy].query)
			}
		}
	}
	return ""
}

// findInconsistency compares the index with the chunks. A chunk that nothing names or marks is a finding even if other
// chunks have its lines, unless a flush has left it.
func (w *world) findInconsistency(b *fsck.Bucket, lastFault time.Time) string {
	days := fsck.AllDays
	if !w.cfg.keptFrom.IsZero() {
		days.From = schema.Day(w.cfg.keptFrom.UnixMilli())
	}
	report, err := fsck.Check(context.Background(), b, fsck.Options{Days: days, Quick: true})
	if err != nil {
		return err.Error()
	}
	for _, p := range report.Problems {
		if p.Kind != fsck.NotIndexed || !w.isLeftByFlush(b, p.Key, lastFault) {
			return p.String()
		}
		w.count("chunks left by flushes")
	}
	return ""
}

// isLeftByFlush reports whether an ingester wrote a chunk before the last fault ended, or a chunk of which it may be
// the rest after a delete request. A flush writes the chunk before its index row, and cannot remove it after a crash.
func (w *world) isLeftByFlush(b *fsck.Bucket, key string, lastFault time.Time) bool {
	name, err := schema.ParseChunkKey(key)
	w.must(err)
	w.bucket.mu.Lock()
	defer w.bucket.mu.Unlock()
	for key, at := range w.bucket.flushes {
		flushed, err := b.StoreOf(name).ParseChunkKey(key)
		if err == nil && !at.After(lastFault) && flushed.Tenant == name.Tenant &&
			flushed.Fingerprint == name.Fingerprint && flushed.From <= name.From && name.Through <= flushed.Through {
			return true
		}
	}
	return false
}
