package backup

import (
	"context"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"

	"logstore/pkg/format/schema"
	"logstore/pkg/format/snapshot"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
	"logstore/pkg/store/fsck"
)

// flags say what a run knows about a chunk.
type flags uint16

const (
	// stored: the backup has an object, whose size is that of the entry.
	stored flags = 1 << iota
	// sound: the object was checked by this run or by that of the newest snapshot. Other objects may be left from an
	// interrupted run, and a crash of the machine may have emptied them.
	sound
	// suspect: the object must be read, whatever the newest snapshot says.
	suspect
	// withheld: the source cannot give the chunk, and a copy may have deleted lines (withheld.go).
	withheld
	// taken: the new snapshot has the chunk, or names it as lost.
	taken
	// current and earlier are the two sides of a comparison (losses.go).
	current
	earlier
	// needed: pruning must spare the object.
	needed
)

// entry is a chunk of an inventory.
type entry struct {
	snapshot.Chunk
	flags flags
}

// has reports whether one of some flags is set.
func (e *entry) has(f flags) bool { return e.flags&f != 0 }

// inventory has chunks by the day on which they begin. Sorted slices take a third of the memory of a map. Different
// entries may be changed concurrently, but not while another one is looked up.
type inventory struct {
	days map[int64][]entry
	// added has the entries that find does not see yet.
	added map[int64][]entry
	// tenants lets all entries of a tenant share its name.
	tenants map[string]string
}

func newInventory() *inventory {
	return &inventory{days: map[int64][]entry{}, added: map[int64][]entry{}, tenants: map[string]string{}}
}

// compareEntry ignores the case of the tenant. A share that ignores case lists the chunks of Shop and shop under one of
// these names. The checksum of a chunk covers its tenant, and so still tells them apart.
func compareEntry(e entry, ref model.ChunkRef) int {
	if strings.EqualFold(e.Tenant, ref.Tenant) {
		ref.Tenant = e.Tenant
	}
	return fsck.CompareRefs(e.ChunkRef, ref)
}

// find returns the entry of a chunk, or nil. The entry is valid until the next call of sort.
func (v *inventory) find(ref model.ChunkRef) *entry {
	day := v.days[schema.Day(ref.From)]
	if i, ok := slices.BinarySearchFunc(day, ref, compareEntry); ok {
		return &day[i]
	}
	return nil
}

// lookUp is find for a chunk that the store or a snapshot names. It gives the entry that spelling of the tenant.
func (v *inventory) lookUp(ref model.ChunkRef) *entry {
	e := v.find(ref)
	if e != nil && e.Tenant != ref.Tenant {
		// The backup may have been copied to a place that does not ignore case, and lack this key there.
		e.Tenant, e.flags = v.intern(ref.Tenant), e.flags|suspect
	}
	return e
}

func (v *inventory) intern(tenant string) string {
	if _, ok := v.tenants[tenant]; !ok {
		tenant = strings.Clone(tenant)
		v.tenants[tenant] = tenant
	}
	return v.tenants[tenant]
}

// add adds a chunk unless the inventory has it. The caller calls sort after the last chunk.
func (v *inventory) add(c snapshot.Chunk, f flags) {
	if v.lookUp(c.ChunkRef) == nil {
		c.Tenant = v.intern(c.Tenant)
		day := schema.Day(c.From)
		v.added[day] = append(v.added[day], entry{Chunk: c, flags: f})
	}
}

func (v *inventory) sort() {
	for day, added := range v.added {
		entries := slices.Concat(v.days[day], added)
		slices.SortFunc(entries, func(a, b entry) int { return compareEntry(a, b.ChunkRef) })
		v.days[day] = slices.CompactFunc(entries, func(a, b entry) bool { return compareEntry(a, b.ChunkRef) == 0 })
		delete(v.added, day)
	}
}

// sortedDays returns the days that have entries.
func (v *inventory) sortedDays() []int64 { return slices.Sorted(maps.Keys(v.days)) }

// where returns those entries of a day that pass a test.
func (v *inventory) where(day int64, passes func(*entry) bool) (found []*entry) {
	for i := range v.days[day] {
		if e := &v.days[day][i]; passes(e) {
			found = append(found, e)
		}
	}
	return found
}

// all returns all entries, the oldest first.
func (v *inventory) all() iter.Seq[*entry] {
	return func(yield func(*entry) bool) {
		for _, day := range v.sortedDays() {
			for i := range v.days[day] {
				if !yield(&v.days[day][i]) {
					return
				}
			}
		}
	}
}

// clear clears flags of all entries.
func (v *inventory) clear(f flags) {
	for e := range v.all() {
		e.flags &^= f
	}
}

// marker returns a function that sets flags of a chunk, if the backup has its object.
func (v *inventory) marker(f flags) func(snapshot.Chunk) {
	return func(c snapshot.Chunk) {
		if e := v.lookUp(c.ChunkRef); e != nil && e.has(stored) {
			e.flags |= f
		}
	}
}

// list returns the chunks of which the backup has an object.
func (s *Set) list(ctx context.Context) (*inventory, error) {
	v, objects := newInventory(), s.objects()
	err := objects.Bucket.List(ctx, "", func(info objstore.ObjectInfo) error {
		if name, err := objects.ParseChunkKey(info.Key); err == nil {
			v.add(snapshot.Chunk{ChunkRef: name.ChunkRef, Size: info.Size}, stored)
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("cannot list the chunks in %s: %w", s.Name(), err)
	}
	v.sort()
	return v, nil
}
