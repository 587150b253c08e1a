package ring

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"
)

// A member without the role Write holds no lines, so it needs neither tokens nor an entry in the replicated state. It
// is only a gossip node whose metadata name its roles and addresses. It is a member exactly as long as gossip finds the
// node alive. So its start and its death move no stream and leave no tombstone, and no read misses it.

// errNoWriter is why a member without tokens is not ready.
var errNoWriter = errors.New("no member with the target write or all has been found yet (memberlist.join_members)")

// isTokenless reports whether this member has no tokens and no entry in the state.
func (r *Ring) isTokenless() bool { return !r.cfg.Roles.Has(Write) }

// isOwn reports whether the entry with an ID is the entry of this member. For a member without tokens, an entry with
// its ID is that of another process, or of a former run that may have had lines.
func (r *Ring) isOwn(id string) bool { return id == r.cfg.ID && !r.isTokenless() }

// enterTokenless makes the member ACTIVE as soon as it knows a member that holds lines. Before that it could not know
// whom its queries miss, or whom the compactor has to wait for.
func (r *Ring) enterTokenless(ctx context.Context) error {
	for {
		changed := r.Changed()
		if len(r.snapshot.Load().members) > 0 {
			r.moveTo(Active, nil)
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// tokenlessLocked returns the members without tokens, sorted by ID. A process replaces an earlier one at its address,
// which gossip may not have found dead yet.
func (r *Ring) tokenlessLocked(now time.Time) []Member {
	byAddr := map[string]Member{}
	for _, m := range r.gossip.tokenless(now) {
		if !r.admitsLocked(process{m.ID, m.Addr, m.Incarnation}, m.Version, false) {
			continue
		}
		m.Version = withoutProof(m.Version)
		if other, ok := byAddr[m.Addr]; !ok || other.Registered.Before(m.Registered) {
			byAddr[m.Addr] = m
		}
	}
	delete(byAddr, r.self.Body.Addr)
	if r.isTokenless() {
		byAddr[r.self.Body.Addr] = r.selfLocked(now)
	}
	return slices.SortedFunc(maps.Values(byAddr), func(a, b Member) int {
		return cmp.Or(byID(a, b), cmp.Compare(a.Addr, b.Addr))
	})
}

// selfLocked returns this member.
func (r *Ring) selfLocked(now time.Time) Member {
	m := r.memberLocked(r.self, now)
	m.Self, m.Healthy, m.Heartbeat, m.Roles = true, true, now, r.cfg.Roles
	return m
}

// tokenless returns the members without tokens whose nodes are alive.
func (g *gossip) tokenless(now time.Time) []Member {
	if g == nil {
		return nil
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	var out []Member
	for incarnation := range g.alive {
		if m := parseMeta(g.alive[incarnation].Meta); !m.Roles.Has(Write) {
			m.State, m.Healthy, m.Heartbeat, m.Incarnation = Active, true, now, incarnation
			m.Registered = time.UnixMilli(int64(incarnation >> incarnationRandomBits))
			out = append(out, m)
		}
	}
	return out
}

// rolesOf returns the roles of a run of a process; all roles unless its node is alive.
func (g *gossip) rolesOf(incarnation uint64) Roles {
	if g == nil {
		return 0
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	return parseMeta(g.alive[incarnation].Meta).Roles
}

// mayForget reports whether this member may remove dead members from the ring: it has tokens, and reaches another
// member with tokens. Otherwise it may be the one that is cut off.
func (r *Ring) mayForget(now time.Time) bool {
	return !r.isTokenless() && int(r.gossip.nodes.Load())-len(r.gossip.tokenless(now)) > 1
}

// Tokenless returns the members that hold no lines, sorted by ID. The result must not be modified.
func (r *Ring) Tokenless() []Member { return r.snapshot.Load().tokenless }
