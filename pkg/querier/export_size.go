package querier

import (
	"errors"
	"math"
	"sync"
	"time"

	"logstore/pkg/logql/engine"
	"logstore/pkg/model"
)

const (
	// plainPage is the number of entries that clients ask for when they turn pages themselves. An export fails for lack
	// of time only if such a page does.
	plainPage = 1000
	// leastPageBytes and maxPageBytes bound the memory for which a page is planned.
	leastPageBytes = 256 << 10
	maxPageBytes   = 12 << 20
	// pageGrowth is the factor by which a page may have more entries, or a longer time range, than the one before.
	pageGrowth = 8
	// pageFill is the share of its limit that a page should reach. A page that ends with its time range reads nothing
	// in vain.
	pageFill = 0.8
	// pageTime is how long a page should take, so that a client sees rare matches early.
	pageTime = 2 * time.Second
)

// exportRoom divides memory among the pages of all exports. Each page gets a part of what the others leave, so that
// stalled clients neither hold up other exports nor take the memory of queries.
type exportRoom struct {
	mu    sync.Mutex
	taken int64
}

// take returns the bytes for a page, given what one request may hold.
func (r *exportRoom) take(requestLimit int64) (bytes int64, release func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	bytes = min(max((requestLimit/2-r.taken)/2, leastPageBytes), maxPageBytes)
	r.taken += bytes
	return bytes, func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.taken -= bytes
	}
}

// pageBytes estimates the memory of a page.
func pageBytes(streams engine.Streams) (bytes int64) {
	const perEntry = 128
	for i := range streams {
		bytes += 2 * int64(streams[i].Labels.ByteSize())
		for k := range streams[i].Entries {
			e := &streams[i].Entries[k]
			bytes += perEntry + int64(len(e.Line)) + 2*int64(e.Metadata.ByteSize()+e.Parsed.ByteSize())
		}
	}
	return bytes
}

// pageSize chooses the limit and the time range of each page of an export from the page before it. Its choices change
// only the cost of the export.
type pageSize struct {
	timeout time.Duration
	// maxEntries and maxLength, in nanoseconds, bound the next page.
	maxEntries int
	maxLength  float64
	// entryBytes is the average size of an entry, and spacing the average time between two entries.
	entryBytes int64
	spacing    float64
	// ties is set if a page had nothing but so many entries of one stream and timestamp. The next one must be larger.
	ties int
	// entries and length are what next has returned last.
	entries int
	length  int64
}

// newPageSize begins with a page that a client might ask for.
func newPageSize(entriesLimit int, timeout time.Duration) pageSize {
	return pageSize{
		timeout:    timeout,
		maxEntries: min(max(entriesLimit, 2), plainPage),
		maxLength:  float64(hour),
		entryBytes: 1,
		spacing:    math.Inf(1),
	}
}

// next returns the limit and the length of a page of so many bytes. left is the time range that remains.
func (s *pageSize) next(bytes, left int64) (entries int, length int64) {
	s.entries = max(min(int(bytes/s.entryBytes), s.maxEntries), 2*s.ties, 2)
	s.length = left
	if wanted := min(pageFill*float64(s.entries)*s.spacing, s.maxLength); wanted < float64(left) {
		s.length = min(int64(math.Ceil(wanted)), left)
	}
	return s.entries, s.length
}

// learn takes the outcome of a page.
func (s *pageSize) learn(p *engine.LogRequest, entries []ExportEntry, bytes int64, took time.Duration) {
	// Slow pages grow, too, because their time may not depend on their size.
	growth := min(max(float64(pageTime)/float64(max(took, 1)), 2), pageGrowth)
	if s.timeout > 0 && took > s.timeout/4 {
		growth = 1.1
	}
	n, covered := len(entries), p.End-p.Start
	switch {
	case n < p.Limit:
	case p.Direction == model.Forward:
		covered = entries[n-1].Timestamp + 1 - p.Start
	default:
		covered = p.End - entries[n-1].Timestamp
	}

	s.ties = 0
	s.maxEntries = max(s.maxEntries, int(growth*float64(n)))
	s.maxLength = max(growth*float64(covered), float64(hour))
	s.spacing = math.Inf(1)
	if n > 0 {
		s.entryBytes = bytes / int64(n)
		s.spacing = float64(covered) / float64(n)
	}
}

// shrink reports whether a smaller page may avoid an error, and makes the next page smaller then.
func (s *pageSize) shrink(err error) bool {
	leastEntries := s.entries
	switch {
	case errors.Is(err, engine.ErrMaxMemory):
		leastEntries = 2
	case errors.Is(err, ErrTimeout):
		leastEntries = plainPage
	case !errors.Is(err, engine.ErrMaxChunks) && !errors.Is(err, engine.ErrCardinality):
		return false
	}
	hasFewerEntries := s.entries > max(leastEntries, 2*s.ties)
	s.maxEntries = min(max(s.entries/pageGrowth, leastEntries), s.entries)
	s.maxLength = float64(hour)
	return hasFewerEntries || s.length > hour
}
