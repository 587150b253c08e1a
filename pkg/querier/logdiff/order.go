package logdiff

import (
	"cmp"
	"slices"
)

// The classes of rows, in the order in which they take turns.
const (
	// alarming are warnings and errors that are new or more frequent.
	alarming = iota
	// stopped are services, patterns and values that have ended, or nearly so.
	stopped
	// moved are rates and numbers that rose or fell.
	moved
	// novel are other new lines and values.
	novel
	// harmless are routine patterns, and warnings and errors that became rarer. They come after all other rows.
	harmless
)

func (r *Row) class() int {
	switch {
	case r.routine || r.wrong && r.hasFallen():
		return harmless
	case r.wrong:
		return alarming
	case r.Change == changeGone || r.Change == changeSilent:
		return stopped
	case r.Change == changeLess && !r.Whole && 2*r.Now <= r.Other:
		return stopped
	case r.isNew():
		return novel
	}
	return moved
}

// inOrder sorts rows. The classes take turns, so that many symptoms of one class cannot bury the cause in another.
// Within a class the services take turns, and the strongest evidence comes first.
func inOrder(rows []*Row) []*Row {
	var classes [harmless + 1][]*Row
	for _, r := range rows {
		classes[r.class()] = append(classes[r.class()], r)
	}
	for class, list := range classes {
		slices.SortStableFunc(list, func(a, b *Row) int {
			return cmp.Or(
				cmp.Compare(rank(b.notice), rank(a.notice)),
				cmp.Compare(b.score, a.score),
				cmp.Compare(a.since, b.since),
				cmp.Compare(a.LogQL, b.LogQL),
			)
		})
		if class == alarming {
			sortAlarms(list, classes[stopped])
		}
		turns, seen := map[*Row]int{}, map[string]int{}
		for _, r := range list {
			turns[r] = seen[r.Service]
			seen[r.Service]++
		}
		slices.SortStableFunc(list, func(a, b *Row) int { return cmp.Compare(turns[a], turns[b]) })
	}
	out := make([]*Row, 0, len(rows))
	for turn := 0; len(out) < len(rows)-len(classes[harmless]); turn++ {
		for _, list := range classes[:harmless] {
			if turn < len(list) {
				out = append(out, list[turn])
			}
		}
	}
	return append(out, classes[harmless]...)
}

// sortAlarms sorts warnings and errors by how likely they are the cause. An error is first if lines of its service
// stopped, too: it has replaced them. A message of one service precedes a message that several services write, which
// mostly is an effect. New messages are in the order of time, because the cause precedes its effects.
func sortAlarms(list, stops []*Row) {
	broken, writers := map[string]bool{}, map[string]int{}
	for _, r := range stops {
		broken[r.Service] = true
	}
	for _, r := range list {
		writers[r.Name+r.Value]++
	}
	priority := func(r *Row) int {
		return 4*rank(broken[r.Service]) + 2*rank(r.isNew()) + rank(writers[r.Name+r.Value] == 1)
	}
	slices.SortStableFunc(list, func(a, b *Row) int {
		order := cmp.Compare(priority(b), priority(a))
		if order == 0 && a.isNew() {
			return cmp.Compare(a.since, b.since)
		}
		return order
	})
}
