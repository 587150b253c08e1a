package blockplan

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/cpupool"
	"logstore/pkg/logql"
	"logstore/pkg/logql/columns"
)

// rounding is the unit to which the index rounds the bounds of chunks.
const rounding = int64(time.Millisecond)

// Shared has the intervals in which chunks of a stream most likely hold the same entries. They are in order and apart.
type Shared []interval

// interval is a time range, both ends inclusive.
type interval struct{ first, last int64 }

// SharedBy returns where stored chunks, which are ordered by their first timestamps, overlap by more than their
// rounding. The bounds of a chunk in memory say little: it may have only the few entries in which replicas differ.
func SharedBy(chunks []Chunk) (shared Shared) {
	end := int64(math.MinInt64)
	for i := range chunks {
		c := &chunks[i]
		if inMemory := c.Sizes(logql.MemorySize).Known(); inMemory {
			continue
		}
		first, last := c.First+rounding, c.Last-rounding
		if last < first {
			first, last = c.First, c.Last
		}
		if first <= end {
			both := interval{first, min(last, end)}
			if n := len(shared); n > 0 && both.first <= shared[n-1].last {
				shared[n-1].last = max(shared[n-1].last, both.last)
			} else {
				shared = append(shared, both)
			}
		}
		end = max(end, last)
	}
	return shared
}

func (s Shared) touches(first, last int64) bool {
	i, _ := slices.BinarySearchFunc(s, first, func(in interval, first int64) int { return cmp.Compare(in.last, first) })
	return i < len(s) && s[i].first <= last
}

// SortSteps orders steps by their first timestamps.
func SortSteps(steps []Step) {
	for i := 1; i < len(steps); i++ {
		if steps[i].First < steps[i-1].First {
			slices.SortStableFunc(steps, func(a, b Step) int { return cmp.Compare(a.First, b.First) })
			return
		}
	}
}

// Chain returns how many of the sorted steps overlap, each one with some step before it, and their last timestamp.
func Chain(steps []Step) (n int, last int64) {
	last = steps[0].Last
	for n = 1; n < len(steps) && steps[n].First <= last; n++ {
		last = max(last, steps[n].Last)
	}
	return n, last
}

// maxInterleaved bounds the steps that Tangled compares with each other.
const maxInterleaved = 16

// Tangled reports whether a chain of steps, of which the entries with low < ts <= high are wanted, must be merged. It
// need not be if its blocks are wanted whole, and lie in the gaps between each other's timestamps. So do the entries
// that a replica has missed.
func Tangled(chain []Step, low, high int64) bool {
	if len(chain) > maxInterleaved {
		return true
	}
	for i := range chain {
		s := &chain[i]
		if s.First <= low || s.Last > high {
			return true
		}
		for k := range chain[:i] {
			if other := &chain[k]; s.mayHaveTimeOf(other) && other.mayHaveTimeOf(s) {
				return true
			}
		}
	}
	blocksInGaps.Taken(len(chain) - 1)
	return false
}

// mayHaveTimeOf reports whether the block of a step may have an entry within the bounds of another one.
func (s *Step) mayHaveTimeOf(other *Step) bool {
	if s.Last < other.First || s.First > other.Last {
		return false
	}
	return s.Described == nil || !s.Described.HasTimes() || s.Described.Touches(other.First, other.Last)
}

// Untangle decides about a chain of steps, of which the entries with low < ts <= high are wanted. It removes the blocks
// in which columns refuse every entry. Of the others, those that still overlap get the access Merge, and those that
// are wanted only in part need their lines. The caller releases the slot, and then calls Read.
// tangled is set if the caller has already found the chain Tangled.
func (p *Planner) Untangle(
	slot *cpupool.Slot, stream labels.Labels, chain []Step, low, high int64, tangled bool,
) []Step {
	whole := len(chain)
	if p.fields != 0 {
		var scratch columns.Column
		chain = slices.DeleteFunc(chain, func(s Step) bool {
			return s.Columns != nil && p.needs.Columns.RefusesAll(slot, &scratch, stream, &s)
		})
	}

	for rest := p.setAside(chain); len(rest) > 0; {
		n, _ := Chain(rest)
		if known := tangled && n == whole; known || Tangled(rest[:n], low, high) {
			for i := range rest[:n] {
				rest[i].merge()
			}
		}
		rest = rest[n:]
	}
	return chain
}
