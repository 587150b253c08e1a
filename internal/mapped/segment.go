package mapped

import (
	"errors"
	"os"
	"sync/atomic"
)

// Segment is memory for consecutive records. Written records never change. A file is unmapped when its ring has evicted
// it and its last reader has unpinned it.
type Segment struct {
	// Data is the whole memory, and may be read only while the segment is pinned. A mapped file is read-only.
	Data []byte
	// file and ring are nil for a segment on the heap, which needs no pins.
	file *mappedFile
	ring *Ring
	// pins counts the readers and writers of a file, and the ring itself until it evicts the segment.
	pins atomic.Int32
	used atomic.Bool

	// The lock of the Ring guards the rest. end is the number of allocated bytes, hashes are those of the records.
	end    int
	hashes []uint64
}

// pin adds a pin. The caller holds another one, or the lock of the ring that has the segment.
func (s *Segment) pin() {
	if s.file != nil {
		s.pins.Add(1)
	}
}

// Unpin ends a Ring.Pin. It may unmap the segment, so the caller must not hold the lock of the ring.
func (s *Segment) Unpin() {
	if s.file == nil {
		return
	}
	switch pins := s.pins.Add(-1); {
	case pins == 0:
		s.file.free()
		s.ring.evictedBytes.Add(-int64(len(s.Data)))
	case pins < 0:
		panic("BUG: a segment was unpinned twice")
	}
}

// write copies bytes to the offset that was allocated for them.
func (s *Segment) write(b []byte, at int) error {
	if s.file == nil {
		copy(s.Data[at:], b)
		return nil
	}
	_, err := s.file.file.WriteAt(b, int64(at))
	return err
}

// Copy fills dst with the bytes at an offset of a pinned segment. Unlike a read of Data, it adds nothing to the
// resident memory of the process.
func (s *Segment) Copy(dst []byte, at int) error {
	if s.file != nil {
		// The file is closed after its contents have moved to memory.
		if _, err := s.file.file.ReadAt(dst, int64(at)); !errors.Is(err, os.ErrClosed) {
			return err
		}
	}
	copy(dst, s.Data[at:])
	return nil
}
