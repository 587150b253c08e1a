package migrate

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"logstore/pkg/deletes"
	"logstore/pkg/objstore/home"
	"logstore/pkg/store/fsck"
)

// planState decides on each kind of state that the source has.
func (r *run) planState(ctx context.Context) error {
	facts := stateFacts{isSnapshot: r.restored != nil, takeState: r.TakeState}
	if facts.isSnapshot {
		facts.hasTakenSnapshot = r.history.now.Snapshot == r.restored.Snapshot
		var err error
		if facts.isUsed, err = r.isUsed(ctx); err != nil {
			return err
		}
	}
	for _, h := range r.From.Homes {
		facts.hasHome = r.To.Home(h.Kind()) != nil
		facts.losesRequests = h.Kind() == fsck.DeletesKind && len(r.requests) > 0 &&
			r.From.DeletesEnabled && !r.To.DeletesEnabled
		plan := StatePlan{Kind: h.Kind()}
		plan.Action, plan.Reason = decideState(facts)
		if plan.Action == Refuse && r.Write {
			return errors.New("the delete requests cannot be migrated, so deleted lines could come back: the new " +
				"configuration does not enable delete requests; set compactor.retention_enabled")
		}
		if err := r.migrateState(ctx, &plan, false); err != nil {
			return err
		}
		r.history.now.State = r.history.now.State || plan.Action == Copy
		if plan.Action == Copy && facts.isSnapshot {
			r.history.now.Snapshot = r.restored.Snapshot
		}
		r.result.Plan.State = append(r.result.Plan.State, plan)
	}
	if r.stateOf(fsck.DeletesKind).Action == Keep {
		r.result.PendingRequests = 0
		r.findExposed()
	}
	return nil
}

// findExposed looks at the pending requests that stay behind. The destination has cancelled these if it has kept the
// state of the snapshot's store. Otherwise it may have lost them, and would show the lines that they hide.
func (r *run) findExposed() {
	if r.history.recorded.State {
		return
	}
	r.exposed = map[*deletes.Filter]bool{}
	for _, tenant := range tenantsOf(r.From) {
		isCancelled := r.history.isOwnSnapshot && r.To.Requests.Remembers(tenant)
		for _, f := range r.From.Requests.Unprocessed(tenant) {
			if !isCancelled && !r.inDestination(f) {
				r.exposed[f] = true
			}
		}
	}
}

func (r *run) stateOf(kind string) StatePlan {
	all := r.result.Plan.State
	return all[slices.IndexFunc(all, func(plan StatePlan) bool { return plan.Kind == kind })]
}

// isUsed reports whether the destination has state that people have made, or chunks of the source's snapshot. A store
// writes its retention and its alerts by itself, also into a bucket that was just emptied.
func (r *run) isUsed(ctx context.Context) (bool, error) {
	// A store that remembers the requests of a tenant has not lost them, but has cancelled or removed them.
	remembers := slices.ContainsFunc(tenantsOf(r.From), r.To.Requests.Remembers)
	if (remembers && r.history.isOwnSnapshot) || r.chunks.hasCommonChunks() {
		return true, nil
	}
	for _, kind := range []string{fsck.DeletesKind, fsck.RulesKind, fsck.SavedQueriesKind} {
		to, from := r.To.Home(kind), r.From.Home(kind)
		if to == nil {
			continue
		}
		items, err := to.Items(ctx)
		if err != nil {
			return false, fmt.Errorf("cannot read the state of the new store (delete requests, rules, "+
				"saved queries): %w", err)
		}
		// Both configurations of a store that moves may still lead to one directory, whose state is the source's.
		if len(items) > 0 && (from == nil || from.Name() != to.Name()) {
			return true, nil
		}
	}

	// The destination may have lost its index or its objects, on any day.
	there, err := r.To.Indexed(ctx, fsck.AllDays, nil)
	if err != nil {
		return false, err
	}
	listing, err := r.To.List(ctx, fsck.AllDays, func(int64) {})
	if err != nil {
		return false, err
	}
	for _, object := range listing.Objects {
		there = append(there, object.ChunkName)
	}
	// Any chunk may be one that a restore of some days or tenants has left out.
	if len(there) == 0 || !r.selection.IsZero() {
		return len(there) > 0, nil
	}
	snapshot, err := r.From.Indexed(ctx, fsck.AllDays, nil)
	return areRelated(fsck.NewChunkSet(r.To.Bucket, there), fsck.NewChunkSet(r.From.Bucket, snapshot)), err
}

// migrateState compares a kind of state, and notes the items in its plan. With write it also copies them.
func (r *run) migrateState(ctx context.Context, plan *StatePlan, write bool) error {
	from, to, items := r.From.Home(plan.Kind), r.To.Home(plan.Kind), r.requests
	if plan.Kind != fsck.DeletesKind {
		var err error
		if items, err = from.Items(ctx); err != nil {
			return fmt.Errorf("cannot copy the state of the store (delete requests, rules, saved queries): %w", err)
		}
	}
	if to == nil {
		plan.Items = slices.Sorted(maps.Keys(items))
		return nil
	}
	// A plan that keeps the destination's state lists what Config.TakeState would bring.
	takes := r.TakeState || plan.Reason == NewerState
	m, err := from.Migrate(ctx, items, to, home.MigrateOptions{
		Write:     write,
		Overwrite: takes,
		Anew:      takes && r.restored != nil, // Other snapshots may have been restored into the same place.
	})
	if err != nil {
		return fmt.Errorf("cannot copy the state of the store (delete requests, rules, saved queries): %w", err)
	}
	plan.Items, plan.Removed, plan.Conflicts = m.Put, m.Removed, m.Conflicts
	return nil
}
