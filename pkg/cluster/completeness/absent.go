package completeness

import (
	"slices"
	"time"
)

// Awaited returns the IDs of the dead members that the ring has removed and that may still come back with their disks,
// sorted. Their write-ahead logs and index files have lines that no flush of the ring's members reaches.
func (l *Ledger) Awaited() []string {
	l.sync()
	l.mu.Lock()
	defer l.mu.Unlock()
	var ids []string
	for id, d := range l.departed {
		if d.crashed && !d.givenUp && time.Since(d.at) < l.cfg.AwaitFor {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

// GiveUp records that a member which is not in the ring any more does not come back. Peers learn that from the next
// pings.
func (l *Ledger) GiveUp(id string) {
	l.sync()
	l.mu.Lock()
	l.giveUpLocked(id)
	l.mu.Unlock()
	l.save()
}

func (l *Ledger) giveUpLocked(id string) {
	if d, ok := l.departed[id]; ok && !d.givenUp {
		d.givenUp = true
		l.departed[id], l.changed = d, true
	}
}
