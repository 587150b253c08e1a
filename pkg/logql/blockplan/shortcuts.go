package blockplan

import "logstore/internal/shortcut"

// Each access, each reason to skip a block and each reason to read it is a shortcut that the model test must reach.
// Their counters are made from the enumerations, so that a new constant cannot be forgotten.
var (
	byAccess     = declare(Stats, accesses, "block: planned as ")
	bySkipReason = declare(skippedUnwanted, skipReasons, "block: skipped by ")
	byReason     = declare(Returned, Reasons, "block: read for the reason ")
)

var (
	chunksSkippedByFilters = shortcut.New("chunk: skipped by filters")
	chunksSkippedByBounds  = shortcut.New("chunk: skipped by bounds")
	chunksSkippedByIDs     = shortcut.New("chunk: skipped by the ID table")
	chunksSummarized       = shortcut.New("chunk: answered by bounds")
	blocksByHeader         = shortcut.New("block: answered by its header")
	blocksInGaps           = shortcut.New("block: not merged, as it lies in a gap of another")
	columnsStored          = shortcut.New("column: from the skip index")
	columnsOnDemand        = shortcut.New("column: built on demand")
	columnsAtOnce          = shortcut.New("column: built by the first query")
	columnsUnused          = shortcut.New("column: unused, as each entry has its label")
)

var firstBuildSwitch = shortcut.NewSwitch("first-build")

type enumeration interface {
	~uint8
	String() string
}

// declare returns a counter for each constant from first up to end. The counters before first are not listed.
func declare[E enumeration](first, end E, prefix string) []*shortcut.Counter {
	counters := make([]*shortcut.Counter, end)
	for e := range end {
		if e < first {
			counters[e] = &shortcut.Counter{}
		} else {
			counters[e] = shortcut.New(prefix + e.String())
		}
	}
	return counters
}

// CountRead counts a block that was decompressed for the reason.
func (r Reason) CountRead() { byReason[r].Taken(1) }

// countPlan counts the steps of a chunk, and the blocks that got none.
func countPlan(steps []Step, skipped *[skipReasons]int) {
	var planned [accesses]int
	for i := range steps {
		planned[steps[i].Access]++
	}
	for access, n := range planned {
		byAccess[access].Taken(n)
	}
	for why, n := range skipped {
		bySkipReason[why].Taken(n)
	}
}
