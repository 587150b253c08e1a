package completeness

import (
	"slices"
	"strings"

	"logstore/pkg/ring"
)

// Placement says where the replicas of an exposed write are. Exactly one of its fields is set.
type Placement struct {
	// Members are the IDs of the holders, sorted, if there are fewer holders than the replication factor.
	Members []string `json:"members,omitempty"`
	// Zones are the zones of the holders, sorted, if there are enough holders but in fewer zones than that.
	Zones []string `json:"zones,omitempty"`
}

// PlacementOf returns the placement of a write with these holders, and whether the write is exposed. It allocates
// nothing for a write that is not. Zones count only if the ring is zone-aware.
func PlacementOf(holders []*ring.Member, factor int, zoneAware bool) (p Placement, exposed bool) {
	if factor < 2 || len(holders) == 0 {
		return Placement{}, false
	}
	if len(holders) < factor {
		return Placement{Members: IDs(holders)}, true
	}
	if !zoneAware {
		return Placement{}, false
	}
	zones := make([]string, 0, 8)
	for _, m := range holders {
		if m.Zone == "" {
			return Placement{}, false // the loss of zones does not take this holder
		}
		if !slices.Contains(zones, m.Zone) {
			zones = append(zones, m.Zone)
		}
	}
	if len(zones) >= factor {
		return Placement{}, false
	}
	p.Zones = append(p.Zones, zones...)
	slices.Sort(p.Zones)
	return p, true
}

// IDs returns the IDs of members, sorted.
func IDs(members []*ring.Member) []string {
	ids := make([]string, len(members))
	for i, m := range members {
		ids[i] = m.ID
	}
	slices.Sort(ids)
	return ids
}

// Key is a map key for a placement.
type Key struct {
	members string
	zones   string
}

// Key returns a value that is equal for equal placements.
func (p Placement) Key() Key {
	return Key{members: strings.Join(p.Members, "\x00"), zones: strings.Join(p.Zones, "\x00")}
}

// absentee is a member whose lines a read has not got.
type absentee struct {
	id   string
	zone string
	// removed is set if the member is not in the ring and is not expected to run, or if this is its former disk.
	removed bool
	// erred is set if the member was not known to be down, and has failed the call.
	erred bool
	// rejects is set if the member runs, but rejects the calls of the reader.
	rejects bool
}

// facts are all that the rule looks at.
type facts struct {
	// factor is the least number of holders of a write that is not exposed.
	factor int
	// zoned is set if all members expose the writes that have their holders in too few zones.
	zoned bool
	// absent are the members that the read went without.
	absent []absentee
	// exposed are the known placements of exposed writes.
	exposed []Placement
	// uninformed is set if there may be other placements than the known ones.
	uninformed bool
}

// finding is the result of the rule. The zero finding means that the answer is complete and may be cached.
type finding struct {
	// tooMany is set if all holders of a regular write may be absent.
	tooMany bool
	// unreplicated is set if all holders of an exposed write may be absent.
	unreplicated bool
	// rejected is set if an absent member rejects the calls of the reader.
	rejected bool
	// unsettled is set if a member has failed during the read, so that even a complete answer is not cached.
	unsettled bool
}

// incomplete reports whether the answer may lack lines.
func (f finding) incomplete() bool { return f.tooMany || f.unreplicated || f.rejected }

// judge is the rule. The package comment argues it.
func judge(f *facts) (out finding) {
	if !slices.ContainsFunc(f.absent, func(a absentee) bool { return !a.removed }) {
		return finding{}
	}
	for _, a := range f.absent {
		out.rejected = out.rejected || a.rejects
		out.unsettled = out.unsettled || a.erred
	}
	out.tooMany = len(f.absent) >= f.factor && !f.spareZones()
	out.unreplicated = f.uninformed || slices.ContainsFunc(f.exposed, f.allAbsent)
	return out
}

// spareZones reports whether each write has a holder outside the zones of the absent members.
func (f *facts) spareZones() bool {
	zones := map[string]bool{}
	for _, a := range f.absent {
		zones[a.zone] = true
	}
	covered := func(p Placement) bool {
		return len(p.Zones) > 0 && !slices.ContainsFunc(p.Zones, func(zone string) bool { return !zones[zone] })
	}
	return f.zoned && !zones[""] && len(zones) < f.factor && !slices.ContainsFunc(f.exposed, covered)
}

// allAbsent reports whether all members of a placement are absent.
func (f *facts) allAbsent(p Placement) bool {
	return len(p.Zones) == 0 && !slices.ContainsFunc(p.Members, func(id string) bool {
		return !slices.ContainsFunc(f.absent, func(a absentee) bool { return a.id == id })
	})
}
