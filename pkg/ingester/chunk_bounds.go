package ingester

import (
	"math/bits"
	"sync/atomic"
	"time"

	"logstore/pkg/model"
)

// Replicas write a chunk only once if they cut it at the same entry, since a chunk's key has its checksum. So in normal
// operation the bounds of blocks and chunks are deterministic: they depend on the entries, their timestamps, bytes and
// order, and not on clocks, on the progress of compression, or on the time of checks. Members that received the same
// pushes in the same order write the same chunks, byte for byte.
//
// Replicas may diverge: one was down, or received pushes in another order. If blocks were cut by size only, all blocks
// from there on would differ. So a block that is three quarters full ends where the timestamps pass a multiple of a
// power of two, and so does a chunk: replicas whose blocks began at different entries soon end them at the same one (as
// in content-defined chunking). At the latest they converge at the next multiple of sync_period. Until then each
// stores only what the others have not stored (covers.go).

// chunkBounds decides where blocks and chunks end, for pushes and for the flush loop.
type chunkBounds struct {
	cfg *Config
	// checkpointsLong is set if the log of checkpoints exceeds WALSize. The flush loop updates it.
	checkpointsLong atomic.Bool
}

// shouldCloseChunk reports whether an open chunk must be closed before a batch with these timestamps, and why. A chunk
// for late entries may cover its whole day (late.go).
func (b *chunkBounds) shouldCloseChunk(p *memChunk, oldest, newest int64) (flushReason, bool) {
	if p.size == 0 {
		return "", false
	}
	if p == p.stream.open {
		if first, last := min(p.first, oldest), max(p.last, newest); last-first > b.maxAge(p, first, last) {
			return reasonAge, true
		}
	}
	period := int64(b.cfg.SyncPeriod)
	if period <= 0 || newest <= p.last || float64(p.size) < b.cfg.SyncMinUtilization*float64(b.cfg.TargetSize) {
		return "", false
	}
	// The offset spreads the flushes of streams over the period.
	offset := int64(p.stream.hash % uint64(period))
	return reasonSynced, model.FloorDiv(newest-offset, period) > model.FloorDiv(p.last-offset, period)
}

// maxAge returns the maximum time range of a chunk with entries from first through last, in nanoseconds. It is longer
// for a chunk that has not filled a block, since each object costs a request, however small it is. Such a chunk ends
// at the usual age while the log of checkpoints is long, since that has most of these chunks.
//
// It also ends with its day, so that the compactor can merge it with the stream's earlier chunks of that day. The first
// chunk of a stream has no earlier ones, and cutting it would double the objects of short-lived streams. Replicas
// that disagree on which chunk is the first, after a restart of one, diverge until the next day.
func (b *chunkBounds) maxAge(p *memChunk, first, last int64) int64 {
	age := int64(b.cfg.MaxChunkAge)
	endsWithDay := !p.firstOfStream && model.FloorDiv(first, day) != model.FloorDiv(last, day)
	if p.size < b.cfg.BlockSize && !b.checkpointsLong.Load() && !endsWithDay {
		age = max(age, int64(b.cfg.SmallChunkAge))
	}
	return age
}

const day = int64(24 * time.Hour)

// passes reports whether a multiple of a power of two lies between two timestamps. The power is chosen so that span has
// eight to sixteen of its multiples.
func passes(from, to, span int64) bool {
	if span < 8 || to <= from {
		return false
	}
	k := bits.Len64(uint64(span)/8) - 1
	return from>>k < to>>k
}

// shouldCutBlockLocked reports whether the head block of a chunk is due to be cut at a batch with this newest
// timestamp. A head block that is full already has waited for ties.
func (b *chunkBounds) shouldCutBlockLocked(p *memChunk, newest int64) bool {
	if p.b == nil {
		return false
	}
	size, limit := p.b.HeadSize(), p.b.BlockSize(b.cfg.BlockSize)
	return size >= limit || size >= limit*3/4 && passes(p.last, newest, p.last-p.blockStart)
}

// isFullLocked reports whether the chunk has its target size, or three quarters of it and the last block passes a
// multiple as above.
func (b *chunkBounds) isFullLocked(p *memChunk, from, next int64) bool {
	if p.b.Size() < b.cfg.TargetSize*3/4 {
		return false
	}
	// The compression ratio is that of the first half of the blocks: others may still be in compression, on one replica
	// and not on the other.
	stored, plain := p.b.Sealed(p.b.Blocks() / 2)
	if plain == 0 {
		return p.b.Size() >= 8*b.cfg.TargetSize
	}
	size := int(float64(stored) / float64(plain) * float64(p.b.Size()))
	return size >= b.cfg.TargetSize || size >= b.cfg.TargetSize*3/4 && passes(from, next, p.last-p.first)
}
