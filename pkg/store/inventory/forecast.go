package inventory

import (
	"fmt"
	"math"
	"slices"
	"time"

	"logstore/pkg/format/schema"
	"logstore/pkg/retention"
)

const (
	// growthDays is how many days before today the growth window begins. Growth goes by the times of the lines, so
	// neither an import of old logs nor a compaction looks like growth.
	growthDays = 3
	// minGrowthSpan is the least time that the stored lines must cover for a forecast.
	minGrowthSpan = 30 * time.Minute
	// flushLag is how long lines usually stay in memory. A longer time without chunks is a time without lines.
	flushLag = 2 * time.Hour
	// horizonYears ends a forecast.
	horizonYears = 5

	oneDay = 24 * time.Hour
)

// Disk is the forecast for a file system with chunks.
type Disk struct {
	Directory string `json:"directory"`
	Size      int64  `json:"size"`
	// Free is the space that is left until pushes are refused. It includes the caches and the write-ahead log, which
	// give their space back.
	Free int64 `json:"free"`
	// DailyGrowth is what new lines take on the disk, before retention. It is 0 if it is unknown.
	DailyGrowth int64 `json:"daily_growth"`
	// FullAt is zero if the disk is not expected to fill. Outlook says the same in words, with the reason.
	FullAt  time.Time `json:"full_at,omitzero"`
	Outlook string    `json:"outlook"`
}

func (inv *Inventory) today() int64 { return schema.Day(inv.at.UnixMilli()) }

func (inv *Inventory) inGrowthWindow(day int64) bool {
	return day >= inv.today()-growthDays && day <= inv.today()
}

// growthSpan returns the time in which the lines of the growth window were written.
func (inv *Inventory) growthSpan() time.Duration {
	end := min(max(inv.last, inv.at.Add(-flushLag).UnixMilli()), inv.at.UnixMilli())
	return time.Duration(max(end-inv.first, 0)) * time.Millisecond
}

// cohort has the tenants on a disk that keep their lines equally long.
type cohort struct {
	dailyGrowth float64
	// stored has their bytes by day.
	stored map[int64]int64
}

// Forecast says when a disk will be full if lines keep arriving as in the last days, and expire by the policy.
func (inv *Inventory) Forecast(disk retention.Disk, policy retention.Policy) Disk {
	d := Disk{Directory: disk.Name, Size: disk.Size, Free: max(disk.Limit-(disk.Used-disk.Log), 0)}
	cohorts, stored := inv.cohorts(disk, policy)
	if slices.Contains(disk.Periods, inv.periods.At(inv.at.UnixMilli())) {
		for _, c := range cohorts {
			d.DailyGrowth += int64(c.dailyGrowth)
		}
	}

	// Retention by size deletes nothing if other files alone exceed its bound.
	bound := int64(policy.MaxDiskPercent / 100 * float64(disk.Size))
	boundByPercent := bound > 0 && disk.Used-disk.Log-stored < bound
	switch days, fills := inv.daysUntilFull(cohorts, d.Free); {
	case d.Free == 0:
		d.FullAt, d.Outlook = inv.at, "full now"
	case boundByPercent:
		d.Outlook = "will not fill: logstore.max_disk_percent deletes the oldest days"
	case policy.MaxBytes > 0 && policy.MaxBytes-stored < d.Free:
		d.Outlook = "will not fill: logstore.max_bytes deletes the oldest days"
	case d.DailyGrowth == 0:
		d.Outlook = fmt.Sprintf("no forecast: it needs %.0f minutes of recent, flushed logs", minGrowthSpan.Minutes())
	case fills:
		d.FullAt = inv.at.Add(time.Duration(days * float64(oneDay))).Truncate(time.Minute)
		d.Outlook = fmt.Sprintf("full in %s, on %s", daysText(days), d.FullAt.UTC().Format(time.DateOnly))
	case cohorts[0] == nil:
		d.Outlook = "will not fill: retention deletes old logs in time"
	default:
		d.Outlook = fmt.Sprintf("not full within %d years", horizonYears)
	}
	return d
}

func daysText(days float64) string {
	if days < 2 {
		return fmt.Sprintf("%.0f h", math.Ceil(24*days))
	}
	return fmt.Sprintf("%.0f days", days)
}

// cohorts groups the bytes on a disk by the days for which they are kept, where 0 is forever. It also returns their
// sum. A tenant with several periods counts with the longest, so that the forecast errs on the early side.
func (inv *Inventory) cohorts(disk retention.Disk, policy retention.Policy) (cohorts map[int64]*cohort, stored int64) {
	cohorts = map[int64]*cohort{}
	span := inv.growthSpan()
	for day, tenants := range inv.days {
		if !slices.Contains(disk.Periods, inv.periods.At(day*schema.MillisPerDay)) {
			continue
		}
		for tenant, e := range tenants {
			kept := int64((policy.For(tenant).Longest() + oneDay - 1) / oneDay)
			if cohorts[kept] == nil {
				cohorts[kept] = &cohort{stored: map[int64]int64{}}
			}
			bytes := e.Total + e.slack
			stored += bytes
			cohorts[kept].stored[day] += bytes
			if inv.inGrowthWindow(day) && span >= minGrowthSpan {
				cohorts[kept].dailyGrowth += float64(bytes) * float64(oneDay) / float64(span)
			}
		}
	}
	return cohorts, stored
}

// daysUntilFull plays the coming days. Each adds the growth, and frees the day that expires.
func (inv *Inventory) daysUntilFull(cohorts map[int64]*cohort, free int64) (days float64, fills bool) {
	left := float64(free)
	for ahead := range int64(horizonYears * 365) {
		change := 0.0
		for kept, c := range cohorts {
			switch {
			case kept == 0:
				change += c.dailyGrowth
			case ahead+1 < kept: // After that, the days that expire are as large as the new ones.
				change += c.dailyGrowth - float64(c.stored[inv.today()+ahead+1-kept])
			}
		}
		if change > left {
			return float64(ahead) + left/change, true
		}
		left -= change
	}
	return 0, false
}
