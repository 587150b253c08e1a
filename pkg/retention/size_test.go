package retention

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/schema"
)

// daysOnDisk returns the usage of a disk of 1000 bytes with ten past days and today, and no pushes above 900 bytes.
func daysOnDisk(m *Meter, at time.Time, perDay, otherFiles int64) *Usage {
	u := NewUsage(testPeriods, testNow)
	for age := range int64(11) {
		u.Add(chunkOfAge(age), perDay)
	}
	disk := Disk{Periods: []int{0}, Size: 1000, Used: 11*perDay + otherFiles, Limit: 900}
	m.Measure(u, []Disk{disk}, at, 10*time.Minute)
	return u
}

func expiredDays(d *Decision) (days int) {
	for age := range int64(11) {
		if d != nil && d.ExpiresBySize(chunkOfAge(age)) {
			days++
		}
	}
	return days
}

func TestDiskBound(t *testing.T) {
	schedule := Schedule{Current: []Policy{{Bounds: Bounds{MaxDiskPercent: 80}}}}
	for name, c := range map[string]struct {
		perDay, otherFiles     int64
		brief, lasting, urgent int
	}{
		"within the bound":                 {40, 300, 0, 0, 0},
		"other files exceed it":            {40, 420, 0, 2, 0},
		"the chunks alone exceed it":       {79, 0, 1, 1, 0},
		"other files alone exceed it":      {1, 850, 0, 0, 0},
		"pushes are refused":               {40, 510, 3, 4, 3},
		"no deletion would let pushes in":  {1, 950, 0, 0, 0},
		"only all past days let pushes in": {10, 860, 10, 10, 10},
	} {
		t.Run(name, func(t *testing.T) {
			var m Meter
			u := daysOnDisk(&m, testNow, c.perDay, c.otherFiles)
			require.Equal(t, c.brief, expiredDays(schedule.Decide(testNow, u)))
			require.Equal(t, c.lasting, expiredDays(schedule.Outlook(testNow, u)))

			u = daysOnDisk(&m, testNow.Add(10*time.Minute), c.perDay, c.otherFiles)
			require.Equal(t, c.lasting, expiredDays(schedule.Decide(testNow, u)))
			require.Equal(t, c.urgent, expiredDays(u.Urgent(schedule.Decide(testNow, u))))
		})
	}
}

// A job writes a large file whenever a pass runs, and removes it in between.
func TestFileThatIsThereAtEachPass(t *testing.T) {
	schedule := Schedule{Current: []Policy{{Bounds: Bounds{MaxDiskPercent: 80}}}}
	var m Meter
	for pass := range 5 {
		u := daysOnDisk(&m, testNow.Add(time.Duration(pass)*10*time.Minute), 40, 420)
		require.Zero(t, expiredDays(schedule.Decide(testNow, u)))
		m.Observe([]Disk{{Used: 440 + 100}})
	}
}

func TestEachDiskHasItsOwnBound(t *testing.T) {
	first, second := schema.DefaultPeriod, schema.DefaultPeriod
	second.From = testNow.AddDate(0, 0, -5).Truncate(24 * time.Hour)
	u := NewUsage(schema.Periods{first, second}, testNow)
	for age := range int64(11) {
		u.Add(chunkOfAge(age), 100)
	}
	new(Meter).Measure(u, []Disk{
		{Name: "large", Periods: []int{0}, Size: 10_000, Used: 500, Limit: 9000},
		{Name: "small", Periods: []int{1}, Size: 1000, Used: 600, Limit: 900},
	}, testNow, 0)

	d := Schedule{Current: []Policy{{Bounds: Bounds{MaxDiskPercent: 55}}}}.Decide(testNow, u)
	require.Equal(t, 1, expiredDays(d))
	require.True(t, d.ExpiresBySize(chunkOfAge(5)))
}
