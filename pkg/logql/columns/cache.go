package columns

import (
	"errors"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"logstore/internal/diskbudget"
	"logstore/internal/mapped"
)

// Config configures the location and the size of the cache.
type Config struct {
	// Directory is the directory of the mapped files, which have no names, and DiskBytes their maximum size.
	Directory string
	DiskBytes int64
	// Budget is the budget of the disk; nil: only DiskBytes bounds the files.
	Budget *diskbudget.Budget
	// MemoryBytes is the maximum size in memory, if there is no directory, files cannot be mapped, or the disk has no
	// room.
	MemoryBytes int64
	// QueueBytes bounds the memory of the blocks in the build queue. Further blocks are postponed to a later query.
	QueueBytes int64
}

// Validate returns an error for invalid settings.
func (c Config) Validate() error {
	if c.DiskBytes < 0 || c.MemoryBytes < 0 || c.QueueBytes < 0 {
		return errors.New("column cache sizes must not be negative")
	}
	return nil
}

// Cache is the cache of columns. It is safe for concurrent use. A nil Cache is always empty.
type Cache struct {
	ring    *mapped.Ring
	metrics *metrics
	// The lock of the ring guards places, by the hash of block and column, and byColumn, which counts them by column.
	places   map[uint64]recordPosition
	byColumn map[ID]int

	asked   doorkeeper
	queue   buildQueue
	trials  trials
	created time.Time
}

// recordPosition is the position of a record.
type recordPosition struct {
	segment, at uint32
	column      ID
	// trialEnd is the age of the cache at which the trial of the column ends, 0 if there is none.
	trialEnd time.Duration
}

// recordAlign is the unit of place.at.
const recordAlign = 8

// New returns an empty cache, nil if its size is 0.
func New(cfg Config, reg prometheus.Registerer) *Cache {
	c := &Cache{places: map[uint64]recordPosition{}, byColumn: map[ID]int{}, created: time.Now()}
	c.queue.limit = cfg.QueueBytes
	c.ring = mapped.NewRing(mapped.Config{
		Dir:         cfg.Directory,
		DiskBytes:   cfg.DiskBytes,
		MemoryBytes: cfg.MemoryBytes,
		Budget:      cfg.Budget,
		Kind:        diskbudget.Columns,
	}, c.dropped)
	if c.ring.Limit() == 0 {
		return nil
	}
	c.metrics = newMetrics(reg, c)
	return c
}

// dropped removes the records of an evicted segment. The lock of the ring is held.
func (c *Cache) dropped(number uint32, hashes []uint64) {
	for _, h := range hashes {
		if p, ok := c.places[h]; ok && p.segment == number {
			c.removeLocked(h, p)
		}
	}
}

func (c *Cache) removeLocked(hash uint64, p recordPosition) {
	delete(c.places, hash)
	if c.byColumn[p.column]--; c.byColumn[p.column] == 0 {
		delete(c.byColumn, p.column)
	}
}

// Clear removes all columns.
func (c *Cache) Clear() {
	if c != nil {
		c.ring.Clear()
	}
}

// Has reports whether the column is cached for any block. If not, a query can skip the lookups of its blocks.
func (c *Cache) Has(column ID) bool {
	if c == nil {
		return false
	}
	c.ring.RLock()
	defer c.ring.RUnlock()
	return c.byColumn[column] > 0
}

// Get returns a column of a block, which is valid until pins are released. ok is false if it is not cached, or was
// refused.
func (c *Cache) Get(pins *mapped.Pins, block *BlockID, column ID) (col Encoded, ok bool) {
	h := block.hash(column)
	c.ring.RLock()
	p, ok := c.places[h]
	if !ok {
		c.ring.RUnlock()
		return col, false
	}
	if p.trialEnd == 0 || time.Since(c.created) >= p.trialEnd {
		c.ring.Use(p.segment)
	}
	seg := c.ring.Pin(p.segment)
	c.ring.RUnlock()
	defer seg.Unpin()
	return open(pins, seg, int(p.at)*recordAlign, block, column)
}

// CountStored counts a column that a query has found in a skip index, and so does not look up.
func (c *Cache) CountStored() { c.metrics.stored.Inc() }

// Knows reports whether a column of a block is cached, or was refused.
func (c *Cache) Knows(block *BlockID, column ID) bool {
	c.ring.RLock()
	defer c.ring.RUnlock()
	_, ok := c.places[block.hash(column)]
	return ok
}

// put stores the record of a column. Write errors are only counted.
func (c *Cache) put(block *BlockID, column ID, data []byte, trialEnd time.Duration) {
	h := block.hash(column)
	err := c.ring.Append(data, []uint64{h}, func(number uint32, at int) {
		if old, ok := c.places[h]; ok {
			c.removeLocked(h, old)
		}
		c.places[h] = recordPosition{segment: number, at: uint32(at / recordAlign), column: column, trialEnd: trialEnd}
		c.byColumn[column]++
	})
	if err != nil {
		c.metrics.failures.Inc()
	}
}

// maxShare limits a column to this fraction of the size of a block's text: a field of high cardinality takes as much
// space as the lines, and saves little time.
const maxShare = 4

// smallColumn is the size up to which a column is always accepted.
const smallColumn = 1 << 10

// Put stores a column, or refuses it if it is too large compared with the block's text.
func (c *Cache) Put(block *BlockID, column ID, b *Builder, textSize int) {
	record, _ := b.record(block, column)
	c.keep(block, column, record, textSize, 0)
}

func isTooLarge(record []byte, textSize int) bool {
	return len(record) > max(textSize/maxShare, smallColumn)
}

func (c *Cache) keep(block *BlockID, column ID, record []byte, textSize int, trialEnd time.Duration) {
	if isTooLarge(record, textSize) {
		c.refuse(block, column, trialEnd)
		return
	}
	c.put(block, column, record, trialEnd)
	c.metrics.built.WithLabelValues("kept").Inc()
}

// Refuse records that the column of a block is too large, or cannot be built.
func (c *Cache) Refuse(block *BlockID, column ID) { c.refuse(block, column, 0) }

func (c *Cache) refuse(block *BlockID, column ID, trialEnd time.Duration) {
	c.put(block, column, appendHeader(nil, block, column, 0, noColumn, Texts), trialEnd)
	c.metrics.built.WithLabelValues("refused").Inc()
}

// doorkeeper is the admission filter: a lossy hash table of the blocks that queries parsed lately.
type doorkeeper struct {
	once  sync.Once
	slots []atomic.Uint64
}

// doorkeeperSlots is the number of slots, a power of two.
const doorkeeperSlots = 1 << 19

// Ask records a cache miss: a request had to read the lines of a block. It reports whether another request did so
// before, which makes the columns worth building.
func (c *Cache) Ask(block *BlockID, extractor ID, request uint32) bool {
	d := &c.asked
	d.once.Do(func() { d.slots = make([]atomic.Uint64, doorkeeperSlots) })
	h := block.hash(extractor)
	slot := &d.slots[h%doorkeeperSlots]
	const requestMask = 1<<24 - 1
	mark := h&^requestMask | uint64(request)&requestMask
	old := slot.Add(0) // A load would fault twice on a new page: for the read, and for the write.
	if old&^requestMask == mark&^requestMask {
		return old != mark
	}
	slot.Store(mark)
	return false
}

// buildQueue has the blocks whose columns will be built.
type buildQueue struct {
	mu      sync.Mutex
	idle    sync.Cond
	jobs    []job
	bytes   int64
	limit   int64
	running int
	pending map[uint64]struct{}
	// queries is the number of running queries. credit is the CPU time that building may use while there are any, as of
	// counted.
	queries atomic.Int32
	credit  time.Duration
	counted time.Time
}

type job struct {
	hashes []uint64
	bytes  int64
	build  func()
}

// textShare limits decompressed blocks to this fraction of the build queue. Compressed ones take far less room.
const textShare = 4

// KeepsUp reports whether the build queue is short enough to take a decompressed block of some size.
func (c *Cache) KeepsUp(bytes int64) bool {
	q := &c.queue
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.bytes+bytes <= q.limit/textShare
}

// Build schedules build in the background, unless all columns of the block are cached or pending, or the queue is full.
// bytes is the memory that build refers to. build is called with the missing columns, and calls Put for each.
func (c *Cache) Build(block *BlockID, columns []ID, bytes int64, build func(wanted []ID)) (scheduled bool) {
	q := &c.queue
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.pending == nil {
		q.pending = map[uint64]struct{}{}
		q.idle.L = &q.mu
	}
	if q.bytes+bytes > q.limit {
		c.metrics.postponed.Inc()
		return false
	}
	j := job{bytes: bytes}
	var wanted []ID
	for _, column := range columns {
		h := block.hash(column)
		if _, pending := q.pending[h]; !pending && !c.Knows(block, column) {
			wanted, j.hashes = append(wanted, column), append(j.hashes, h)
			q.pending[h] = struct{}{}
		}
	}
	if len(wanted) == 0 {
		return false
	}
	j.build = func() { build(wanted) }
	q.jobs = append(q.jobs, j)
	q.bytes += bytes
	if q.running < max(1, runtime.GOMAXPROCS(0)/4) {
		q.running++
		go q.run()
	}
	return true
}

// run builds columns until the queue is empty.
func (q *buildQueue) run() {
	q.mu.Lock()
	defer q.mu.Unlock()
	for len(q.jobs) > 0 {
		j := q.jobs[0]
		q.jobs[0] = job{}
		q.jobs = q.jobs[1:]
		q.mu.Unlock()
		begin := time.Now()
		j.build()
		q.yield(begin)
		q.mu.Lock()
		q.bytes -= j.bytes
		for _, h := range j.hashes {
			delete(q.pending, h)
		}
	}
	q.running--
	q.idle.Broadcast()
}

const (
	// buildShare is the fraction of the CPU time that building may use on average while queries run, and maxCredit the
	// allowed burst: so the columns of a dashboard are available after its second refresh, not its tenth.
	buildShare = 0.03
	maxCredit  = 3 * time.Second
)

// yield throttles building while queries run, with a token bucket of CPU time. While none runs, building is not
// limited.
func (q *buildQueue) yield(begin time.Time) {
	const look = time.Millisecond
	for first := true; q.queries.Load() > 0; first = false {
		q.mu.Lock()
		now := time.Now()
		if q.counted.IsZero() {
			q.credit, q.counted = maxCredit, now
		}
		earned := float64(now.Sub(q.counted)) * buildShare * float64(runtime.GOMAXPROCS(0))
		q.credit, q.counted = min(q.credit+time.Duration(earned), maxCredit), now
		if first {
			q.credit -= now.Sub(begin)
		}
		enough := q.credit >= 0
		q.mu.Unlock()
		if enough {
			return
		}
		time.Sleep(look)
	}
}

// Enter counts a running query until leave is called.
func (c *Cache) Enter() (leave func()) {
	if c == nil {
		return func() {}
	}
	c.queue.queries.Add(1)
	return func() { c.queue.queries.Add(-1) }
}

// Wait waits until the build queue is empty.
func (c *Cache) Wait() {
	q := &c.queue
	q.mu.Lock()
	defer q.mu.Unlock()
	for q.running > 0 {
		q.idle.Wait()
	}
}
