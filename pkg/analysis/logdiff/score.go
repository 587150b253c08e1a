package logdiff

import (
	"cmp"
	"math"
	"slices"
)

// The weights of surprises. Errors, higher numbers and an outage have the weight 1.
const (
	// lesserWeight is for warnings, access logs, missing lines of a service that lives, and errors that are explained.
	lesserWeight = 0.5
	// leastWeight is for all other changes.
	leastWeight = 0.25
)

// suspect is a service with the evidence that it is the cause of an incident.
type suspect struct {
	*service
	rows   []*Row
	outage outage
	// errors is the surprise of its additional errors, and firstError the time at which they began.
	errors     float64
	firstError int64
	// blame is the greatest surprise of the errors of another service that this service explains.
	blame float64
	// explained is set if another service explains its errors.
	explained bool
	score     float64
}

// hasTrouble reports whether a service has more than a single additional error, or other clear trouble.
func (s *suspect) hasTrouble() bool {
	return s.errors > surprise(1, 0) || slices.ContainsFunc(s.rows, (*Row).isClearTrouble)
}

// surprise returns the logarithm of the factor between a number of lines and the expected number.
func surprise(lines, expected float64) float64 {
	return math.Abs(math.Log((lines + 1) / (expected + 1)))
}

// weight returns the factor by which the surprise of a row counts.
func (r *Row) weight() float64 {
	switch {
	case r.routine || r.wrong && r.hasFallen():
		return leastWeight
	case (r.isError() || r.Change == changeHigher) && !r.requests:
		return 1
	case r.wrong || r.Change == changeHigher || r.hasFallen():
		return lesserWeight
	}
	return leastWeight
}

func (r *Row) strength() float64 { return r.weight() * r.surprise }

// rank sorts the services by their scores, and the rows of each service by their strength.
//
// The score adds up three surprises: that of the service's additional errors, that of its volume, and that of its
// outage or of its strongest other row. A service that only lacks requests has both, and would otherwise outrank one
// that is down. A service that explains the errors of another one gains their surprise, and the other service keeps
// half of it.
func (t *table) rank(suspects []*suspect) {
	for _, s := range suspects {
		t.weighErrors(s)
	}
	slices.SortStableFunc(suspects, func(a, b *suspect) int { return cmp.Compare(b.errors, a.errors) })
	t.assignBlame(suspects)
	for _, s := range suspects {
		errors, other := s.errors, 0.0
		if s.explained {
			errors *= lesserWeight
		}
		for _, r := range s.rows {
			if !r.Whole && !r.isAlarm() {
				other = max(other, r.strength())
			}
		}
		volume := leastWeight * t.surprise(&s.total)
		s.score = errors + volume + max(s.outage.certainty*s.outage.surprise, other) + s.blame
		slices.SortStableFunc(s.rows, compareRows)
	}
	slices.SortStableFunc(suspects, func(a, b *suspect) int {
		return cmp.Or(cmp.Compare(b.score, a.score), cmp.Compare(a.name, b.name))
	})
}

// compareRows orders the rows of a service. That it stopped writing says more than any of its lines, and an
// error says more than any number of harmless lines.
func compareRows(a, b *Row) int {
	return cmp.Or(
		cmp.Compare(rank(b.Change == changeSilent), rank(a.Change == changeSilent)),
		cmp.Compare(rank(b.isErrorAlarm()), rank(a.isErrorAlarm())),
		cmp.Compare(b.strength(), a.strength()),
		cmp.Compare(a.since, b.since),
		cmp.Compare(a.LogQL, b.LogQL),
	)
}

// weighErrors sets the surprise of all additional errors of a service together, or of its warnings if that is greater.
func (t *table) weighErrors(s *suspect) {
	lines, expected := map[float64]float64{}, map[float64]float64{} // by weight
	s.firstError = math.MaxInt64
	for _, r := range s.alarms {
		lines[r.weight()] += r.ownShare * float64(r.Lines)
		expected[r.weight()] += r.ownShare * r.Expected
		if r.weight() == 1 {
			s.firstError = min(s.firstError, r.since)
		}
	}
	for weight := range lines {
		s.errors = max(s.errors, weight*surprise(lines[weight], expected[weight]))
	}
}

// inTurns returns the first row of each service, then the second rows, and so on. A limit then cuts no service's
// strongest evidence.
func inTurns(suspects []*suspect) (out []*Row) {
	for turn, more := 0, true; more; turn++ {
		more = false
		for _, s := range suspects {
			if turn < len(s.rows) {
				s.rows[turn].turn, s.rows[turn].serviceScore = turn+1, s.score
				out, more = append(out, s.rows[turn]), true
			}
		}
	}
	return out
}
