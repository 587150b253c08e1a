package ring

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
)

// memberEntry is the replicated state of one member, a CRDT of two registers that only grow. The body is written at a change
// of state, the beat at each heartbeat, and merging takes the greater of each. So entries may arrive in any order,
// twice, or indirectly, and all members that have received the same ones agree.
type memberEntry struct {
	ID   string
	Body memberDesc
	// Beat is the time of the last heartbeat in milliseconds, by the member's own clock. It is compared with earlier
	// beats of the same member only, so that clocks may differ.
	Beat uint64
}

// memberDesc is what a member announces of itself. A Version of 0 means that there is none: only a heartbeat was received.
type memberDesc struct {
	// Version orders bodies: milliseconds by the writer's clock, and always above the version that it replaces.
	Version uint64
	// Incarnation identifies one run of the process and is greater with each start. It distinguishes two live processes
	// with the same ID, of which the later one keeps the ID.
	Incarnation uint64
	State       State
	Registered  uint64 // milliseconds
	// Addr is the gRPC address, HTTPAddr that of HTTP, Build the version of the program.
	Addr, HTTPAddr, Zone, Build string
	Tokens                      []uint32 // ascending, without duplicates
}

// compare is a total order of bodies, so that all members choose the same of two different ones.
func (b memberDesc) compare(o memberDesc) int {
	if c := cmp.Or(cmp.Compare(b.Version, o.Version), cmp.Compare(b.State, o.State), cmp.Compare(b.Incarnation, o.Incarnation)); c != 0 || b.Version == 0 {
		return c
	}
	return bytes.Compare(appendBody(nil, b), appendBody(nil, o))
}

// merged returns the greater body and the greater beat of two entries of one member, and whether each is from o.
func (e memberEntry) merged(o memberEntry) (out memberEntry, newBody, newBeat bool) {
	out = e
	if o.Body.compare(e.Body) > 0 {
		out.Body, newBody = o.Body, true
	}
	if o.Beat > e.Beat {
		out.Beat, newBeat = o.Beat, true
	}
	return out, newBody, newBeat
}

// state is the set of entries by ID.
type state map[string]memberEntry

// change is the change of one member by a merge.
type change struct {
	entry            memberEntry // after the merge
	newBody, newBeat bool
}

// merge merges entries into the state and returns the changes, in no particular order.
func (s state) merge(entries []memberEntry) []change {
	var out []change
	for _, e := range entries {
		old := s[e.ID]
		old.ID = e.ID
		merged, newBody, newBeat := old.merged(e)
		if newBody || newBeat {
			s[e.ID] = merged
			out = append(out, change{merged, newBody, newBeat})
		}
	}
	return out
}

// entries returns all entries, sorted by ID.
func (s state) entries() []memberEntry {
	out := make([]memberEntry, 0, len(s))
	for _, id := range slices.Sorted(maps.Keys(s)) {
		out = append(out, s[id])
	}
	return out
}
