package inventory

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"logstore/pkg/format/schema"
)

// Summary has the stored bytes of some tenants.
type Summary struct {
	// CountedAt is when the listing began.
	CountedAt time.Time `json:"counted_at"`
	Sizes
	// OldestDay is the first day with chunks. It is empty if there are none.
	OldestDay string `json:"oldest_day"`
	// Days has the newest day first, and Tenants the largest tenant.
	Days    []Day    `json:"days"`
	Tenants []Tenant `json:"tenants"`
	// Disks concern all tenants, so Summarize leaves them to its caller.
	Disks []Disk `json:"disks,omitempty"`
}

// Day has the bytes of a day in UTC, such as 2026-01-31.
type Day struct {
	Day string `json:"day"`
	Sizes
}

// Tenant has the bytes of a tenant.
type Tenant struct {
	Tenant string `json:"tenant"`
	Sizes
}

// Summarize adds up the wanted tenants.
func (inv *Inventory) Summarize(wanted func(tenant string) bool) *Summary {
	s := &Summary{CountedAt: inv.at, Days: []Day{}, Tenants: []Tenant{}}
	byTenant := map[string]Sizes{}
	for _, number := range slices.Backward(slices.Sorted(maps.Keys(inv.days))) {
		day := Day{Day: time.UnixMilli(number * schema.MillisPerDay).UTC().Format(time.DateOnly)}
		for tenant, e := range inv.days[number] {
			if wanted(tenant) {
				sum := byTenant[tenant]
				sum.add(e.Sizes)
				byTenant[tenant] = sum
				day.add(e.Sizes)
			}
		}
		if day.Total > 0 {
			s.Days = append(s.Days, day)
			s.add(day.Sizes)
		}
		if day.Chunks > 0 {
			s.OldestDay = day.Day
		}
	}

	delete(byTenant, shared)
	for tenant, sizes := range byTenant {
		s.Tenants = append(s.Tenants, Tenant{Tenant: tenant, Sizes: sizes})
	}
	slices.SortFunc(s.Tenants, func(a, b Tenant) int {
		return cmp.Or(cmp.Compare(b.Total, a.Total), cmp.Compare(a.Tenant, b.Tenant))
	})
	return s
}
