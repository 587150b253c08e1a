package mapped

import "sync/atomic"

// Segment is memory for consecutive records. Written records never change. A file is unmapped when its Segment is
// unreachable, so readers of a record hold a reference to the Segment.
type Segment struct {
	// Data is the whole memory. If it is a mapped file, it is read-only.
	Data []byte
	file *mappedFile
	used atomic.Bool

	// The lock of the Ring guards the rest. end is the number of allocated bytes, hashes are those of the records.
	end    int
	hashes []uint64
}

// Use marks the segment as recently used, which delays its eviction.
func (s *Segment) Use() {
	if !s.used.Load() {
		s.used.Store(true)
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
