package skipstore

import (
	"hash/maphash"
	"math/bits"
	"sync/atomic"
	"time"

	"logstore/internal/mapped"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/model"
)

// mmapCache caches the records of many chunks. They are in segments, which are memory-mapped files if possible, so the
// kernel can reclaim their memory. On the heap there is a slot of 64 bytes for each record.
//
// Above the size limit, the least recently used segment is evicted with all of its records.
type mmapCache struct {
	seed maphash.Seed
	ring *mapped.Ring
	// created and the number of calls of ForgetCopies make up the epoch of copies.
	created   time.Time
	forgotten atomic.Uint64
	// The mutex of the ring guards places.
	places hashTables
}

// newMmapCache returns an empty cache.
func newMmapCache(room mapped.Config) *mmapCache {
	s := &mmapCache{seed: maphash.MakeSeed(), created: time.Now()}
	s.ring = mapped.NewRing(room, s.dropped)
	return s
}

// hash returns the hash of a chunk, never 0. Two chunks with the same hash replace each other.
func (s *mmapCache) hash(ref *model.ChunkRef) uint64 {
	mix := func(a, b uint64) uint64 {
		high, low := bits.Mul64(a^0x9e3779b97f4a7c15, b^0xe7037ed1a0b428db)
		return high ^ low
	}
	h := mix(ref.Fingerprint, uint64(ref.From)<<32^uint64(ref.Checksum))
	return max(mix(h, maphash.String(s.seed, ref.Tenant)^uint64(ref.Through)), 2) &^ copyBit
}

// slotLocked returns the slot of a chunk's record, or nil, and marks the record as used.
func (s *mmapCache) slotLocked(hash uint64, ref *model.ChunkRef) *slot {
	p := s.places.find(hash)
	if p == nil || !p.summary.Of(ref.Checksum) {
		return nil
	}
	s.ring.Use(p.segment)
	return p
}

// summary returns the summary of a chunk's record, if there is one.
func (s *mmapCache) summary(ref *model.ChunkRef) (found skipindex.Summary, ok bool) {
	h := s.hash(ref)
	s.ring.RLock()
	if p := s.slotLocked(h, ref); p != nil {
		found, ok = p.summary, true
	}
	s.ring.RUnlock()
	return found, ok
}

// pin returns the slot of a chunk's record, and its segment, which the caller must unpin. seg is nil if there is none.
func (s *mmapCache) pin(ref *model.ChunkRef) (found slot, seg *mapped.Segment) {
	h := s.hash(ref)
	s.ring.RLock()
	if p := s.slotLocked(h, ref); p != nil {
		found, seg = *p, s.ring.Pin(p.segment)
	}
	s.ring.RUnlock()
	return found, seg
}

// find returns the record of a chunk, if there is one. It is valid until pins are released.
func (s *mmapCache) find(pins *mapped.Pins, ref *model.ChunkRef) (r skipindex.Cached, ok bool) {
	p, seg := s.pin(ref)
	if seg == nil {
		return r, false
	}
	defer seg.Unpin()
	record := skipindex.OpenCached(p.record(seg))
	if !record.Is(ref) {
		return r, false
	}
	return skipindex.OpenCached(pins.Keep(seg, record.Bytes())), true
}

// recordBatch has records to be added to the cache.
type recordBatch struct {
	data   []byte
	hashes []uint64
	ends   []int
}

// add appends the record of a chunk.
func (s *mmapCache) add(b *recordBatch, ref *model.ChunkRef, o *skipindex.ChunkIndex, parts skipindex.Parts, now int64) {
	b.data = skipindex.AppendCached(b.data, ref, o, parts, now)
	b.hashes, b.ends = append(b.hashes, s.hash(ref)), append(b.ends, len(b.data))
}

// keep adds the records of a batch to the cache, and replaces those of the same chunks. Records that do not fit or
// cannot be written are dropped.
func (s *mmapCache) keep(b *recordBatch) error {
	begin, from := 0, 0
	for i, end := range b.ends {
		last := i == len(b.ends)-1
		if !last && b.ends[i+1]-from <= s.ring.SegmentSize() {
			continue
		}
		if err := s.write(b.data[from:end], b.hashes[begin:i+1], b.ends[begin:i+1], from); err != nil {
			return err
		}
		begin, from = i+1, end
	}
	return nil
}

// write writes records to one segment. ends are the ends of the records in data, plus from.
func (s *mmapCache) write(data []byte, hashes []uint64, ends []int, from int) error {
	return s.ring.Append(data, hashes, func(number uint32, at int) {
		begin := 0
		for i, h := range hashes {
			p := slot{hash: h, segment: number, at: uint32((at + begin) / skipindex.RecordAlign)}
			if h&copyBit == 0 {
				p.summary = skipindex.OpenCached(data[begin:]).Summary()
			}
			s.places.set(p)
			begin = ends[i] - from
		}
	})
}

// dropped removes the slots of an evicted segment. The caller holds the mutex of the ring.
func (s *mmapCache) dropped(number uint32, hashes []uint64) {
	for _, h := range hashes {
		if p := s.places.find(h); p != nil && p.segment == number {
			s.places.remove(h)
		}
	}
}
