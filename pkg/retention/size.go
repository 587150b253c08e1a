package retention

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"logstore/pkg/format/schema"
)

// max_bytes bounds the chunks in all directories together. max_disk_percent bounds each disk that has such a directory,
// and there the files of other programs count, too:
//
//   - The store's own chunks count at once.
//   - Other files count as far as they have been there for a whole window (Meter). They do not count at all if they
//     alone exceed the bound, because no deletion of logs would reach it.
//   - When the disk is about to refuse pushes, everything counts at once, but only until pushes have room again. Even
//     then nothing expires if deleting all past days would not help.
//
// Expired chunks count until they are removed. They belong to the oldest days, so the same days stay selected, and no
// others.

// Disk is a file system that has chunks. Sizes are in bytes, and leave out the caches, which shrink by themselves.
type Disk struct {
	// Name tells the disks apart.
	Name string
	// Periods are the schema periods whose chunks are on the disk.
	Periods []int
	Size    int64
	Used    int64
	// Log is the part of Used that the write-ahead log takes. It is flushed when the disk fills, so no day expires for
	// its sake.
	Log int64
	// Limit is the usage at which pushes are refused.
	Limit int64
}

// lasting returns the bytes that do not go away by themselves.
func (d *Disk) lasting() int64 { return max(d.Used-d.Log, 0) }

// alarmLevel is the usage from which on pushes are in danger. An ingester that has refused pushes accepts them again
// only a little below the limit.
func (d *Disk) alarmLevel() int64 { return d.Limit - min(d.Size/50, 1<<30) }

// safeLevel is the usage to which a disk that was in danger is brought down.
func (d *Disk) safeLevel() int64 { return d.Limit - min(d.Size/20, 4<<30) }

// InDanger reports whether pushes are refused for lack of room, or are about to be.
func (d *Disk) InDanger() bool { return d.Used > d.alarmLevel() }

// storedDay is the day on which chunks end, in the store of one period.
type storedDay struct {
	period int
	day    int64
}

// Usage has the bytes of the chunks in directories, and the state of their disks.
type Usage struct {
	periods schema.Periods
	today   int64
	days    map[storedDay]int64
	disks   []diskUsage
}

// diskUsage is a disk with its history.
type diskUsage struct {
	Disk
	// chunks are the bytes of all chunks, and past those of the days before today.
	chunks int64
	past   int64
	// settled are the bytes of the other files that have been there for a whole window, as far as the meter knows.
	settled int64
	// settlesAt is when settled may grow.
	settlesAt time.Time
	// young is set while the meter has run for less than a window, and firstChunks are the chunks at its start.
	young       bool
	firstChunks int64
}

// NewUsage returns a usage without chunks and disks.
func NewUsage(periods schema.Periods, now time.Time) *Usage {
	return &Usage{periods: periods, today: schema.Day(now.UnixMilli()), days: map[storedDay]int64{}}
}

// Add counts a chunk in a directory. All chunks must be added before Meter.Measure.
func (u *Usage) Add(name schema.ChunkName, size int64) {
	u.days[storedDay{u.periods.At(name.From), schema.Day(name.Through)}] += size
}

// Bytes returns the size of all chunks.
func (u *Usage) Bytes() (total int64) {
	for _, size := range u.days {
		total += size
	}
	return total
}

// cutoffs returns the cutoff of each period under some bounds. With outlook, all other files count as settled.
func (u *Usage) cutoffs(b Bounds, outlook bool) []int64 {
	cutoffs := slices.Repeat([]int64{Never}, len(u.periods))
	if b.MaxBytes > 0 {
		u.selectOldest(cutoffs, u.Bytes()-b.MaxBytes, func(storedDay) bool { return true })
	}
	for i := range u.disks {
		if d := &u.disks[i]; b.MaxDiskPercent > 0 {
			u.selectOldest(cutoffs, d.excess(b.MaxDiskPercent, outlook), d.has)
		}
	}
	return cutoffs
}

// selectOldest raises the cutoffs past the oldest of the eligible days that have some bytes together.
func (u *Usage) selectOldest(cutoffs []int64, bytes int64, eligible func(storedDay) bool) {
	oldestFirst := slices.SortedFunc(maps.Keys(u.days), func(a, b storedDay) int {
		return cmp.Or(cmp.Compare(a.day, b.day), cmp.Compare(a.period, b.period))
	})
	for _, d := range oldestFirst {
		if bytes > 0 && d.day < u.today && eligible(d) {
			bytes -= u.days[d]
			cutoffs[d.period] = max(cutoffs[d.period], d.end())
		}
	}
}

func (d storedDay) end() int64 { return (d.day + 1) * schema.MillisPerDay }

func (d *diskUsage) has(day storedDay) bool { return slices.Contains(d.Periods, day.period) }

func (d *diskUsage) otherFiles() int64 { return max(d.lasting()-d.chunks, 0) }

func (d *diskUsage) bound(percent float64) int64 { return int64(percent / 100 * float64(d.Size)) }

// canBeRescued reports whether pushes are in danger, and removing past days would end that.
func (d *diskUsage) canBeRescued() bool { return d.InDanger() && d.lasting()-d.past <= d.alarmLevel() }

// excess returns the bytes that must expire under max_disk_percent.
func (d *diskUsage) excess(percent float64, outlook bool) int64 {
	bound := d.bound(percent)
	counted := func(otherFiles int64) int64 {
		if otherFiles >= bound {
			return 0
		}
		return otherFiles
	}

	otherFiles := counted(d.settled)
	if d.young {
		// The excess that the meter found at its start may be brief. Only the growth of the chunks since is certain.
		otherFiles = min(otherFiles, max(bound-d.firstChunks, 0))
	}
	if outlook {
		otherFiles = max(otherFiles, counted(d.otherFiles()))
	}
	excess := d.chunks + otherFiles - bound
	if d.canBeRescued() {
		excess = max(excess, d.lasting()-d.safeLevel())
	}
	return excess
}

// SettlesAt returns when files of other programs that do not count yet may begin to count. It is zero without disks.
func (u *Usage) SettlesAt() (at time.Time) {
	for _, d := range u.disks {
		if at.IsZero() || d.settlesAt.Before(at) {
			at = d.settlesAt
		}
	}
	return at
}

// Urgent returns the part of a decision that cannot wait for the removal delay, because pushes are in danger: the
// oldest of the days that have expired by size. It is nil if there is none.
func (u *Usage) Urgent(decision *Decision) *Decision {
	cutoffs := slices.Repeat([]int64{Never}, len(u.periods))
	for i := range u.disks {
		if d := &u.disks[i]; d.canBeRescued() {
			u.selectOldest(cutoffs, d.Used-d.safeLevel(), func(day storedDay) bool {
				return d.has(day) && day.end() <= decision.SizeCutoff(day.period)
			})
		}
	}
	if slices.Max(cutoffs) == Never {
		return nil
	}
	return &Decision{policies: []Policy{{}}, at: decision.at, periods: u.periods, bySize: [][]int64{cutoffs}}
}

// Exceeds reports whether the chunks or one of their disks are above the bounds, whether days expire for that or not.
func (u *Usage) Exceeds(b Bounds) bool {
	above := func(d diskUsage) bool { return b.MaxDiskPercent > 0 && d.lasting() > d.bound(b.MaxDiskPercent) }
	return (b.MaxBytes > 0 && u.Bytes() > b.MaxBytes) || slices.ContainsFunc(u.disks, above)
}
