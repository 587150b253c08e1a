package compactor

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"logstore/pkg/format/boltindex"
	"logstore/pkg/format/schema"
	"logstore/pkg/objstore"
	"logstore/pkg/retention"
)

// An expired chunk comes back when the retention keeps it again, as long as its object exists:
//
//  1. planUndo compares the expiry records with the current policies. It writes the rows of the chunks that are kept
//     to local index files.
//  2. The job of each table merges these files like those of an ingester, and so publishes the rows.
//  3. finish takes the chunks out of their marks and records. If they expire again, their delay begins anew.
//
// Each step may be repeated after a crash, because equal rows count once. The sweep spares the marks of an unfinished
// undo, so a correction holds even if the store was down for longer than the delay.
//
// Lines of delete requests do not come back (expired_deletes.go).

// undo is the state of the undo in one pass.
type undo struct {
	c        *Compactor
	decision *retention.Decision
	tenants  map[string]*retention.Tenant
	// fingerprint becomes Compactor.undone when no chunk has to come back.
	fingerprint string
	// blind is set if it is unknown which records have such chunks.
	blind bool
	// records are those with such chunks, by the keys of their marks.
	records map[string]*undoneRecord
	// rows are the local index files that are not published yet, by table.
	rows map[tableID][]string
	dir  string
}

// undoneRecord is an expiry record of which chunks come back.
type undoneRecord struct {
	expiryRecord
	// rescue has written the replacements of chunks. It is nil until all rows of the record are in local files.
	rescue *rescue
	tables map[tableID]bool
	chunks int
}

// undoBatch bounds the chunks whose rows are in memory at a time.
const undoBatch = 16 << 10

// planUndo prepares the rows of the expired chunks that come back. The result is usable with an error too.
func (c *Compactor) planUndo(ctx context.Context, rules *ruleset) (*undo, error) {
	u := &undo{
		c:       c,
		tenants: map[string]*retention.Tenant{},
		records: map[string]*undoneRecord{},
		rows:    map[tableID][]string{},
		blind:   !c.stored.known,
	}
	if rules.usage == nil {
		c.undone = ""
		return u, nil // The pass reports why.
	}
	u.decision = rules.schedule.Outlook(rules.now, rules.usage)
	// Cutoffs only move forward while the policies stay, so records need another look only after a change.
	if u.fingerprint = fmt.Sprintln(c.lock.currentFence(), u.decision.FingerprintAll()); u.fingerprint == c.undone {
		return u, nil
	}

	c.undone = ""
	records, err := c.listRecords(ctx)
	if u.blind = err != nil; u.blind {
		return u, err
	}
	var errs []error
	gone := &replacedChunks{c: c}
	for _, r := range records {
		errs = append(errs, u.planRecord(ctx, r, gone))
	}
	return u, errors.Join(errs...)
}

func (u *undo) stillExpired(e expiredChunk) bool {
	t := u.tenants[e.name.Tenant]
	if t == nil {
		t = u.decision.Tenant(e.name.Tenant)
		u.tenants[e.name.Tenant] = t
	}
	return t.Stream(e.labels).Expires(e.name)
}

func (u *undo) planRecord(ctx context.Context, record expiryRecord, gone *replacedChunks) error {
	chunks, err := u.c.readRecord(ctx, record)
	if chunks = slices.DeleteFunc(chunks, u.stillExpired); err == nil && len(chunks) == 0 {
		return nil
	}
	r := &undoneRecord{expiryRecord: record, tables: map[tableID]bool{}}
	u.records[marksKeyOfRecord(record.key)] = r
	if err != nil {
		return err
	}

	rescue := u.c.newRescue(record, gone)
	if chunks, err = rescue.restorable(ctx, chunks); err != nil {
		return fmt.Errorf("cannot restore expired chunks: %w", err)
	}
	for batch := range slices.Chunk(chunks, undoBatch) {
		if err := u.writeRows(r, batch); err != nil {
			return fmt.Errorf("cannot restore expired chunks: %w", err)
		}
	}
	r.rescue, r.chunks = rescue, len(chunks)
	return nil
}

// writeRows writes a local index file for each table of some chunks.
func (u *undo) writeRows(r *undoneRecord, chunks []expiredChunk) error {
	type streamInTable struct {
		tableID
		streamID
	}
	hasLabels := map[streamInTable]bool{}
	tables := map[tableID]map[string]*schema.RowBuffer{}
	for _, e := range chunks {
		for _, span := range u.c.periods.DayRanges(e.name.From, e.name.Through) {
			id, p := tableID{span.Period, span.Day}, &u.c.periods[span.Period]
			bucket := boltindex.SharedBucket
			if p.Store == schema.StoreTSDB {
				bucket = tenantMark + e.name.Tenant
			}
			if tables[id] == nil {
				tables[id] = map[string]*schema.RowBuffer{}
			}
			if tables[id][bucket] == nil {
				tables[id][bucket] = &schema.RowBuffer{}
			}

			rows := tables[id][bucket]
			if stream := (streamInTable{id, streamID{e.name.Tenant, e.series}}); !hasLabels[stream] {
				hasLabels[stream] = true
				p.AppendSeries(rows, e.name.Tenant, span.Day, e.series, e.labels)
			}
			p.AppendChunk(rows, span, e.series, e.name)
		}
	}

	for id, buckets := range tables {
		if err := u.writeFile(id, buckets); err != nil {
			return err
		}
		r.tables[id] = true
	}
	return nil
}

func (u *undo) writeFile(id tableID, buckets map[string]*schema.RowBuffer) (err error) {
	if u.dir == "" {
		if err := os.MkdirAll(u.c.cfg.Directory, 0o777); err != nil {
			return err
		}
		if u.dir, err = os.MkdirTemp(u.c.cfg.Directory, workPrefix+"undo-"); err != nil {
			return err
		}
	}
	rows := map[string][]schema.Row{}
	for name, b := range buckets {
		rows[name] = b.Rows
	}
	path := filepath.Join(u.dir, u.c.periods[id.period].Table(id.day)+"-"+strconv.Itoa(len(u.rows[id])))
	if err := boltindex.Build(path, rows); err != nil {
		return err
	}
	u.rows[id] = append(u.rows[id], path)
	return nil
}

// withTables adds the tables that get rows back, but have no file any more. The newest table stays first.
func (u *undo) withTables(tables []*table) []*table {
	for id := range u.rows {
		if !slices.ContainsFunc(tables, func(t *table) bool { return t.id() == id }) {
			tables = append(tables, u.c.newTable(id))
		}
	}
	slices.SortStableFunc(tables, func(a, b *table) int { return int(b.day - a.day) })
	return tables
}

// spares reports whether the sweep must leave the chunks of an object of expired marks alone.
func (u *undo) spares(marksKey string) bool { return u.blind || u.records[marksKey] != nil }

// finish withdraws the marks of the chunks whose rows are published.
func (u *undo) finish(ctx context.Context) error {
	if u.fingerprint != "" && !u.blind && len(u.records) == 0 {
		u.c.undone = u.fingerprint
	}
	restored, days := 0, map[int64]bool{}
	var errs []error
	for _, key := range slices.Sorted(maps.Keys(u.records)) {
		r := u.records[key]
		published := r.rescue != nil
		for id := range r.tables {
			published = published && len(u.rows[id]) == 0
		}
		if !published {
			continue
		}
		if err := u.withdraw(ctx, r); err != nil {
			errs = append(errs, fmt.Errorf("cannot withdraw the marks of restored chunks: %w", err))
			continue
		}
		restored += r.chunks
		for id := range r.tables {
			days[id.day] = true
		}
	}

	if restored > 0 {
		sorted := slices.Sorted(maps.Keys(days))
		u.c.logger.Info("retention keeps expired logs again, restored", "chunks", restored,
			"first_day", dayText(sorted[0]), "last_day", dayText(sorted[len(sorted)-1]))
		u.c.metrics.chunksRestored.Add(float64(restored))
		u.c.status.update(func(s *Status) { s.Restored += restored })
	}
	return errors.Join(errs...)
}

// withdraw replaces the marks of a record by those of the chunks that are still expired, which keep their due time.
func (u *undo) withdraw(ctx context.Context, r *undoneRecord) error {
	if err := r.rescue.commit(ctx); err != nil {
		return err
	}
	chunks, err := u.c.readRecord(ctx, r.expiryRecord)
	if err != nil {
		return err
	}
	key := marksKeyOfRecord(r.key)
	rest := &marksWriter{bucket: r.bucket, prefix: expiredMarksKey.ReplaceAllLiteralString(key, expiredSuffix)}
	for _, e := range chunks {
		if !u.stillExpired(e) {
			continue
		}
		if err := rest.addExpired(e); err != nil {
			return err
		}
	}
	if err := rest.finish(ctx); err != nil {
		return err
	}
	if err := removeMarks(ctx, r.bucket, key); err != nil {
		return err
	}
	return objstore.Sync(ctx, r.bucket)
}

// close removes the local files. If that fails, they are removed at the next start.
func (u *undo) close() {
	if u.dir != "" {
		_ = os.RemoveAll(u.dir)
	}
}
