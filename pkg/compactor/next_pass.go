package compactor

import "time"

// nextPass collects the times at which the steps of a pass have work again. Only the goroutine of the pass uses it.
type nextPass struct {
	// at is when a pass is due before the interval has passed; zero if none is.
	at time.Time
}

// wake schedules the next pass for the given time at the latest.
func (n *nextPass) wake(at time.Time) {
	if n.at.IsZero() || at.Before(n.at) {
		n.at = at
	}
}

// wakeFor schedules a pass for when the next manifest is due.
func (n *nextPass) wakeFor(ms manifests, staleness time.Duration, now time.Time) {
	for _, m := range ms {
		if m.unread != nil || ms.holdBack(m) {
			continue
		}
		// After the clock was set forward, a time that has come may not be due. A regular pass comes back for it.
		if at := m.next(staleness); at.After(now) || m.isDue(staleness, now) {
			n.wake(at)
		}
	}
}
