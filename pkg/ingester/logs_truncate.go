package ingester

import (
	"sync"

	"logstore/internal/background"
	"logstore/pkg/wal"
)

// cutAll begins a new segment in each log, and returns those of data and of the log of checkpoints.
func (l *logs) cutAll() (data, parts uint64) {
	data, parts = l.data.Cut(), l.checkpoints.Cut()
	l.flushed.Cut()
	return data, parts
}

// lowestInFlight returns the lowest segments of data and of the log of checkpoints that have records which no chunk
// refers to yet, or that will get such records.
func (l *logs) lowestInFlight() (data, parts uint64) {
	data, parts = l.data.Segment(), l.checkpoints.Segment()
	return l.inflight.lowest(data), l.inflightCheckpoints.lowest(parts)
}

// cutoff returns the segment from which on the log is at most three quarters of WALSize long.
func (l *logs) cutoff(size int64) uint64 {
	seg := l.data.Oldest()
	for seg < l.data.Segment() && size-l.data.SizeBefore(seg) > l.cfg.WALSize*3/4 {
		seg++
	}
	return seg
}

// truncateBefore removes the segments of data and of the log of checkpoints below these, and then the segments of
// flushed sequence numbers that refer only to removed ones.
func (l *logs) truncateBefore(data, parts uint64) {
	l.removing.Lock()
	defer l.removing.Unlock()
	if err := l.checkpoints.Sync(); err != nil {
		l.log.Error("cannot truncate WAL, so old segments keep using disk space", "err", err)
		return
	}
	removed := l.truncateOne(l.data, data)
	removed += l.truncateOne(l.checkpoints, parts)
	needed := l.flushedRefs.removable(l.flushed.Oldest(), l.flushed.Segment(), l.data.Oldest(), l.checkpoints.Oldest())
	if l.data.Size() == 0 && l.checkpoints.Size() == 0 {
		needed = l.flushed.Segment()
	}
	l.truncateOne(l.flushed, needed)
	l.metrics.segmentsRemoved.Add(float64(removed))
}

// truncateOne removes the segments of a log below one, and returns their number.
func (l *logs) truncateOne(w *wal.Log, before uint64) int {
	removed, err := w.TruncateBefore(before)
	if err != nil {
		l.log.Error("cannot truncate WAL, so old segments keep using disk space", "err", err)
	}
	return removed
}

// flushedRefs has, for each segment of the log of flushed sequence numbers, the highest segments of the other logs that
// its records may refer to.
type flushedRefs struct {
	mu      sync.Mutex
	highest map[uint64]segmentPair
}

// segmentPair is a segment of data, and one of the log of checkpoints.
type segmentPair struct {
	data  uint64
	parts uint64
}

// init notes the segments that earlier processes have written.
func (r *flushedRefs) init(flushed, data, checkpoints *wal.Log) {
	r.highest = map[uint64]segmentPair{}
	for seg := flushed.Oldest(); seg < flushed.Segment(); seg++ {
		r.highest[seg] = segmentPair{data.Segment() - 1, checkpoints.Segment() - 1}
	}
}

// note records that flushed sequence numbers were written to a segment.
func (r *flushedRefs) note(seg uint64, data, checkpoints *wal.Log) {
	r.mu.Lock()
	defer r.mu.Unlock()
	// A checkpoint that is being written now may be in the next segment.
	r.highest[seg] = segmentPair{data.Segment(), checkpoints.Segment() + 1}
}

// removable returns the segment below which all can be removed, if the other logs begin at data and parts.
func (r *flushedRefs) removable(oldest, current, data, parts uint64) uint64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	for seg := oldest; seg < current; seg++ {
		if h, ok := r.highest[seg]; ok && (h.data >= data || h.parts >= parts) {
			return seg
		}
		delete(r.highest, seg)
	}
	return current
}

// wantDrain asks for a drain, unless one is running.
func (l *logs) wantDrain() {
	if !l.draining.Load() && !l.drainWanted.Swap(true) {
		background.Wake(l.signal)
	}
}

// isDrainDue reports whether a drain was asked for, and can begin and free space.
func (l *logs) isDrainDue() bool { return !l.draining.Load() && l.drainWanted.Load() && l.size() > 0 }
