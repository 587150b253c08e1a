package fanout

import (
	"cmp"
	"context"
	"math"
	"slices"

	"logstore/pkg/cluster/remotequery"
	"logstore/pkg/format/digest"
	"logstore/pkg/logql"
)

// A query reads the chunks of this member as a single process does. Of each other copy of a stream it reads only what
// the copies before it lack:
//
//  1. A peer leaves out the streams whose digests equal those of this member (package remotequery).
//  2. Of the other streams it sends the slices (package digest). The slices that an earlier copy has are dropped.
//  3. If this member holds most of the stream, it fetches the remaining slices, with one call for each peer, and
//     subtracts its own entries. The difference is cached, and takes the place of the peer's chunk (differences.go).
//  4. Otherwise the query reads the peer's blocks that overlap these slices, when it needs them (peer_chunk.go).
//
// Each step drops only entries that the query reads elsewhere, and the engine drops the duplicates that are left.

const (
	// maxDiffering bounds the bytes of the slices that are read to find the difference of one chunk.
	maxDiffering = 1 << 20
	// maxPending is the size of the slices at which a comparison fetches them before it goes on.
	maxPending = 4 << 20
)

// ownCopy is what this member holds of a group of chunks (logql.Digest).
type ownCopy struct {
	group  uint64
	chunks []logql.ReplicaChunk
	slices digest.Copy
}

// ownCopyOf returns this member's copy among the chunks of a stream, as far as it overlaps [first, last].
func ownCopyOf(chunks []logql.LazyChunk, group uint64, first, last int64) *ownCopy {
	own := &ownCopy{group: group}
	for _, c := range chunks {
		if replica := c.Replica(); replica != nil && replica.Digest().Group == group {
			own.chunks = append(own.chunks, replica)
			own.slices = append(own.slices, certainSlices(replica, first, last))
		}
	}
	return own
}

// certainSlices returns slices whose entries a query of the chunk is sure to see. It may ignore the entries that have
// arrived beyond the bounds of Select.
func certainSlices(c logql.ReplicaChunk, first, last int64) digest.Slices {
	return c.Slices(first, last).Inside(c.Bounds())
}

// sum returns the sum of the slices that overlap the closed range [first, last].
func (o *ownCopy) sum(first, last int64) (total uint64) {
	for _, all := range o.slices {
		sum, _ := all.Overlapping(first, last).Total()
		total += sum
	}
	return total
}

// comparison reduces the chunks of peers in one Select.
type comparison struct {
	differences *differences
	tenant      string
	// pending has the groups with differences that are not cached, and pendingBytes the size of their slices.
	pending      []*differingGroup
	pendingBytes int
	// room is the memory for further differences. More would not fit into the cache.
	room int64
}

// reduce removes from the streams of all members what several of them hold.
func (c *comparison) reduce(ctx context.Context, streams []logql.Stream) ([]logql.Stream, error) {
	for i := range streams {
		c.compareStream(streams[i].Chunks)
		if c.pendingBytes >= maxPending || i == len(streams)-1 {
			if err := c.resolvePending(ctx); err != nil {
				return nil, err
			}
		}
	}
	for i := range streams {
		s := &streams[i]
		left := s.Chunks[:0]
		for _, lazy := range s.Chunks {
			if p, ok := lazy.(*peerChunk); ok {
				lazy = p.reduced()
			}
			if lazy != nil {
				left = append(left, lazy)
			}
		}
		s.Chunks = left
	}
	return slices.DeleteFunc(streams, func(s logql.Stream) bool { return len(s.Chunks) == 0 }), nil
}

func (c *comparison) compareStream(chunks []logql.LazyChunk) {
	var peers []*peerChunk
	for _, lazy := range chunks {
		if p, ok := lazy.(*peerChunk); ok && (p.group() != 0 || p.Key() == "") { // Chunks with keys are joined by these.
			peers = append(peers, p)
		}
	}
	// Each query has the peers in the same order, so that it finds the differences of the previous one.
	slices.SortStableFunc(peers, func(a, b *peerChunk) int { return cmp.Compare(a.group(), b.group()) })
	for len(peers) > 0 {
		n := countEqual(peers, (*peerChunk).group)
		for _, p := range peers[:n] {
			p.replicas = peers[:n]
		}
		if peers[0].group() != 0 { // Group 0 has the chunks whose slices are unknown. They are read whole.
			c.compareGroup(chunks, peers[:n])
		}
		peers = peers[n:]
	}
}

// countEqual returns how many chunks, from the first one on, have the same key.
func countEqual[K comparable](chunks []*peerChunk, key func(*peerChunk) K) int {
	n := 1
	for n < len(chunks) && key(chunks[n]) == key(chunks[0]) {
		n++
	}
	return n
}

// compareGroup finds the wanted slices of the peers' chunks of one group. all has the chunks of their stream.
func (c *comparison) compareGroup(all []logql.LazyChunk, peers []*peerChunk) {
	first, last := int64(math.MaxInt64), int64(math.MinInt64)
	copies := make(digest.Copy, len(peers))
	for i, p := range peers {
		copies[i] = p.remote.Slices(math.MinInt64, math.MaxInt64)
		if s := copies[i]; len(s) > 0 {
			first, last = min(first, s[0].First), max(last, s[len(s)-1].Last)
		}
	}
	g := &differingGroup{own: ownCopyOf(all, peers[0].group(), first, last)}

	earlier := append(make([]digest.Copy, 0, 4), g.own.slices)
	for rest := peers; len(rest) > 0; {
		n := countEqual(rest, (*peerChunk).memberID)
		wanted := copies[:n]
		for _, other := range earlier {
			wanted = wanted.Without(other)
		}
		for i, p := range rest[:n] {
			equalSlices.Taken(len(copies[i]) - len(wanted[i]))
			p.wanted = wanted[i]
			if _, bytes := p.wanted.Total(); bytes <= maxDiffering && c.room > 0 && remotequery.OffersSlices(p.remote) {
				c.lookUp(g, p)
			}
			copies[i] = certainSlices(p.remote, first, last)
		}
		earlier = append(earlier, copies[:n])
		rest, copies = rest[n:], copies[n:]
	}
	if g.missingBytes > 0 {
		c.pending = append(c.pending, g)
		c.pendingBytes += g.missingBytes
	}
}
