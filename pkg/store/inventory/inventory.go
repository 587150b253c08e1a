package inventory

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"logstore/pkg/format/schema"
	"logstore/pkg/objstore"
	"logstore/pkg/shipper"
	"logstore/pkg/store/fsck"
	"logstore/pkg/store/skipstore"
)

// Sizes are the bytes of objects, by kind.
type Sizes struct {
	Chunks      int64 `json:"chunks"`
	SkipIndexes int64 `json:"skip_indexes"`
	Index       int64 `json:"index"`
	Total       int64 `json:"total"`
}

func (s *Sizes) add(other Sizes) {
	s.Chunks += other.Chunks
	s.SkipIndexes += other.SkipIndexes
	s.Index += other.Index
	s.Total = s.Chunks + s.SkipIndexes + s.Index
}

// entry has the objects of one tenant and day.
type entry struct {
	Sizes
	// slack is what their disk blocks take beyond their sizes. It is most of the space of small chunks.
	slack int64
}

// shared stands for the tenant of objects that have data of several tenants.
const shared = ""

// Inventory is the result of one listing. It is immutable.
type Inventory struct {
	at      time.Time
	periods schema.Periods
	objects int
	// days has the entries by day and tenant. A chunk belongs to the day on which it begins.
	days map[int64]map[string]*entry
	// first and last bound the chunks that begin in the growth window, in milliseconds.
	first int64
	last  int64
}

// Take lists the buckets. Chunks that wait for their removal count, since they still take space.
func Take(ctx context.Context, b *fsck.Bucket) (*Inventory, error) {
	inv := &Inventory{
		at:      time.Now(),
		periods: b.Periods,
		days:    map[int64]map[string]*entry{},
		first:   math.MaxInt64,
	}
	listed, shortForms := map[objstore.Bucket]bool{}, map[string]int64{}
	for _, o := range b.Chunks {
		if listed[o.Bucket] {
			continue
		}
		listed[o.Bucket] = true
		// After a migration a bucket may have copies of the days of another one.
		belongs := func(millis int64) bool {
			return b.Chunks[b.Periods[b.Periods.At(millis)].ObjectStore].Bucket == o.Bucket
		}
		err := o.Bucket.List(ctx, "", func(info objstore.ObjectInfo) error {
			inv.objects++
			if bundle, ok := skipstore.ParseBundleKey(info.Key); ok && belongs(bundle.First) {
				inv.addBundle(bundle, info)
			} else if name, err := o.ParseChunkKey(info.Key); err == nil && belongs(name.From) {
				inv.addChunk(name, info)
			} else if strings.HasPrefix(info.Key, shipper.ShortPrefix) {
				shortForms[info.Key] = info.Size
			}
			return nil
		})
		if err != nil {
			return nil, fmt.Errorf("cannot list chunks in %s: %w", o.Bucket.Name(), err)
		}
	}

	tables, err := b.Tables(ctx, fsck.AllDays)
	if err != nil {
		return nil, err
	}
	for _, t := range tables {
		for _, f := range t.Files {
			inv.entry(t.Day, f.Tenant).add(Sizes{Index: f.Size + shortForms[shipper.ShortKey(f.Key, f.Size)]})
		}
	}
	for day := range inv.days {
		inv.divideShared(day)
	}
	return inv, nil
}

func (inv *Inventory) entry(day int64, tenant string) *entry {
	if inv.days[day] == nil {
		inv.days[day] = map[string]*entry{}
	}
	if inv.days[day][tenant] == nil {
		inv.days[day][tenant] = &entry{}
	}
	return inv.days[day][tenant]
}

func (inv *Inventory) addChunk(name schema.ChunkName, info objstore.ObjectInfo) {
	day := schema.Day(name.From)
	e := inv.entry(day, name.Tenant)
	e.add(Sizes{Chunks: info.Size})
	e.slack += cmp.Or(info.Occupied, info.Size) - info.Size
	if inv.inGrowthWindow(day) {
		inv.first, inv.last = min(inv.first, name.From), max(inv.last, name.Through)
	}
}

func (inv *Inventory) addBundle(name skipstore.BundleName, info objstore.ObjectInfo) {
	if name.Tenant == skipstore.SharedTenant {
		name.Tenant = shared
	}
	inv.entry(schema.Day(name.First), name.Tenant).add(Sizes{SkipIndexes: info.Size})
}

// divideShared divides the shared objects of a day among its tenants, by the sizes of their chunks. The sum of all
// tenants stays that of the bucket.
func (inv *Inventory) divideShared(day int64) {
	rest := inv.days[day][shared]
	if rest == nil {
		return
	}
	weights, total := inv.chunkBytes(day)
	if total == 0 { // The table has only chunks that began before midnight.
		weights, total = inv.chunkBytes(day - 1)
	}
	if total == 0 {
		return
	}

	delete(inv.days[day], shared)
	for _, tenant := range slices.Sorted(maps.Keys(weights)) {
		// Each tenant takes its share of what is left, so the last one gets the rounding errors.
		share := float64(weights[tenant]) / float64(total)
		part := Sizes{SkipIndexes: int64(share * float64(rest.SkipIndexes)), Index: int64(share * float64(rest.Index))}
		inv.entry(day, tenant).add(part)
		rest.SkipIndexes -= part.SkipIndexes
		rest.Index -= part.Index
		total -= weights[tenant]
	}
}

func (inv *Inventory) chunkBytes(day int64) (byTenant map[string]int64, total int64) {
	byTenant = map[string]int64{}
	for tenant, e := range inv.days[day] {
		if e.Chunks > 0 {
			byTenant[tenant] = e.Chunks
			total += e.Chunks
		}
	}
	return byTenant, total
}
