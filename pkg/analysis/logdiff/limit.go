package logdiff

import (
	"cmp"
	"slices"
)

// limitRows returns at most limit rows, in their order. The first row stays. Of the others, harmless rows go before any
// error, outage or slowdown does, however many lines they have. New errors go last.
func limitRows(rows []*Row, limit int) []*Row {
	if len(rows) <= limit || limit == 0 {
		return rows[:min(len(rows), limit)]
	}

	byUrgency := slices.Clone(rows[1:])
	slices.SortStableFunc(byUrgency, func(a, b *Row) int { return cmp.Compare(b.urgency(), a.urgency()) })
	cut := map[*Row]bool{}
	for _, r := range byUrgency[limit-1:] {
		cut[r] = true
	}
	return slices.DeleteFunc(slices.Clone(rows), func(r *Row) bool { return cut[r] })
}

// urgency says how much a reader would miss a row.
func (r *Row) urgency() int {
	switch {
	case r.isErrorAlarm() && r.isNew(), r.Change == changeSilent:
		return 2
	case r.isErrorAlarm(), r.Change == changeHigher:
		return 1
	}
	return 0
}
