package ring

import (
	"net"
	"slices"
	"time"

	"logstore/internal/background"
)

// watched is the local state of another member. Clocks of machines differ, so ages are measured by the local one, from
// the arrival of a heartbeat.
type watched struct {
	seen      time.Time // when its heartbeat last advanced
	left      time.Time // since when it is LEFT; zero: it has not left
	unhealthy bool      // as last logged, or as assumed of a recalled member
	logged    bool      // whether a change of its health has been logged
	// recalled is set for a member from the last run until its first heartbeat in this one.
	recalled bool
}

// receive merges entries of another member and returns the changes, to be broadcast.
func (r *Ring) receive(entries []memberEntry) (news []memberEntry) {
	now := time.Now()
	r.mu.Lock()
	defer r.mu.Unlock()
	visible := false
	for _, e := range entries {
		if r.isOwn(e.ID) {
			if !r.isProved(e.process(), e.Body.Build) {
				e.Body.Incarnation = 0 // The entry is superseded, but its process cannot take the ID.
			}
			r.receiveOwnLocked(e)
			continue
		}
		hasLeft := e.Body.State == Left
		if r.obsoleteLocked(e, now) || e.Body.Version > 0 && !r.admitsLocked(e.process(), e.Body.Build, hasLeft) {
			continue
		}
		_, known := r.state[e.ID]
		for _, c := range r.state.merge([]memberEntry{e}) {
			r.watchLocked(c, known, now)
			visible = visible || c.newBody
			news = append(news, r.newsOf(c))
		}
	}
	if visible {
		r.touch()
	}
	return news
}

// newsOf returns the part of a change that is new: the whole entry, or only the heartbeat.
func (r *Ring) newsOf(c change) memberEntry {
	if c.newBody {
		return c.entry
	}
	return memberEntry{ID: c.entry.ID, Beat: c.entry.Beat}
}

// obsoleteLocked reports whether an entry is of a member that was removed here: a late heartbeat, or an old tombstone.
func (r *Ring) obsoleteLocked(e memberEntry, now time.Time) bool {
	if _, known := r.state[e.ID]; known {
		return false
	}
	if e.Body.Version == 0 {
		return true
	}
	age := now.Sub(time.UnixMilli(int64(e.Body.Version)))
	return e.Body.State == Left && age > r.cfg.Gossip.LeftTimeout+r.cfg.Gossip.ObsoleteTimeout
}

// watchLocked records a heartbeat of a member, or that it has left.
func (r *Ring) watchLocked(c change, known bool, now time.Time) {
	w := r.watch[c.entry.ID]
	if w == nil {
		w = &watched{seen: now}
		r.watch[c.entry.ID] = w
	}
	if !known && !r.gossip.isAlive(c.entry.Body.Incarnation) {
		// Gossip does not count the member as alive yet: its last heartbeat may be old.
		if beat := time.UnixMilli(int64(c.entry.Beat)); c.entry.Beat == 0 {
			w.recalled, w.unhealthy = true, true // the sender has it from an earlier run, too
		} else if beat.Before(now) {
			w.seen = beat
		}
	} else if c.newBeat {
		w.seen, w.recalled = now, false
	}
	r.gone = r.gone || c.newBody && c.entry.Body.State == Left
	switch {
	case c.entry.Body.State != Left:
		w.left = time.Time{}
	case w.left.IsZero():
		w.left = now
		if written := time.UnixMilli(int64(c.entry.Body.Version)); !known && written.Before(now) {
			w.left = written // the tombstone does not live longer by being passed on
		}
	}
}

// receiveOwnLocked compares an entry of this member from others with its own one.
func (r *Ring) receiveOwnLocked(e memberEntry) {
	if !r.claimed {
		r.rival, _, _ = r.rival.merged(e)
		return
	}
	if e.Body.compare(r.self.Body) <= 0 {
		return
	}
	if e.Body.Incarnation > r.incarnation && e.Body.State != Left {
		select {
		case r.contested <- e:
		default: // a conflict is being checked already
		}
		return
	}
	// This member was removed, or the entry is from an earlier run: announce a newer one.
	r.self.Body.Version = max(e.Body.Version, r.self.Body.Version)
	r.announceLocked()
}

// announceLocked makes this member's entry newer than any before and broadcasts it.
func (r *Ring) announceLocked() {
	r.self.Body.Version = max(uint64(time.Now().UnixMilli()), r.self.Body.Version+1)
	r.self.Beat = max(uint64(time.Now().UnixMilli()), r.self.Beat+1)
	if r.claimed {
		r.state[r.cfg.ID] = r.self
		r.gossip.broadcast(r.self)
	}
}

// beat sends a heartbeat.
func (r *Ring) beat() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.claimed {
		return
	}
	r.self.Beat = max(uint64(time.Now().UnixMilli()), r.self.Beat+1)
	r.state[r.cfg.ID] = r.self
	r.gossip.broadcast(memberEntry{ID: r.cfg.ID, Beat: r.self.Beat})
	r.metrics.heartbeats.Inc()
}

// moveTo sets the state of this member, and its tokens unless they are nil. It returns false if the member is leaving
// and s is not a later state.
func (r *Ring) moveTo(s State, tokens []uint32) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.leaving && s < Leaving || r.self.Body.State >= Leaving && s <= r.self.Body.State {
		return false
	}
	if s == Active && r.self.Body.State != Active {
		r.ready = time.Now()
	}
	r.log.Info("ring state changed", "id", r.cfg.ID, "from", r.self.Body.State, "to", s)
	r.self.Body.State = s
	if tokens != nil {
		r.self.Body.Tokens = tokens
	}
	r.announceLocked()
	r.publishLocked()
	return true
}

// forgetLocked removes a dead member from the ring.
func (r *Ring) forgetLocked(e memberEntry) {
	r.log.Warn("dead member removed from the ring", "member", e.ID, "state", e.Body.State, "addr", e.Body.Addr)
	r.markLeftLocked(e)
	r.metrics.forgotten.Inc()
}

// healthyLocked reports whether a member is healthy as seen by this one.
func (r *Ring) healthyLocked(e memberEntry, now time.Time) bool {
	if r.isOwn(e.ID) {
		return true
	}
	if r.gossip.isDead(e.Body.Incarnation) || r.unproved[e.process()] != nil {
		return false
	}
	w := r.watch[e.ID]
	if w != nil && w.recalled && !r.gossip.isAlive(e.Body.Incarnation) {
		return false
	}
	return w != nil && (r.cfg.HeartbeatTimeout <= 0 || now.Sub(w.seen) <= r.cfg.HeartbeatTimeout)
}

// memberLocked converts an entry to a Member.
func (r *Ring) memberLocked(e memberEntry, now time.Time) Member {
	b := e.Body
	m := Member{
		ID: e.ID, Addr: b.Addr, HTTPAddr: b.HTTPAddr, Zone: b.Zone, Version: withoutProof(b.Build), State: b.State, Tokens: b.Tokens,
		Registered: time.UnixMilli(int64(b.Registered)), Self: r.isOwn(e.ID), Heartbeat: now,
		Healthy: r.healthyLocked(e, now),
		Roles:   r.gossip.rolesOf(b.Incarnation),

		Incarnation: b.Incarnation,
	}
	if w := r.watch[e.ID]; w != nil && !m.Self {
		m.Heartbeat = w.seen
	}
	return m
}

// membersLocked returns the members that have not left, and those that have left and still have a tombstone. This
// member, if it has the role Write, is included even if it was not announced yet.
func (r *Ring) membersLocked(now time.Time) (members, left []Member) {
	add := func(m Member) {
		if m.State == Left {
			left = append(left, m)
		} else {
			members = append(members, m)
		}
	}
	for _, e := range r.state.entries() {
		if e.Body.Version > 0 && !r.isOwn(e.ID) {
			add(r.memberLocked(e, now))
		}
	}
	if !r.isTokenless() {
		add(r.selfLocked(now))
	}
	dropReusedAddresses(members)
	slices.SortFunc(members, byID)
	slices.SortFunc(left, byID)
	return members, left
}

// publishLocked replaces the snapshot after a change.
func (r *Ring) publishLocked() {
	members, left := r.membersLocked(time.Now())
	if before := r.snapshot.Load(); before != nil && r.lost != nil && (r.gone || fewer(members, before.members)) {
		r.lost()
	}
	r.gone = false
	v := newSnapshot(members, left, snapshotConfig{
		factor: r.cfg.ReplicationFactor, zoneAware: r.cfg.ZoneAware, excluded: r.cfg.ExcludedZones, alone: r.gossip == nil,
	}).setJobRunners(r.tokenlessLocked(time.Now()))
	r.snapshot.Store(v)
	if v.acceptsOwnPushes() {
		r.writing.Store(v)
	}
	close(r.changed)
	r.changed = make(chan struct{})
}

// fewer reports whether another member that was healthy before is not healthy now. Both are sorted by ID.
func fewer(now, before []Member) bool {
	return slices.ContainsFunc(before, func(m Member) bool {
		i, there := slices.BinarySearchFunc(now, m, byID)
		return m.Healthy && !m.Self && !(there && now[i].Healthy)
	})
}

// touch triggers a new snapshot.
func (r *Ring) touch() {
	background.Wake(r.dirty)
}

// setHost adds the host to the addresses of this member that have none. New calls it, before any other goroutine uses
// the ring.
func (r *Ring) setHost(host string) {
	for _, addr := range []*string{&r.self.Body.Addr, &r.self.Body.HTTPAddr} {
		if h, port, err := net.SplitHostPort(*addr); err == nil && h == "" {
			*addr = net.JoinHostPort(host, port)
		}
	}
}
