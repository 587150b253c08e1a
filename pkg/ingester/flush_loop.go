package ingester

import (
	"context"
	"time"

	"logstore/internal/monotime"
)

// runFlushLoop checks all streams periodically.
func (f *flusher) runFlushLoop(ctx context.Context) {
	ticker := time.NewTicker(f.cfg.FlushCheck)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			f.closeUnpromised(ctx, f.flushDue(time.Now()))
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
func (f *flusher) flushDue(now time.Time) (standIns []*memChunk) {
	f.bounds.checkpointsLong.Store(f.logs.hasLongCheckpoints())
	nanos := monotime.Of(now)
	f.streams.removeStreams(func(s *stream) bool { return f.flushDueStream(s, nanos, &standIns) })
	f.streams.removeEmptyTenants()
	return standIns
}

func (f *flusher) flushDueStream(s *stream, now int64, standIns *[]*memChunk) (empty bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.openChunksLocked(func(p *memChunk) {
		age := f.bounds.maxAge(p, p.first, p.last)
		switch {
		case p == s.open && p.last-p.first > age || now-p.opened > age:
			// The next entry would close it as well, see shouldCloseChunk. This closes chunks of slow streams.
			f.sealer.closeChunkLocked(p, reasonAge)
			if f.cfg.SmallChunkAge > f.cfg.MaxChunkAge {
				// The stream stays until it is idle, so that its next chunk does not count as its first (maxAge).
				s.keepUntil = max(s.keepUntil, p.appended+int64(f.cfg.ChunkIdle))
			}
		case now-p.appended <= int64(f.cfg.ChunkIdle):
		case f.peers.isStandIn(s):
			*standIns = append(*standIns, p)
		default:
			f.sealer.closeChunkLocked(p, reasonIdle)
		}
	})
	for k := 0; k < len(s.others); {
		if p := s.others[k]; p.state == chunkIndexed && now-p.indexed >= int64(f.cfg.ChunkRetain) {
			f.memory.unlinkLocked(s, p)
			continue
		}
		k++
	}
	return s.emptyLocked() && now > s.keepUntil
}
