package retention

import (
	"slices"
	"time"
)

// minWindow is the least time for which the files of other programs must stay before they count.
const minWindow = 20 * time.Second

// Meter remembers how much room the files of other programs took on each disk, so that a file which passes through a
// disk expires nothing. The zero value has no history.
type Meter struct {
	disks map[string]*diskHistory
}

type diskHistory struct {
	began       time.Time
	firstChunks int64
	// chunks are the bytes of the chunks at the last measurement, and lowest is the lowest usage since then.
	chunks int64
	lowest int64
	// samples are those of the window, oldest first.
	samples []sample
}

// sample has the least bytes that other files took between two measurements.
type sample struct {
	at         time.Time
	otherFiles int64
}

// Observe notes the usage of the disks between two measurements. It needs no listing of the chunks.
func (m *Meter) Observe(disks []Disk) {
	for _, d := range disks {
		if h := m.disks[d.Name]; h != nil {
			h.lowest = min(h.lowest, d.lasting())
		}
	}
}

// Measure adds the disks to a usage that has all its chunks.
func (m *Meter) Measure(u *Usage, disks []Disk, now time.Time, window time.Duration) {
	window = max(window, minWindow)
	if m.disks == nil {
		m.disks = map[string]*diskHistory{}
	}
	for _, disk := range disks {
		d := diskUsage{Disk: disk}
		for day, size := range u.days {
			if d.has(day) {
				d.chunks += size
			}
			if d.has(day) && day.day < u.today {
				d.past += size
			}
		}

		h := m.disks[d.Name]
		if h == nil {
			h = &diskHistory{began: now, firstChunks: d.chunks, chunks: d.chunks, lowest: d.lasting()}
			m.disks[d.Name] = h
		}
		least := h.record(&d, now, window)
		d.settled, d.settlesAt = least.otherFiles, least.at.Add(window)
		if d.young = now.Sub(h.began) < window; d.young {
			d.firstChunks, d.settlesAt = h.firstChunks, h.began.Add(window)
		}
		u.disks = append(u.disks, d)
	}
}

// record adds a sample, and returns the least one of the window.
func (h *diskHistory) record(d *diskUsage, now time.Time, window time.Duration) sample {
	// At the time of the lowest usage, the chunks had at least the lesser of their two measured sizes.
	between := max(h.lowest-min(h.chunks, d.chunks), 0)
	h.chunks, h.lowest = d.chunks, d.lasting()
	h.samples = slices.DeleteFunc(h.samples, func(s sample) bool { return now.Sub(s.at) >= window })
	h.samples = append(h.samples, sample{at: now, otherFiles: min(between, d.otherFiles())})

	least := h.samples[0]
	for _, s := range h.samples {
		if s.otherFiles <= least.otherFiles {
			least = s
		}
	}
	return least
}
