package skipstore

import (
	"iter"

	"logstore/internal/mapped"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/model"
)

// prefetchSize is the number of chunks that are prefetched together, so that they fit into the CPU caches.
const prefetchSize = 256

// prefetchedChunk is a chunk whose slot is being prefetched.
type prefetchedChunk struct {
	hash uint64
	home *slot
}

// prefetch loads the slots of chunks, and the first bytes of their filters that the predicates need, into the CPU
// caches. The loads do not depend on each other, so their cache misses overlap.
func (s *mmapCache) prefetch(predicates []skipindex.Predicate, refs iter.Seq[*model.ChunkRef]) {
	var list [prefetchSize]prefetchedChunk
	var segments [prefetchSize]*mapped.Segment
	var bytes [prefetchSize]*byte
	n := 0
	s.ring.RLock()
	for ref := range refs {
		if n == prefetchSize {
			break
		}
		h := s.hash(ref)
		if home := s.places.home(h); home != nil {
			list[n] = prefetchedChunk{h, home}
			n++
		}
	}
	_ = readSlots(list[:n])
	found, pinned := 0, 0
	var number uint32
	for i := range list[:n] {
		// Only slots that are at home, as most are.
		if p := list[i].home; len(predicates) > 0 && p.hash == list[i].hash {
			// Neighbours are mostly in one segment, and share its pin.
			if pinned == 0 || p.segment != number {
				number, segments[pinned] = p.segment, s.ring.Pin(p.segment)
				pinned++
			}
			if b := p.summary.Nearest(p.record(segments[pinned-1]), predicates); b != nil {
				bytes[found] = b
				found++
			}
		}
	}
	s.ring.RUnlock()
	_ = readBytes(bytes[:found])
	for _, seg := range segments[:pinned] {
		seg.Unpin()
	}
}

// readSlots is not inlined and returns a result, so that the compiler does not remove the loads, and the CPU executes
// nothing else between them.
//
//go:noinline
func readSlots(list []prefetchedChunk) (sum uint64) {
	for i := range list {
		sum ^= list[i].home.hash
	}
	return sum
}

//go:noinline
func readBytes(list []*byte) (sum byte) {
	for _, b := range list {
		sum ^= *b
	}
	return sum
}
