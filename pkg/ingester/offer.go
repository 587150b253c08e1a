package ingester

import (
	"cmp"
	"context"
	"slices"
	"time"
)

// A member that has started, or that stands in for a replica, has only a part of a chunk that another replica holds. If
// it stored its part first, the other replica would need a second chunk for the rest. So it offers such a chunk to the
// replicas before the flush. A replica whose chunk spans more promises a cover (covers.go), and stores its chunk first.
//
// A forced flush offers its chunks, too. It often reaches all replicas at about the same time, and each ends its chunk
// at another entry. Without an order among them, none would have a cover yet, and each would store all of its lines.

// Offer asks a replica for which chunks it will store a cover.
type Offer struct {
	Chunks []OfferedChunk `json:"chunks"`
	// Now makes the replica flush these covers at once.
	Now bool `json:"now,omitempty"`
}

// OfferedChunk is a chunk in memory, without the beginning that has covers already. Size is the size of all entries.
type OfferedChunk struct {
	Span
	Size int `json:"size"`
	// Rank decides between equal chunks: the lower one is stored. It is 0 on the first replica, which has built the
	// skip indexes.
	Rank uint32 `json:"rank,omitempty"`
	// Forced is set if a flush was asked for, which the other replicas are likely to get, too.
	Forced bool `json:"forced,omitempty"`
}

const (
	// offerBatch bounds the chunks of one offer.
	offerBatch = 8 << 10
	// promiseTime is how long a closed chunk waits for a promised cover. Then it is offered again, since the peer may
	// have many chunks to store, up to maxOffers times in all.
	promiseTime = 5 * time.Second
	maxOffers   = 6
)

func (f *flusher) offeredLocked(p *memChunk) OfferedChunk {
	c := OfferedChunk{Span: p.uncoveredLocked(), Size: p.size, Forced: p.reason == reasonForced}
	if f.peers.isSecondaryReplica(p.stream) {
		c.Rank = f.secondaryRank
	}
	return c
}

// precedes reports whether c is stored before the other chunk: it ends later, or else begins earlier, or else is
// larger. This is a strict order, so no members wait for each other in a circle.
func (c OfferedChunk) precedes(other OfferedChunk) bool {
	return cmp.Or(
		cmp.Compare(other.Last, c.Last),
		cmp.Compare(c.First, other.First),
		cmp.Compare(other.Size, c.Size),
		cmp.Compare(c.Rank, other.Rank),
	) < 0
}

// coverForLocked returns the chunk of a stream that is to be stored before an offered one, or nil. That chunk must span
// all of the offered chunk. In a forced flush a closed chunk need only overlap it. An open chunk must never do so:
// replicas with different bounds would then close each other's next chunk in turn, for as long as pushes arrive.
func (f *flusher) coverForLocked(s *stream, offered OfferedChunk) *memChunk {
	var cover *memChunk
	hasEqual := false
	s.chunksLocked(func(p *memChunk) {
		own := f.offeredLocked(p)
		equal := own.Span == offered.Span
		if equal && !hasEqual {
			// The replicas have not diverged, so the neighbours of this chunk cover nothing: see addCoverLocked.
			cover, hasEqual = nil, true
		}
		latestFirst := offered.First
		if offered.Forced && p.state != chunkOpen {
			latestFirst = offered.Last
		}
		if equal == hasEqual && p.state != chunkIndexed && own.First <= latestFirst && own.precedes(offered) {
			cover = p
		}
	})
	return cover
}

// answerOffer handles the offer of a peer. It returns the indexes of the chunks for which it promises a cover.
func (f *flusher) answerOffer(offer Offer) (promised []int) {
	if !f.peers.exist() {
		return nil // This member announces no chunk.
	}
	spanOf := func(k int) *Span { return &offer.Chunks[k].Span }
	f.eachNamedStream(len(offer.Chunks), spanOf, func(s *stream, indexes []int) {
		for _, k := range indexes {
			cover := f.coverForLocked(s, offer.Chunks[k])
			if cover == nil {
				continue
			}
			cover.promised, promised = true, append(promised, k)
			switch {
			case !offer.Now || cover.awaitsCover:
			case cover.state != chunkOpen:
				f.flushes.hurry(cover)
			case offer.Chunks[k].Forced:
				// It is offered in turn, since a third replica may have more.
				f.sealer.closeChunkLocked(cover, reasonForced)
			default:
				f.sealer.closeChunkLocked(cover, reasonPeer)
			}
		}
	})
	return promised
}

// shouldOffer reports whether a chunk is offered before its flush. A flush that frees memory or disk, or that precedes
// a shutdown, waits for nobody.
func (f *flusher) shouldOffer(p *memChunk) bool {
	if !f.peers.exist() || f.lifecycle.state() != Running {
		return false
	}
	p.stream.mu.Lock()
	defer p.stream.mu.Unlock()
	p.offers++
	switch {
	case p.reason == reasonMemory || p.reason == reasonWAL || p.isCoveredLocked():
		return false
	case p.offers > 1:
		return p.awaitsCover && p.offers <= maxOffers
	}
	return p.reason == reasonForced || p.firstOfStream || f.peers.isStandIn(p.stream)
}

// runOfferer offers closed chunks in batches, and returns them to the flushers, until the queue is closed.
func (f *flusher) runOfferer(ctx context.Context) {
	for {
		n := 0
		batch := f.flushes.offers.take(func(*memChunk) bool { n++; return n <= offerBatch })
		if len(batch) == 0 {
			return
		}
		offer := f.offerOf(batch)
		offer.Now = true
		for k, promised := range f.peers.replicas.Offer(ctx, offer) {
			p := batch[k]
			p.stream.mu.Lock()
			// The cover may have arrived before the promise.
			if p.awaitsCover = promised && f.offeredLocked(p) == offer.Chunks[k]; p.awaitsCover {
				f.flushes.later(p, promiseTime)
			} else {
				f.flushes.ready.put(p)
			}
			p.stream.mu.Unlock()
		}
	}
}

func (f *flusher) offerOf(chunks []*memChunk) (offer Offer) {
	for _, p := range chunks {
		p.stream.mu.Lock()
		offer.Chunks = append(offer.Chunks, f.offeredLocked(p))
		p.stream.mu.Unlock()
	}
	return offer
}

// closeUnpromised closes the idle chunks of a stand-in for which no replica promises a cover. A stream that is idle on
// a stand-in goes on at its replicas, so the other chunks stay open until their covers arrive, or until they are old.
func (f *flusher) closeUnpromised(ctx context.Context, idle []*memChunk) {
	for batch := range slices.Chunk(idle, offerBatch) {
		offer := f.offerOf(batch)
		for k, promised := range f.peers.replicas.Offer(ctx, offer) {
			p := batch[k]
			p.stream.mu.Lock()
			if !promised && p.state == chunkOpen && p.size == offer.Chunks[k].Size {
				f.sealer.closeChunkLocked(p, reasonIdle)
			}
			p.stream.mu.Unlock()
		}
	}
}
