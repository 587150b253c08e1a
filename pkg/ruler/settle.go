package ruler

import (
	"reflect"
	"slices"
	"time"

	"logstore/pkg/ruler/rules"
)

// A rule file that is being written may be missing, empty or cut off, and what is left of it may be valid. Evaluating
// that would resolve alerts and restart their `for`. So a group of a file changes or goes only when it has been read
// the same for a while. A new group starts at once.
const (
	// settleTime is how long a changed group must stay the same.
	settleTime = 5 * time.Second
	// settleLimit is how long a group that keeps changing is held back at most.
	settleLimit = 30 * time.Second
	// settlePoll is how often the store is read while a change is held back.
	settlePoll = time.Second
)

// fileGroups are the groups of rule files that are in force, whichever member owns them.
type fileGroups map[key]*fileGroup

// fileGroup is the version of a group that is in force, and the change that is held back.
type fileGroup struct {
	storedGroup
	// next is the version that was read last, nil if the group was missing. It was first read at nextSince.
	next      *rules.Group
	nextSince time.Time
	// differsSince is since when the file has differed from the version in force; zero if it does not.
	differsSince time.Time
}

// holds reports whether the group stays as it is, although the given version was read.
func (g *fileGroup) holds(read *rules.Group, now time.Time) bool {
	if reflect.DeepEqual(read, &g.group) {
		return false
	}
	if g.differsSince.IsZero() {
		g.differsSince, g.next, g.nextSince = now, read, now
	}
	if !reflect.DeepEqual(read, g.next) {
		g.next, g.nextSince = read, now
	}
	return now.Sub(g.nextSince) < settleTime && now.Sub(g.differsSince) < settleLimit
}

// settle puts the versions that stay in force into what was loaded. It returns the groups that are in force then, and
// whether a change is held back.
func (before fileGroups) settle(got *loaded, now time.Time) (inForce fileGroups, held bool) {
	inForce = fileGroups{}
	for k, g := range before {
		entries := got.groups[k.tenant][k.namespace]
		i := slices.IndexFunc(entries, func(e storedGroup) bool { return e.group.Name == k.group })
		switch {
		case i < 0 && g.holds(nil, now):
			got.add(g.storedGroup)
		case i >= 0 && entries[i].file != "" && g.holds(new(entries[i].group), now):
			entries[i] = g.storedGroup
		default:
			continue
		}
		inForce[k], held = g, true
	}
	for _, namespaces := range got.groups {
		for _, entries := range namespaces {
			for _, e := range entries {
				if k := (key{e.tenant, e.namespace, e.group.Name}); e.file != "" && inForce[k] == nil {
					inForce[k] = &fileGroup{storedGroup: e}
				}
			}
		}
	}
	return inForce, held
}
