package distributor

import (
	"sync"
	"time"
)

// meterWindow is the length of the windows in which a rateMeter counts.
const meterWindow = 30 * time.Second

// rateMeter measures the bytes per second of the current window and the window before it, so of the last 30 to 60
// seconds. The zero value is ready for use.
type rateMeter struct {
	mu sync.Mutex
	// first is the time of the first push, and begin the start of the current window.
	first, begin      time.Time
	current, previous int64
}

func (m *rateMeter) add(now time.Time, bytes int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.first.IsZero() {
		m.first, m.begin = now, now
	}
	m.advanceLocked(now)
	m.current += bytes
}

func (m *rateMeter) perSecond(now time.Time) float64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.first.IsZero() {
		return 0
	}
	m.advanceLocked(now)
	covered := min(now.Sub(m.first), now.Sub(m.begin)+meterWindow)
	return float64(m.current+m.previous) / max(covered, time.Second).Seconds()
}

// advanceLocked moves the current window so that it contains now.
func (m *rateMeter) advanceLocked(now time.Time) {
	passed := now.Sub(m.begin).Truncate(meterWindow)
	if passed <= 0 {
		return
	}
	m.begin, m.previous, m.current = m.begin.Add(passed), m.current, 0
	if passed > meterWindow {
		m.previous = 0
	}
}
