package ingester

import (
	"context"
	"time"

	"logstore/internal/monotime"
)

// runFlushLoop checks all streams periodically.
func (i *Ingester) runFlushLoop(ctx context.Context) {
	ticker := time.NewTicker(i.cfg.FlushCheck)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			i.closeUnpromised(ctx, i.flushDue(time.Now()))
		case <-ctx.Done():
			return
		}
	}
}

// keepLimited is how long an empty stream stays after its rate limit has rejected a push. A push above the burst passes
// only when the stream's token bucket has saved for it, so the bucket must outlast the pause before a retry.
const keepLimited = 10 * time.Minute

// flushDue closes chunks that are old or idle, removes flushed ones after the retain period, and removes empty streams.
// It returns the idle chunks of streams for which this member stands in, and leaves these open.
func (i *Ingester) flushDue(now time.Time) (standIns []*memChunk) {
	i.checkpointsLong.Store(i.logs.hasLongCheckpoints())
	nanos := monotime.Of(now)
	i.streams.removeStreams(func(s *stream) bool { return i.flushDueStream(s, nanos, &standIns) })
	i.streams.removeEmptyTenants()
	return standIns
}

func (i *Ingester) flushDueStream(s *stream, now int64, standIns *[]*memChunk) (empty bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.openChunksLocked(func(p *memChunk) {
		age := i.maxAge(p, p.first, p.last)
		switch {
		case p == s.open && p.last-p.first > age || now-p.opened > age:
			// The next entry would close it as well, see shouldCloseChunk. This closes chunks of slow streams.
			i.sealer.closeChunkLocked(p, reasonAge)
			if i.cfg.SmallChunkAge > i.cfg.MaxChunkAge {
				// The stream stays until it is idle, so that its next chunk does not count as its first (maxAge).
				s.keepUntil = max(s.keepUntil, p.appended+int64(i.cfg.ChunkIdle))
			}
		case now-p.appended <= int64(i.cfg.ChunkIdle):
		case i.peers.isStandIn(s):
			*standIns = append(*standIns, p)
		default:
			i.sealer.closeChunkLocked(p, reasonIdle)
		}
	})
	for k := 0; k < len(s.others); {
		if p := s.others[k]; p.state == chunkIndexed && now-p.indexed >= int64(i.cfg.ChunkRetain) {
			i.memory.unlinkLocked(s, p)
			continue
		}
		k++
	}
	return s.emptyLocked() && now > s.keepUntil
}
