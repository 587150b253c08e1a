package querier

import (
	"slices"

	"logstore/pkg/querier/schedule"
)

// spread says over which members one query may be spread, and how far that is worth while. A nil spread keeps the query
// in this process.
type spread struct {
	// workers hands the parts to the members.
	workers *schedule.Workers
	// self is the name of this process, which need not be among the members.
	self    string
	members []string
	// ingesters are further members that run the shares of their unflushed lines, and no other parts.
	ingesters []string
	// sharded says whether shards may be made.
	sharded bool
	// unneeded is set while the query is not worth a call to another member. It changes only while no part runs.
	unneeded bool
	// large is set while the query is worth several parts. It changes at the same times.
	large bool
	// mostlyStored is set while the query has much to read in the bucket, and less in memory. It changes then, too.
	mostlyStored bool
	// bytesEach is the result of the last sample of a log query (cost_sample.go), zero before the first one.
	bytesEach float64
}

// runsHere reports whether this process is among the members.
func (s *spread) runsHere() bool { return slices.Contains(s.members, s.self) }

// isAlone reports whether no other member runs parts, apart from shares.
func (s *spread) isAlone() bool { return len(s.members) == 1 && s.runsHere() }

// holders returns the members that may get a share. A share includes the chunks of its streams in the bucket, so a
// query that mostly reads those stays with the members: ingesters must not do the work of the readers.
func (s *spread) holders() []string {
	switch {
	case !s.mostlyStored:
		return slices.Concat(s.members, s.ingesters)
	case s.runsHere():
		return s.members
	}
	return nil
}

// parallel is how many runs of the query may be under way, not counting their shards: with nobody to share the work,
// one after the other, so that other queries have their turn in between.
func (s *spread) parallel() int {
	if s == nil {
		return 1
	}
	return maxParts
}

// parallelDays is parallel for runs of single days. Few are under way, so that they finish one after the other.
func (s *spread) parallelDays() int {
	if s == nil || s.unneeded {
		return 1
	}
	return len(s.members)
}

// byStream reports whether a query of so many parts and streams is cut into shards of the slots. Each stream then
// has one home for all times. With few streams that would leave members idle, and parts are placed by their time.
func (s *spread) byStream(parts, streams int) bool {
	return s != nil && s.sharded && parts > 1 && streams >= max(len(s.members), schedule.MinSlots)
}

// timeParts returns into how many ranges of time a query is cut, if its expression may be sharded.
func (s *spread) timeParts(parts, streams int) int {
	if !s.byStream(parts, streams) {
		return parts
	}
	shards := min(s.workers.Slots(), streams)
	return (parts + shards - 1) / shards
}

// shards returns how many shards each of some runs is best cut into, so that there are parts in all.
func (s *spread) shards(parts, runs, streams int) int {
	switch {
	case s == nil || !s.sharded || runs == 0:
		return 1
	case s.byStream(parts, streams):
		n := s.workers.Slots() // A multiple of it leaves each stream in its slot.
		for n*runs < parts && n < streams {
			n *= 2
		}
		return n
	}
	return max(1, min((parts+runs-1)/runs, streams))
}
