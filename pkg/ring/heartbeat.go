package ring

import (
	"context"
	"time"

	"logstore/internal/backoff"
)

// runHeartbeat sends heartbeats, checks those of the other members, and publishes a new snapshot after changes.
func (r *Ring) runHeartbeat(ctx context.Context) error {
	ticker := time.NewTicker(tick)
	defer ticker.Stop()
	beat := time.NewTicker(r.cfg.HeartbeatPeriod)
	defer beat.Stop()
	last := time.Now()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-beat.C:
			r.beat()
		case rival := <-r.contested:
			if err := r.contest(ctx, rival); err != nil {
				return err
			}
		case <-ticker.C:
			now := time.Now()
			r.examine(now, now.Sub(last)-tick)
			r.checkReplication(now)
			r.checkJobRunners(now)
			last = now
		case <-r.dirty:
			begin := time.Now()
			r.mu.Lock()
			r.publishLocked()
			r.mu.Unlock()
			r.saveMembers()
			// Many members change at once when a large ring starts: one snapshot then has several changes.
			_ = backoff.Sleep(ctx, max(r.cfg.Gossip.NotifyInterval, 4*time.Since(begin)))
		}
	}
}

// contest checks whether another live process has the member's ID. The later one keeps it, so that both agree.
func (r *Ring) contest(ctx context.Context, rival memberEntry) error {
	if where := r.gossip.answers(ctx, rival.Body.Incarnation); where != "" {
		r.mu.Lock()
		r.claimed = false // the entry belongs to the other process now
		r.mu.Unlock()
		return r.taken(rival, where)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.self.Body.Version = max(r.self.Body.Version, rival.Body.Version)
	r.announceLocked()
	return nil
}

// examine removes members that were down for long, unless this member reaches no other: then it may be the isolated
// one, and must not remove the rest of the cluster. It triggers a new snapshot if the health of a member has changed.
// asleep is how long this process was suspended, so that it may have missed heartbeats.
func (r *Ring) examine(now time.Time, asleep time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	changed, alone := false, !r.mayForget(now)
	for id, e := range r.state {
		w := r.watch[id]
		if w == nil {
			continue
		}
		if asleep > 4*tick {
			if w.seen = w.seen.Add(asleep); w.seen.After(now) {
				w.seen = now
			}
		}
		if e.Body.State == Left {
			if !w.left.IsZero() && now.Sub(w.left) > r.cfg.Gossip.LeftTimeout {
				delete(r.state, id)
				delete(r.watch, id)
				changed = true
			}
			continue
		}
		unhealthy := !r.healthyLocked(e, now)
		if unhealthy != w.unhealthy {
			w.unhealthy, changed = unhealthy, true
			log := r.log.Warn
			if !unhealthy && !w.logged {
				log = r.log.Info // The member was only assumed to be unhealthy, as all peers are after a restart.
			}
			log("member health changed", "member", id, "healthy", !unhealthy, "last_heartbeat", now.Sub(w.seen).Round(time.Second))
			w.logged = true
		}
		switch {
		case !unhealthy || r.self.Body.State != Active:
		case r.formerLocked(e):
			r.renameLocked(e)
			changed = true
		case !alone && r.overdue(e, now.Sub(w.seen)):
			r.forgetLocked(e)
			changed = true
		}
	}
	if changed {
		r.touch()
	}
}

// overdue reports whether a member without a heartbeat for that long is to be removed.
func (r *Ring) overdue(e memberEntry, age time.Duration) bool {
	after := r.cfg.ForgetAfter
	if after <= 0 || age <= after {
		return false
	}
	return age > r.cfg.ForgetHolderAfter || r.holds == nil || !r.holds(e.Body.Addr)
}

// fewTimeout is how long there may be fewer members than replicas before that is logged: members start one after the
// other.
const fewTimeout = 15 * time.Second

// checkReplication logs once that fewer members accept pushes than the replication factor, and once that there are
// enough again.
func (r *Ring) checkReplication(now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	writers := r.snapshot.Load().writers
	switch {
	case r.self.Body.State != Active || r.isTokenless() || writers >= r.cfg.ReplicationFactor:
		if r.fewLogged && writers >= r.cfg.ReplicationFactor {
			r.log.Info("enough members for replication_factor again", "members", writers, "replication_factor", r.cfg.ReplicationFactor)
		}
		r.few, r.fewLogged = time.Time{}, false
	case r.few.IsZero():
		r.few = now
	case !r.fewLogged && now.Sub(r.few) >= fewTimeout:
		r.fewLogged = true
		r.log.Warn("fewer members than replication_factor, streams are under-replicated",
			"members", writers, "replication_factor", r.cfg.ReplicationFactor)
	}
}
