package ring

import (
	"context"
	"maps"
	"strconv"
	"strings"
	"time"

	"logstore/internal/backoff"
)

// Anybody can gossip, so a cluster with a secret admits only the processes that prove it. A process appends the proof
// to the version of its program, which release 0.15.0 passes on unread. The proof is bound to the process, so a copy
// can only list that process again. Package rpc checks who really listens at the address.
//
// A process without a valid proof is a candidate: it is in neither the state nor a snapshot, and its entry is not
// passed on. Members of release 0.15.0 prove nothing, so a candidate is admitted if Deps.Vouches knows it as one.
//
// A candidate from the members file may be a member that is down and has unflushed lines. So it stays in the state, but
// is unhealthy, unless it turns out to be running and is not admitted.

const (
	proofSeparator = " proof="
	// admissionTimeout is how long the admission of an older member may take. A starting member waits that long.
	admissionTimeout = 5 * time.Second
	// candidateLifetime is how long a candidate is remembered if its node is not alive.
	candidateLifetime = time.Minute
	maxCandidates     = 1024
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

// candidate is a process that has not proved the secret.
type candidate struct {
	entry    memberEntry // empty for a member without tokens
	since    time.Time
	admitted bool
	logged   bool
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

// admitsLocked reports whether a process belongs to the ring, or a member has removed it. If not, it becomes a
// candidate, with its entry.
func (r *Ring) admitsLocked(p process, build string, e memberEntry) bool {
	_, proof, _ := strings.Cut(build, proofSeparator)
	if r.isProved(p, build) || e.Body.State == Left && r.cfg.Keys.Verify(proof, p.removalClaim()...) {
		return true
	}
	c := r.candidates[p]
	if c == nil {
		if len(r.candidates) >= maxCandidates {
			return false
		}
		c = &candidate{since: time.Now(), entry: e}
		r.candidates[p] = c
		select {
		case r.applied <- struct{}{}:
		default: // a review is pending already
		}
	}
	c.entry, _, _ = c.entry.merged(e)
	return c.admitted
}

// runAdmission reviews the candidates until ctx ends.
func (r *Ring) runAdmission(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-r.applied:
		case <-time.After(tick):
		}
		r.mu.Lock()
		maps.DeleteFunc(r.candidates, func(p process, c *candidate) bool {
			isListed := r.state[p.id].process() == p
			return !isListed && !r.gossip.isAlive(p.incarnation) && time.Since(c.since) > candidateLifetime
		})
		candidates := maps.Clone(r.candidates)
		r.mu.Unlock()
		for p, c := range candidates {
			if !c.admitted { // Only this goroutine writes admitted and logged.
				r.review(ctx, p, c)
			}
		}
	}
}

// review admits a candidate that is an older member, and logs any other once.
func (r *Ring) review(ctx context.Context, p process, c *candidate) {
	if r.vouches == nil || !r.vouches(ctx, Member{ID: p.id, Addr: p.addr, Incarnation: p.incarnation}, c.since) {
		if !c.logged && time.Since(c.since) > admissionTimeout && r.gossip.isAlive(p.incarnation) {
			c.logged = true
			r.log.Warn("peer has not proved the cluster secret, keeping it out of the ring; if it is a member, give "+
				"it the same logstore.auth.cluster_secret", "member", p.id, "addr", p.addr)
			r.unlist(p)
		}
		return
	}
	r.mu.Lock()
	// A record in the bucket has no address, so it must not move a known process to another one.
	known := r.state[p.id].process()
	c.admitted = known.incarnation != p.incarnation || known == p
	e := c.entry
	r.mu.Unlock()
	for _, news := range r.receive([]memberEntry{e}) {
		r.gossip.broadcast(news)
	}
	r.touch()
}

// unlist removes a process from this member's state, and leaves no tombstone for others.
func (r *Ring) unlist(p process) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.state[p.id].process() == p {
		delete(r.state, p.id)
		delete(r.watch, p.id)
		r.touch()
	}
}

// awaitCandidates gives running members of the last release the time to call this one. Otherwise it would choose its
// tokens, and answer queries, without them.
func (r *Ring) awaitCandidates(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, admissionTimeout)
	defer cancel()
	isWaiting := func(p process, c *candidate) bool { return !c.admitted && r.gossip.isAlive(p.incarnation) }
	for r.hasCandidate(isWaiting) {
		if backoff.Sleep(ctx, tick/10) != nil {
			return
		}
	}
}

// HasOlderAt reports whether a member at a gRPC address was admitted without a proof.
func (r *Ring) HasOlderAt(addr string) bool {
	return r.hasCandidate(func(p process, c *candidate) bool {
		return c.admitted && p.addr == addr && (r.state[p.id].process() == p || r.gossip.isAlive(p.incarnation))
	})
}

func (r *Ring) hasCandidate(matches func(process, *candidate) bool) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	for p, c := range r.candidates {
		if matches(p, c) {
			return true
		}
	}
	return false
}
