package fanout

import (
	"context"
	"math"
	"slices"

	"logstore/pkg/format/chunk"
	"logstore/pkg/format/digest"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/model"
)

// otherCopies returns the blocks that other copies have in [first, last], for a chunk whose peer has failed. Their
// slices may have been dropped because this chunk had them.
//
// The failure of each copy must be known, because the ledger assumes that one missing member costs no line. So a member
// that fails is reported to the ledger unless another copy is known to be equal, and a failure of the bucket is an
// error.
func (p *peerChunk) otherCopies(ctx context.Context, first, last int64, failure error) (*chunk.Chunk, error) {
	wanted := digest.Slices{{First: first, Last: last}}
	found := &chunk.Chunk{Sequence: chunk.LastSequence}
	for _, other := range slices.Concat(p.sameKey, p.replicas) {
		if from, through := other.Bounds(); other.member == p.member || from > last || through < first {
			continue
		}
		c, err := other.fetch(ctx, wanted)
		switch {
		case ctx.Err() != nil:
		case err != nil:
			p.read.goWithout(*other.member, err)
		case p.equals(other):
			return c, nil
		default:
			found.Blocks, found.Sequence = append(found.Blocks, c.Blocks...), min(found.Sequence, c.Sequence)
		}
	}
	if ctx.Err() != nil {
		return nil, failure
	}
	if p.stored != nil {
		return p.stored.Open(ctx)
	}
	p.read.goWithout(*p.member, failure)
	return found, nil
}

// equals reports whether another copy is known to have the same entries.
func (p *peerChunk) equals(other *peerChunk) bool {
	sameDigest := p.group() != 0 && p.remote.Digest() == other.remote.Digest()
	return sameDigest || slices.Contains(p.sameKey, other)
}

// openElsewhere is Open for a chunk whose peer has failed.
func (p *peerChunk) openElsewhere(ctx context.Context, failure error) (*chunk.Chunk, error) {
	first, last := p.Bounds()
	others, err := p.otherCopies(ctx, first, last, failure)
	if err != nil {
		return nil, err
	}
	if from, through, _ := others.Bounds(); from >= first && through <= last {
		return others, nil
	}
	b, err := replacementOf(&skipindex.Block{MinTime: first, MaxTime: last, Entries: 1}, others)
	return &chunk.Chunk{Blocks: []chunk.Block{b}, Sequence: others.Sequence}, err
}

// readElsewhere is Read for a chunk whose peer has failed. Blocks without another copy are empty.
func (x *peerIndex) readElsewhere(ctx context.Context, blocks []int, failure error) (*chunk.Chunk, error) {
	first, last := int64(math.MaxInt64), int64(math.MinInt64)
	for _, block := range blocks {
		first, last = min(first, x.blocks[block].MinTime), max(last, x.blocks[block].MaxTime)
	}
	others, err := x.chunk.otherCopies(ctx, first, last, failure)
	if err != nil {
		return nil, err
	}
	c := &chunk.Chunk{Blocks: make([]chunk.Block, len(blocks)), Sequence: others.Sequence}
	for k, block := range blocks {
		if c.Blocks[k], err = replacementOf(&x.blocks[block], others); err != nil {
			return nil, err
		}
	}
	return c, nil
}

// replacementOf makes a block of the entries that other copies have at the times of a lost block. It must have no
// other times, because the query has decided by them which blocks it merges.
func replacementOf(lost *skipindex.Block, others *chunk.Chunk) (chunk.Block, error) {
	opts := chunk.MergeOptions{
		BlockSize: chunk.MaxBlockBytes,
		Version:   chunk.Version4,
		Keep:      func(ts int64, _ []byte, _ []model.Pair) bool { return lost.Touches(ts, ts) },
	}
	overlapping := blocksOverlapping(others.Blocks, lost.MinTime, lost.MaxTime)
	builder, err := chunk.Merge(opts, &chunk.Chunk{Blocks: overlapping})
	switch {
	case err != nil:
		return chunk.Block{}, err
	case builder.Blocks() > 0:
		return chunk.Block{}, chunk.ErrTooLarge
	case builder.Entries() == 0:
		return chunk.Placeholder(1).Blocks[0], nil
	}
	return builder.Chunk().Blocks[0], nil
}
