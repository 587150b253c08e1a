package model

import (
	"cmp"
	"math"
	"slices"
	"time"
)

// Intervals is a set of timestamps.
type Intervals []Interval

// Overlaps reports whether the set has a timestamp of an interval.
func (s Intervals) Overlaps(i Interval) bool {
	return slices.ContainsFunc(s, func(have Interval) bool { return max(have.Start, i.Start) < min(have.End, i.End) })
}

// Contains reports whether the set has a timestamp.
func (s Intervals) Contains(ts int64) bool {
	return slices.ContainsFunc(s, func(have Interval) bool { return have.Contains(ts) })
}

// Merged sorts the intervals and joins those that touch, in place.
func (s Intervals) Merged() Intervals {
	slices.SortFunc(s, func(a, b Interval) int { return cmp.Compare(a.Start, b.Start) })
	out := s[:0]
	for _, i := range s {
		if n := len(out); n > 0 && i.Start <= out[n-1].End {
			out[n-1].End = max(out[n-1].End, i.End)
		} else if !i.Empty() {
			out = append(out, i)
		}
	}
	return out
}

// Covering returns the shortest interval between multiples of a unit that has the closed range [first, last]. An end
// that would overflow is the least or the greatest timestamp.
func Covering(first, last int64, unit time.Duration) Interval {
	u, i := int64(unit), Interval{Start: math.MinInt64, End: math.MaxInt64}
	if first > math.MinInt64+u {
		i.Start = FloorDiv(first, u) * u
	}
	if last < math.MaxInt64-u {
		i.End = (FloorDiv(last, u) + 1) * u
	}
	return i
}
