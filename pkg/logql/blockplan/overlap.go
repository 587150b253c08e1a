package blockplan

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/cpupool"
	"logstore/pkg/logql/columns"
)

// rounding is the unit to which the index rounds the bounds of chunks.
const rounding = int64(time.Millisecond)

// Shared has the intervals in which chunks of a stream most likely hold the same entries. They are in order and apart.
type Shared []interval

// interval is a time range, both ends inclusive.
type interval struct{ first, last int64 }

// SharedBy returns where chunks, which are ordered by their first timestamps, overlap by more than their rounding.
func SharedBy(chunks []Chunk) (shared Shared) {
	end := int64(math.MinInt64)
	for i := range chunks {
		c := &chunks[i]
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

// Untangle decides about a chain of steps, of which the entries with low < ts <= high are wanted. It removes the blocks
// in which columns refuse every entry. Of the others, those that still overlap get the access Merge, and those that
// are wanted only in part need their lines. The caller releases the slot, and then calls Read.
func (p *Planner) Untangle(slot *cpupool.Slot, stream labels.Labels, chain []Step, low, high int64) []Step {
	if p.fields != 0 {
		var scratch columns.Column
		chain = slices.DeleteFunc(chain, func(s Step) bool {
			return s.Columns != nil && p.needs.Columns.RefusesAll(slot, &scratch, stream, &s)
		})
	}

	for rest := p.setAside(chain); len(rest) > 0; {
		n, _ := Chain(rest)
		if s := &rest[0]; n > 1 || s.First <= low || s.Last > high {
			for i := range rest[:n] {
				rest[i].merge()
			}
		}
		rest = rest[n:]
	}
	return chain
}
