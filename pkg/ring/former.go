package ring

import (
	"context"
	"time"
)

// A container may restart with its disk under another name. The ring then still has the member under its former name:
// as a dead one, which queries would report as missing. The tokens on the disk identify the former entry, since no two
// members have the same.

// replaceFormer removes the entries of this member's former names, so that it can reuse their tokens.
func (r *Ring) replaceFormer(ctx context.Context) {
	r.mu.Lock()
	var former []memberEntry
	for _, e := range r.state.entries() {
		if r.formerLocked(e) {
			former = append(former, e)
		}
	}
	r.mu.Unlock()
	for _, e := range former {
		if where := r.gossip.answers(ctx, e.Body.Incarnation); where != "" {
			r.log.Warn("the saved ring tokens belong to a live member, choosing new ones",
				"id", r.cfg.ID, "other", e.ID, "addr", where)
			continue
		}
		r.mu.Lock()
		if now, ok := r.state[e.ID]; ok && now.Body.Incarnation == e.Body.Incarnation {
			r.renameLocked(now)
			r.publishLocked()
		}
		r.mu.Unlock()
	}
}

// formerLocked reports whether an entry has most of the tokens that this member's last run saved on its disk.
func (r *Ring) formerLocked(e memberEntry) bool {
	if e.ID == r.cfg.ID || e.Body.Version == 0 || e.Body.State == Left || len(r.keptOnDisk) == 0 {
		return false
	}
	same, mine := 0, r.keptOnDisk
	for _, t := range e.Body.Tokens { // both ascend
		for len(mine) > 0 && mine[0] < t {
			mine = mine[1:]
		}
		if len(mine) > 0 && mine[0] == t {
			same++
		}
	}
	return 2*same > min(len(e.Body.Tokens), len(r.keptOnDisk))
}

// renameLocked removes a former name of this member from the ring.
func (r *Ring) renameLocked(e memberEntry) {
	r.log.Info("instance renamed, taking over its former ring entry", "id", r.cfg.ID, "former", e.ID)
	r.markLeftLocked(e)
}

// markLeftLocked sets the state of a member that has ended to LEFT, and broadcasts that.
func (r *Ring) markLeftLocked(e memberEntry) {
	e.Body.State = Left
	e.Body.Build = r.withRemovalProof(e.process(), e.Body.Build)
	e.Body.Version = max(uint64(time.Now().UnixMilli()), e.Body.Version+1)
	for _, c := range r.state.merge([]memberEntry{e}) {
		r.watchLocked(c, true, time.Now())
	}
	r.gossip.broadcast(e)
}
