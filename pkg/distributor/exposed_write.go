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

// Ledger is told where the replicas of a write are, if they are too few or in too few zones. completeness.Ledger
// implements it, and documents the methods.
type Ledger interface {
	Expected() (members, zones int)
	Expose(p completeness.Placement, stored time.Time)
	Transferred(to ...*ring.Member)
	Pin(p completeness.Placement)
	Unpin(ctx context.Context, p completeness.Placement)
	Record(ctx context.Context, p completeness.Placement) error
}

// hintedStreams are the streams of a push that share a hint.
type hintedStreams struct {
	record  hintRecord
	streams []*writeapi.Stream
}

// exposedPlacement is a placement of streams of a push.
type exposedPlacement struct {
	completeness.Placement
	// hinted is set if the streams get hints.
	hinted bool
}

// reportPlacements writes hints for the streams of a push that lack replicas, and tells the ledger of them. When it
// returns nil, the push may be acknowledged.
func (w *replicatedWrite) reportPlacements() error {
	r := w.r
	var placements []exposedPlacement
	var hints []hintedStreams
	for i := range w.state {
		p, exposed := completeness.PlacementOf(w.state[i].holders, r.factor, r.zoneAware)
		if !exposed {
			continue
		}
		k := slices.IndexFunc(placements, func(other exposedPlacement) bool {
			return slices.Equal(other.Zones, p.Zones) && slices.Equal(other.Members, p.Members)
		})
		if k < 0 {
			k, placements = len(placements), append(placements, exposedPlacement{Placement: p, hinted: r.wantsHint(p)})
		}
		if placements[k].hinted {
			hints = w.addHinted(hints, i, p.Zones)
		}
	}
	for i := range hints {
		if h := &hints[i]; !r.hints.add(&h.record, rpc.EncodePush(h.streams), len(h.streams)) {
			r.ledger.Expose(h.record.placement(), h.record.at)
		}
	}
	for _, p := range placements {
		if !p.hinted {
			r.ledger.Expose(p.Placement, time.Now())
		}
	}
	for _, p := range placements {
		if err := r.ledger.Record(w.ctx, p.Placement); err != nil {
			return err
		}
	}
	return nil
}

// addHinted adds a stream of the push to the hint of its holders.
func (w *replicatedWrite) addHinted(hints []hintedStreams, stream int, zones []string) []hintedStreams {
	holders, limited := completeness.IDs(w.state[stream].holders), w.refused(stream)
	k := slices.IndexFunc(hints, func(h hintedStreams) bool {
		return h.record.limited == limited && slices.Equal(h.record.holders, holders)
	})
	if k < 0 {
		record := hintRecord{at: time.Now(), limited: limited, tenant: w.tenant, holders: holders, zones: zones}
		k, hints = len(hints), append(hints, hintedStreams{record: record})
	}
	hints[k].streams = append(hints[k].streams, &w.streams[stream])
	return hints
}

// wantsHint reports whether streams with a placement are to get hints. A cluster that has fewer members or zones than
// replicas has nobody to keep hints for.
func (r *replicatedIngester) wantsHint(p completeness.Placement) bool {
	if r.hints == nil {
		return false
	}
	members, zones := r.ledger.Expected()
	if len(p.Zones) > 0 {
		return len(p.Zones) < zones
	}
	return len(p.Members) < members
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
