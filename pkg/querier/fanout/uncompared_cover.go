package fanout

import (
	"context"
	"sync"

	"logstore/internal/mapped"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
)

// uncomparedCover is a cover whose difference is unknown. It reads as the cover does, and finds the difference once the
// query needs its lines.
type uncomparedCover struct {
	stored      logql.LazyChunk
	longer      longerCopy
	key         differenceKey
	differences *differences
	compared    sync.Once
}

// Open implements logql.LazyChunk.
func (c *uncomparedCover) Open(ctx context.Context) (*chunk.Chunk, error) {
	stats := logql.FetchStatsOf(ctx)
	opened, err := c.stored.Open(logql.WithFetchStats(ctx, stats)) // The context may have had no statistics.
	if err != nil {
		return nil, err
	}
	whole := opened
	if stats.Missing.Load() > 0 {
		whole = nil // The query may be missing a block of this cover.
	}
	c.compared.Do(func() { c.compare(ctx, whole) })
	return opened, nil
}

// compare reads with statistics of its own. A lost block shows only there, and the query may not need that block.
// whole is nil unless the caller has all blocks of the cover.
func (c *uncomparedCover) compare(ctx context.Context, whole *chunk.Chunk) {
	stats := &logql.FetchStats{Of: logql.FetchStatsOf(ctx).Of}
	ctx = logql.WithFetchStats(ctx, stats)
	if whole == nil {
		var err error
		if whole, err = c.stored.Open(ctx); err != nil {
			return
		}
	}
	if found := c.longer.lacks(ctx, whole); found != nil && stats.Missing.Load() == 0 {
		c.differences.put(c.key, found)
	}
}

// BlockIndex implements logql.LazyChunk.
func (c *uncomparedCover) BlockIndex(
	ctx context.Context, pins *mapped.Pins, want skipindex.Parts,
) (logql.BlockIndex, error) {
	index, err := c.stored.BlockIndex(ctx, pins, want)
	return c.watch(index), err
}

// CachedBlockIndex implements logql.LazyChunk.
func (c *uncomparedCover) CachedBlockIndex(pins *mapped.Pins, want skipindex.Parts) logql.BlockIndex {
	return c.watch(c.stored.CachedBlockIndex(pins, want))
}

// watch returns a block index whose first read compares the cover, unless the cover is too large.
func (c *uncomparedCover) watch(index logql.BlockIndex) logql.BlockIndex {
	if index == nil {
		return nil
	}
	size := 0
	for i := range index.Blocks() {
		size += index.Size(i)
	}
	if size > c.longer.maxCover() {
		return index
	}
	return &coverIndex{stored: index, cover: c}
}

// Key implements logql.LazyChunk.
func (c *uncomparedCover) Key() string { return c.stored.Key() }

// Bounds implements logql.LazyChunk.
func (c *uncomparedCover) Bounds() (first, last int64) { return c.stored.Bounds() }

// Mask implements logql.LazyChunk.
func (c *uncomparedCover) Mask() logql.Mask { return c.stored.Mask() }

// AddOther implements logql.LazyChunk.
func (c *uncomparedCover) AddOther(other logql.LazyChunk) { c.stored.AddOther(other) }

// Replica implements logql.LazyChunk.
func (c *uncomparedCover) Replica() logql.ReplicaChunk { return c.stored.Replica() }

// Identity implements logql.LazyChunk.
func (c *uncomparedCover) Identity() logql.Identity { return c.stored.Identity() }

// Sizes implements logql.LazyChunk.
func (c *uncomparedCover) Sizes(kind logql.SizeKind) logql.Sizes { return c.stored.Sizes(kind) }

// LacksIDs implements logql.LazyChunk.
func (c *uncomparedCover) LacksIDs(
	ctx context.Context, search skipindex.IDSearch, want skipindex.Parts,
) (blocks int, ok bool) {
	return c.stored.LacksIDs(ctx, search, want)
}

// CanSkip implements logql.LazyChunk.
func (c *uncomparedCover) CanSkip(predicates []skipindex.Predicate, first, last int64) (blocks int, ok bool) {
	return c.stored.CanSkip(predicates, first, last)
}

// AsBlock implements logql.LazyChunk.
func (c *uncomparedCover) AsBlock(pins *mapped.Pins) *skipindex.AsBlock {
	return c.stored.AsBlock(pins)
}

// coverIndex is the block index of an uncomparedCover.
type coverIndex struct {
	stored logql.BlockIndex
	cover  *uncomparedCover
}

// Read implements logql.BlockIndex.
func (x *coverIndex) Read(ctx context.Context, blocks []int, opts logql.ReadOptions) (*chunk.Chunk, error) {
	c, err := x.stored.Read(ctx, blocks, opts)
	if err == nil {
		x.cover.compared.Do(func() { x.cover.compare(ctx, nil) })
	}
	return c, err
}

// Blocks implements logql.BlockIndex.
func (x *coverIndex) Blocks() []skipindex.Block { return x.stored.Blocks() }

// Size implements logql.BlockIndex.
func (x *coverIndex) Size(block int) int { return x.stored.Size(block) }

// Sum implements logql.BlockIndex.
func (x *coverIndex) Sum(block int) (sum uint32, length int, ok bool) { return x.stored.Sum(block) }

// Texts implements logql.BlockIndex.
func (x *coverIndex) Texts() int { return x.stored.Texts() }

// Resident implements logql.BlockIndex. The comparison may wait for the bucket.
func (*coverIndex) Resident(int) bool { return false }

// Release implements logql.BlockIndex.
func (*coverIndex) Release(int, *chunk.Block) {}

// CachedBlock implements logql.BlockIndex. It has none, because only Read compares the cover.
func (*coverIndex) CachedBlock(*mapped.Pins) *chunk.Block { return nil }
