package mapped

import (
	"slices"
	"sync"
)

const (
	// leastSegment and maxSegment bound the size of segments; there are about segmentsOf of them.
	leastSegment, maxSegment, segmentsOf = 4 << 10, 64 << 20, 32
)

// Ring is a ring buffer of records with a size limit. When it is full, it evicts a segment that was not used lately,
// with all its records (second-chance eviction). The owner keeps the positions of records, guarded by the same lock.
type Ring struct {
	sync.RWMutex
	dir   string
	limit int64
	// dropped is called with the lock held.
	dropped func(number uint32, hashes []uint64)
	// segments are indexed by their number, which is reused. order begins with the next one to evict.
	segments []*Segment
	order    []uint32
	bytes    int64
	// writing is the segment that records are appended to, and number is its number.
	writing *Segment
	number  uint32
}

// NewRing returns a ring of at most limit bytes, in files of a directory if one is given. dropped is called, with the
// lock held, with the hashes of the records of an evicted segment.
func NewRing(dir string, limit int64, dropped func(number uint32, hashes []uint64)) *Ring {
	return &Ring{dir: dir, limit: limit, dropped: dropped}
}

// Segment returns the segment with a number that Append has passed to placed. The caller holds the lock.
func (r *Ring) Segment(number uint32) *Segment { return r.segments[number] }

// Limit returns the maximum size of all segments in bytes.
func (r *Ring) Limit() int64 { return r.limit }

// Bytes returns the size of all segments.
func (r *Ring) Bytes() int64 {
	r.RLock()
	defer r.RUnlock()
	return r.bytes
}

// SegmentSize returns the size of a segment in bytes.
func (r *Ring) SegmentSize() int {
	return int(min(max(r.limit/segmentsOf, leastSegment), maxSegment, r.limit))
}

// Append writes consecutive records and then calls placed, with the lock held, with the position of the first one.
// hashes are those of the records. Data that would take more than half of the ring is not kept.
func (r *Ring) Append(data []byte, hashes []uint64, placed func(number uint32, seg *Segment, at int)) error {
	if int64(len(data)) > r.limit/2 {
		return nil
	}
	number, seg, at, err := r.reserve(len(data))
	if err != nil {
		return err
	}
	if err := seg.write(data, at); err != nil {
		return err
	}
	r.Lock()
	defer r.Unlock()
	if r.segments[number] != seg {
		return nil // evicted meanwhile
	}
	placed(number, seg, at)
	seg.hashes = append(seg.hashes, hashes...)
	return nil
}

// reserve allocates size bytes in a segment.
func (r *Ring) reserve(size int) (number uint32, seg *Segment, at int, err error) {
	if number, seg, at = r.take(size, nil); seg != nil {
		return number, seg, at, nil
	}
	next, err := newSegment(r.dir, max(size, r.SegmentSize()))
	if err != nil {
		return 0, nil, 0, err
	}
	number, seg, at = r.take(size, next)
	return number, seg, at, nil
}

// take allocates size bytes in the segment that is being written. If they do not fit, next replaces it.
func (r *Ring) take(size int, next *Segment) (number uint32, seg *Segment, at int) {
	r.Lock()
	defer r.Unlock()
	if r.writing == nil || r.writing.end+size > len(r.writing.Data) {
		if next == nil {
			return 0, nil, 0
		}
		r.openLocked(next)
	}
	seg = r.writing
	at = seg.end
	seg.end += size
	return r.number, seg, at
}

// openLocked adds a segment, and evicts others if necessary.
func (r *Ring) openLocked(seg *Segment) {
	for r.bytes+int64(len(seg.Data)) > r.limit && len(r.order) > 0 {
		r.removeLocked()
	}
	number := slices.Index(r.segments, nil)
	if number < 0 {
		number = len(r.segments)
		r.segments = append(r.segments, nil)
	}
	r.segments[number] = seg
	r.writing, r.number = seg, uint32(number)
	r.order = append(r.order, r.number)
	r.bytes += int64(len(seg.Data))
}

// removeLocked evicts a segment: the oldest one that was not used since it was last skipped here.
func (r *Ring) removeLocked() {
	for range r.order {
		if first := r.order[0]; r.segments[first].used.Swap(false) {
			r.order = append(r.order[1:], first)
			continue
		}
		break
	}
	number := r.order[0]
	r.order = r.order[1:]
	seg := r.segments[number]
	r.segments[number] = nil
	r.bytes -= int64(len(seg.Data))
	r.dropped(number, seg.hashes)
}
