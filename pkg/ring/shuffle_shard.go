package ring

import (
	"cmp"
	"slices"

	"github.com/cespare/xxhash/v2"
)

// OwnsShard reports whether this member runs a job of a tenant: the first member for the job's token does. With a size
// above 0 the tenant's jobs are confined to that many members (shuffle sharding).
func (r *Ring) OwnsShard(tenant, job string, size int) bool {
	token := TokenOf(tenant + "\x00" + job)
	share := r.shuffleShard(tenant, size)
	if share == nil {
		m, ok := r.JobOwner(token)
		return ok && m.Self
	}
	for m := range r.jobOrder(token) {
		if slices.Contains(share, m.ID) {
			return m.Self
		}
	}
	return false
}

// shuffleShard returns the members that a tenant's work is confined to, or nil for all. Each member is selected by a
// hash of its own, so that one that joins or leaves changes at most one of them.
func (r *Ring) shuffleShard(tenant string, size int) []string {
	if size <= 0 {
		return nil
	}
	var members []string
	for _, m := range r.JobRunners() {
		members = append(members, m.ID)
	}
	if size >= len(members) {
		return nil
	}
	draw := func(member string) uint64 { return xxhash.Sum64String(tenant + "\x00" + member) }
	slices.SortFunc(members, func(x, y string) int { return cmp.Compare(draw(x), draw(y)) })
	return members[:size]
}
