package skipstore

import (
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"

	"logstore/internal/mapped"
	"logstore/internal/shortcut"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/model"
)

// Searching a copy takes several times as long as testing a Bloom filter. So a chunk that has given up its filter gets
// it back in the cache, built from the copy in the background. A build costs as much as some dozen searches, so it
// waits until searches recur.

const (
	// searchesForFilter is how often a copy rules out its chunk before the filter is built.
	searchesForFilter = 8
	// maxUnfiltered bounds the chunks that wait for their filters. Later searches queue the others.
	maxUnfiltered = 16 << 10
	// filtersAtOnce is the number of records in one write to the cache.
	filtersAtOnce = 64
	// searchCounters is the size of the lossy table that counts searches. A counter has a part of its chunk's hash,
	// and the count in the bits of countMask. All these bits are set if the chunk is too small for a filter.
	searchCounters, countMask = 1 << 16, 0xff
)

var filtersRestored = shortcut.New("chunk: filter built from its copy")

// searchedCopies finds the chunks whose filters are worth building. It is safe for concurrent use.
type searchedCopies struct {
	counters [searchCounters]atomic.Uint32

	mu      sync.Mutex
	waiting []model.ChunkRef
}

func (c *searchedCopies) counterOf(hash uint64) (counter *atomic.Uint32, tag uint32) {
	return &c.counters[hash>>32%searchCounters], uint32(hash) &^ countMask
}

// count counts a search of a chunk, and reports whether its filter is due. A lost update only delays the filter.
func (c *searchedCopies) count(hash uint64) (due bool) {
	counter, tag := c.counterOf(hash)
	switch old := counter.Add(0); { // A load would fault twice on a new page.
	case old&^countMask != tag:
		// Two chunks that always replaced each other would never be due.
		if old == 0 || rand.IntN(searchesForFilter) == 0 {
			counter.Store(tag + 1)
		}
	case old&countMask == searchesForFilter-1:
		counter.Store(0)
		return true
	case old&countMask != countMask:
		counter.Store(old + 1)
	}
	return false
}

// noteRuledOut records that a search needed the copy of a chunk to rule it out.
func (s *Store) noteRuledOut(ref *model.ChunkRef, predicates []skipindex.Predicate) {
	c := s.searched
	if s.cfg.FilterBits == 0 || !c.count(s.cache.hash(ref)) || skipindex.Wanted(predicates).Zones() == 0 {
		return
	}
	if summary, ok := s.cache.summary(ref); !ok || !summary.LacksFilter() {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.waiting) == 0 && !s.undescribed.Add(s.restoreWaiting) {
		return
	}
	if len(c.waiting) < maxUnfiltered {
		c.waiting = append(c.waiting, *ref)
	}
}

func (s *Store) restoreWaiting() {
	s.searched.mu.Lock()
	refs := s.searched.waiting
	s.searched.waiting = nil
	s.searched.mu.Unlock()
	for some := range slices.Chunk(refs, filtersAtOnce) {
		s.restoreFilters(some)
	}
}

// restoreFilters adds filters to the cached skip indexes of some chunks. It reads their records only after all builds,
// because parts that a query adds between the read and the write are lost.
func (s *Store) restoreFilters(refs []model.ChunkRef) {
	var pins mapped.Pins
	defer pins.Release()
	built := make([]skipindex.Block, len(refs))
	for i := range refs {
		built[i] = s.describeCopy(&pins, &refs[i])
	}

	records := recordBatches.Get().(*recordBatch)
	defer recordBatches.Put(records)
	for i := range refs {
		r, none, ok := s.find(&pins, &refs[i], 0)
		if !ok || none || built[i].Entries == 0 {
			continue
		}
		if o := r.Object(); o.RestoreFilter(&built[i]) {
			made, _ := r.None()
			s.cache.add(records, &refs[i], o, r.Parts()|skipindex.Columns|skipindex.Filters, made)
		} else {
			counter, tag := s.searched.counterOf(s.cache.hash(&refs[i]))
			counter.Store(tag | countMask)
		}
	}
	restored := len(records.ends)
	s.keepBatch(records)
	filtersRestored.Taken(restored)
}

// describeCopy builds the skip index of a cached copy, without fields. It is empty if there is no such copy.
func (s *Store) describeCopy(pins *mapped.Pins, ref *model.ChunkRef) skipindex.Block {
	b := chunk.GetBatch()
	defer chunk.PutBatch(b)
	c := s.CachedCopy(pins, ref, nil)
	if c == nil || loadBlock(b, &c.Blocks[0]) != nil {
		return skipindex.Block{}
	}
	cfg := s.cfg
	cfg.FieldShare = 0
	_, size := c.Blocks[0].Stored()
	return cfg.DescribeBlock(b, size)
}
