package fanout

import (
	"context"
	"math"
	"sync"

	"logstore/internal/mapped"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/digest"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
	"logstore/pkg/ring"
)

// allTime has one slice, which overlaps every block.
var allTime = digest.Slices{{First: math.MinInt64, Last: math.MaxInt64}}

// peerChunk is a chunk in the memory of a peer. Its reads fail over to the other copies (failover.go).
type peerChunk struct {
	remote    logql.ReplicaChunk
	member    *ring.Member
	read      *read
	described streamDescriptions

	// wanted has the slices that the query reads from no other copy.
	wanted digest.Slices
	// differing has the differences of these slices, if this member holds most of the stream.
	differing []differingSlice
	// replicas are the chunks of the same group on all peers, and sameKey the chunks that this one hides by its key.
	replicas []*peerChunk
	sameKey  []*peerChunk
	// stored is the chunk in the bucket, if it is there.
	stored logql.LazyChunk

	mu    sync.Mutex
	index logql.ReplicaIndex
}

func (p *peerChunk) group() uint64 { return p.remote.Digest().Group }

func (p *peerChunk) memberID() string { return p.member.ID }

// reduced returns what a query reads of the chunk after its comparison. That may be nil.
func (p *peerChunk) reduced() logql.LazyChunk {
	if len(p.differing) < len(p.wanted) {
		return p
	}
	all := noDifference
	for i := range p.differing {
		found := p.differing[i].difference
		if found == nil {
			return p
		}
		all = all.followedBy(found)
	}
	return all.inPlaceOf(p.remote)
}

// AddOther implements logql.LazyChunk. The other chunk is on another peer or in the bucket.
func (p *peerChunk) AddOther(other logql.LazyChunk) {
	if replica, ok := other.(*peerChunk); ok {
		p.sameKey = append(p.sameKey, replica)
	} else {
		p.stored = other
	}
}

// Key implements logql.LazyChunk.
func (p *peerChunk) Key() string { return p.remote.Key() }

// Bounds implements logql.LazyChunk.
func (p *peerChunk) Bounds() (first, last int64) { return p.remote.Bounds() }

// Sizes implements logql.LazyChunk.
func (p *peerChunk) Sizes(kind logql.SizeKind) logql.Sizes {
	if kind != logql.MemorySize {
		return logql.Sizes{}
	}
	return logql.Sizes{Bytes: int64(p.remote.Digest().Bytes), Accuracy: logql.Estimated}
}

// Mask implements logql.LazyChunk. Masks are put on the result of Members.Select.
func (*peerChunk) Mask() logql.Mask { return nil }

// Replica implements logql.LazyChunk. The query reads only a part of the replica.
func (*peerChunk) Replica() logql.ReplicaChunk { return nil }

// Identity implements logql.LazyChunk.
func (*peerChunk) Identity() logql.Identity { return logql.Identity{} }

// LacksIDs implements logql.LazyChunk. A peer sends no skip indexes.
func (*peerChunk) LacksIDs(context.Context, skipindex.IDSearch, skipindex.Parts) (blocks int, ok bool) {
	return 0, false
}

// CanSkip implements logql.LazyChunk.
func (*peerChunk) CanSkip([]skipindex.Predicate, int64, int64) (blocks int, ok bool) { return 0, false }

// AsBlock implements logql.LazyChunk.
func (*peerChunk) AsBlock(*mapped.Pins) *skipindex.AsBlock { return nil }

// CachedBlockIndex implements logql.LazyChunk.
func (*peerChunk) CachedBlockIndex(*mapped.Pins, skipindex.Parts) logql.BlockIndex { return nil }

// Open implements logql.LazyChunk.
func (p *peerChunk) Open(ctx context.Context) (*chunk.Chunk, error) {
	c, err := p.fetch(ctx, p.wanted)
	if err != nil {
		return p.openElsewhere(ctx, err)
	}
	return c, nil
}

// fetch returns the blocks that overlap some slices. It does not fail over.
func (p *peerChunk) fetch(ctx context.Context, wanted digest.Slices) (*chunk.Chunk, error) {
	index, err := p.remoteIndex(ctx)
	if err != nil {
		return nil, err
	}
	numbers := logql.OverlappingBlocks(index, wanted)
	if len(numbers) == 0 {
		return &chunk.Chunk{Sequence: chunk.LastSequence}, nil
	}
	c, err := index.Read(ctx, numbers, logql.ReadOptions{Sequence: true})
	if err == nil {
		p.describeLater(index, numbers, c)
	}
	return c, err
}

// remoteIndex gets the index of all blocks once, because that may fetch the whole chunk.
func (p *peerChunk) remoteIndex(ctx context.Context) (_ logql.ReplicaIndex, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.index == nil {
		p.index, err = p.remote.ReplicaIndex(ctx)
	}
	return p.index, err
}

// describeLater has the sealed blocks that were read described for the next query.
func (p *peerChunk) describeLater(index logql.ReplicaIndex, numbers []int, read *chunk.Chunk) {
	for k, number := range numbers {
		if !read.Blocks[k].Compressed() {
			continue
		}
		if _, known := p.described.of(index.ID(number)); !known {
			p.described.later(index.ID(number), &read.Blocks[k])
		}
	}
}

// BlockIndex implements logql.LazyChunk. There is none if the peer fails, so that Open fails over.
func (p *peerChunk) BlockIndex(ctx context.Context, _ *mapped.Pins, _ skipindex.Parts) (logql.BlockIndex, error) {
	index, err := p.remoteIndex(ctx)
	if err != nil {
		return nil, ctx.Err()
	}
	x := &peerIndex{chunk: p, all: index, numbers: logql.OverlappingBlocks(index, p.wanted)}
	for _, number := range x.numbers {
		b := index.Blocks()[number]
		if id := index.ID(number); id.Sealed {
			if description, ok := p.described.of(id); ok {
				b = description
				cachedDescriptions.Taken(1)
			}
		}
		x.blocks = append(x.blocks, b)
	}
	return x, nil
}

// peerIndex has the wanted blocks of a peer's chunk, which have some numbers among all.
type peerIndex struct {
	chunk   *peerChunk
	all     logql.ReplicaIndex
	numbers []int
	blocks  []skipindex.Block
}

// Blocks implements logql.BlockIndex.
func (x *peerIndex) Blocks() []skipindex.Block { return x.blocks }

// Size implements logql.BlockIndex.
func (x *peerIndex) Size(block int) int { return x.all.Size(x.numbers[block]) }

// Sum implements logql.BlockIndex.
func (x *peerIndex) Sum(block int) (sum uint32, length int, ok bool) {
	return x.all.Sum(x.numbers[block])
}

// Texts implements logql.BlockIndex. The wanted blocks get their part of the texts of all.
func (x *peerIndex) Texts() int { return x.all.Texts() * len(x.blocks) / max(1, len(x.all.Blocks())) }

// Read implements logql.BlockIndex.
func (x *peerIndex) Read(ctx context.Context, blocks []int, opts logql.ReadOptions) (*chunk.Chunk, error) {
	numbers := make([]int, len(blocks))
	for k, block := range blocks {
		numbers[k] = x.numbers[block]
	}
	c, err := x.all.Read(ctx, numbers, opts)
	if err != nil {
		return x.readElsewhere(ctx, blocks, err)
	}
	x.chunk.describeLater(x.all, numbers, c)
	return c, nil
}

// Resident implements logql.BlockIndex.
func (*peerIndex) Resident(int) bool { return false }

// Release implements logql.BlockIndex.
func (*peerIndex) Release(int, *chunk.Block) {}

// CachedBlock implements logql.BlockIndex.
func (*peerIndex) CachedBlock(*mapped.Pins) *chunk.Block { return nil }
