package fanout

import (
	"context"
	"slices"

	"logstore/pkg/format/chunk"
	"logstore/pkg/logql"
)

// Peers of 0.9.0 and before send no slices. So that an upgrade does not copy all their lines for each query, a block of
// theirs is left out if an earlier copy has a block with the same ID.

// linkUnsliced gives each chunk without slices the other copies of its stream. Chunks with keys are joined by these.
func linkUnsliced(chunks []logql.LazyChunk) {
	isUnsliced := func(lazy logql.LazyChunk) bool {
		p, ok := lazy.(*peerChunk)
		return ok && p.group() == 0 && p.Key() == ""
	}
	if !slices.ContainsFunc(chunks, isUnsliced) {
		return
	}
	var earlier []logql.ReplicaChunk
	var peers []*peerChunk
	for _, lazy := range chunks {
		if own := lazy.Replica(); own != nil && own.Key() == "" {
			earlier = append(earlier, own)
		} else if isUnsliced(lazy) {
			peers = append(peers, lazy.(*peerChunk))
		}
	}
	before := earlier
	for i, p := range peers {
		if i > 0 && p.member != peers[i-1].member {
			before = earlier
		}
		p.earlier, p.replicas = before, peers
		earlier = append(earlier, p.remote)
	}
}

// withoutEarlierBlocks removes the blocks that earlier copies have from some numbers of an index.
func (p *peerChunk) withoutEarlierBlocks(ctx context.Context, index logql.ReplicaIndex, numbers []int) []int {
	first, last := p.Bounds()
	known := map[chunk.BlockID]bool{}
	for _, c := range p.earlier {
		from, through := c.Bounds()
		if from > last || through < first {
			continue
		}
		other, err := c.ReplicaIndex(ctx)
		if err != nil {
			continue // The query meets the error when it reads that chunk.
		}
		for i := range other.Blocks() {
			id := other.ID(i)
			if isCertain := id.MinTime >= from && id.MaxTime <= through; isCertain && id.CoversMetadata() {
				known[id] = true
			}
		}
	}
	return slices.DeleteFunc(numbers, func(number int) bool { return known[index.ID(number)] })
}
