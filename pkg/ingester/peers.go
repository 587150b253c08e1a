package ingester

import "time"

// peers knows which other members hold a stream, and which part this member has among them. It has no state of its own.
type peers struct {
	// replicas is Deps.Replicas, and isSecondary is Deps.IsSecondary. Both may be nil.
	replicas    Replicas
	isSecondary func(tenant string, hash uint64) bool
	lifecycle   *lifecycle
}

// exist reports whether streams have more than one replica.
func (ps *peers) exist() bool { return ps.replicas != nil }

// isSecondaryReplica reports whether another member is the first replica of the stream, in the view of this member.
func (ps *peers) isSecondaryReplica(s *stream) bool {
	return ps.isSecondary != nil && ps.lifecycle.state() == Running && ps.isSecondary(s.tenant.name, s.hash)
}

// isStandIn reports whether this member holds a stream of which it is no replica.
func (ps *peers) isStandIn(s *stream) bool {
	return ps.exist() && !ps.replicas.Owns(s.tenant.name, s.hash)
}

// secondaryDelay is the time that other replicas wait before they store a chunk, so that they find the object of the
// first replica, and need not write it again.
const secondaryDelay = 5 * time.Second

// delaysFlush reports whether another replica should store the chunk first.
func (ps *peers) delaysFlush(p *memChunk) bool {
	switch p.reason {
	case reasonFull, reasonIdle, reasonAge, reasonSynced, reasonLate:
		return ps.isSecondaryReplica(p.stream) && !p.promised && !p.isCoveredLocked()
	}
	return false
}
