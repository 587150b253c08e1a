package ring

import (
	"context"
	"strconv"
	"strings"
	"time"

	"logstore/internal/backoff"
)

// Anybody can gossip, so a cluster with a secret admits only the processes that prove it. A process appends the proof
// to the version of its program. The proof is bound to the process, so a copy can only list that process again. Package
// rpc checks who really listens at the address.
//
// A process without a valid proof is in neither the state nor a snapshot, and its entry is not passed on.
//
// An unproved entry of the members file may be a member that is down and has unflushed lines. So it stays in the state,
// but is unhealthy, unless it turns out to be running.

const (
	proofSeparator = " proof="
	// unprovedLifetime is how long an unproved process is remembered if its node is not alive.
	unprovedLifetime = time.Minute
	maxUnproved      = 1024
)

// process identifies one run of a member.
type process struct {
	id          string
	addr        string
	incarnation uint64
}

func (e memberEntry) process() process { return process{e.ID, e.Body.Addr, e.Body.Incarnation} }

func (p process) claim() []string {
	return []string{"ring", p.id, p.addr, strconv.FormatUint(p.incarnation, 10)}
}

// removalClaim is proved by the member that removes a process. It differs from claim, so a copy of that proof cannot
// list the process.
func (p process) removalClaim() []string { return append(p.claim(), "left") }

// unprovedProcess is what a member remembers of a process that has not proved the secret.
type unprovedProcess struct {
	since  time.Time
	logged bool
}

// withoutProof returns the version in the build text of a member.
func withoutProof(build string) string {
	version, _, _ := strings.Cut(build, proofSeparator)
	return version
}

// isProved reports whether a build text proves the secret for a process, or the cluster has no secret.
func (r *Ring) isProved(p process, build string) bool {
	_, proof, _ := strings.Cut(build, proofSeparator)
	return r.cfg.Keys.Secret == "" || r.cfg.Keys.Verify(proof, p.claim()...)
}

// withRemovalProof returns the build text for the tombstone of another process, whose own proof may be of a former
// secret. That proof stays only if this member can verify it: a stranger's tombstone must not count by it.
func (r *Ring) withRemovalProof(p process, build string) string {
	if r.cfg.Keys.Secret == "" {
		return withoutProof(build)
	}
	proof := r.cfg.Keys.Prove(p.removalClaim()...)
	if r.isProved(p, build) {
		return build + "," + proof
	}
	return withoutProof(build) + proofSeparator + proof
}

// admitsLocked reports whether a process belongs to the ring, or a member has removed it. If not, it is remembered as
// unproved.
func (r *Ring) admitsLocked(p process, build string, hasLeft bool) bool {
	_, proof, _ := strings.Cut(build, proofSeparator)
	if r.isProved(p, build) || hasLeft && r.cfg.Keys.Verify(proof, p.removalClaim()...) {
		return true
	}
	if r.unproved[p] == nil && len(r.unproved) < maxUnproved {
		r.unproved[p] = &unprovedProcess{since: time.Now()}
	}
	return false
}

// warnOfUnproved logs each unproved process that is running once, until ctx ends.
func (r *Ring) warnOfUnproved(ctx context.Context) {
	for backoff.Sleep(ctx, tick) == nil {
		for _, p := range r.reviewUnproved() {
			r.log.Warn("peer has not proved the cluster secret, keeping it out of the ring; if it is a member, give "+
				"it the same logstore.auth.cluster_secret", "member", p.id, "addr", p.addr)
		}
	}
}

// reviewUnproved returns the unproved processes that have turned out to be running, and forgets those that are gone.
// It removes the running ones from this member's state, and leaves no tombstones for others.
func (r *Ring) reviewUnproved() (running []process) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for p, u := range r.unproved {
		isListed, isAlive := r.state[p.id].process() == p, r.gossip.isAlive(p.incarnation)
		switch {
		case isAlive && !u.logged:
			u.logged, running = true, append(running, p)
			if isListed {
				delete(r.state, p.id)
				delete(r.watch, p.id)
				r.touch()
			}
		case !isAlive && !isListed && time.Since(u.since) > unprovedLifetime:
			delete(r.unproved, p)
		}
	}
	return running
}
