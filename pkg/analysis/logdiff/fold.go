package logdiff

import (
	"cmp"
	"math"
	"slices"
	"time"

	"logstore/pkg/format/logline/meaning"
)

// sameInstant is the time within which the lines of one stack trace are written.
const sameInstant = int64(100 * time.Millisecond)

// maxErrorRows limits the rows of the new errors behind one message.
const maxErrorRows = 3

// foldStackTraces reports a stack trace that was written line by line in one row: the new errors that began in the
// same instant as one of its frames. The row shows the exception, and has the strength of the strongest line.
func foldStackTraces(list []*Row) (out []*Row) {
	isFrame := func(r *Row) bool { return r.isNew() && r.isError() && meaning.IsFrame(r.Value) }
	slices.SortStableFunc(list, func(a, b *Row) int { return cmp.Compare(b.strength(), a.strength()) })
	for i := slices.IndexFunc(list, isFrame); i >= 0; i = slices.IndexFunc(list, isFrame) {
		var trace []*Row
		at := list[i].since
		list = slices.DeleteFunc(list, func(r *Row) bool {
			belongs := r.isNew() && r.isError() && max(r.since-at, at-r.since) <= sameInstant
			if belongs {
				trace = append(trace, r)
			}
			return belongs
		})
		shown := max(0, slices.IndexFunc(trace, func(r *Row) bool { return meaning.IsException(r.Value) }))
		lead := *trace[shown] // The alarms of the service keep the row as it is.
		for _, r := range slices.Delete(trace, shown, shown+1) {
			lead.fold(r)
			lead.score, lead.surprise = max(lead.score, r.score), max(lead.surprise, r.surprise)
			lead.ownShare, lead.routine = max(lead.ownShare, r.ownShare), lead.routine && r.routine
		}
		out = append(out, &lead)
	}
	return append(out, list...)
}

// foldTogether reports patterns that came or went together in one row, as the lines of one code path do. New warnings
// and errors keep their rows, unless they have the same message and the same error, or the message has many.
func foldTogether(list []*Row) []*Row {
	slices.SortStableFunc(list, func(a, b *Row) int {
		return cmp.Or(cmp.Compare(rank(b.notice), rank(a.notice)), cmp.Compare(b.score, a.score))
	})
	var out []*Row
	newRows := map[string]int{} // by message
	for _, r := range list {
		i := slices.IndexFunc(out, func(lead *Row) bool {
			switch {
			case lead.routine != r.routine || lead.isError() != r.isError():
				return false
			case lead.wrong != r.wrong || lead.isNew() != r.isNew() || lead.hasFallen() != r.hasFallen():
				return false
			case r.wrong && r.isNew():
				ownError := r.Title != lead.Title && newRows[r.Value] < maxErrorRows
				return r.Value == lead.Value && r.Level == lead.Level && !ownError
			}
			return r.Change != changeLevel && r.movedWith(lead)
		})
		if i < 0 {
			out = append(out, r)
			newRows[r.Value] += rank(r.isNew())
		} else {
			out[i].fold(r)
		}
	}
	return out
}

// isRare reports whether a row proves little, because nearly any time range has such rows: a routine one, or a few new
// lines, unless they are errors. Several services may well crash with the same words.
func (r *Row) isRare() bool {
	return r.routine || r.isNew() && r.Lines < 2*minLines && !r.isError()
}

// foldRare reports the rare rows in the first of them, unless there are only two rows in all. Rows that help to explain
// trouble stay. Errors are reported apart from the other rare rows, which would hide them.
func foldRare(suspects []*suspect) {
	var rare []*Row
	all := 0
	for _, s := range suspects {
		for _, r := range s.rows {
			if all++; r.isRare() && s.blame == 0 && !r.listed && len(r.Events) == 0 {
				rare = append(rare, r)
			}
		}
	}
	if all <= 2 {
		return
	}
	folded := map[*Row]bool{}
	leads := map[bool]*Row{} // by whether they are errors
	for _, r := range rare {
		lead := leads[r.isErrorAlarm()]
		if lead == nil {
			leads[r.isErrorAlarm()] = r
			continue
		}
		lead.fold(r)
		folded[r] = true
	}
	for _, s := range suspects {
		s.rows = slices.DeleteFunc(s.rows, func(r *Row) bool { return folded[r] })
	}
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
