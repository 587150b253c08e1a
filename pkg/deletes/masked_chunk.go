package deletes

import (
	"context"
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/mapped"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
)

// maskedChunk is a chunk with a mask. It does not embed the stored chunk: each method decides what stays true when
// entries are hidden.
type maskedChunk struct {
	stored logql.LazyChunk
	mask   mask
}

// withMask returns a chunk of a stream that hides the entries of the filters, or nil if no entry is left.
func withMask(c logql.LazyChunk, stream labels.Labels, filters []*Filter) logql.LazyChunk {
	first, last := c.Bounds()
	var overlapping []*Filter
	for _, f := range filters {
		if f.Covers(first, last) {
			return nil
		}
		if f.Overlaps(first, last) {
			overlapping = append(overlapping, f)
		}
	}
	if len(overlapping) == 0 {
		return c
	}

	if earlier, ok := c.(*maskedChunk); ok { // A chunk has one mask, which describes all that it hides.
		c, stream = earlier.stored, earlier.mask.stream
		overlapping = append(overlapping, earlier.mask.filters...)
	}
	return &maskedChunk{stored: c, mask: mask{stream: stream, filters: overlapping}}
}

// Key implements logql.LazyChunk. All copies of a stored chunk get the same filters, so only one of them is read.
func (c *maskedChunk) Key() string { return c.stored.Key() }

// AddOther implements logql.LazyChunk. The mask also applies to the entries of a failover.
func (c *maskedChunk) AddOther(other logql.LazyChunk) { c.stored.AddOther(other) }

// Replica implements logql.LazyChunk. A replica has the hidden entries, too.
func (*maskedChunk) Replica() logql.ReplicaChunk { return nil }

// Bounds implements logql.LazyChunk.
func (c *maskedChunk) Bounds() (first, last int64) { return c.stored.Bounds() }

// Identity implements logql.LazyChunk.
func (c *maskedChunk) Identity() logql.Identity { return c.stored.Identity().Under(&c.mask) }

// Mask implements logql.LazyChunk.
func (c *maskedChunk) Mask() logql.Mask { return &c.mask }

// Open implements logql.LazyChunk.
func (c *maskedChunk) Open(ctx context.Context) (*chunk.Chunk, error) {
	stored, err := c.stored.Open(ctx)
	if err != nil {
		return nil, err
	}
	visible, err := c.mask.apply(ctx, stored, func(i int) bool {
		b := &stored.Blocks[i]
		return c.mask.Touches(&skipindex.Block{MinTime: b.MinTime, MaxTime: b.MaxTime, Entries: b.Entries})
	})
	if err != nil {
		return nil, err
	}
	visible.Blocks = slices.DeleteFunc(visible.Blocks, func(b chunk.Block) bool { return b.Entries == 0 })
	return visible, nil
}

// BlockIndex implements logql.LazyChunk.
func (c *maskedChunk) BlockIndex(
	ctx context.Context, pins *mapped.Pins, want skipindex.Parts,
) (logql.BlockIndex, error) {
	index, err := c.stored.BlockIndex(ctx, pins, want)
	if index == nil || err != nil {
		return nil, err
	}
	return &maskedIndex{stored: index, mask: &c.mask}, nil
}

// CachedBlockIndex implements logql.LazyChunk.
func (c *maskedChunk) CachedBlockIndex(pins *mapped.Pins, want skipindex.Parts) logql.BlockIndex {
	index := c.stored.CachedBlockIndex(pins, want)
	if index == nil {
		return nil
	}
	return &maskedIndex{stored: index, mask: &c.mask}
}

// AsBlock implements logql.LazyChunk. The planner finds the blocks that the mask misses, and uses their bounds.
func (c *maskedChunk) AsBlock(*mapped.Pins) *skipindex.AsBlock { return nil }

// Sizes implements logql.LazyChunk. It has only BlockStats, and only if the skip index in memory shows that the mask
// misses the chunk. Estimates are withheld even then, because otherwise a volume would change with the contents of the
// cache. The other exact sizes replace a skip index, and without one the mask may touch any entry.
func (c *maskedChunk) Sizes(kind logql.SizeKind) logql.Sizes {
	if kind != logql.BlockStats {
		return logql.Sizes{}
	}
	for _, f := range c.mask.filters {
		if _, misses := c.stored.CanSkip(c.mask.predicates(f), f.First, f.Last); !misses {
			return logql.Sizes{}
		}
	}
	return c.stored.Sizes(kind)
}

// CanSkip implements logql.LazyChunk. What no stored entry meets, no visible entry meets.
func (c *maskedChunk) CanSkip(predicates []skipindex.Predicate, first, last int64) (blocks int, ok bool) {
	return c.stored.CanSkip(predicates, first, last)
}

// LacksIDs implements logql.LazyChunk, for the same reason.
func (c *maskedChunk) LacksIDs(
	ctx context.Context, search skipindex.IDSearch, want skipindex.Parts,
) (blocks int, ok bool) {
	return c.stored.LacksIDs(ctx, search, want)
}

// maskedIndex describes the stored blocks of a chunk, and reads them without their hidden entries.
type maskedIndex struct {
	stored logql.BlockIndex
	mask   *mask
}

// Read implements logql.BlockIndex.
func (x *maskedIndex) Read(ctx context.Context, blocks []int, opts logql.ReadOptions) (*chunk.Chunk, error) {
	stored, err := x.stored.Read(ctx, blocks, opts)
	if err != nil {
		return nil, err
	}
	described := x.Blocks()
	return x.mask.apply(ctx, stored, func(k int) bool { return x.mask.Touches(&described[blocks[k]]) })
}

// Blocks implements logql.BlockIndex.
func (x *maskedIndex) Blocks() []skipindex.Block { return x.stored.Blocks() }

// Size implements logql.BlockIndex.
func (x *maskedIndex) Size(block int) int { return x.stored.Size(block) }

// Sum implements logql.BlockIndex.
func (x *maskedIndex) Sum(block int) (sum uint32, length int, ok bool) { return x.stored.Sum(block) }

// Texts implements logql.BlockIndex.
func (x *maskedIndex) Texts() int { return x.stored.Texts() }

// Resident implements logql.BlockIndex. Applying the mask waits for a slot of the CPU pool.
func (*maskedIndex) Resident(int) bool { return false }

// Release implements logql.BlockIndex. Read may have replaced the stored block.
func (*maskedIndex) Release(int, *chunk.Block) {}

// CachedBlock implements logql.BlockIndex. The cached block has the hidden entries, too.
func (*maskedIndex) CachedBlock(*mapped.Pins) *chunk.Block { return nil }
