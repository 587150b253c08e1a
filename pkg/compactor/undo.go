package compactor

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"logstore/pkg/compactor/leader"
	"logstore/pkg/compactor/marks"
	"logstore/pkg/format/boltindex"
	"logstore/pkg/format/schema"
)

// An expired chunk comes back when the retention keeps it again, as long as its object exists:
//
//  1. plan compares the expiry records with the current policies. It writes the rows of the chunks that are kept
//     to local index files.
//  2. The job of each table merges these files like those of an ingester, and so publishes the rows.
//  3. finish takes the chunks out of their marks and records. If they expire again, their delay begins anew.
//
// Each step may be repeated after a crash, because equal rows count once. The sweep asks the same verdict about each
// chunk, so a correction holds even if the undo fails, or the store was down for longer than the delay.
//
// Lines of delete requests do not come back (expired_deletes.go).

// undo is the state of the undo in one pass.
type undo struct {
	// workDir is Config.Directory, in which dir is made on first use.
	workDir string
	periods schema.Periods
	buckets indexBuckets
	marks   *markStore
	writers *writerDeps
	logger  *slog.Logger
	metrics *metrics
	status  *status
	term    *leader.Term

	// records are those of which chunks come back.
	records []*undoneRecord
	// rows are the local index files that are not published yet, by table.
	rows map[tableID][]string
	dir  string
}

// undoneRecord is an expiry record whose restored chunks have all their rows in local files.
type undoneRecord struct {
	marks.Object
	// rescue has written the replacements of chunks.
	rescue *rescue
	// rest has the chunks that stay in the record.
	rest   *marks.Writer
	tables map[tableID]bool
	chunks int
}

// undoBatch bounds the chunks whose rows are in memory at a time.
const undoBatch = 16 << 10

// plan prepares the rows of the expired chunks that come back. The undo can go on after an error.
func (u *undo) plan(ctx context.Context, v *verdict) error {
	records, err := u.marks.listExpired(ctx)
	errs := []error{err}
	gone := &replacedChunks{buckets: u.buckets.all()}
	for _, r := range records {
		if err := u.planRecord(ctx, v, r, gone); err != nil {
			errs = append(errs, fmt.Errorf("cannot restore expired chunks: %w", err))
		}
	}
	return errors.Join(errs...)
}

func (u *undo) planRecord(ctx context.Context, v *verdict, record marks.Object, gone *replacedChunks) error {
	all, err := u.marks.readExpired(ctx, record)
	kept := slices.DeleteFunc(slices.Clone(all), v.outlook.expires)
	if err != nil || len(kept) == 0 {
		return err
	}
	r := &undoneRecord{
		Object: record,
		rescue: newRescue(u.writers, u.term, record, gone),
		rest:   record.Rest(),
		tables: map[tableID]bool{},
	}
	result, err := r.rescue.clean(ctx, kept, nil)
	if err != nil {
		return err
	}
	waiting := result.unread
	if u.marks.arrivals.restoring(record, v.at) {
		waiting = append(waiting, result.absent...)
	}
	if len(waiting) == len(kept) {
		return r.rescue.writer.unread.err
	}

	restored := slices.Concat(result.unchanged, result.replacements)
	for batch := range slices.Chunk(restored, undoBatch) {
		if err := u.writeRows(r, batch); err != nil {
			return err
		}
	}
	r.rest.AddExpired(slices.DeleteFunc(all, func(e marks.ExpiredChunk) bool { return !v.outlook.expires(e) })...)
	r.rest.AddExpired(waiting...)
	r.rest.Cut()
	r.chunks, u.records = len(restored), append(u.records, r)
	return r.rescue.writer.unread.err
}

// writeRows writes a local index file for each table of some chunks.
func (u *undo) writeRows(r *undoneRecord, chunks []marks.ExpiredChunk) error {
	type streamInTable struct {
		tableID
		streamID
	}
	hasLabels := map[streamInTable]bool{}
	tables := map[tableID]map[string]*schema.RowBuffer{}
	for _, e := range chunks {
		for _, span := range u.periods.DayRanges(e.Name.From, e.Name.Through) {
			id, p := tableID{span.Period, span.Day}, &u.periods[span.Period]
			bucket := boltindex.SharedBucket
			if p.Store == schema.StoreTSDB {
				bucket = tenantMark + e.Name.Tenant
			}
			if tables[id] == nil {
				tables[id] = map[string]*schema.RowBuffer{}
			}
			if tables[id][bucket] == nil {
				tables[id][bucket] = &schema.RowBuffer{}
			}

			rows := tables[id][bucket]
			if stream := (streamInTable{id, streamID{e.Name.Tenant, e.Series}}); !hasLabels[stream] {
				hasLabels[stream] = true
				p.AppendSeries(rows, e.Name.Tenant, span.Day, e.Series, e.Labels)
			}
			p.AppendChunk(rows, span, e.Series, e.Name)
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
		if err := os.MkdirAll(u.workDir, 0o777); err != nil {
			return err
		}
		if u.dir, err = os.MkdirTemp(u.workDir, workPrefix+"undo-"); err != nil {
			return err
		}
	}
	rows := map[string][]schema.Row{}
	for name, b := range buckets {
		rows[name] = b.Rows
	}
	path := filepath.Join(u.dir, u.periods[id.period].Table(id.day)+"-"+strconv.Itoa(len(u.rows[id])))
	if err := boltindex.Build(path, rows); err != nil {
		return err
	}
	u.rows[id] = append(u.rows[id], path)
	return nil
}

// withTables adds the tables that get rows back, but have no file any more. The newest table stays first.
func (u *undo) withTables(store *tableStore, tables []*table) []*table {
	for id := range u.rows {
		if !slices.ContainsFunc(tables, func(t *table) bool { return t.id() == id }) {
			tables = append(tables, store.newTable(id, u.term.Revoked))
		}
	}
	slices.SortStableFunc(tables, func(a, b *table) int { return int(b.day - a.day) })
	return tables
}

// finish withdraws the marks of the chunks whose rows are published.
func (u *undo) finish(ctx context.Context) error {
	restored, days := 0, map[int64]bool{}
	var errs []error
	for _, r := range u.records {
		published := true
		for id := range r.tables {
			published = published && len(u.rows[id]) == 0
		}
		if !published {
			continue
		}
		if err := u.withdraw(ctx, r); err != nil {
			errs = append(errs, fmt.Errorf("cannot cancel the scheduled deletion of restored chunks: %w", err))
			continue
		}
		restored += r.chunks
		for id := range r.tables {
			days[id.day] = true
		}
	}

	if restored > 0 {
		sorted := slices.Sorted(maps.Keys(days))
		u.logger.Info("retention keeps expired logs again, restored", "chunks", restored,
			"first_day", dayText(sorted[0]), "last_day", dayText(sorted[len(sorted)-1]))
		u.metrics.chunksRestored.Add(float64(restored))
		u.status.update(func(s *Status) { s.Restored += restored })
	}
	return errors.Join(errs...)
}

// withdraw replaces the marks of a record by those of the chunks that stay expired, which keep their due time.
func (u *undo) withdraw(ctx context.Context, r *undoneRecord) error {
	if err := r.rescue.commit(ctx); err != nil {
		return err
	}
	if err := r.rest.Finish(ctx); err != nil {
		return err
	}
	return u.marks.arrivals.remove(ctx, r.Object, r.rest.Keys()...)
}

// close removes the local files. If that fails, they are removed at the next start.
func (u *undo) close() {
	if u.dir != "" {
		_ = os.RemoveAll(u.dir)
	}
}
