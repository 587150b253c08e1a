package distributor

import (
	"context"
	"slices"
	"time"

	"logstore/pkg/cluster/completeness"
	"logstore/pkg/cluster/rpc"
	"logstore/pkg/push/writeapi"
	"logstore/pkg/ring"
)

// Ledger is told where the replicas of a write are, if they are too few or all in one zone. completeness.Ledger
// implements it, and documents the methods.
type Ledger interface {
	Expected() int
	Expose(p completeness.Placement, stored time.Time)
	Pin(p completeness.Placement)
	Unpin(ctx context.Context, p completeness.Placement)
	Announce(ctx context.Context, p completeness.Placement)
}

// exposedStreams are the streams of a push that have the same placement.
type exposedStreams struct {
	placement completeness.Placement
	// limited is set if entries of the streams were refused.
	limited bool
	streams []*writeapi.Stream
}

// reportPlacements writes hints for the streams of a push that lack replicas, and tells the ledger of them. When it
// returns, the push may be acknowledged.
func (w *replicatedWrite) reportPlacements() {
	r := w.r
	var groups []exposedStreams
	for i := range w.state {
		placement, exposed := completeness.PlacementOf(w.state[i].holders, r.clusterFactor)
		if !exposed {
			continue
		}
		limited := w.refused(i)
		k := slices.IndexFunc(groups, func(g exposedStreams) bool {
			same := g.placement.Zone == placement.Zone && slices.Equal(g.placement.Members, placement.Members)
			return same && g.limited == limited
		})
		if k < 0 {
			k, groups = len(groups), append(groups, exposedStreams{placement: placement, limited: limited})
		}
		groups[k].streams = append(groups[k].streams, &w.streams[i])
	}
	for _, g := range groups {
		rec := &hintRecord{at: time.Now(), limited: g.limited, tenant: w.tenant, holders: g.placement.Members}
		// A cluster that has fewer members than replicas has nobody to keep hints for.
		wanted := r.hints != nil && g.placement.Zone == "" && len(rec.holders) < r.ledger.Expected()
		if !wanted || !r.hints.add(rec, rpc.EncodePush(g.streams), len(g.streams)) {
			r.ledger.Expose(g.placement, rec.at)
		}
	}
	for _, g := range groups {
		r.ledger.Announce(w.ctx, g.placement)
	}
}

// preferOtherZone moves the first candidate whose zone has none of the holders to the front, if the ring is zone-aware.
func (r *replicatedIngester) preferOtherZone(candidates []ring.Member, holders []*ring.Member) {
	if !r.zoneAware {
		return
	}
	i := slices.IndexFunc(candidates, func(c ring.Member) bool {
		return !slices.ContainsFunc(holders, func(m *ring.Member) bool { return m.Zone == c.Zone })
	})
	if i > 0 {
		first := candidates[i]
		copy(candidates[1:i+1], candidates[:i])
		candidates[0] = first
	}
}

// nextCandidate returns the member that a stream is sent to next. A member that stands in for another one should be in
// a zone that has no replica, and is not about to get one. round has the batches that are not sent yet.
func (w *replicatedWrite) nextCandidate(stream int, round []*batch) *ring.Member {
	s := &w.state[stream]
	if s.ringWalked && w.r.zoneAware {
		taken := slices.Clone(s.holders)
		for _, b := range slices.Concat(round, w.waiting) {
			if !b.hedged && b.has(stream) {
				taken = append(taken, b.member)
			}
		}
		rest := s.candidates[s.next:]
		// Slow members stay last.
		if slow := slices.IndexFunc(rest, func(m ring.Member) bool { return w.health(&m) != rpc.Healthy }); slow >= 0 {
			rest = rest[:slow]
		}
		w.r.preferOtherZone(rest, taken)
	}
	s.next++
	return &s.candidates[s.next-1]
}

// has reports whether a batch has a stream. The streams of a batch ascend.
func (b *batch) has(stream int) bool {
	_, found := slices.BinarySearch(b.streams, stream)
	return found
}
