package mapped

import (
	"errors"
	"os"
	"runtime"
	"slices"
	"sync"

	"logstore/internal/diskbudget"
)

const (
	// firstFile is the size of the first files of a ring. Later ones double the ring, up to the size of a segment, so
	// that a ring with few records occupies few blocks.
	firstFile = 1 << 20
	// heapSegments is the number of segments on the heap while the disk has no room.
	heapSegments = 16
	// maxCopy bounds the pinned segments that are copied to memory when the disk needs their blocks.
	maxCopy = 256 << 20
)

// errNoRoom is returned if neither the disk nor the heap has room for a segment.
var errNoRoom = errors.New("not enough disk space for the cache")

// mappedFile is the file of a segment with its mapping. It does not refer to the segment, and outlives it.
type mappedFile struct {
	file    *os.File
	data    []byte
	account *diskbudget.Account

	mu sync.Mutex
	// closed is set when the blocks of the file are free, and unmapped when data is gone, too.
	closed   bool
	unmapped bool
}

// free unmaps and closes the file. Its segment must have no pins, or be unreachable.
func (f *mappedFile) free() {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !f.unmapped {
		unmap(f.data)
		f.unmapped = true
	}
	f.closeLocked()
}

// leaveDisk frees the blocks of the file, and keeps data readable.
func (f *mappedFile) leaveDisk() {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !f.closed && moveToMemory(f.file, f.data) == nil {
		f.closeLocked()
	}
}

func (f *mappedFile) closeLocked() {
	if !f.closed {
		_ = f.file.Close() // Nothing of the file is kept.
		f.closed = true
		f.account.Return(int64(len(f.data)))
	}
}

// state reports whether the file still has its blocks, and whether it is still mapped.
func (f *mappedFile) state() (occupies, isMapped bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return !f.closed, !f.unmapped
}

// retireLocked remembers the file of an evicted segment, and forgets the files that were freed.
func (r *Ring) retireLocked(seg *Segment) {
	r.retired = slices.DeleteFunc(r.retired, func(f *mappedFile) bool {
		_, isMapped := f.state()
		return !isMapped
	})
	r.retired = append(r.retired, seg.file)
	r.evicted = append(r.evicted, seg)
	r.evictedBytes.Add(int64(len(seg.Data)))
}

// newSegment returns a segment with room for size bytes: in a new file if the disk has room, else on the heap. The
// caller holds growing.
func (r *Ring) newSegment(size int) (*Segment, error) {
	if r.dir == "" {
		return &Segment{Data: make([]byte, max(size, r.SegmentSize()))}, nil
	}
	page := os.Getpagesize()
	fileSize := max(size, min(r.SegmentSize(), max(int(r.Bytes()), firstFile)))
	fileSize = (fileSize + page - 1) / page * page
	err := errNoRoom
	if r.takeBlocks(int64(fileSize)) {
		var f mappedFile
		if f.file, f.data, err = mapFile(r.dir, fileSize); err == nil {
			f.account = r.account
			seg := &Segment{Data: f.data, file: &f, ring: r}
			seg.pin()
			// A ring is never closed. This frees the files of one that is no longer used.
			runtime.AddCleanup(seg, (*mappedFile).free, &f)
			return seg, nil
		}
		r.account.Return(int64(fileSize))
	}
	r.reduced.Store(r.heapLimit)
	size = max(size, min(r.SegmentSize(), int(r.heapLimit/heapSegments)))
	if int64(size) > r.heapLimit {
		return nil, err
	}
	r.Lock()
	defer r.unlockAndFree()
	for r.heap+int64(size) > r.heapLimit {
		r.removeLocked(onHeap)
	}
	return &Segment{Data: make([]byte, size)}, nil
}

// takeBlocks takes bytes from the budget. If the budget has none, a ring that is larger than its bound on the heap
// replaces its own oldest files: they would otherwise never make room for new records.
func (r *Ring) takeBlocks(bytes int64) bool {
	if r.account.Take(bytes) {
		r.reduced.Store(0)
		return true
	}
	r.RLock()
	inFiles := r.bytes - r.heap
	r.RUnlock()
	if inFiles < max(bytes, r.heapLimit) {
		return false
	}
	r.reduced.Store(inFiles)
	r.shrink(bytes)
	return r.account.Take(bytes)
}

// Clear evicts all records, and frees the blocks of their files.
func (r *Ring) Clear() {
	r.Lock()
	for len(r.order) > 0 {
		r.removeLocked(anySegment)
	}
	r.unlockAndFree()
	r.shrink(0)
}

// shrink frees at least bytes on the disk, if the ring has as many.
func (r *Ring) shrink(bytes int64) {
	r.releasing.Lock()
	defer r.releasing.Unlock()
	r.Lock()
	for _, f := range r.retired {
		if occupies, _ := f.state(); occupies {
			bytes -= int64(len(f.data))
		}
	}
	for bytes > 0 {
		size := r.removeLocked(onDisk)
		if size == 0 {
			break
		}
		bytes -= size
	}
	retired := slices.Clone(r.retired)
	r.unlockAndFree()

	// What is still mapped now is pinned. The disk cannot wait for the end of a query.
	copied := int64(0)
	for _, f := range retired {
		if occupies, _ := f.state(); !occupies {
			continue
		}
		copied += int64(len(f.data))
		if copied <= maxCopy {
			f.leaveDisk()
		}
	}
}
