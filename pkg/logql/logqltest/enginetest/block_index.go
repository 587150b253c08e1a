package enginetest

import (
	"context"

	"logstore/internal/mapped"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
)

// countedChunk is a chunk whose index may have the number of its entries.
type countedChunk struct{ *lc }

// Sizes implements logql.LazyChunk.
func (p *countedChunk) Sizes(kind logql.SizeKind) (sizes logql.Sizes) {
	blocks := p.chunk.Blocks
	if kind == logql.EntryCount && p.source.opts.Counted && len(blocks) == 1 && blocks[0].Compressed() {
		sizes.Entries, sizes.Accuracy = blocks[0].Entries, logql.Exact
	}
	return sizes
}

// describedChunk is a chunk with skip indexes of its blocks.
type describedChunk struct {
	logql.NotResident
	countedChunk
	blocks []skipindex.Block
	whole  *skipindex.AsBlock
}

var _ logql.LazyChunk = (*describedChunk)(nil)

func describe(p *lc, opts skipindex.Options) (*describedChunk, error) {
	d := &describedChunk{countedChunk: countedChunk{lc: p}}
	b := chunk.GetBatch()
	defer chunk.PutBatch(b)
	for i := range p.chunk.Blocks {
		block := &p.chunk.Blocks[i]
		if !block.Compressed() {
			d.blocks = append(d.blocks, skipindex.Block{MinTime: block.MinTime, MaxTime: block.MaxTime, Entries: block.Entries})
			continue
		}
		if err := b.Decompress(block); err != nil {
			return nil, err
		}
		if err := b.Decode(); err != nil {
			return nil, err
		}
		opts.Marks = i%2 == 0 // Both kinds of outlines must give the same answers.
		d.blocks = append(d.blocks, logql.Describe(b, opts))
	}
	// The fields of a chunk in the bucket are encoded together. Those of blocks in memory are not.
	if opts.FieldBytes > 0 && len(d.blocks) > 0 && d.blocks[0].LineBytes%2 == 0 {
		o := skipindex.ChunkIndex{Blocks: d.blocks}
		o.BuildVocabulary(opts.VocabularyBytes)
		o.BuildFields(opts.FieldBytes)
		d.whole = o.AsBlock()
	}
	return d, nil
}

// Sizes implements logql.LazyChunk.
func (d *describedChunk) Sizes(kind logql.SizeKind) logql.Sizes {
	if kind == logql.BlockStats && !d.source.opts.Fresh {
		if stats, ok := skipindex.StatsOf(d.blocks); ok {
			return logql.Sizes{Stats: stats, Accuracy: logql.Exact}
		}
	}
	return d.countedChunk.Sizes(kind)
}

// AsBlock implements logql.LazyChunk.
func (d *describedChunk) AsBlock(*mapped.Pins) *skipindex.AsBlock {
	if d.source.opts.Fresh {
		return nil
	}
	return d.whole
}

// CanSkip implements logql.LazyChunk, for every other chunk.
func (d *describedChunk) CanSkip(predicates []skipindex.Predicate, first, last int64) (blocks int, ok bool) {
	if len(d.blocks) == 0 || d.blocks[0].MinTime%2 == 0 {
		return 0, false
	}
	for i := range d.blocks {
		b := &d.blocks[i]
		if b.MaxTime < first || b.MinTime > last {
			continue
		}
		if b.MayContain(predicates) && b.Touches(first, last) {
			return 0, false
		}
		blocks++
	}
	return blocks, true
}

// BlockIndex implements logql.LazyChunk.
func (d *describedChunk) BlockIndex(ctx context.Context, _ *mapped.Pins, want skipindex.Parts) (logql.BlockIndex, error) {
	d.source.Outlined.Add(1)
	if want.Has(skipindex.Columns) {
		d.source.Columns.Add(1)
	}
	if want.Zones() > 0 {
		d.source.Filters.Add(1)
	}
	return d, ctx.Err()
}

// Blocks implements logql.BlockIndex.
func (d *describedChunk) Blocks() []skipindex.Block { return d.blocks }

// Size implements logql.BlockIndex.
func (d *describedChunk) Size(block int) int { return d.chunk.Blocks[block].Size }

// Sum implements logql.BlockIndex.
func (d *describedChunk) Sum(block int) (sum uint32, length int, ok bool) {
	b := &d.chunk.Blocks[block]
	return b.Sum(), b.Bytes(), b.Compressed()
}

// Texts implements logql.BlockIndex.
func (d *describedChunk) Texts() int { return d.chunk.Texts() }

// Read implements logql.BlockIndex.
func (d *describedChunk) Read(ctx context.Context, blocks []int, _ logql.ReadOptions) (*chunk.Chunk, error) {
	d.source.Reads.Add(1)
	d.source.Read.Add(int64(len(blocks)))
	out := *d.chunk
	out.Blocks = make([]chunk.Block, len(blocks))
	for k, i := range blocks {
		out.Blocks[k] = d.chunk.Blocks[i]
	}
	return &out, ctx.Err()
}

// WithoutIndex returns a chunk with the same entries, of which nothing is known before it is opened.
func WithoutIndex(c logql.LazyChunk) logql.LazyChunk { return &bareChunk{stored: c} }

type bareChunk struct {
	logql.Unindexed
	stored logql.LazyChunk
}

// Key implements logql.LazyChunk.
func (c *bareChunk) Key() string { return c.stored.Key() }

// Bounds implements logql.LazyChunk.
func (c *bareChunk) Bounds() (first, last int64) { return c.stored.Bounds() }

// Open implements logql.LazyChunk.
func (c *bareChunk) Open(ctx context.Context) (*chunk.Chunk, error) { return c.stored.Open(ctx) }
