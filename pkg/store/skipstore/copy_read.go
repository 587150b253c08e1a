package skipstore

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"logstore/internal/iolock"
	"logstore/internal/lru"
	"logstore/internal/mapped"
	"logstore/internal/membudget"
	"logstore/internal/shortcut"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/copies"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
)

// A query of one pod, or a search that the filters have narrowed, needs few tiny chunks, and their own objects are the
// cheapest source. Nobody knows beforehand how many will follow. So bundles of copies are downloaded once the chunks
// that were fetched in their time range have cost as much. A frame is decompressed when one of its chunks is needed.

const (
	// bytesPerRequest is how much of a bundle of copies costs as much as the request for a chunk.
	bytesPerRequest = 768 << 10
	// The downloaded bundles of copies take between these numbers of bytes, depending on the memory of the process.
	minDownloadedBytes, maxDownloadedBytes = 12 << 20, 32 << 20
	// After maxMatchingCopies in a row that may match, only one copy in so many is searched.
	maxMatchingCopies = 16
)

var (
	readFromCopy  = shortcut.New("chunk: read from its copy")
	skippedByCopy = shortcut.New("chunk: skipped by its copy")
)

// downloadedCopies is a whole bundle of copies.
type downloadedCopies struct {
	*copies.Directory
	data []byte
	// unpacking has a lock for each frame, so that concurrent readers decompress it once.
	unpacking []iolock.Mutex
	// unpacked is set for each frame that has been decompressed. The lock of the frame guards it.
	unpacked []bool
}

// CachedCopy returns a chunk from its copy if that is cached or was read ahead for a batch, and otherwise nil. It is
// valid until pins are released. batch may be nil.
func (s *Store) CachedCopy(pins *mapped.Pins, ref *model.ChunkRef, batch *QueryBatch) *chunk.Chunk {
	c, seg := s.pinCopy(ref, batch)
	if c == nil {
		return nil
	}
	defer seg.Unpin()
	return openCopy(pins.Keep(seg, c), ref)
}

// openCopy returns a chunk that points into the copy, or nil if the copy is invalid.
func openCopy(c copies.Copy, ref *model.ChunkRef) *chunk.Chunk {
	readFromCopy.Taken(1)
	opened, _ := c.Open(*ref)
	return opened
}

// CopyRulesOut reports whether the cached copy of a chunk of a batch shows that no entry meets the predicates.
func (s *Store) CopyRulesOut(
	ref *model.ChunkRef, predicates []skipindex.Predicate, batch *QueryBatch,
) (ruledOut, searched bool) {
	if batch == nil {
		return false, false
	}
	// If each run of a job has the text, searching their copies is in vain. Then only samples are searched.
	if n := batch.matchingCopies.Load(); n > maxMatchingCopies && n%maxMatchingCopies != 0 {
		batch.matchingCopies.Add(1)
		return false, false
	}
	c, seg := s.pinCopy(ref, batch)
	if c == nil {
		return false, false
	}
	defer seg.Unpin()
	if c.MayContain(predicates) {
		batch.matchingCopies.Add(1)
		return false, true
	}
	batch.matchingCopies.Store(0)
	skippedByCopy.Taken(1)
	return true, true
}

// FetchCopy returns a chunk from its copy in the bucket, or nil if the caller has to fetch the chunk's object. It calls
// isTiny only if a bundle may have the copy.
func (s *Store) FetchCopy(
	ctx context.Context, ref *model.ChunkRef, batch *QueryBatch, isTiny func() bool,
) *chunk.Chunk {
	if !s.Enabled() {
		return nil
	}
	ctx = objstore.WithUnavailableTimeout(ctx, objstore.ShortUnavailableTimeout)
	g := s.groupOf(*ref)
	for range 2 {
		bundles := s.copiesAt(ctx, g, ref.From)
		if len(bundles) == 0 || !isTiny() {
			break
		}
		// A bundle is missing if the compactor has replaced it since the listing.
		if c, err := s.copyAmong(ctx, g, bundles, ref, batch); !errors.Is(err, objstore.ErrNotFound) {
			return c
		}
	}
	return nil
}

// copiesAt returns a group's bundles of copies that may have a chunk which begins at a time in ms.
func (s *Store) copiesAt(ctx context.Context, g bundleGroup, from int64) (out []*bundleInfo) {
	l := s.bundles.listOf(g, s.now())
	if _, _, ok := s.bundles.known(l, s.now()); !ok && !s.suspended() {
		_, _ = l.do(ctx, func() (struct{}, error) { return struct{}{}, s.renewList(ctx, g, l) })
	}
	s.bundles.mu.Lock()
	defer s.bundles.mu.Unlock()
	for _, b := range l.copies {
		if b.First <= from && from <= b.Last && !b.OnlyDirectory() && !b.damaged.Load() {
			out = append(out, b)
		}
	}
	return out
}

// copyAmong looks for a copy in the downloaded bundles, and then in the others if they are worth their download.
func (s *Store) copyAmong(
	ctx context.Context, g bundleGroup, bundles []*bundleInfo, ref *model.ChunkRef, batch *QueryBatch,
) (*chunk.Chunk, error) {
	var others []*bundleInfo
	requests, crowded := int64(0), false
	for _, b := range bundles {
		if d := s.bundles.downloadedCopies(b.key); d == nil {
			others = append(others, b)
			requests += 1 + b.Size/bytesPerRequest
		} else if c, found := s.copyIn(b, d, ref); found {
			return c, nil
		}
	}
	// Each download of a bundle doubles the price of the next one, so caches that are too small do not thrash.
	others = slices.DeleteFunc(others, func(b *bundleInfo) bool {
		misses := b.misses.Add(1)
		crowded = crowded || misses == manyCopies
		return misses <= requests<<b.downloads.Load()
	})
	if crowded && batch != nil && !copyReadaheadSwitch.Off() {
		s.readCopiesAhead(ctx, ref, batch)
	}
	for _, b := range others {
		d, err := b.downloading.do(ctx, func() (*downloadedCopies, error) { return s.downloadCopies(ctx, g, b) })
		if d == nil {
			return nil, err
		}
		if c, found := s.copyIn(b, d, ref); found {
			return c, nil
		}
	}
	return nil, nil
}

// downloadCopies returns a bundle of copies, or nil if it cannot be read.
func (s *Store) downloadCopies(ctx context.Context, g bundleGroup, b *bundleInfo) (*downloadedCopies, error) {
	if d := s.bundles.downloadedCopies(b.key); d != nil || b.damaged.Load() || s.suspended() {
		return d, nil
	}
	data, err := s.readBundle(ctx, g.bucket, b, skipindex.ByteRange{To: int(b.Size)}, "copies")
	if err != nil {
		return nil, err
	}
	logql.FetchStatsOf(ctx).BytesFromBucket.Add(b.Size)
	directory, err := copies.Open(data[:b.Middle.To], b.Tenant)
	if err != nil {
		s.markDamaged(b)
		return nil, err
	}
	d := &downloadedCopies{Directory: directory, data: data, unpacking: make([]iolock.Mutex, directory.Frames())}
	d.unpacked = make([]bool, d.Frames())
	// A bundle that was evicted while queries needed it would be evicted again. The cache of records has more room.
	for frame := 0; b.downloads.Load() > 0 && frame < d.Frames(); frame++ {
		s.unpackFrame(b, d, frame, nil)
	}
	s.bundles.keepCopies(b.key, d)
	b.downloads.Add(1)
	b.misses.Store(0)
	return d, nil
}

// copyIn reports whether a bundle has the row of a chunk, and returns the chunk if it has a readable copy.
func (s *Store) copyIn(b *bundleInfo, d *downloadedCopies, ref *model.ChunkRef) (c *chunk.Chunk, found bool) {
	row, frame := d.Find(*ref)
	if row == nil || row.Size == 0 {
		return nil, row != nil
	}
	d.unpacking[frame].Lock()
	defer d.unpacking[frame].Unlock()
	if c = s.CachedCopy(nil, ref, nil); c == nil {
		c = s.unpackFrame(b, d, frame, row)
	}
	return c, true
}

var frameBuffers = sync.Pool{New: func() any { return new([]byte) }}

// unpackFrame caches the copies of a frame. It returns the chunk of the wanted row, because the cache may not keep it.
func (s *Store) unpackFrame(b *bundleInfo, d *downloadedCopies, frame int, wanted *copies.Row) (found *chunk.Chunk) {
	buffer, records := frameBuffers.Get().(*[]byte), recordBatches.Get().(*recordBatch)
	defer frameBuffers.Put(buffer)
	defer recordBatches.Put(records)
	records.data = slices.Grow(records.data, 3*batchBytes)
	d.unpacked[frame] = true
	err := d.ReadFrame(d.data, frame, buffer, func(number int, c copies.Copy) {
		row := &d.Rows[number]
		if len(c) > 0 {
			s.cache.addCopy(records, &row.ChunkRef, c)
		}
		if row == wanted {
			found = openCopy(slices.Clone(c), &row.ChunkRef)
		}
	})
	if err != nil {
		s.markDamaged(b)
	}
	s.keepBatch(records)
	return found
}

// downloadedCopies returns a bundle of copies if it is in memory.
func (p *bundleCache) downloadedCopies(key string) (d *downloadedCopies) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.downloaded != nil {
		d, _ = p.downloaded.Get(key)
	}
	return d
}

func (p *bundleCache) keepCopies(key string, d *downloadedCopies) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.downloaded == nil {
		p.downloaded = lru.New[string, *downloadedCopies](max(minDownloadedBytes, membudget.Scaled(maxDownloadedBytes)))
	}
	p.downloaded.Put(key, d, int64(len(d.data)+d.Memory()))
}

func (p *bundleCache) forgetCopies() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.downloaded = nil
}

// copiesGone handles a bundle of copies that is missing, which is no fault. Its list expires at once, unless the bundle
// was missing before: the listings of some buckets lag.
func (p *bundleCache) copiesGone(g bundleGroup, b *bundleInfo) {
	p.mu.Lock()
	defer p.mu.Unlock()
	b.damaged.Store(true)
	if l := p.lists[g]; l != nil && !slices.Contains(l.gone, b.key) {
		l.gone, l.expires = append(l.gone, b.key), time.Time{}
		delete(p.bursts, g.bundleOwner)
	}
}
