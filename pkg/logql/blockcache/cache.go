package blockcache

import (
	"slices"
	"sync"
	"time"
	"unsafe"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/lru"
	"logstore/internal/mapped"
	"logstore/internal/membudget"
	"logstore/pkg/format/chunk"
	"logstore/pkg/model"
)

const (
	// indexBytes bounds the keys and the positions of sections, and maxVisits the blocks that Revisited remembers. Both
	// shrink with the memory.
	indexBytes = 256 << 20
	maxVisits  = 128 << 10
	// maxBlocks bounds the cached blocks of a chunk, unless they overlap. Several clients may read it at a time.
	maxBlocks = 8
	// idleTime is the time without a hit or a new block after which the cache is emptied.
	idleTime = time.Minute
)

// Key names the entries of a chunk that may pass a query.
type Key struct {
	// Query is a hash of the tenants, and of all that decides which entries are left out.
	Query  [16]byte
	Stream labels.Labels
	// Ref and Mask name a chunk of the bucket and what it hides.
	Ref  model.ChunkRef
	Mask string
	// Unflushed names a single block of a chunk that has no reference yet.
	Unflushed chunk.BlockID
}

// Bounds describe a block as it is stored.
type Bounds struct {
	First   int64
	Last    int64
	Entries int
}

// Chunk is what the cache has of a chunk. Its slices must not be changed.
type Chunk struct {
	// Bounds has all blocks of the chunk, and Blocks the cached ones.
	Bounds  []Bounds
	Blocks  []*Block
	Results *Results
}

// memory estimates the bytes of a chunk in the index.
func (c Chunk) memory(key *Key) int64 {
	// The key has the labels once, and each result twice.
	bytes := 4*int(unsafe.Sizeof(*key)) + (1+2*maxResults)*int(key.Stream.ByteSize()) + len(key.Mask)
	bytes += len(c.Bounds) * int(unsafe.Sizeof(Bounds{}))
	for _, b := range c.Blocks {
		bytes += int(unsafe.Sizeof(*b)) + len(b.sections)*int(unsafe.Sizeof(section{}))
	}
	return int64(bytes)
}

// Overlapped reports whether another block of the chunk shares some time with a block.
func (c Chunk) Overlapped(b *Block) bool {
	for number, other := range c.Bounds {
		if number != b.Number && other.First <= b.Last && b.First <= other.Last {
			return true
		}
	}
	return false
}

// Has reports whether the block with a number is cached.
func (c Chunk) Has(number int) bool {
	return slices.ContainsFunc(c.Blocks, func(b *Block) bool { return b.Number == number })
}

// Cache is the cache of one process. It is safe for concurrent use.
type Cache struct {
	ring *mapped.Ring
	// evictions counts the evicted segments by their numbers, which are reused. The lock of the ring guards it.
	evictions map[uint32]uint64

	mu     sync.Mutex
	chunks *lru.Cache[Key, Chunk]
	visits *lru.Cache[uint64, int64]
	// idle is nil while the cache is empty. used is set if the cache was used since idle was started.
	idle *time.Timer
	used bool
}

// New returns an empty cache.
func New(cfg mapped.Config) *Cache {
	c := &Cache{
		evictions: map[uint32]uint64{},
		chunks:    lru.New[Key, Chunk](membudget.ForClients(indexBytes)),
		visits:    lru.New[uint64, int64](membudget.ForClients(maxVisits)),
	}
	c.ring = mapped.NewRing(cfg, func(number uint32, _ []uint64) { c.evictions[number]++ })
	return c
}

// Empty reports whether there is nothing to look up.
func (c *Cache) Empty() bool { return c.ring.Bytes() == 0 }

// Revisited notes that a query begins within a block, and reports whether the last one began elsewhere within it.
func (c *Cache) Revisited(blockHash uint64, begin int64) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	before, known := c.visits.Get(blockHash)
	c.visits.Put(blockHash, begin, 1)
	return known && before != begin
}

// Forget removes a chunk.
func (c *Cache) Forget(key *Key) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.chunks.Remove(*key)
}

// Clear removes all chunks, and frees the files.
func (c *Cache) Clear() {
	c.ring.Clear()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.chunks = lru.New[Key, Chunk](membudget.ForClients(indexBytes))
}

func (c *Cache) clearIfIdle() {
	c.mu.Lock()
	used := c.used
	c.used = false
	if used {
		c.idle.Reset(idleTime)
	} else {
		c.idle = nil
	}
	c.mu.Unlock()
	if !used {
		c.Clear()
	}
}

// add enters a block that was written to the ring, whose lock is held.
func (c *Cache) add(key *Key, bounds []Bounds, b *Block) {
	c.mu.Lock()
	defer c.mu.Unlock()
	added := Chunk{Bounds: bounds, Blocks: []*Block{b}, Results: new(Results)}
	if old, _ := c.chunks.Get(*key); slices.Equal(old.Bounds, bounds) {
		added.Results = old.Results
		for _, other := range old.Blocks {
			// The blocks that pages have left behind would take the room of other streams in the index.
			distance := max(other.Number-b.Number, b.Number-other.Number)
			leftBehind := distance == 2 && old.Has((other.Number+b.Number)/2) || len(added.Blocks) >= maxBlocks
			overlaps := other.First <= b.Last && b.First <= other.Last
			if distance > 0 && !c.evicted(other) && (overlaps || !leftBehind) {
				added.Blocks = append(added.Blocks, other)
			}
		}
	}
	c.chunks.Put(*key, added, added.memory(key))
	c.used = true
	if c.idle == nil {
		c.idle = time.AfterFunc(idleTime, c.clearIfIdle)
	}
}

// evicted reports whether the ring, whose lock is held, has lost a block.
func (c *Cache) evicted(b *Block) bool { return c.evictions[b.segment.number] != b.segment.evictions }

// segmentID names a segment of the ring.
type segmentID struct {
	number    uint32
	evictions uint64
}

// View is one query's access to the cache. The blocks that it has returned stay readable until Close, even if they are
// evicted. It is safe for concurrent use.
type View struct {
	cache *Cache

	mu     sync.Mutex
	pinned map[segmentID]*mapped.Segment
	// bytes is the size of the blocks that the query has found or added, and memory that of their chunks in the
	// index.
	bytes  int64
	memory int64
}

// View returns a view, which the caller closes.
func (c *Cache) View() *View { return &View{cache: c} }

// Close lets the ring free the evicted blocks.
func (v *View) Close() {
	for _, segment := range v.pinned {
		segment.Unpin()
	}
}

// Get returns the cached blocks of a chunk whose stored bounds overlap an interval.
func (v *View) Get(key *Key, span model.Interval) Chunk {
	c := v.cache
	c.ring.RLock()
	defer c.ring.RUnlock()
	c.mu.Lock()
	found, ok := c.chunks.Get(*key)
	c.used = c.used || ok
	c.mu.Unlock()
	if !ok {
		return found
	}

	memory := found.memory(key)
	useless := func(b *Block) bool { return !span.Overlaps(b.First, b.Last) || c.evicted(b) }
	if slices.ContainsFunc(found.Blocks, useless) {
		found.Blocks = slices.DeleteFunc(slices.Clone(found.Blocks), useless)
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	if len(found.Blocks) > 0 {
		v.memory += memory
	}
	for _, b := range found.Blocks {
		v.bytes += int64(b.size)
		if v.pinned[b.segment] != nil {
			continue
		}
		if v.pinned == nil {
			v.pinned = map[segmentID]*mapped.Segment{}
		}
		v.pinned[b.segment] = c.ring.Pin(b.segment.number)
		c.ring.Use(b.segment.number)
	}
	return found
}

// Full reports whether the query has its share of the cache. With more blocks it would evict those of its next page.
func (v *View) Full() bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.bytes >= v.cache.ring.Capacity()/4*3 || v.memory >= membudget.ForClients(indexBytes)
}

// Put stores the entries of a builder as one block of a chunk, if there is room. It keeps bounds.
func (v *View) Put(key *Key, bounds []Bounds, number int, from *Builder, reader any) {
	c := v.cache
	from.endSection()
	b := &Block{
		Number:   number,
		First:    bounds[number].First,
		Last:     bounds[number].Last,
		Entries:  from.entries,
		Reader:   reader,
		sections: slices.Clone(from.sections),
		size:     len(from.data),
	}
	v.mu.Lock()
	v.bytes += int64(b.size)
	v.memory += Chunk{Bounds: bounds, Blocks: []*Block{b}}.memory(key)
	v.mu.Unlock()
	// After an error the next page reads the block from its chunk.
	_ = c.ring.Append(from.data, nil, func(number uint32, at int) {
		b.segment, b.at = segmentID{number, c.evictions[number]}, at
		c.add(key, bounds, b)
	})
}
