package ingester

import (
	"context"
	"slices"
	"time"
)

// A member that has started, or that stands in for a replica, has only a part of a chunk that another replica holds. If
// it stored its part first, the other replica would need a second chunk for the rest. So it offers such a chunk to the
// replicas before the flush. A replica whose chunk spans more promises a cover (covers.go), and stores its chunk first.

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
}

const (
	// offerBatch bounds the chunks of one offer.
	offerBatch = 8 << 10
	// promiseTime is how long a closed chunk waits for a promised cover.
	promiseTime = 5 * time.Second
)

func (p *memChunk) offeredLocked() OfferedChunk {
	return OfferedChunk{Span: p.uncoveredLocked(), Size: p.size}
}

// exceeds reports whether c is likely to have all entries of the other chunk, and more. This is a strict order, so no
// two members wait for each other.
func (c OfferedChunk) exceeds(other OfferedChunk) bool {
	if c.First == other.First && c.Last == other.Last {
		return c.Size > other.Size
	}
	return c.First <= other.First && c.Last >= other.Last
}

// AnswerOffer handles the offer of a peer. It returns the indexes of the chunks for which it promises a cover.
func (i *Ingester) AnswerOffer(offer Offer) (promised []int) {
	if i.replicas == nil {
		return nil // This member announces no chunk.
	}
	spanOf := func(k int) *Span { return &offer.Chunks[k].Span }
	i.eachNamedStream(len(offer.Chunks), spanOf, func(s *stream, indexes []int) {
		for _, k := range indexes {
			var cover *memChunk
			s.chunksLocked(func(p *memChunk) {
				if p.state != chunkIndexed && p.offeredLocked().exceeds(offer.Chunks[k]) {
					cover = p
				}
			})
			if cover == nil {
				continue
			}
			cover.promised, promised = true, append(promised, k)
			if offer.Now && cover.state == chunkOpen {
				i.closeChunkLocked(cover, reasonPeer)
			} else if offer.Now && !cover.awaitsCover {
				i.flushes.hurry(cover)
			}
		}
	})
	return promised
}

// isStandIn reports whether this member holds a stream of which it is no replica.
func (i *Ingester) isStandIn(s *stream) bool {
	return i.replicas != nil && !i.replicas.Owns(s.tenant.name, s.hash)
}

// shouldOffer reports whether a chunk is offered before its flush. A flush that frees memory or disk, or that precedes
// a shutdown, waits for nobody.
func (i *Ingester) shouldOffer(p *memChunk) bool {
	if i.replicas == nil || p.offered {
		return false
	}
	p.offered = true
	p.stream.mu.Lock()
	defer p.stream.mu.Unlock()
	return i.State() == Running && p.reason != reasonMemory && p.reason != reasonWAL && !p.isCoveredLocked() &&
		(p.firstOfStream || i.isStandIn(p.stream))
}

// runOfferer offers closed chunks in batches, and returns them to the flushers, until the queue is closed.
func (i *Ingester) runOfferer(ctx context.Context) {
	for {
		n := 0
		batch := i.flushes.offers.take(func(*memChunk) bool { n++; return n <= offerBatch })
		if len(batch) == 0 {
			return
		}
		offer := offerOf(batch)
		offer.Now = true
		for k, promised := range i.replicas.Offer(ctx, offer) {
			p := batch[k]
			p.stream.mu.Lock()
			// The cover may have arrived before the promise.
			if p.awaitsCover = promised && p.offeredLocked() == offer.Chunks[k]; p.awaitsCover {
				i.flushes.later(p, promiseTime)
			} else {
				i.flushes.ready.put(p)
			}
			p.stream.mu.Unlock()
		}
	}
}

func offerOf(chunks []*memChunk) (offer Offer) {
	for _, p := range chunks {
		p.stream.mu.Lock()
		offer.Chunks = append(offer.Chunks, p.offeredLocked())
		p.stream.mu.Unlock()
	}
	return offer
}

// closeUnpromised closes the idle chunks of a stand-in for which no replica promises a cover. A stream that is idle on
// a stand-in goes on at its replicas, so the other chunks stay open until their covers arrive, or until they are old.
func (i *Ingester) closeUnpromised(ctx context.Context, idle []*memChunk) {
	for batch := range slices.Chunk(idle, offerBatch) {
		offer := offerOf(batch)
		for k, promised := range i.replicas.Offer(ctx, offer) {
			p := batch[k]
			p.stream.mu.Lock()
			if !promised && p.state == chunkOpen && p.size == offer.Chunks[k].Size {
				i.closeChunkLocked(p, reasonIdle)
			}
			p.stream.mu.Unlock()
		}
	}
}
