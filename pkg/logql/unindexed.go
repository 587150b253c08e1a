package logql

import (
	"context"

	"logstore/internal/mapped"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/skipindex"
)

// Unindexed has the methods of a LazyChunk that knows nothing before it is opened, and hides nothing. A source embeds
// it in its chunks and overrides what they do know. A chunk that wraps another one must not embed it, so that the
// compiler demands a decision for each method.
type Unindexed struct{}

// Mask implements LazyChunk.
func (Unindexed) Mask() Mask { return nil }

// BlockIndex implements LazyChunk.
func (Unindexed) BlockIndex(context.Context, *mapped.Pins, skipindex.Parts) (BlockIndex, error) {
	return nil, nil
}

// LacksIDs implements LazyChunk.
func (Unindexed) LacksIDs(context.Context, skipindex.IDSearch, skipindex.Parts) (blocks int, ok bool) {
	return 0, false
}

// CachedBlockIndex implements LazyChunk.
func (Unindexed) CachedBlockIndex(*mapped.Pins, skipindex.Parts) BlockIndex { return nil }

// AddOther implements LazyChunk.
func (Unindexed) AddOther(LazyChunk) {}

// Replica implements LazyChunk.
func (Unindexed) Replica() ReplicaChunk { return nil }

// Identity implements LazyChunk.
func (Unindexed) Identity() Identity { return Identity{} }

// Sizes implements LazyChunk.
func (Unindexed) Sizes(SizeKind) Sizes { return Sizes{} }

// AsBlock implements LazyChunk.
func (Unindexed) AsBlock(*mapped.Pins) *skipindex.AsBlock { return nil }

// CanSkip implements LazyChunk.
func (Unindexed) CanSkip([]skipindex.Predicate, int64, int64) (blocks int, ok bool) { return 0, false }

// NotResident has the methods of a BlockIndex that may have to wait for each block. Like Unindexed it is only for
// sources.
type NotResident struct{}

// Resident implements BlockIndex.
func (NotResident) Resident(int) bool { return false }

// Release implements BlockIndex.
func (NotResident) Release(int, *chunk.Block) {}

// CachedBlock implements BlockIndex.
func (NotResident) CachedBlock(*mapped.Pins) *chunk.Block { return nil }
