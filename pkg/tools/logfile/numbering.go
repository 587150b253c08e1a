package logfile

import "cmp"

// Numbering gives the entries of files that are read once the ties that a Follower gives them. It has the ties of the
// files of each log.
type Numbering map[string][]*Ties

// Begin returns the function that describes the entries of a log's next file, in their order. They must have a time.
func (n Numbering) Begin(log string) func(Entry) FollowedEntry {
	ties, others := &Ties{}, otherTies{files: n[log]}
	for _, earlier := range n[log] {
		others.newest = max(others.newest, earlier.newest())
	}
	n[log] = append(n[log], ties)
	return func(e Entry) FollowedEntry {
		tie, first := max(ties.next(e.Time), others.next(e.Time)), cmp.Or(ties.First, e.Time)
		ties.record(e.Time, tie)
		return FollowedEntry{Entry: e, Log: log, Tie: tie, First: first}
	}
}
