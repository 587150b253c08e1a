package logql

import (
	"context"

	"logstore/pkg/format/chunk"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql/pipeline"
)

// BlockIndexer is a LazyChunk that may have metadata of its blocks before they are read. A wrapper that changes the
// entries of a chunk must not implement it.
type BlockIndexer interface {
	LazyChunk
	// BlockIndex returns the block index, or nil if there is none. It has the wanted parts of the blocks' skip indexes,
	// if there are any, and may lack the others. Like Open it may fetch.
	BlockIndex(ctx context.Context, want skipindex.Parts) (BlockIndex, error)
}

// IndexedChunk is a BlockIndexer that answers from its index entry and from skip indexes in memory. Its methods neither
// fetch nor block; if the answer is not in memory, ok is false or the result nil.
type IndexedChunk interface {
	BlockIndexer
	// IndexSize returns the bytes of lines and metadata in units of 1024, rounded, and the number of entries, as the index
	// has them. Statistics are taken from it.
	IndexSize() (kb, entries uint32, ok bool)
	// Count returns the number of entries, each counted once. ok is also false if BlockStats has more.
	Count() (entries int, ok bool)
	// BlockStats returns the numbers of all entries, with the exact times of the first and the last one. ok is also false if
	// the chunk may hold an entry twice.
	BlockStats() (t skipindex.Stats, ok bool)
	// CanSkip reports whether no entry in the span from first to last meets the predicates, and how many blocks may have one
	// by their bounds.
	CanSkip(predicates []skipindex.Predicate, first, last int64) (blocks int, ok bool)
	// CachedBlockIndex returns what BlockIndex would. It spares the caller a goroutine for an answer from memory.
	CachedBlockIndex(want skipindex.Parts) BlockIndex
	// Prefetch loads what BlockStats of some chunks will read, and CanSkip of them with the predicates, into the CPU's
	// cache. There may be very many chunks, whose skip indexes lie all over the memory: loading one after the other
	// takes most of the time of a query that reads hardly anything else.
	Prefetch(chunks []LazyChunk, predicates []skipindex.Predicate)
}

// BlockIndex has the blocks of a chunk as they were when it was requested, and reads some of them. It is safe for
// concurrent use.
type BlockIndex interface {
	// Blocks has one element for each block, in no particular order. They belong to the BlockIndex. Blocks of which
	// only the bounds are known are among them.
	Blocks() []skipindex.Block
	// Size returns chunk.Block.Size of a block, 0 if it is unknown.
	Size(block int) int
	// Sum returns the checksum of a compressed block and its length, which identify the block; ok is false for a block
	// that is not compressed.
	Sum(block int) (sum uint32, length int, ok bool)
	// Texts returns about what chunk.Chunk.Texts returns for all blocks together.
	Texts() int
	// Read returns a chunk of the blocks with the given numbers, ascending, in that order.
	Read(ctx context.Context, blocks []int) (*chunk.Chunk, error)
}

// Describe builds the skip index of a block that was decompressed and decoded.
func Describe(b *chunk.Batch, opts skipindex.Options) skipindex.Block {
	in := skipindex.Input{Repeats: b.HasDuplicates(), Buf: b.Buf, Ts: b.Ts, Start: b.Start, End: b.End}
	if b.Meta != nil {
		in.Metadata = b.Metadata
	}
	if opts.FieldBytes > 0 {
		in.Catalogue = pipeline.Catalogue(nil, b, 0, b.Len(), opts.FieldBytes)
		in.Catalogue.Fields = append(in.Catalogue.Fields, pipeline.Outlines(b))
	}
	return skipindex.Build(in, opts)
}
