package blockplan

import (
	"slices"
	"sync"

	"logstore/internal/shortcut"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/model"
)

var (
	roundedTimesSwitch = shortcut.NewSwitch("rounded-times")
	blocksOffBounds    = shortcut.New("block: admitted to rounded timestamps, as no entry is near a bound")

	scratchTimes = sync.Pool{New: func() any { return new(skipindex.Times) }}
)

// knowsBuckets reports whether the rounded timestamps of a block put each entry into its bucket. They do if the bounds
// of the buckets are whole units of the rounding. Other bounds, such as those of a range that begins an hour before
// now, matter only if they divide a unit in which the block has an entry. In a slow stream few do.
func (p *Planner) knowsBuckets(b *skipindex.Block) bool {
	if b.Clean(p.finestBound) {
		return true
	}
	t := scratchTimes.Get().(*skipindex.Times)
	defer scratchTimes.Put(t)
	if roundedTimesSwitch.Off() || !b.Times(t) {
		return false
	}

	// Timestamps are rounded up, so only the first unit in each bucket can reach into an earlier one.
	for ticks := t.Ticks; len(ticks) > 0; {
		latest := ticks[0] * t.Unit
		bucket := p.needs.Bucket(latest)
		if p.needs.Bucket(latest-t.Unit+1) != bucket {
			return false
		}
		if bucket+1 >= len(p.needs.Bounds) {
			break
		}
		next, _ := slices.BinarySearch(ticks, model.FloorDiv(p.needs.Bounds[bucket+1], t.Unit)+1)
		ticks = ticks[next:]
	}
	blocksOffBounds.Taken(1)
	return true
}
