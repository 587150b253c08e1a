package mapped

import (
	"slices"
	"sync"
	"sync/atomic"

	"logstore/internal/diskbudget"
	"logstore/internal/membudget"
)

const (
	// leastSegment and maxSegment bound the size of segments; there are about segmentsOf of them.
	leastSegment, maxSegment, segmentsOf = 4 << 10, 64 << 20, 32
	// The owner of a ring keeps about positionBytes on the heap for each record. These positions may take
	// 1/positionsShare of the memory: gigabytes of tiny records on the disk would otherwise fill a small process.
	positionBytes, positionsShare = 100, 16
	// evictedShare limits evicted segments that queries still pin to this fraction of the ring. See overdrawn.
	evictedShare = 4
	// If files are in memory, the heap is no way around their bound. A ring that other caches have crowded out keeps
	// only 1/fallbackShare of that bound there.
	fallbackShare = 4
)

// Ring is a ring buffer of records with a size limit. When it is full, it evicts a segment that was not used lately,
// with all its records (second-chance eviction). The owner keeps the positions of records, guarded by the same lock.
type Ring struct {
	sync.RWMutex
	dir   string
	limit int64
	// maxRecords bounds the number of records.
	maxRecords int
	// heapLimit bounds the segments on the heap. account is nil without a budget of the disk.
	heapLimit int64
	account   *diskbudget.Account
	// reduced replaces limit as the capacity if the disk had no room for the latest segment. Otherwise it is zero.
	reduced atomic.Int64
	// growing is held while a segment is created, and releasing while the files of evicted segments are freed.
	growing   sync.Mutex
	releasing sync.Mutex
	// dropped is called with the lock held.
	dropped func(number uint32, hashes []uint64)
	// segments are indexed by their number, which is reused. order begins with the next one to evict.
	segments []*Segment
	order    []uint32
	bytes    int64
	records  int
	// heap is the part of bytes that is on the heap.
	heap int64
	// retired are the files of evicted segments that may still be mapped, and evictedBytes is the size of those that are.
	retired      []*mappedFile
	evictedBytes atomic.Int64
	// evicted are the segments whose pin the ring gives up in unlockAndFree.
	evicted []*Segment
	// writing is the segment that records are appended to, and number is its number.
	writing *Segment
	number  uint32
}

// Config has the place and the bounds of a ring.
type Config struct {
	// Dir is the directory of the files, and DiskBytes bounds the ring if there is one.
	Dir       string
	DiskBytes int64
	// MemoryBytes bounds the records on the heap. They are there without Dir or DiskBytes, if the platform cannot map
	// files, and while the disk has no room.
	MemoryBytes int64
	// Budget is the budget of the disk, in which the ring is a cache of Kind. It may be nil.
	Budget *diskbudget.Budget
	Kind   diskbudget.Kind
}

// NewRing returns an empty ring. dropped is called, with the lock held, with the hashes of the records of an evicted
// segment.
func NewRing(cfg Config, dropped func(number uint32, hashes []uint64)) *Ring {
	r := &Ring{limit: cfg.MemoryBytes, heapLimit: cfg.MemoryBytes, dropped: dropped}
	r.maxRecords = int(membudget.Available() / positionsShare / positionBytes)
	if cfg.Dir != "" && cfg.DiskBytes > 0 && CanMap {
		r.dir, r.limit = cfg.Dir, cfg.DiskBytes
		r.account = cfg.Budget.Cache(cfg.Kind, cfg.Dir, r.shrink)
		if size := r.account.VolumeSize(); size > 0 {
			r.limit = min(r.limit, size)
		}
		bound := r.account.MemoryBound()
		r.limit, r.heapLimit = min(r.limit, bound), min(r.heapLimit, bound/fallbackShare)
	}
	return r
}

// Pin returns the segment with a number that Append has passed to placed. It stays mapped until Segment.Unpin. The
// caller holds the lock. What is needed for longer than a lookup goes through Pins.Keep.
func (r *Ring) Pin(number uint32) *Segment {
	seg := r.segments[number]
	seg.pin()
	return seg
}

// Use marks the segment with a number as recently used, which delays its eviction. The caller holds the lock.
func (r *Ring) Use(number uint32) {
	if used := &r.segments[number].used; !used.Load() {
		used.Store(true)
	}
}

// overdrawn reports whether queries pin so many evicted segments that further records must be copied. Otherwise a query
// that reads more than the ring holds would keep all of it on the disk.
func (r *Ring) overdrawn() bool { return r.evictedBytes.Load() > r.limit/evictedShare }

// unlockAndFree releases the write lock, and then unpins the segments that were evicted under it. Unmapping is I/O.
func (r *Ring) unlockAndFree() {
	evicted := r.evicted
	r.evicted = nil
	r.Unlock()
	for _, seg := range evicted {
		seg.Unpin()
	}
}

// Limit returns the maximum size of all segments in bytes.
func (r *Ring) Limit() int64 { return r.limit }

// MaxRecords returns the maximum number of records.
func (r *Ring) MaxRecords() int { return r.maxRecords }

// Capacity returns about how many bytes the ring can hold now. That is less than Limit while the disk has no room.
func (r *Ring) Capacity() int64 {
	if reduced := r.reduced.Load(); reduced > 0 {
		return min(reduced, r.limit)
	}
	return r.limit
}

// Bytes returns the size of all segments.
func (r *Ring) Bytes() int64 {
	r.RLock()
	defer r.RUnlock()
	return r.bytes
}

// SegmentSize returns the usual size of a segment in bytes.
func (r *Ring) SegmentSize() int {
	return int(min(max(r.limit/segmentsOf, leastSegment), maxSegment, r.limit))
}

// Append writes consecutive records and then calls placed, with the lock held, with the position of the first one.
// hashes are those of the records. Data that would take more than half of the ring is not kept.
func (r *Ring) Append(data []byte, hashes []uint64, placed func(number uint32, at int)) error {
	if int64(len(data)) > r.limit/2 {
		return nil
	}
	number, seg, at, err := r.reserve(len(data))
	if err != nil {
		return err
	}
	defer seg.Unpin()
	if err := seg.write(data, at); err != nil {
		return err
	}
	r.Lock()
	defer r.unlockAndFree()
	if r.segments[number] != seg {
		return nil // evicted meanwhile
	}
	placed(number, at)
	seg.hashes = append(seg.hashes, hashes...)
	for r.records += len(hashes); r.records > r.maxRecords; {
		r.removeLocked(anySegment)
	}
	return nil
}

// reserve allocates size bytes in a segment, and pins it.
func (r *Ring) reserve(size int) (number uint32, seg *Segment, at int, err error) {
	if number, seg, at = r.take(size, nil); seg != nil {
		return number, seg, at, nil
	}
	r.growing.Lock()
	defer r.growing.Unlock()
	if number, seg, at = r.take(size, nil); seg != nil {
		return number, seg, at, nil // Another writer has added a segment meanwhile.
	}
	next, err := r.newSegment(size)
	if err != nil {
		return 0, nil, 0, err
	}
	number, seg, at = r.take(size, next)
	return number, seg, at, nil
}

// take allocates size bytes in the segment that is being written. If they do not fit, next replaces it.
func (r *Ring) take(size int, next *Segment) (number uint32, seg *Segment, at int) {
	r.Lock()
	defer r.unlockAndFree()
	if next != nil || r.writing == nil || r.writing.end+size > len(r.writing.Data) {
		if next == nil {
			return 0, nil, 0
		}
		r.openLocked(next)
	}
	seg = r.writing
	seg.pin()
	at = seg.end
	seg.end += size
	return r.number, seg, at
}

// openLocked adds a segment, and evicts others if necessary.
func (r *Ring) openLocked(seg *Segment) {
	for r.bytes+int64(len(seg.Data)) > r.limit && len(r.order) > 0 {
		r.removeLocked(anySegment)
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
	if seg.file == nil {
		r.heap += int64(len(seg.Data))
	}
}

// removeLocked evicts a segment for which wanted returns true: the oldest one that was not used since it was last
// skipped here. It returns the size of the segment, 0 if there is none. The caller unlocks with unlockAndFree.
func (r *Ring) removeLocked(wanted func(*Segment) bool) int64 {
	// Readers may mark segments at any time, so the second round takes one whether it was used or not.
	for step, n := 0, len(r.order); step < 2*n; step++ {
		number := r.order[0]
		r.order = r.order[1:]
		seg := r.segments[number]
		if !wanted(seg) || seg.used.Swap(false) && step < n {
			r.order = append(r.order, number)
			continue
		}
		size := int64(len(seg.Data))
		r.segments[number] = nil
		r.bytes -= size
		r.records -= len(seg.hashes)
		if r.writing == seg {
			r.writing = nil
		}
		if seg.file == nil {
			r.heap -= size
		} else {
			r.retireLocked(seg)
		}
		r.dropped(number, seg.hashes)
		return size
	}
	return 0
}

func anySegment(*Segment) bool { return true }

func onHeap(s *Segment) bool { return s.file == nil }

func onDisk(s *Segment) bool { return s.file != nil }
