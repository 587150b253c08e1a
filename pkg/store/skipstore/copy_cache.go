package skipstore

import (
	"encoding/binary"
	"time"

	"logstore/internal/mapped"
	"logstore/pkg/format/copies"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/model"
)

// Decompressed copies are records in the cache of skip indexes, and so have its bounds and are erased with it. Such a
// record has the u32 sizes of the chunk's key and of its copy, and then both. The key begins with an epoch, so a new
// epoch invalidates all copies and no skip index.

const (
	copyRecordHead = 8
	// copyBit is set in the hash of each copy, and in that of no skip index.
	copyBit = 1
	// copyEpoch bounds how long a cached copy is used. A process may not hear that the copy has left the bucket.
	copyEpoch = 12 * time.Hour
)

// ForgetCopies makes queries read copies from the bucket again, because some were dropped there.
func (s *Store) ForgetCopies() {
	s.ListAgain()
	s.bundles.forgetCopies()
	s.cache.forgotten.Add(1)
}

func (s *mmapCache) appendCopyKey(dst []byte, ref *model.ChunkRef) []byte {
	dst = binary.LittleEndian.AppendUint64(dst, s.forgotten.Load()+uint64(time.Since(s.created)/copyEpoch))
	for _, n := range [...]uint64{ref.Fingerprint, uint64(ref.From), uint64(ref.Through), uint64(ref.Checksum)} {
		dst = binary.LittleEndian.AppendUint64(dst, n)
	}
	return append(dst, ref.Tenant...)
}

// addCopy appends the record of a copy.
func (s *mmapCache) addCopy(b *recordBatch, ref *model.ChunkRef, c copies.Copy) {
	begin := len(b.data)
	b.data = s.appendCopyKey(append(b.data, make([]byte, copyRecordHead)...), ref)
	binary.LittleEndian.PutUint32(b.data[begin:], uint32(len(b.data)-begin-copyRecordHead))
	binary.LittleEndian.PutUint32(b.data[begin+4:], uint32(len(c)))
	b.data = append(b.data, c...)
	for len(b.data)%skipindex.RecordAlign != 0 {
		b.data = append(b.data, 0)
	}
	b.hashes, b.ends = append(b.hashes, s.hash(ref)|copyBit), append(b.ends, len(b.data))
}

// pinCopy returns the cached copy of a chunk, or nil, and its segment, which the caller must unpin.
func (s *mmapCache) pinCopy(ref *model.ChunkRef) (copies.Copy, *mapped.Segment) {
	hash := s.hash(ref) | copyBit
	s.ring.RLock()
	p := s.places.find(hash)
	if p == nil {
		s.ring.RUnlock()
		return nil, nil
	}
	s.ring.Use(p.segment)
	seg := s.ring.Pin(p.segment)
	record := p.record(seg)
	s.ring.RUnlock()

	var scratch [96]byte
	begin, size := copyRecordHead+binary.LittleEndian.Uint32(record), binary.LittleEndian.Uint32(record[4:])
	if string(record[copyRecordHead:begin]) != string(s.appendCopyKey(scratch[:0], ref)) {
		seg.Unpin()
		return nil, nil
	}
	return record[begin:][:size:size], seg
}
