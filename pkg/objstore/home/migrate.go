package home

import (
	"cmp"
	"context"
	"crypto/rand"
	"maps"
	"slices"

	"logstore/pkg/objstore"
)

// Items returns the items of the state. It fails if the state is unsettled, because a copy would look settled.
func (h *Home) Items(ctx context.Context) (map[string]Item, error) {
	at, err := h.current(ctx)
	if err := cmp.Or(err, h.Unsettled()); err != nil {
		return nil, err
	}
	return h.readItems(ctx, at.bucket)
}

// MigratedTo returns the hashes of the items that the last migration to another home saw, by their keys. The map is nil
// if there was no migration.
func (h *Home) MigratedTo(ctx context.Context, to *Home) (map[string]string, error) {
	at, err := to.current(ctx)
	if err != nil {
		return nil, err
	}
	target := to.configured().Bucket
	if at.doubt == nil && at.bucket.Name() != h.Name() {
		target = at.bucket
	}
	r, err := to.readRecord(ctx, target)
	return r.Migrated[h.Name()], err
}

// IsNamedBy reports whether a store has a record that points to this home. In doubt, it has none.
func (h *Home) IsNamedBy(ctx context.Context, b objstore.Bucket) bool {
	r, err := h.readRecord(ctx, b)
	return err == nil && r.ID == h.View().ID && r.To != ""
}

// MigrateOptions say how Migrate treats the destination.
type MigrateOptions struct {
	// Write is set to write. Otherwise Migrate only returns what it would do.
	Write bool
	// Overwrite lets the source's version of an item win a conflict.
	Overwrite bool
	// Anew ignores earlier migrations from a source with the same name.
	Anew bool
}

// Migration has the sorted keys of the items that a migration concerns.
type Migration struct {
	Put     []string
	Removed []string
	// Conflicts are the items that both sides have changed, and of which the destination keeps its version.
	Conflicts []string
}

// Migrate copies items that Items has returned to the home of another configuration. It never changes the source.
//
// The destination remembers the items. So a repeated migration brings only what the source has changed since then: it
// removes what was removed in the source, and does not bring back what was removed in the destination. The times of the
// items decide no conflict, because a copy of a bucket changes them all.
func (h *Home) Migrate(ctx context.Context, items map[string]Item, to *Home, opts MigrateOptions) (Migration, error) {
	var m Migration
	at, err := to.current(ctx)
	target := to.configured().Bucket
	switch {
	case err != nil:
		return m, err
	case at.doubt == nil && at.bucket.Name() != h.Name():
		target = at.bucket
	case target.Name() == h.Name():
		return m, nil
	}

	r, err := to.readRecord(ctx, target)
	if err != nil {
		return m, err
	}
	there, err := to.readItems(ctx, target)
	if err != nil {
		return m, err
	}
	base, seen := r.Migrated[h.Name()], hashes(items)
	if opts.Anew {
		base = nil
	}
	c := replacement(items, there) // Nobody uses the items of a store that was left.
	if r.State != stateLeft && r.State != stateArriving {
		// The source may have got its items from the destination, by a migration in the other direction.
		received, err := to.MigratedTo(ctx, h)
		if err != nil {
			return m, err
		}
		c = merge(items, there, base)
		for _, key := range changedOnBothSides(items, there, base) {
			delete(c.put, key)
			switch {
			case items[key].hash() == received[key]:
			case opts.Overwrite || there[key].hash() == received[key]:
				c.put[key] = items[key]
			default:
				m.Conflicts, seen[key] = append(m.Conflicts, key), base[key] // The next run finds the conflict again.
			}
		}
	}
	m.Put, m.Removed = slices.Sorted(maps.Keys(c.put)), c.remove
	if !opts.Write {
		return m, nil
	}
	if err := to.apply(ctx, target, c); err != nil {
		return m, err
	}

	if r.State != stateHome {
		r = record{ID: rand.Text(), State: stateHome}
	}
	r.Migrated = maps.Clone(r.Migrated)
	if r.Migrated == nil {
		r.Migrated = map[string]map[string]string{}
	}
	r.Migrated[h.Name()] = seen
	return m, to.writeRecord(ctx, target, r)
}

// changedOnBothSides returns the sorted keys of the items whose two versions differ from each other and from base.
func changedOnBothSides(source, target map[string]Item, base map[string]string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(source)), func(key string) bool {
		old, exists := target[key]
		ours, theirs := source[key].hash(), old.hash()
		return !exists || ours == theirs || ours == base[key] || theirs == base[key]
	})
}
