package logql

import (
	"context"

	"logstore/internal/mapped"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/model"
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

// Ref implements LazyChunk.
func (Unindexed) Ref() (ref model.ChunkRef, ok bool) { return ref, false }

// IndexSize implements LazyChunk.
func (Unindexed) IndexSize() (kb, entries uint32, ok bool) { return 0, 0, false }

// Count implements LazyChunk.
func (Unindexed) Count() (entries int, ok bool) { return 0, false }

// BlockStats implements LazyChunk.
func (Unindexed) BlockStats() (t skipindex.Stats, ok bool) { return t, false }

// AsBlock implements LazyChunk.
func (Unindexed) AsBlock(*mapped.Pins) *skipindex.AsBlock { return nil }

// CanSkip implements LazyChunk.
func (Unindexed) CanSkip([]skipindex.Predicate, int64, int64) (blocks int, ok bool) { return 0, false }

// Prefetch implements LazyChunk.
func (Unindexed) Prefetch([]LazyChunk, []skipindex.Predicate) {}
