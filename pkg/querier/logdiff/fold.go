package logdiff

import (
	"cmp"
	"math"
	"slices"
)

// foldTogether reports patterns that came or went together in one row, as the lines of one code path do. New warnings
// and errors keep their rows, unless they have the same message.
func foldTogether(list []*Row) []*Row {
	slices.SortStableFunc(list, func(a, b *Row) int {
		return cmp.Or(cmp.Compare(rank(b.notice), rank(a.notice)), cmp.Compare(b.score, a.score))
	})
	var out []*Row
	for _, r := range list {
		i := slices.IndexFunc(out, func(lead *Row) bool {
			switch {
			case lead.routine != r.routine:
				return false
			case lead.wrong != r.wrong || lead.isNew() != r.isNew() || lead.hasFallen() != r.hasFallen():
				return false
			case r.wrong && r.isNew():
				return r.Value == lead.Value && r.Level == lead.Level
			}
			return r.Change != changeLevel && r.movedWith(lead)
		})
		if i < 0 {
			out = append(out, r)
		} else {
			out[i].fold(r)
		}
	}
	return out
}

// foldRare reports a few new ordinary lines of several services in one row if they came at the same times, as the lines
// of a rare request do. All routine patterns have one row, too: that of the warning or error with the most lines.
func foldRare(rows []*Row) []*Row {
	var out, rare, routine []*Row
	for _, r := range rows {
		if r.routine {
			routine = append(routine, r)
			continue
		}
		if r.Kind == kindPattern && r.Change == changeNew && !r.wrong && !r.notice && r.Lines < 2*minLines {
			if i := slices.IndexFunc(rare, r.movedWith); i >= 0 {
				rare[i].fold(r)
				continue
			}
			rare = append(rare, r)
		}
		out = append(out, r)
	}
	if len(routine) == 0 {
		return out
	}
	slices.SortStableFunc(routine, func(a, b *Row) int {
		return cmp.Or(
			cmp.Compare(rank(b.wrong), rank(a.wrong)),
			cmp.Compare(b.Lines, a.Lines),
			cmp.Compare(a.since, b.since),
		)
	})
	for _, r := range routine[1:] {
		routine[0].fold(r)
	}
	return append(out, routine[0])
}

// movedWith reports whether two rows have similar courses.
func (r *Row) movedWith(other *Row) bool { return similarity(r.Course, other.Course) >= 0.7 }

func rank(first bool) int {
	if first {
		return 1
	}
	return 0
}

// similarity returns the cosine of two courses: 1 if they are proportional, and 0 if they share no part.
func similarity(a, b []int64) float64 {
	var ab, aa, bb float64
	for i := range a {
		x, y := float64(a[i]), float64(b[i])
		ab, aa, bb = ab+x*y, aa+x*x, bb+y*y
	}
	return ab / math.Sqrt(aa*bb)
}
