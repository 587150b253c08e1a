package fanout

import (
	"context"
	"slices"

	"logstore/internal/mapped"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/digest"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
)

// difference has the entries of another copy of a stream that this member lacks. It is immutable, and is its own
// logql.BlockIndex.
type difference struct {
	blocks []chunk.Block
	// described has the statistics and the columns of each block.
	described []skipindex.Block
	sequence  uint64
	memory    int64
}

// noDifference is the most common difference.
var noDifference = &difference{}

// leastColumnBytes is the room for the columns of a block with very few entries.
const leastColumnBytes = 256

// newDifference subtracts the known entries from those of a chunk.
func newDifference(c *chunk.Chunk, known []chunk.Block) (*difference, error) {
	blocks, err := digest.Subtract(c.Blocks, known)
	if err != nil {
		return nil, err
	}
	if len(blocks) == 0 {
		return noDifference, nil
	}
	d := &difference{blocks: blocks, described: make([]skipindex.Block, len(blocks)), sequence: c.Sequence}
	batch := chunk.GetBatch()
	defer chunk.PutBatch(batch)
	for i := range blocks {
		if err := batch.Decompress(&blocks[i]); err != nil {
			return nil, err
		}
		if err := batch.Decode(); err != nil {
			return nil, err
		}
		d.described[i] = logql.DescribeColumns(batch, leastColumnBytes+blocks[i].Size/8)
		// Buffers grow by doubling.
		d.memory += int64(2*(describedBlock+blocks[i].Bytes()) + d.described[i].Memory())
	}
	d.memory += 2 * int64(d.Texts())
	return d, nil
}

// followedBy returns the blocks of two differences of one chunk.
func (d *difference) followedBy(next *difference) *difference {
	switch {
	case d == noDifference:
		return next
	case next == noDifference:
		return d
	}
	return &difference{
		blocks:    slices.Concat(d.blocks, next.blocks),
		described: slices.Concat(d.described, next.described),
		sequence:  d.sequence,
	}
}

// Blocks implements logql.BlockIndex.
func (d *difference) Blocks() []skipindex.Block { return d.described }

// Size implements logql.BlockIndex.
func (d *difference) Size(block int) int { return d.blocks[block].Size }

// Sum implements logql.BlockIndex.
func (*difference) Sum(int) (sum uint32, length int, ok bool) { return 0, 0, false }

// Texts implements logql.BlockIndex.
func (d *difference) Texts() int { return (&chunk.Chunk{Blocks: d.blocks}).Texts() }

// Resident implements logql.BlockIndex.
func (*difference) Resident(int) bool { return true }

// Release implements logql.BlockIndex. Read makes no copies.
func (*difference) Release(int, *chunk.Block) {}

// CachedBlock implements logql.BlockIndex.
func (*difference) CachedBlock(*mapped.Pins) *chunk.Block { return nil }

// Read implements logql.BlockIndex.
func (d *difference) Read(_ context.Context, blocks []int, _ logql.ReadOptions) (*chunk.Chunk, error) {
	c := &chunk.Chunk{Blocks: make([]chunk.Block, len(blocks)), Sequence: d.sequence}
	for k, i := range blocks {
		c.Blocks[k] = d.blocks[i]
	}
	return c, nil
}

// inPlaceOf returns the difference as the chunk from which it was taken, or nil if it is empty.
func (d *difference) inPlaceOf(whole logql.LazyChunk) logql.LazyChunk {
	if d == noDifference {
		return nil
	}
	return &differenceChunk{whole: whole, difference: d}
}

// differenceChunk has the key and the bounds of the whole chunk, because delete requests go by the key, and the order
// of entries with one timestamp goes by the bounds.
type differenceChunk struct {
	whole      logql.LazyChunk
	difference *difference
}

// Key implements logql.LazyChunk.
func (c *differenceChunk) Key() string { return c.whole.Key() }

// Bounds implements logql.LazyChunk.
func (c *differenceChunk) Bounds() (first, last int64) { return c.whole.Bounds() }

// Sizes implements logql.LazyChunk.
func (c *differenceChunk) Sizes(kind logql.SizeKind) logql.Sizes {
	if kind != logql.MemorySize {
		return logql.Sizes{}
	}
	return logql.Sizes{Bytes: int64((&chunk.Chunk{Blocks: c.difference.blocks}).Bytes()), Accuracy: logql.Estimated}
}

// Mask implements logql.LazyChunk. A difference replaces only a chunk that hides nothing.
func (*differenceChunk) Mask() logql.Mask { return nil }

// AddOther implements logql.LazyChunk. The entries are in this process, so no read fails.
func (*differenceChunk) AddOther(logql.LazyChunk) {}

// Replica implements logql.LazyChunk.
func (*differenceChunk) Replica() logql.ReplicaChunk { return nil }

// Identity implements logql.LazyChunk. The identity of the whole chunk would name more entries.
func (*differenceChunk) Identity() logql.Identity { return logql.Identity{} }

// LacksIDs implements logql.LazyChunk.
func (*differenceChunk) LacksIDs(context.Context, skipindex.IDSearch, skipindex.Parts) (blocks int, ok bool) {
	return 0, false
}

// AsBlock implements logql.LazyChunk.
func (*differenceChunk) AsBlock(*mapped.Pins) *skipindex.AsBlock { return nil }

// Open implements logql.LazyChunk.
func (c *differenceChunk) Open(context.Context) (*chunk.Chunk, error) {
	return &chunk.Chunk{Blocks: slices.Clone(c.difference.blocks), Sequence: c.difference.sequence}, nil
}

// BlockIndex implements logql.LazyChunk.
func (c *differenceChunk) BlockIndex(context.Context, *mapped.Pins, skipindex.Parts) (logql.BlockIndex, error) {
	return c.difference, nil
}

// CachedBlockIndex implements logql.LazyChunk.
func (c *differenceChunk) CachedBlockIndex(*mapped.Pins, skipindex.Parts) logql.BlockIndex {
	return c.difference
}

// CanSkip implements logql.LazyChunk.
func (c *differenceChunk) CanSkip(predicates []skipindex.Predicate, first, last int64) (blocks int, ok bool) {
	batch := chunk.GetBatch()
	defer chunk.PutBatch(batch)
	for i := range c.difference.blocks {
		b := &c.difference.blocks[i]
		if b.MaxTime < first || b.MinTime > last {
			continue
		}
		if batch.Decompress(b) != nil || skipindex.TextMayContain(batch.Buf, predicates, false) {
			return 0, false
		}
		blocks++
	}
	return blocks, true
}
