package completeness

import (
	"context"
	"slices"
	"time"

	"logstore/internal/backoff"
	"logstore/pkg/ring"
)

const (
	// tickPeriod is the time between two checks whether the lines of placements are in the bucket.
	tickPeriod = 15 * time.Second
	// retryPeriod is the time between two checks whether the register lacks the record of this member.
	retryPeriod = time.Second
	// reviewRounds is the number of checks that follow a call of Review, because peers act at about the same time.
	reviewRounds = 3
	// alertTicks is the number of ticks for which a member shows that it runs after news of a missing peer.
	alertTicks = 3
	// lapsedAfter is the age from which a record no longer keeps its member Visible. Readers rely on that from the age
	// of lapsedForReaders on.
	lapsedAfter      = heartbeatPeriod + time.Minute
	lapsedForReaders = 2 * heartbeatPeriod
)

// runRegister does the periodic work on the register.
func (l *Ledger) runRegister(ctx context.Context) {
	l.collect(ctx) // A process that crashes again and again never gets to a tick.

	retry, tick := time.NewTicker(retryPeriod), time.NewTicker(tickPeriod)
	defer retry.Stop()
	defer tick.Stop()

	for failures := 0; ; {
		select {
		case <-retry.C:
			if l.reviews.Load() > 0 {
				l.reviews.Add(-1)
				l.settle(ctx, 0)
			}
			l.noteAhead()
			if l.publishDue() {
				l.tryPublish(ctx)
				l.sync()
			}

			failures++
			if l.publishing.err() == nil {
				failures = 0
			}
			retry.Reset(max(retryPeriod, backoff.Delay(retryPeriod/2, tickPeriod, failures)))
		case <-tick.C:
			l.tick(ctx)
		case <-ctx.Done():
			return
		}
	}
}

// Review makes the ledger check soon which lines are in the bucket. It is called after a flush.
func (l *Ledger) Review() { l.reviews.Store(reviewRounds) }

// tick asks neither the bucket nor a peer while nothing is exposed, and all members answer or have fallen silent.
//
// A peer that this member misses may miss this member, too, and take it for dead. So this member writes its record at
// the next ticks, and goes on for as long as the peer does the same.
func (l *Ledger) tick(ctx context.Context) {
	l.settle(ctx, tickPeriod/2)

	missed := l.missedSigns()
	isNew := func(sign string) bool { return !slices.Contains(l.lastMissed, sign) }
	if slices.ContainsFunc(missed, isNew) || len(missed) > 0 && l.publishing.err() != nil {
		l.alert.Store(alertTicks)
	} else if len(missed) == 0 {
		l.alert.Store(0)
	}
	l.lastMissed = missed

	if l.alert.Load() > 0 || l.listing.err() != nil {
		l.tryPublish(ctx)
		l.alert.Add(-1)
	} else if l.awaitsRecord() {
		l.tryPublish(ctx)
	}
	l.reviewRunning()
	l.collect(ctx)
}

// missedSigns returns the IDs of the members that this member misses, each with its last sign of life in the register.
func (l *Ledger) missedSigns() []string {
	signs := l.missed()
	v := l.view.Load()
	for i, id := range signs {
		if r := v.latest(id); r != nil {
			signs[i] += v.stamps[r.author()]
		}
	}
	return signs
}

// missed returns the IDs of the members that may acknowledge writes at any time, and whose lines a read would not get.
func (l *Ledger) missed() (ids []string) {
	for _, m := range l.sync() {
		if l.unreachable(m) || !m.Self && m.State != ring.Active {
			ids = append(ids, m.ID)
		}
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	v := l.observed
	for name, d := range l.departed {
		// A member with a recent record comes back without waiting to be Visible, as does one of an earlier release.
		r := v.latest(name)
		unannounced := r != nil && !r.Left && (r.WAL == nil || v.began.Sub(v.written(r)) < lapsedForReaders)
		if unannounced || d.mayRun() || name == d.id && d.dead && (r == nil || r.Left) {
			ids = append(ids, d.id)
		}
	}
	return append(ids, l.mayHideGapLocked()...)
}
