package completeness

import (
	"slices"
	"time"
)

// A survey is a read of all members that asks only for the times of which they hold lines that are not in the bucket.
// Lines only move from members into the bucket, unless hints are replayed or a member stops. So the later reads of the
// same request may leave out the members that held nothing of their time. A member that hands its lines to peers fails
// the reads from then on, and so counts as missing.

// surveyTime bounds the time between the first and the last answer to a survey.
const surveyTime = time.Minute

// Scope says which members the reads of a request have to ask after a survey.
type Scope uint8

const (
	// AskAll means that the survey tells nothing.
	AskAll Scope = iota
	// AskAllOrNone means that a read of a time of which no member holds lines asks nobody, and any other read asks all
	// members. The holders are not enough: if one of them fails, a hint may have taken its lines to any member.
	AskAllOrNone
	// AskHolders means that a read asks the members that hold lines of its time. All replicas of these lines are among
	// them, so the rule holds for such a read as for a read of all members.
	AskHolders
)

// Scope returns the verdict on a survey whose answers have all arrived. exposed is set if a member has answered that it
// is Exposed.
func (r *Read) Scope(exposed bool) Scope {
	r.mu.Lock()
	defer r.mu.Unlock()
	// A member that runs but does not take part is starting or stopping, and may be handing its lines to others.
	refusing := slices.ContainsFunc(r.absent, func(a absentee) bool { return a.erred })
	switch {
	case refusing || len(Of(r.fetches).Warnings) > 0 || time.Since(r.began) > surveyTime:
		return AskAll
	case exposed || len(r.absent) > 0:
		return AskAllOrNone
	}
	return AskHolders
}

// Exposed reports whether this member answers for writes that lack replicas, or knows of some that have got them
// during a survey that may still be running.
func (l *Ledger) Exposed() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.own) > 0 || time.Since(l.lastEnd) < surveyTime
}
