package ring

import (
	"cmp"
	"context"
	"math/rand/v2"
	"slices"
	"time"
)

// When a member has left for good, its neighbours on the ring get its ranges, unevenly if there are few members. So as
// long as the members' parts of the ring differ, the member with the smallest part moves a few of its tokens, from its
// smallest ranges into the largest ones of the members with the largest parts. Streams move with these ranges, and each
// begins a new chunk at its new member. So only one member rebalances at a time, once a minute, and none does while
// others join, leave, or are unhealthy.

const (
	// rebalancePeriod is the time between two moves in the whole ring, steadyTime how long the ring must be unchanged
	// before.
	rebalancePeriod = time.Minute
	steadyTime      = time.Minute
	// maxMoves is how many tokens are moved at once.
	maxMoves = 8
	// leastPart and mostPart are how far a member's part of the ring may be from an equal one.
	leastPart = 0.97
	mostPart  = 1.04
)

// rebalance moves tokens of this member when its part of the ring is too small, until ctx ends.
func (r *Ring) rebalance(ctx context.Context) {
	ticker := time.NewTicker(rebalancePeriod)
	defer ticker.Stop()
	last, since := []string(nil), time.Now()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		now := r.stableMembers()
		if !slices.Equal(now, last) {
			last, since = now, time.Now()
		}
		if now == nil || time.Since(since) < steadyTime || !r.lacks() {
			continue
		}
		r.mu.Lock()
		tokens := rebalanceStep(r.othersLocked(), r.self.Body.Tokens, r.tokenRand)
		r.mu.Unlock()
		r.log.Info("rebalancing ring tokens", "id", r.cfg.ID, "tokens", maxMoves)
		r.activeWith(tokens)
		r.metrics.moves.Inc()
	}
}

// stableMembers returns the IDs of the members if the ring is stable: all accept pushes, and there is no tombstone.
// Otherwise it returns nil.
func (r *Ring) stableMembers() []string {
	v := r.snapshot.Load()
	if len(v.all) != len(v.members) {
		return nil
	}
	ids := make([]string, 0, len(v.members))
	for i := range v.members {
		if m := &v.members[i]; m.State != Active || !m.Healthy {
			return nil
		}
		ids = append(ids, v.members[i].ID)
	}
	return ids
}

// lacks reports whether the members' parts of the ring differ by too much and this member has the smallest.
func (r *Ring) lacks() bool {
	v := r.snapshot.Load()
	least, ok := isUnbalanced(v.shares)
	return ok && v.members[least].ID == r.cfg.ID
}

// isUnbalanced returns the first member with the least share, and whether the shares differ by too much.
func isUnbalanced(shares []float64) (least int, ok bool) {
	if len(shares) < 2 {
		return 0, false
	}
	for i := range shares {
		if shares[i] < shares[least] {
			least = i
		}
	}
	equal := 1 / float64(len(shares))
	return least, shares[least] < leastPart*equal || slices.Max(shares) > mostPart*equal
}

// rebalanceStep returns the tokens of the member with the smallest part after moving some of them.
func rebalanceStep(others [][]uint32, own []uint32, rnd *rand.Rand) []uint32 {
	size := map[uint32]uint64{}
	points := pointsOf(others, own)
	last := points[len(points)-1].token
	for _, p := range points {
		size[p.token] = uint64(p.token - last)
		last = p.token
	}
	keep := slices.Clone(own)
	slices.SortFunc(keep, func(a, b uint32) int { return cmp.Or(cmp.Compare(size[b], size[a]), cmp.Compare(a, b)) })
	keep = keep[:max(len(keep)-maxMoves, len(keep)/2)]
	tokens := append(keep, generateTokens(others, keep, len(own)-len(keep), rnd)...)
	slices.Sort(tokens)
	return slices.Compact(tokens)
}
