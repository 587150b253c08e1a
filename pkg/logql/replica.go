package logql

import (
	"context"

	"logstore/pkg/format/chunk"
)

// ReplicaChunk is a LazyChunk in the memory of a member. Others may have the same entries, or some of them.
type ReplicaChunk interface {
	LazyChunk
	// ReplicaIndex returns the block index of the chunk. Like Open it may fetch.
	ReplicaIndex(ctx context.Context) (ReplicaIndex, error)
}

// ReplicaIndex is a BlockIndex that identifies the blocks that are the same on other replicas.
type ReplicaIndex interface {
	BlockIndex
	// ID returns the ID of a block.
	ID(block int) chunk.BlockID
}
