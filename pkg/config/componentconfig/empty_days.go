package componentconfig

import (
	"slices"
	"time"
)

// dayRange is a range of days. Both ends belong to it.
type dayRange struct {
	From    time.Time `json:"from"`
	Through time.Time `json:"through"`
}

// isEmpty reports whether a day is known to have no logs.
func (k *schemaHistory) isEmpty(d time.Time) bool {
	return slices.ContainsFunc(k.Empty, func(r dayRange) bool { return !d.Before(r.From) && !d.After(r.Through) })
}

// SaveEmptyDays updates the days without logs in the saved history, if there is one. Their periods may then be changed
// or removed. isEmpty is called for each day up to now, and gets what the history has said of the day so far.
func (s *Settings) SaveEmptyDays(now time.Time, isEmpty func(day time.Time, wasEmpty bool) bool) error {
	k := s.readSchemaHistory()
	if k == nil {
		return nil
	}
	// With other periods, the caller has not looked where the history expects the logs.
	samePeriods := slices.Equal(k.Periods, s.layouts())
	var empty []dayRange
	for d := k.firstDay(); !d.After(now); d = d.Add(day) {
		was := k.isEmpty(d)
		if !isEmpty(d, was) || !was && !samePeriods {
			continue
		}
		if n := len(empty); n > 0 && empty[n-1].Through.Add(day).Equal(d) {
			empty[n-1].Through = d
		} else {
			empty = append(empty, dayRange{From: d, Through: d})
		}
	}
	if slices.Equal(empty, k.Empty) {
		return nil
	}
	k.Empty = empty
	return s.writeSchemaHistory(k)
}
