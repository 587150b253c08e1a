package ingester

import (
	"logstore/internal/shortcut"
	"logstore/pkg/format/chunk"
	"logstore/pkg/model"
	"logstore/pkg/push/writeapi"
)

var tiesTaken = shortcut.New("head: kept the entries of its newest timestamp")

// appendTies appends the first entries of a batch to a head block that is due to be cut, for as long as they are its
// ties (chunk.Builder.TakesTie). It returns the other entries. It stops at an invalid entry, so that appending the rest
// reports the error. pairs is scratch memory.
func appendTies(b *chunk.Builder, blockSize int, kind byte, batch []byte, pairs *[]model.Pair) (rest []byte) {
	for rest = batch; len(rest) > 0; {
		e, all, next, err := writeapi.ReadEntry(rest, kind == writeapi.KindWithMetadata, (*pairs)[:0])
		*pairs = all
		if err != nil || !b.TakesTie(e.Timestamp, blockSize) {
			break
		}
		if err := b.Append(e.Timestamp, e.Line, e.Metadata); err != nil {
			break
		}
		rest = next
	}
	if len(rest) < len(batch) {
		tiesTaken.Taken(1)
	}
	return rest
}

// endBlockAtBatchLocked ends the head block if that is due at a batch, behind the ties with which the batch begins. It
// returns the entries that remain to be appended, and whether the chunk is full.
func (a *appender) endBlockAtBatchLocked(
	p *memChunk, r *entryBatch, data []byte, pairs *[]model.Pair,
) (rest []byte, full bool) {
	if !a.bounds.shouldCutBlockLocked(p, r.Newest) {
		return data, false
	}
	rest = data
	fitsLayout := r.Kind() == writeapi.KindPlain || p.withMetadata
	// A replayed block counts as checkpointed, so new entries in it would be missing from the next checkpoint.
	if fitsLayout && !p.position.replayed {
		rest = appendTies(p.b, a.cfg.BlockSize, r.Kind(), data, pairs)
	}
	if len(rest) == 0 {
		return nil, false // The next batch may have more ties.
	}
	return rest, a.endBlockLocked(p, r.Newest)
}
