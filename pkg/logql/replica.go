package logql

import (
	"context"

	"logstore/pkg/format/chunk"
	"logstore/pkg/format/digest"
)

// ReplicaChunk is a LazyChunk in the memory of a member. Others may have the same entries, or some of them.
type ReplicaChunk interface {
	LazyChunk
	// ReplicaIndex returns the block index by which another member reads the chunk. Like Open it may fetch.
	ReplicaIndex(ctx context.Context) (ReplicaIndex, error)
	// Digest describes the chunk at the time of Select.
	Digest() Digest
	// Slices returns the slices that overlap the closed range [first, last]. They may include entries that have arrived
	// since Select, and any later read has all their entries. The caller must not change them.
	Slices(first, last int64) digest.Slices
}

// Digest describes the slices of a chunk that overlap the interval of a selection.
type Digest struct {
	// Group is equal for the chunks of all members that may be compared: those of one stream, or of one of its shards.
	// It is 0 if the chunk has no slices, and the other fields mean nothing then.
	Group uint64
	// Sum and Bytes are digest.Slices.Total.
	Sum   uint64
	Bytes int
}

// ReplicaIndex is a BlockIndex that identifies its blocks.
type ReplicaIndex interface {
	BlockIndex
	// ID returns the ID of a block.
	ID(block int) chunk.BlockID
}

// SliceEntries are the entries of some slices of a chunk, with one block for each slice.
type SliceEntries struct {
	*chunk.Chunk
	// Exact is set for each block that has no more than the entries of its slice's sum. Others may have grown.
	Exact []bool
}

// ReadSlices reads some slices, at least one, of a chunk in the memory of this process.
func ReadSlices(ctx context.Context, c ReplicaChunk, wanted digest.Slices) (SliceEntries, error) {
	blocks, err := readOverlapping(ctx, c, wanted)
	if err != nil {
		return SliceEntries{}, err
	}
	read := SliceEntries{Exact: make([]bool, len(wanted))}
	afterwards := c.Slices(wanted[0].First, wanted[len(wanted)-1].Last)
	for i, slice := range wanted {
		read.Exact[i] = afterwards.Has(slice)
	}
	read.Chunk, err = digest.Extract(blocks, wanted)
	return read, err
}

// readOverlapping returns at least the blocks of a chunk that may have entries of some slices.
func readOverlapping(ctx context.Context, c LazyChunk, wanted digest.Slices) (*chunk.Chunk, error) {
	index, err := c.BlockIndex(ctx, nil, 0)
	if err != nil {
		return nil, err
	}
	if index == nil {
		return c.Open(ctx)
	}
	numbers := OverlappingBlocks(index, wanted)
	if len(numbers) == 0 {
		return &chunk.Chunk{}, nil
	}
	return index.Read(ctx, numbers, ReadOptions{Sequence: true})
}

// OverlappingBlocks returns the numbers of the blocks that may have entries of some slices.
func OverlappingBlocks(index BlockIndex, wanted digest.Slices) (numbers []int) {
	blocks := index.Blocks()
	for i := range blocks {
		if b := &blocks[i]; b.Entries > 0 && len(wanted.Overlapping(b.MinTime, b.MaxTime)) > 0 {
			numbers = append(numbers, i)
		}
	}
	return numbers
}
