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
	// outside is set if the member is not in the ring, and removed if it is not expected to run either. Both are set
	// with former, which means that only a former disk of the member is absent.
	outside bool
	removed bool
	former  bool
	// gap is set if the member's stop has left lines whose replicas may all be gone for good (unfinished.go).
	gap bool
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
	// apart reports whether two absent members share no line that is not in the bucket. It may be nil.
	apart func(a, b string) bool
	// exposed are the known placements of exposed writes.
	exposed []Placement
	// uninformed is set if there may be other placements than the known ones.
	uninformed bool
}

// finding is the result of the rule. The zero finding means that the answer is complete and may be cached.
type finding struct {
	// tooMany is set if all holders of a regular write may be absent, or those of lines that a stop has left.
	tooMany bool
	// unreplicated is set if all holders of an exposed write may be absent.
	unreplicated bool
	// rejected is set if an absent member rejects the calls of the reader.
	rejected bool
	// besideLoki is set if Loki runs in the cluster.
	besideLoki bool
	// unsettled is set if a member has failed during the read, so that even a complete answer is not cached.
	unsettled bool
	// causes are the absent members because of which the answer may lack lines. A member may be there twice.
	causes []absentee
}

// incomplete reports whether the answer may lack lines.
func (f finding) incomplete() bool { return f.tooMany || f.unreplicated || f.rejected || f.besideLoki }

// judge is the rule. The package comment argues it.
func judge(f *facts) (out finding) {
	out = judgeExpected(f)
	for _, a := range f.absent {
		if a.gap {
			out.tooMany = true
			out.causes = append(slices.Clip(out.causes), a)
		}
	}
	return out
}

// judgeExpected is the part of the rule that lasts only while an absent member is expected back.
func judgeExpected(f *facts) (out finding) {
	expected := func(a absentee) bool { return !a.removed }
	if !slices.ContainsFunc(f.absent, expected) {
		return finding{}
	}

	sharing := f.sharing()
	if slices.ContainsFunc(sharing, expected) && len(sharing) >= f.factor && !f.spareZones(sharing) {
		out.tooMany = true
		out.causes = sharing
	}

	lacking := slices.DeleteFunc(slices.Clone(f.exposed), func(p Placement) bool { return !f.allAbsent(p) })
	out.unreplicated = f.uninformed || len(lacking) > 0
	for _, a := range f.absent {
		out.rejected = out.rejected || a.rejects
		out.unsettled = out.unsettled || a.erred
		holds := func(p Placement) bool { return slices.Contains(p.Members, a.id) }
		if a.rejects || slices.ContainsFunc(lacking, holds) {
			out.causes = append(out.causes, a)
		}
	}
	// If the holders are not known, or are all gone, the warning lasts for as long as any member is expected back.
	if f.uninformed || out.unreplicated && !slices.ContainsFunc(out.causes, expected) {
		out.causes = f.absent
	}
	return out
}

// sharing returns the absent members that may be among the holders of a regular write which is lacking.
func (f *facts) sharing() []absentee {
	return slices.DeleteFunc(slices.Clone(f.absent), func(a absentee) bool {
		shares := func(b absentee) bool { return b.id != a.id && (f.apart == nil || !f.apart(a.id, b.id)) }
		return f.factor > 1 && !slices.ContainsFunc(f.absent, shares)
	})
}

// spareZones reports whether each write has a holder outside the zones of some absent members.
func (f *facts) spareZones(absent []absentee) bool {
	zones := map[string]bool{}
	for _, a := range absent {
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
