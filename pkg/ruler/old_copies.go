package ruler

import (
	"context"
	"log/slog"
	"net/url"
	"strings"
	"time"
)

// A group's former owner leaves a copy of its state in the bucket, for the next owner. The alerts in that copy may
// quote lines that are deleted later. So they are erased as soon as a later evaluation of the group has been saved, or
// when no member has taken the group for stoppedRetention. A member that is up erases its own copies. Every member
// erases those of members that are down.
//
// A member that comes back may save its state between another member's read and write of that object. That is harmless:
// it has loaded the latest copies, which stay in the bucket, and its next save replaces the object again.

// copySearch says when a member looks for old copies. It looks only after the owners of groups may have changed, and
// until no such copy has alerts, so a calm cluster makes no requests for it.
type copySearch struct {
	// first is when this process first looked. Copies do not expire while the whole cluster is down.
	first time.Time
	// next is the time of the next look, or zero.
	next time.Time
	// until ends the search for copies that never expire, because another cluster on the bucket keeps saving them.
	until time.Time
}

func (r *Ruler) searchOldCopies() {
	r.syncMu.Lock()
	defer r.syncMu.Unlock()
	r.searchOldCopiesLocked()
}

func (r *Ruler) searchOldCopiesLocked() {
	now := time.Now()
	if r.copies.first.IsZero() {
		r.copies.first = now
	}
	if r.copies.next.IsZero() {
		r.copies.next = now
	}
	r.copies.until = now.Add(r.stoppedRetention() + statePeriod)
}

// eraseOldCopies erases the alerts of old copies, if a look is due.
func (r *Ruler) eraseOldCopies(ctx context.Context) {
	r.syncMu.Lock()
	defer r.syncMu.Unlock()
	now := time.Now()
	if r.deps.State == nil || r.copies.next.IsZero() || now.Before(r.copies.next) {
		return
	}
	// The warnings of readStates are about restoring a group.
	states, complete := r.readStates(ctx, slog.New(slog.DiscardHandler))
	latest := latestStates(states)
	remain := r.eraseOwnCopies(latest)
	for key, state := range states {
		if !r.isAbandonedLocked(key) {
			continue
		}
		isExpired := min(now.Sub(state.Saved), now.Sub(r.copies.first)) > r.stoppedRetention()
		erased := false
		for k, g := range state.Groups {
			switch {
			case !g.HasAlerts():
			case isExpired || latest[k].Last.After(g.Last):
				g.Snapshot = g.HistoryOnly()
				state.Groups[k] = g
				erased = true
			default:
				remain = true
			}
		}
		if !erased {
			continue
		}
		if err := r.putState(ctx, key, state); err != nil && ctx.Err() == nil {
			r.log.Warn("cannot remove stale alert state", "key", key, "err", err)
			complete = false
		}
	}
	r.copies.next = time.Time{}
	if !complete || remain && now.Before(r.copies.until) {
		r.copies.next = now.Add(statePeriod)
	}
}

// eraseOwnCopies erases the alerts of the groups that this member has stopped and another one has evaluated since. It
// reports whether the alerts of other stopped groups remain in the saved state.
func (r *Ruler) eraseOwnCopies(latest map[string]groupState) (remain bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for k, s := range r.stopped {
		switch {
		case s.isRemoved || !s.HasAlerts():
		case latest[k.String()].Last.After(s.Last):
			s.Snapshot = s.HistoryOnly()
			r.stopped[k] = s
			r.dirty.Store(true)
		default:
			remain = true
		}
	}
	return remain
}

// isAbandonedLocked reports whether no running process looks after the saved state with a key. The state under this
// member's name is that of an earlier process until the first save.
func (r *Ruler) isAbandonedLocked(key string) bool {
	if key == stateKey(r.cfg.Member) {
		return r.saved.at.IsZero()
	}
	member, err := url.PathUnescape(strings.TrimSuffix(strings.TrimPrefix(key, StatePrefix), stateSuffix))
	return err == nil && (r.deps.IsUp == nil || !r.deps.IsUp(member))
}
