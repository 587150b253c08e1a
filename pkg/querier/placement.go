package querier

import (
	"slices"
	"strconv"
	"sync/atomic"

	"logstore/internal/rendezvous"
)

// minSlots is the least number of slots.
const minSlots = 8

// placement assigns slots to members. A part of a query runs on the home of its slot, so that the same lines are read
// by the same member, whichever member is asked and whatever the range or the selector of the query is. The caches of
// the members then add up. The number of slots is a power of two, and changes only when the number of members doubles.
//
// Homes are chosen by rendezvous hashing with bounded loads: a slot goes to its first choice among the members that
// have less than their share. A member that comes or goes moves few slots. A placement is immutable.
type placement struct {
	// members are sorted.
	members []string
	// choices has all members for each slot, its home first.
	choices [][]string
}

func newPlacement(members []string) *placement {
	slots := minSlots
	for slots < 2*len(members) && slots < maxParts {
		slots *= 2
	}
	p := &placement{members: members, choices: make([][]string, slots)}
	share, extra, load := slots/len(members), slots%len(members), map[string]int{}
	for slot := range p.choices {
		ranked := slices.Clone(members)
		rendezvous.Sort(strconv.Itoa(slot), ranked, func(m string) string { return m })
		i := slices.IndexFunc(ranked, func(m string) bool { return load[m] < share+min(extra, 1) })
		home := ranked[i]
		if load[home]++; load[home] > share {
			extra--
		}
		p.choices[slot] = slices.Insert(slices.Delete(ranked, i, i+1), 0, home)
	}
	return p
}

// lastPlacement keeps the placement of the last query, since members change seldom.
type lastPlacement struct{ atomic.Pointer[placement] }

// of returns the placement for members, which it sorts and keeps.
func (l *lastPlacement) of(members []string) *placement {
	slices.Sort(members)
	p := l.Load()
	if p == nil || !slices.Equal(p.members, members) {
		p = newPlacement(members)
		l.Store(p)
	}
	return p
}
