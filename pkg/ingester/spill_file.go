package ingester

import (
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"sync"
	"time"

	"logstore/internal/lru"
	"logstore/internal/membudget"
	"logstore/pkg/format/compress"
	"logstore/pkg/wal"
)

// pageSize is the uncompressed size of a page.
const pageSize = 512 << 10

// pageEncoding is the codec of pages. They are read soon and once, so a fast one is best.
const pageEncoding = compress.Snappy

// spillPage has fragments of many streams, compressed together: in a segment of the log of checkpoints, or in memory if
// there is no log.
type spillPage struct {
	file   *segmentFile
	offset int64
	// skip is the offset of the compressed bytes in the record, and size their uncompressed size.
	skip, size int
	// memory holds the compressed bytes of a page that is in no log.
	memory []byte
}

// fragment is a part of a page: batches of one chunk, each as {kind, uv length, bytes}.
type fragment struct {
	page   *spillPage
	lo, hi uint32
	// entries, oldest and newest are the number and the time range of the entries.
	entries        uint32
	oldest, newest int64
}

// segmentFile is a segment that is open for reading pages. It is closed when its last page is garbage collected, and
// stays readable for running queries after the log has removed it.
type segmentFile struct{ wal.ReadOnlyFile }

// pageCache is an LRU cache of decompressed pages: streams that are flushed or queried one after the other are in the
// same pages.
type pageCache struct {
	mu    sync.Mutex
	pages *lru.Cache[*spillPage, *cachedPage]
}

// cachedPage is loaded by the first reader while others wait for its lock (singleflight).
type cachedPage struct {
	mu   sync.Mutex
	data []byte
}

// pageCacheSize bounds the bytes of cached pages.
const pageCacheSize = 24 << 20

func (c *pageCache) init() {
	c.pages = lru.New[*spillPage, *cachedPage](membudget.Scaled(pageCacheSize))
}

// get returns the decompressed page, which is read-only.
func (c *pageCache) get(p *spillPage) ([]byte, error) {
	c.mu.Lock()
	e, ok := c.pages.Get(p)
	if !ok {
		e = &cachedPage{}
		c.pages.Put(p, e, int64(p.size))
	}
	c.mu.Unlock()
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.data != nil {
		return e.data, nil
	}
	data, err := p.load()
	if err != nil {
		return nil, err
	}
	e.data = data
	return data, nil
}

// fragment returns the batches of a fragment, which are read-only.
func (c *pageCache) fragment(f fragment) ([]byte, error) {
	data, err := c.get(f.page)
	if err != nil {
		return nil, err
	}
	if int(f.hi) > len(data) || f.lo > f.hi {
		return nil, fmt.Errorf("cannot read a page: %w", errRecord)
	}
	return data[f.lo:f.hi], nil
}

// load reads and decompresses a page.
func (p *spillPage) load() ([]byte, error) {
	var r pageReader
	return r.read(p)
}

// pageReader reads pages and reuses its buffers.
type pageReader struct{ record, data []byte }

// read returns the decompressed page, which is valid until the next one is read.
func (r *pageReader) read(p *spillPage) ([]byte, error) {
	record := p.memory
	if p.file != nil {
		var err error
		if record, err = wal.ReadRecord(p.file, p.offset, r.record); err != nil {
			return nil, fmt.Errorf("cannot read a page: %w", err)
		}
		r.record = record
		if len(record) < p.skip {
			return nil, fmt.Errorf("cannot read a page: %w", errRecord)
		}
		record = record[p.skip:]
	}
	if cap(r.data) < p.size {
		r.data = make([]byte, 0, p.size)
	}
	data, err := pageEncoding.AppendDecompress(r.data[:0], record, p.size, p.size)
	if err == nil && len(data) != p.size {
		err = fmt.Errorf("%w: page of %d bytes, not %d", errRecord, len(data), p.size)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read a page: %w", err)
	}
	r.data = data
	return data, nil
}

// damagedAttempts is the number of attempts to flush a chunk with a damaged page. Then the rest is stored without that
// page: otherwise the chunk would keep its memory and log segments forever.
const damagedAttempts = 4

// isDamage reports whether an error is caused by damaged data, so that retries are pointless.
func isDamage(err error) bool {
	return errors.Is(err, wal.ErrDamaged) || errors.Is(err, errRecord) || errors.Is(err, compress.ErrCorrupt) || errors.Is(err, io.EOF)
}

// dropDamaged removes the fragments of a closed chunk whose pages are damaged, and logs what is lost. It returns an
// error if a page cannot be read for another reason.
func (i *Ingester) dropDamaged(p *memChunk) error {
	s := p.stream
	s.mu.Lock()
	fragments := p.fragments
	s.mu.Unlock()
	bad := map[fragment]bool{}
	var entries uint64
	var why error
	oldest, newest := int64(math.MaxInt64), int64(math.MinInt64)
	for _, f := range fragments {
		_, err := i.pages.fragment(f)
		if err == nil {
			continue
		}
		if !isDamage(err) {
			return err
		}
		bad[f], why = true, err
		entries += uint64(f.entries)
		oldest, newest = min(oldest, f.oldest), max(newest, f.newest)
	}
	if len(bad) == 0 {
		return nil
	}
	i.metrics.lostEntries.Add(float64(entries))
	i.log.Error("spilled entries lost, page damaged", "stream", s.labels.String(), "tenant", s.tenant.name,
		"lines", entries, "from", time.Unix(0, oldest).UTC(), "through", time.Unix(0, newest).UTC(), "err", why)
	s.mu.Lock()
	defer s.mu.Unlock()
	// Copy on write: readers may hold the slice.
	p.fragments = slices.DeleteFunc(slices.Clone(p.fragments), func(f fragment) bool { return bad[f] })
	i.accountLocked(p)
	return nil
}
