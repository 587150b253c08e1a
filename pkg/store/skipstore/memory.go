package skipstore

import (
	"sync"
	"time"

	"logstore/internal/mapped"
	"logstore/internal/monotime"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/model"
)

// find returns the cached record of a chunk. A record expires if it says that the chunk has no skip
// index, or none with the fields that are wanted: the compactor may have written one since.
func (s *Store) find(pins *mapped.Pins, ref *model.ChunkRef, want skipindex.Parts) (r skipindex.Cached, none, ok bool) {
	if r, ok = s.cache.find(pins, ref); !ok {
		return r, false, false
	}
	made, none := r.None()
	switch {
	case none:
		ok = s.millis()-made <= negativeFor.Milliseconds()
	case want&skipindex.Fields != 0 && s.cfg.FieldShare > 0 && r.Unparsed():
		ok = s.millis()-made <= unparsedFor.Milliseconds()
	}
	return r, none, ok
}

// ClearCache removes all cached skip indexes and copies.
func (s *Store) ClearCache() {
	s.bundles.forgetCopies()
	s.cache.ring.Clear()
}

// Unread reports whether the cache has no skip index of a chunk.
func (s *Store) Unread(ref *model.ChunkRef) bool {
	summary, ok := s.cache.summary(ref)
	_, none := summary.None()
	return !ok || none
}

// CanSkip reports whether the cached skip index of a chunk shows that no entry between first and last matches the
// predicates. blocks is the number of blocks that overlap this time range. It returns false if the skip index is not
// cached.
func (s *Store) CanSkip(ref *model.ChunkRef, predicates []skipindex.Predicate, first, last int64) (blocks int, ok bool) {
	p, seg := s.cache.pin(ref)
	if seg == nil {
		return 0, false
	}
	defer seg.Unpin()
	if _, none := p.summary.None(); none {
		return 0, false
	}
	return p.summary.CanSkip(p.record(seg), predicates, first, last)
}

// get returns the cached skip index of a chunk. known is false if its wanted parts are not cached. A nil o that is
// known means that the chunk has none.
func (s *Store) get(pins *mapped.Pins, ref model.ChunkRef, want skipindex.Parts) (o *skipindex.ChunkIndex, known bool) {
	r, _, ok := s.find(pins, &ref, want)
	if !ok || !r.Parts().Has(want) {
		return nil, false
	}
	return r.Object(), true
}

// Known returns the skip index of a chunk if its wanted parts are cached, or else nil.
func (s *Store) Known(pins *mapped.Pins, ref model.ChunkRef, want skipindex.Parts) *skipindex.ChunkIndex {
	o, _ := s.get(pins, ref, want)
	return o
}

// lacks returns the wanted parts of a chunk's skip index that are not cached. known is true if there are none, or if
// the chunk has no skip index. With roomy, it adds all zones of the filters if some were read before, because a second
// search is likely to be followed by others.
func (s *Store) lacks(pins *mapped.Pins, ref model.ChunkRef, want skipindex.Parts, roomy bool) (parts skipindex.Parts, known bool) {
	r, _, ok := s.find(pins, &ref, want)
	if !ok {
		return want, false
	}
	has := r.Parts()
	known = has.Has(want)
	if roomy && has.Zones() > 0 && (want&^has).Zones() > 0 {
		want |= skipindex.Filters
	}
	return want &^ has, known
}

// Totals returns the statistics of a chunk, if its skip index is cached and has them.
func (s *Store) Totals(ref *model.ChunkRef) (t skipindex.Stats, ok bool) {
	summary, ok := s.cache.summary(ref)
	if !ok {
		return t, false
	}
	return summary.Totals()
}

// AsBlock returns a chunk as one block, if its cached skip index has the bounds of the whole chunk.
func (s *Store) AsBlock(pins *mapped.Pins, ref *model.ChunkRef) *skipindex.AsBlock {
	if r, ok := s.cache.find(pins, ref); ok {
		return r.AsBlock()
	}
	return nil
}

// put adds a whole skip index to the cache, nil if there is none.
func (s *Store) put(ref model.ChunkRef, o *skipindex.ChunkIndex) {
	var pins mapped.Pins
	defer pins.Release()
	if r, none, ok := s.find(&pins, &ref, 0); o == nil && ok && !none && r.Parts().Has(skipindex.Whole) {
		return // it was built while it was being looked up
	}
	b := recordBatches.Get().(*recordBatch)
	defer recordBatches.Put(b)
	s.cache.add(b, &ref, o, skipindex.Whole, s.millis())
	s.keepBatch(b)
}

// batchBytes is the size at which unpack writes its records. A buffer for a whole bundle would cost more page faults
// than the further writes cost.
const batchBytes = 64 << 10

// recordBatches has empty batches.
var recordBatches = sync.Pool{New: func() any { return new(recordBatch) }}

// keepBatch writes records to the cache, and empties the batch.
func (s *Store) keepBatch(b *recordBatch) {
	if err := s.cache.keep(b); err != nil {
		s.metrics.notKept.Add(float64(len(b.ends)))
	}
	b.data, b.hashes, b.ends = b.data[:0], b.hashes[:0], b.ends[:0]
}

// millis is the clock of the cached records. It is not stepped.
func (s *Store) millis() int64 { return monotime.Of(s.now()) / int64(time.Millisecond) }
