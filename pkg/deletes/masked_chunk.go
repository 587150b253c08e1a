package deletes

import (
	"context"
	"encoding/binary"
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/mapped"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
	"logstore/pkg/model"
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

// AddOther passes another copy to a chunk that can fail over to it.
func (c *maskedChunk) AddOther(other logql.LazyChunk) {
	if replicated, ok := c.stored.(interface{ AddOther(logql.LazyChunk) }); ok {
		replicated.AddOther(other)
	}
}

// Bounds implements logql.LazyChunk.
func (c *maskedChunk) Bounds() (first, last int64) { return c.stored.Bounds() }

// Ref implements logql.LazyChunk. The object in the bucket has the hidden entries, too.
func (c *maskedChunk) Ref() (ref model.ChunkRef, ok bool) { return ref, false }

// MaskedRef implements logql.MaskedRef.
func (c *maskedChunk) MaskedRef() (ref model.ChunkRef, mask string, ok bool) {
	var text []byte
	for _, f := range c.mask.filters {
		text = binary.AppendVarint(binary.AppendVarint(text, f.First), f.Last)
		text = binary.AppendUvarint(text, f.pipeID)
	}
	ref, ok = c.stored.Ref()
	if stored, hasMask := c.stored.(logql.MaskedRef); hasMask {
		ref, mask, ok = stored.MaskedRef()
	}
	return ref, mask + ":" + string(text), ok
}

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
	return &maskedIndex{BlockIndex: index, mask: &c.mask}, nil
}

// CachedBlockIndex implements logql.LazyChunk.
func (c *maskedChunk) CachedBlockIndex(pins *mapped.Pins, want skipindex.Parts) logql.BlockIndex {
	index := c.stored.CachedBlockIndex(pins, want)
	if index == nil {
		return nil
	}
	return &maskedIndex{BlockIndex: index, mask: &c.mask}
}

// IndexSize implements logql.LazyChunk. The size in the index is an estimate. It is withheld even if the mask is known
// to miss the chunk, because otherwise a volume would change with the contents of the cache.
func (c *maskedChunk) IndexSize() (kb, entries uint32, ok bool) { return 0, 0, false }

// Count implements logql.LazyChunk. It replaces a skip index that is not in memory, and without that skip index the
// mask may touch any entry.
func (c *maskedChunk) Count() (entries int, ok bool) { return 0, false }

// AsBlock implements logql.LazyChunk. The planner finds the blocks that the mask misses, and uses their bounds.
func (c *maskedChunk) AsBlock(*mapped.Pins) *skipindex.AsBlock { return nil }

// BlockStats implements logql.LazyChunk, if the skip index in memory shows that the mask misses the chunk.
func (c *maskedChunk) BlockStats() (skipindex.Stats, bool) {
	for _, f := range c.mask.filters {
		if _, misses := c.stored.CanSkip(c.mask.predicates(f), f.First, f.Last); !misses {
			return skipindex.Stats{}, false
		}
	}
	return c.stored.BlockStats()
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

// Prefetch implements logql.LazyChunk.
func (c *maskedChunk) Prefetch(chunks []logql.LazyChunk, predicates []skipindex.Predicate) {
	c.stored.Prefetch(chunks, predicates)
}

// maskedIndex describes the stored blocks of a chunk, and reads them without their hidden entries.
type maskedIndex struct {
	logql.BlockIndex
	mask *mask
}

// Read implements logql.BlockIndex.
func (x *maskedIndex) Read(ctx context.Context, blocks []int, opts logql.ReadOptions) (*chunk.Chunk, error) {
	stored, err := x.BlockIndex.Read(ctx, blocks, opts)
	if err != nil {
		return nil, err
	}
	described := x.Blocks()
	return x.mask.apply(ctx, stored, func(k int) bool { return x.mask.Touches(&described[blocks[k]]) })
}
