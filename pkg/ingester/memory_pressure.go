package ingester

import (
	"context"
	"time"

	"logstore/internal/backoff"
)

// runMemory frees memory when the account signals a shortage: it compresses head blocks, spills small chunks and closes
// large ones.
func (i *Ingester) runMemory(ctx context.Context) {
	for {
		select {
		case <-i.memory.signal:
		case <-ctx.Done():
			return
		}
		i.sealHeads(ctx)
		i.closeForMemory()
		// It takes effect asynchronously, in the sealers and flushers.
		_ = backoff.Sleep(ctx, 2*time.Millisecond)
	}
}

// sealHeads spills small chunks and cuts head blocks that are larger than the average until the uncompressed bytes are
// well below their limit.
func (i *Ingester) sealHeads(ctx context.Context) {
	over := i.memory.heads.Load() - i.memory.headLimit
	if over <= 0 {
		return
	}
	want := over + i.memory.headLimit/3
	live, count := i.liveHeads()
	want -= i.memory.heads.Load() - live // what is in compression already
	if want <= 0 || count == 0 {
		return
	}
	average := int(live / count)
	if err := i.spiller.spillChunks(ctx, func(p *memChunk) bool {
		if want <= 0 || len(p.small) < average {
			return false
		}
		want -= int64(len(p.small))
		return true
	}); err != nil || want <= 0 {
		return
	}
	from := int(i.streams.hand.Load())
	for k := range stripeCount {
		if want <= 0 || ctx.Err() != nil {
			return
		}
		i.streams.eachChunkOf((from+k)%stripeCount, func(p *memChunk) {
			if p.state != chunkOpen || p.b == nil || p.b.HeadSize() < average || want <= 0 {
				return
			}
			want -= int64(p.b.HeadSize())
			i.metrics.earlySeals.Inc()
			i.sealer.cutLocked(p)
			i.memory.accountLocked(p)
		})
	}
}

// liveHeads returns the size and the number of head blocks and of small chunks, closed ones included: they may wait
// long for the store.
func (i *Ingester) liveHeads() (bytes, count int64) {
	i.streams.eachChunk(func(p *memChunk) {
		n := len(p.small)
		if p.b != nil {
			n = p.b.HeadSize()
		}
		if n > 0 {
			bytes += int64(n)
			count++
		}
	})
	return bytes, count
}

// closeForMemory closes chunks that are larger than the average until the rest is well below the limit.
func (i *Ingester) closeForMemory() {
	used := i.memory.used.Load()
	if used <= i.memory.softLimit() {
		return
	}
	i.streams.removeLongLabels()
	var open, count, closed int64
	i.streams.eachChunk(func(p *memChunk) {
		if p.state == chunkOpen {
			open += p.memory
			count++
		} else {
			closed += p.memory
		}
	})
	want := used - closed - i.memory.limit()/2
	if want <= 0 || count == 0 {
		return
	}
	average, from := open/count, int(i.streams.hand.Load())
	for k := range stripeCount {
		stripe := (from + k) % stripeCount
		i.streams.eachChunkOf(stripe, func(p *memChunk) {
			if p.state == chunkOpen && p.memory >= average && want > 0 {
				want -= p.memory
				i.sealer.closeChunkLocked(p, reasonMemory)
			}
		})
		if want <= 0 {
			i.streams.hand.Store(int64(stripe) + 1)
			return
		}
	}
}
