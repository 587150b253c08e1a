package backup

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"logstore/pkg/deletes"
	"logstore/pkg/format/schema"
	"logstore/pkg/format/snapshot"
	"logstore/pkg/ruler"
	"logstore/pkg/store/fsck"
)

// Rotation must not remove the last copy of lines that the store has lost. It must remove the lines that have expired
// or were deleted. A snapshot has only keys and sizes, and a merge changes all keys and shrinks the sizes. So each of
// these steps sets aside some chunks that only the earlier snapshot has, and only the last one reads all that are left:
//
//  1. New chunks of the same stream cover the chunk's time. The compactor has merged or rewritten it.
//  2. The retention, a size bound or a delete request removes the whole chunk (excuses.go).
//  3. The current chunks have its lines, delete requests match them, or they have expired.
//
// A tenant's day is lost if any line is left after that. A chunk counts for the day on which it begins. All
// chunks are read from the backup.
//
// A snapshot names the lost days, so the next run compares the store only with that snapshot, and with the held ones.

// maxShrinking bounds the factor by which step 1 lets a chunk shrink. Any other chunk is compared by its lines.
const maxShrinking = 4

// findLostDays compares the earlier snapshots with the chunks that are marked as current, and with the rules of now.
func (r *run) findLostDays(ctx context.Context, now *snapshot.Snapshot) (lost []snapshot.LostDay, err error) {
	excuses := &excuses{run: r}
	// lostBefore has the days that earlier runs have found. comparesAll ends at the newest snapshot of such a run.
	lostBefore, comparesAll := map[snapshot.LostDay]bool{}, true
	held := map[string]bool{}
	for _, name := range slices.Backward(r.snapshots) {
		if !comparesAll && !held[name] {
			continue
		}
		r.chunks.clear(earlier)
		snap, err := r.To.read(ctx, name, r.chunks.marker(earlier))
		if errors.Is(err, snapshot.ErrDamaged) {
			continue // Nothing can be restored from it.
		}
		if err != nil {
			return nil, err
		}
		c := &comparison{run: r, excuses: excuses, name: name}
		if c.processedBefore, err = processedIn(snap); err != nil {
			return nil, err
		}
		found, err := c.lostDays(ctx, func(day snapshot.LostDay) bool { return comparesAll || lostBefore[day] })
		if err != nil {
			return nil, err
		}
		lost = append(lost, found...)
		// Rules are removed on purpose as long as the marker of their home stays.
		isEmptied := comparesAll && snap.RulesMarked && !now.RulesMarked
		for _, day := range missingRules(name, snap, now) {
			if isEmptied || lostBefore[day] {
				lost = append(lost, day)
			}
		}
		if comparesAll {
			for _, day := range snap.Lost {
				day.Pending = false
				lostBefore[day], held[day.Snapshot] = true, true
			}
			comparesAll = !snap.Compared
		}
	}
	slices.SortStableFunc(lost, func(a, b snapshot.LostDay) int {
		return cmp.Or(cmp.Compare(a.Tenant, b.Tenant), cmp.Compare(a.Day, b.Day))
	})
	return lost, nil
}

// missingRules names the tenants that have rule groups only in an earlier snapshot.
func missingRules(name string, earlier, now *snapshot.Snapshot) (missing []snapshot.LostDay) {
	for key := range earlier.State[fsck.RulesKind] {
		tenant, _, _ := strings.Cut(strings.TrimPrefix(key, ruler.GroupsPrefix), "/")
		day := snapshot.LostDay{Tenant: tenant, Day: snapshot.RulesDay, Snapshot: name}
		if _, isThere := now.State[fsck.RulesKind][key]; !isThere && !slices.Contains(missing, day) {
			missing = append(missing, day)
		}
	}
	return missing
}

// comparison compares the chunks of one earlier snapshot with the current ones.
type comparison struct {
	*run
	excuses *excuses
	// name is that of the earlier snapshot. The parts that it has as processed explain nothing.
	name            string
	processedBefore processedParts
}

// lostDays returns those of the wanted days that are lost.
func (c *comparison) lostDays(
	ctx context.Context, isWanted func(snapshot.LostDay) bool,
) (lost []snapshot.LostDay, err error) {
	for _, day := range c.chunks.sortedDays() {
		byTenant, hasChanged := map[string][]*entry{}, map[string]bool{}
		for _, e := range c.chunks.where(day, func(e *entry) bool { return e.has(earlier) }) {
			byTenant[e.Tenant] = append(byTenant[e.Tenant], e)
			hasChanged[e.Tenant] = hasChanged[e.Tenant] || !e.has(current)
		}
		var around map[string][]*entry
		for _, tenant := range slices.Sorted(maps.Keys(byTenant)) {
			found := snapshot.LostDay{Tenant: tenant, Day: fsck.Date(day), Snapshot: c.name}
			if !hasChanged[tenant] || !isWanted(found) {
				continue
			}
			if around == nil {
				around = c.currentAround(day)
			}
			isLost, err := c.isLost(ctx, byTenant[tenant], around[tenant], false)
			if err != nil {
				return nil, err
			}
			if !isLost {
				continue
			}
			// The compactor changes the index before it notes a request as processed.
			if len(c.From.Requests.Unprocessed(tenant)) > 0 {
				if isLost, err = c.isLost(ctx, byTenant[tenant], around[tenant], true); err != nil {
					return nil, err
				}
				found.Pending = !isLost
			}
			lost = append(lost, found)
			for _, e := range byTenant[tenant] {
				e.flags |= current // No older snapshot need be held for the same lines.
			}
		}
	}
	return lost, nil
}

// currentAround returns the current chunks that may have lines of the chunks of a day, by tenant and sorted by time.
func (c *comparison) currentAround(day int64) map[string][]*entry {
	days := fsck.NoDays
	for _, e := range c.chunks.where(day, func(e *entry) bool { return e.has(earlier) }) {
		days = days.With(e.ChunkRef)
	}
	isAround := func(e *entry) bool { return e.has(current) && days.Touch(e.ChunkRef) }
	byTenant := map[string][]*entry{}
	for _, other := range c.chunks.sortedDays() {
		if other > days.Through {
			break
		}
		for _, e := range c.chunks.where(other, isAround) {
			byTenant[e.Tenant] = append(byTenant[e.Tenant], e)
		}
	}
	return byTenant
}

// isLost judges the chunks that the earlier snapshot has of a tenant's day. withPending counts the pending delete
// requests as processed.
func (c *comparison) isLost(ctx context.Context, before, now []*entry, withPending bool) (bool, error) {
	gone := fsck.ChunkSet{Bucket: c.To.chunks}
	present, added := fsck.ChunkSet{Bucket: c.To.chunks}, map[fsck.StreamID][]*entry{}
	for _, e := range now {
		present.Chunks = append(present.Chunks, e.Name())
		if stream := fsck.StreamOf(e.ChunkRef); !e.has(earlier) {
			added[stream] = append(added[stream], e)
		}
	}
	for _, e := range before {
		if !e.has(current) && !replaces(added[fsck.StreamOf(e.ChunkRef)], e) {
			gone.Chunks = append(gone.Chunks, e.Name())
		}
	}
	if len(gone.Chunks) == 0 {
		return false, nil
	}

	if err := c.excuses.read(ctx); err != nil {
		return false, err
	}
	filters := c.filtersOf(before[0].Tenant, withPending)
	gone, err := c.excuses.unexcused(ctx, gone, filters)
	if err != nil {
		return false, err
	}
	return c.lacksLines(ctx, gone, present, filters)
}

// filtersOf returns the parts of delete requests that may have removed lines since the earlier snapshot.
func (c *comparison) filtersOf(tenant string, withPending bool) []*deletes.Filter {
	filters := processedParts{tenant: c.From.Requests.Processed(tenant)}.since(c.processedBefore)[tenant]
	if withPending {
		filters = append(filters, c.From.Requests.Unprocessed(tenant)...)
	}
	return filters
}

// replaces reports whether new chunks of a stream have both ends of a chunk's time, and are large enough for its lines.
func replaces(added []*entry, old *entry) bool {
	var hasFirst, hasLast bool
	var size int64
	for _, e := range added {
		if e.From > old.Through {
			break
		}
		if e.Through >= old.From {
			hasFirst, hasLast = hasFirst || e.From <= old.From, hasLast || e.Through >= old.Through
			size += e.Size
		}
	}
	return hasFirst && hasLast && size*maxShrinking >= old.Size
}

// errLacking ends the reading of chunks at the first lost line.
var errLacking = errors.New("a line of the previous snapshot is missing from the store")

// lacksLines reports whether the chunks that are gone have a line that no present chunk has, and no filter deletes.
func (c *comparison) lacksLines(
	ctx context.Context, gone, present fsck.ChunkSet, filters []*deletes.Filter,
) (bool, error) {
	overlapping := gone.Overlapping(func(string) []*deletes.Filter { return filters })
	err := gone.Subtract(ctx, present, overlapping, c.Parallel, func(_ schema.ChunkName, lacking fsck.Lines) error {
		// A withheld chunk may be intact, and have any lines.
		if lacking.Fault == fsck.Withheld || len(lacking.Hashes) > lacking.Matching() {
			return errLacking
		}
		return nil
	})
	if errors.Is(err, errLacking) {
		return true, nil
	}
	return false, err
}
