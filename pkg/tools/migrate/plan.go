package migrate

import (
	"context"
	"fmt"
	"slices"

	"logstore/pkg/deletes"
	"logstore/pkg/format/schema"
	"logstore/pkg/format/snapshot"
	"logstore/pkg/objstore/home"
	"logstore/pkg/store/fsck"
)

// run is one migration.
type run struct {
	Config
	Deps

	// restored is the record of the restore that has filled the source. It is nil unless the source is a snapshot.
	restored *snapshot.Restore
	// selection has the days and tenants of that restore.
	selection snapshot.Selection
	// requests are the requests that this run copies, and copiedBefore are those that the last run saw. Both have the
	// keys tenant:id. copiedBefore is nil if no run has finished.
	requests     map[string]home.Item
	copiedBefore map[string]string
	receipts     *fsck.Receipts
	// tables are all tables of the destination before this run.
	tables []fsck.Table

	history history
	// exposed has the source's pending parts that stay behind, although the destination may never have cancelled them.
	exposed map[*deletes.Filter]bool
	chunks  *chunkPlan
	result  Result
}

// plan reads both stores, and makes all decisions. It writes nothing.
func (r *run) plan(ctx context.Context) (err error) {
	if r.restored, err = r.From.FinishedRestore(ctx); err != nil {
		return err
	}
	if r.restored != nil {
		r.selection = r.restored.Selection
	}
	if err := r.readRequests(ctx); err != nil {
		return err
	}
	if r.receipts, err = r.From.Receipts(ctx, r.Days); err != nil {
		return err
	}
	if r.tables, err = r.To.Tables(ctx, fsck.AllDays); err != nil {
		return fmt.Errorf("cannot read the new index: %w", err)
	}
	if r.chunks, err = r.readChunks(ctx, r.Days); err != nil {
		return err
	}
	if len(r.chunks.source.Chunks) == 0 {
		r.result.EmptyIndex = r.From.IndexPlaces()
	}
	if err := r.requireOtherTables(); err != nil {
		return err
	}
	if err := r.readHistory(ctx); err != nil {
		return err
	}
	if err := r.planState(ctx); err != nil {
		return err
	}
	if err := r.chunks.planSource(ctx); err != nil {
		return err
	}
	if err := r.chunks.planExtra(ctx); err != nil {
		return err
	}
	if r.stateOf(fsck.DeletesKind).Action == Keep {
		return nil
	}
	return r.requireAffectedDays(ctx)
}

// isSelected reports whether the source would have the lines of a chunk. A restore may have left them out.
func (r *run) isSelected(name schema.ChunkName) bool { return r.selection.Has(name.ChunkRef) }

// readRequests reads the requests of both sides, before the source's index is read. One that is processed meanwhile is
// then copied as not processed. Each one that is copied as processed is known, and the index shows its effect.
func (r *run) readRequests(ctx context.Context) (err error) {
	source := r.From.Home(fsck.DeletesKind)
	if r.requests, err = source.Items(ctx); err != nil {
		return err
	}
	r.result.PendingRequests = deletes.OnlyRequests(r.requests)
	if err := r.From.Requests.Refresh(ctx); err != nil {
		return err
	}
	if err := r.To.Requests.Refresh(ctx); err != nil {
		return err
	}
	r.copiedBefore, err = source.MigratedTo(ctx, r.To.Home(fsck.DeletesKind))
	return err
}

func requestKey(f *deletes.Filter) string { return f.Part.Tenant + ":" + f.Part.ID }

// copiedEarlier reports whether an earlier run has copied the request of a filter.
func (r *run) copiedEarlier(f *deletes.Filter) bool { return r.copiedBefore[requestKey(f)] != "" }

// inSource reports whether the source has the request of a filter.
func (r *run) inSource(f *deletes.Filter) bool {
	_, ok := r.requests[requestKey(f)]
	return ok
}

// hasTwin reports whether a pending request has the query of a filter, and covers its time. A processed request does
// not count, because the lines that it still matches were pushed after it.
func hasTwin(requests []deletes.Request, f *deletes.Filter) bool {
	return slices.ContainsFunc(requests, func(r deletes.Request) bool {
		return r.Query == f.Part.Query && r.First <= f.First && f.Last <= r.Last && r.Status() != deletes.Processed
	})
}

// inDestination reports whether the destination has the request of a filter.
func (r *run) inDestination(f *deletes.Filter) bool {
	sameID := func(request deletes.Request) bool { return request.ID == f.Part.ID }
	return slices.ContainsFunc(r.To.Requests.Requests(f.Part.Tenant), sameID)
}

// deletedBySource returns the parts that the source has processed, unless the destination has cancelled them.
func (r *run) deletedBySource(tenant string) []*deletes.Filter {
	return slices.DeleteFunc(r.From.Requests.Processed(tenant), func(f *deletes.Filter) bool {
		return r.copiedEarlier(f) && !r.inDestination(f)
	})
}

// partsOfDestination returns the destination's parts, unless the source has cancelled or processed them. If the source
// has processed a part, too, its matching lines were pushed again.
func (r *run) partsOfDestination(tenant string) []*deletes.Filter {
	processed := map[string]bool{}
	for _, f := range r.From.Requests.Processed(tenant) {
		processed[f.Part.Name()] = true
	}
	parts := append(r.To.Requests.Processed(tenant), r.To.Requests.Unprocessed(tenant)...)
	return slices.DeleteFunc(parts, func(f *deletes.Filter) bool {
		return processed[f.Part.Name()] || (r.copiedEarlier(f) && !r.inSource(f))
	})
}

// tenantsOf returns the tenants that have delete requests in a store.
func tenantsOf(s *fsck.Store) (tenants []string) {
	for _, request := range s.Requests.Requests("") {
		tenants = append(tenants, request.Tenant)
	}
	slices.Sort(tenants)
	return slices.Compact(tenants)
}

// requireOtherTables returns an error if a new table would have the key of an old one: nothing would be gained, and
// readers of the old configuration would find it.
func (r *run) requireOtherTables() error {
	for i, c := range r.chunks.source.Chunks {
		p, q := &r.From.Periods[r.From.Periods.At(c.From)], &r.To.Periods[r.To.Periods.At(c.From)]
		isNewDay := i == 0 || schema.Day(c.From) != schema.Day(r.chunks.source.Chunks[i-1].From)
		if isNewDay && p.Store == q.Store && r.sharesTable(c) {
			return fmt.Errorf("both configurations use the same index table %s in %s: %w (to rebuild the table, use "+
				"logstore rebuild-index)",
				p.Table(schema.Day(c.From)), r.From.Index[r.From.Periods.At(c.From)].Name(), ErrSameTable)
		}
	}
	return nil
}

// sharesTable reports whether both configurations look for a chunk's rows under one key.
func (r *run) sharesTable(name schema.ChunkName) bool {
	i, j := r.From.Periods.At(name.From), r.To.Periods.At(name.From)
	p, q, day := &r.From.Periods[i], &r.To.Periods[j], schema.Day(name.From)
	return r.From.Index[i].Name() == r.To.Index[j].Name() && p.TableKey(p.Table(day)) == q.TableKey(q.Table(day))
}
