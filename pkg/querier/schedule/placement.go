package schedule

import (
	"slices"
	"strconv"
	"sync/atomic"

	"logstore/internal/rendezvous"
)

// MinSlots and maxSlots bound the number of slots of a placement.
const (
	MinSlots = 8
	maxSlots = 128
)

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
	slots := MinSlots
	for slots < 2*len(members) && slots < maxSlots {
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

// Placer makes the Workers of queries. It keeps the placement of the last query, since members change seldom. Its zero
// value is ready, and it is safe for concurrent use.
type Placer struct{ last atomic.Pointer[placement] }

// Workers returns the workers of one query. It sorts and keeps members, which must not be empty. self is the name of
// this process, which need not be among them.
func (p *Placer) Workers(self string, members []string) *Workers {
	return newWorkers(self, p.of(members))
}

// of returns the placement for members, which it sorts and keeps.
func (p *Placer) of(members []string) *placement {
	slices.Sort(members)
	last := p.last.Load()
	if last == nil || !slices.Equal(last.members, members) {
		last = newPlacement(members)
		p.last.Store(last)
	}
	return last
}
