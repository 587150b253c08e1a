package completeness

import (
	"context"
	"time"

	"logstore/pkg/ring"
)

// HasOlderRecord reports whether the register shows a process as a running member of release 0.15.0, which cannot prove
// the cluster secret. It lists the register if the view is from before a time. Anybody can learn the name and the
// incarnation of a member from gossip, so the records of later releases and of ended processes do not count.
func (l *Ledger) HasOlderRecord(ctx context.Context, m ring.Member, since time.Time) bool {
	if l.view.Load().began.Before(since) && l.listing.err() == nil {
		_ = l.listing.now(ctx) // The ledger repeats a listing that has failed.
	}
	v := l.view.Load()
	r := v.latest(m.ID)
	return r != nil && r.Incarnation == m.Incarnation && !r.Proves && !r.Left &&
		time.Since(v.written(r)) < lapsedForReaders
}
