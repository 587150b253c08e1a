package backup

import (
	"slices"
	"strings"

	"logstore/pkg/format/schema"
	"logstore/pkg/format/snapshot"
	"logstore/pkg/model"
	"logstore/pkg/store/fsck"
)

// Selection chooses the lines of a restore. A chunk is restored whole if it overlaps one of the days.
type Selection struct {
	Days fsck.Days
	// Tenants is empty to choose all tenants.
	Tenants []string
}

func (s Selection) hasTenant(tenant string) bool {
	return len(s.Tenants) == 0 || slices.Contains(s.Tenants, tenant)
}

func (s Selection) has(ref model.ChunkRef) bool { return s.Days.Touch(ref) && s.hasTenant(ref.Tenant) }

// String describes the selection. It is empty for all lines.
func (s Selection) String() string {
	var parts []string
	if s.Days.From != fsck.AllDays.From {
		parts = append(parts, "from "+fsck.Date(s.Days.From))
	}
	if s.Days.Through != fsck.AllDays.Through {
		parts = append(parts, "to "+fsck.Date(s.Days.Through))
	}
	if len(s.Tenants) > 0 {
		parts = append(parts, "of tenant "+strings.Join(slices.Compact(slices.Sorted(slices.Values(s.Tenants))), ", "))
	}
	return strings.Join(parts, " ")
}

// narrow removes the problems and the lost days that the selection leaves out.
func (s Selection) narrow(snap *snapshot.Snapshot) {
	snap.Problems = slices.DeleteFunc(snap.Problems, func(p snapshot.Problem) bool {
		name, err := schema.ParseChunkKey(p.Key)
		return err == nil && !s.has(name.ChunkRef)
	})
	snap.Lost = slices.DeleteFunc(snap.Lost, func(lost snapshot.LostDay) bool {
		day, err := fsck.ParseDate(lost.Day)
		return err == nil && (!s.Days.Contains(day) || !s.hasTenant(lost.Tenant))
	})
}
