package ingester

import "logstore/pkg/model"

// A log shipper that catches up after an outage, or that sends rotated files newest first, sends lines that are hours
// or days older than the newest of their stream (out-of-order writes). With a single open chunk, each change between
// new and old entries would close it, and write another small object. So late entries are added to open chunks of their
// own, one for each day of their stream, unless the chunk for new entries covers their time. A late chunk is closed
// like others: when it is full, at a multiple of sync_period, when it is idle, or when it is old by the clock. It may
// cover its whole day, since files may arrive in any order.

// maxLateChunks is the maximum number of open chunks of a stream for late entries. Beyond it, the least recently
// appended one is closed.
const maxLateChunks = 32

// lateAfter returns the age, relative to the newest entry of the stream, beyond which an entry is late, in nanoseconds.
func (a *appender) lateAfter() int64 { return int64(a.cfg.MaxChunkAge / 2) }

// isLateLocked reports whether a batch with this newest timestamp is late.
func (a *appender) isLateLocked(s *stream, newest int64) bool { return newest < s.newest-a.lateAfter() }

// lateChunkLocked returns the open chunk for late entries of the day of a timestamp, nil if there is none.
func (s *stream) lateChunkLocked(ts int64) *memChunk {
	for _, p := range s.others {
		if p.state == chunkOpen && model.FloorDiv(p.first, day) == model.FloorDiv(ts, day) {
			return p
		}
	}
	return nil
}

// addLateLocked adds an open chunk for late entries.
func (a *appender) addLateLocked(s *stream, p *memChunk) {
	var oldest *memChunk
	open := 0
	for _, q := range s.others {
		if q.state != chunkOpen {
			continue
		}
		open++
		// Sequence numbers are the same on all replicas, clocks are not.
		if oldest == nil || q.position.seqs.last() < oldest.position.seqs.last() {
			oldest = q
		}
	}
	if open >= maxLateChunks {
		a.sealer.closeChunkLocked(oldest, reasonLate)
	}
	s.others = append(s.others, p)
}

// keepAsLateLocked turns the open chunk of a stream, which is followed by much newer entries, into one for late
// entries: the first entries of a stream, or of a replay, may be late ones, and others may follow them.
func (a *appender) keepAsLateLocked(s *stream) {
	p := s.open
	s.open = nil
	a.addLateLocked(s, p)
}

// mayBeLateLocked reports whether the open chunk may be one for late entries although newer ones follow it closely: a
// replay reads pages and checkpoints first, which have the chunks of a stream in any order.
func (a *appender) mayBeLateLocked(open *memChunk) bool {
	return open.position.oldestCheckpoint() != 0 && a.lifecycle.state() == Starting
}
