package deletes

import (
	"strconv"
	"sync"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/lru"
	"logstore/pkg/format/chunk"
	"logstore/pkg/model"
)

// The compactor cannot rewrite a chunk that is lost or damaged, so the chunk keeps its index row. A copy of its entries
// may survive in a cache or in a late bundle. Readers therefore follow one rule, whoever has processed the request: a
// copy with an entry that a processed request matches is not used, and the chunk's object is read instead. If that
// object has the entry, it was pushed again after the request.

const (
	// maxTestedRequests is the number of requests from which testing a copy costs more than fetching its chunk.
	maxTestedRequests = 128
	// maxHistoryBytes bounds the compiled queries of a History. Further requests match all entries of their spans.
	maxHistoryBytes = 8 << 20
	// maxSparedChunks bounds the cached results of History.Spares, for all tenants together.
	maxSparedChunks = 32 << 10
)

// History has the processed parts of a tenant's requests at one time. It is safe for concurrent use.
type History struct {
	// parts are in the order of their start times, and digest is the sum of their digests.
	parts  []Part
	digest uint64
	spared *sparedChunks
	// filters compiles the requests when the first copy is tested.
	filters func() *filterIndex
}

// History returns the processed parts of a tenant, or nil if there are none. A caller that has called Filters before
// finds each part in at least one of the results.
func (s *Store) History(tenant string) *History {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if v := s.views[tenant]; v != nil {
		return v.history
	}
	return nil
}

// addToHistoryLocked adds a processed part to a view that is being rebuilt.
func (s *Store) addToHistoryLocked(p Part) {
	v := s.viewLocked(p.Tenant)
	if v.history == nil {
		h := &History{spared: s.spared}
		h.filters = sync.OnceValue(func() *filterIndex { return compileHistory(h.parts, s.Levels) })
		v.history = h
	}
	v.history.parts = append(v.history.parts, p)
	v.history.digest += p.digest()
}

// compileHistory returns one filter for all parts of each request, which may have thousands.
func compileHistory(parts []Part, levels levelRules) *filterIndex {
	index, byRequest, room := newFilterIndex(), map[requestKey]*Filter{}, int64(maxHistoryBytes)
	for _, p := range parts {
		first, last := p.Bounds()
		key := requestKey{p.Tenant, p.ID, p.Query}
		if f := byRequest[key]; f != nil {
			f.Last = max(f.Last, last)
			continue
		}
		f := &Filter{First: first, Last: last} // A query that is not compiled may match any entry.
		if q, err := parseQuery(p); err == nil && queryMemory(p.Query, q) <= room {
			room -= queryMemory(p.Query, q)
			if compiled, err := compileFilter(p, q, levels); err == nil {
				f = compiled
			}
		}
		byRequest[key] = f
		index.add(f, 0)
	}
	return index
}

// Version returns a text that changes whenever a part is processed.
func (h *History) Version() string { return strconv.FormatUint(h.digest, 36) }

// Spares reports whether it is certain that no processed part matches an entry of a chunk. stream is empty if the
// chunk's labels are unknown.
func (h *History) Spares(stream labels.Labels, ref model.ChunkRef, c *chunk.Chunk) bool {
	if h.spared.has(ref, h.digest) {
		return true
	}
	first, last := ref.Bounds()
	if stream.IsEmpty() {
		return len(h.filters().overlapping(first, last, time.Now())) == 0
	}
	filters := h.filters().forStream(stream, first, last, time.Now())
	if len(filters) > maxTestedRequests || len(filters) > 0 && NewMatcher(filters, stream).MayMatchIn(c) {
		return false
	}
	h.spared.add(ref, h.digest)
	return true
}

// MayMatchIn reports whether a chunk has an entry that matches or cannot be read.
func (m *Matcher) MayMatchIn(c *chunk.Chunk) bool {
	found, err := hasMatch(m, c)
	return found || err != nil
}

// sparedChunks has chunks with the digest of the last History that spared them.
type sparedChunks struct {
	mu      sync.Mutex
	digests *lru.Cache[model.ChunkRef, uint64]
}

func newSparedChunks() *sparedChunks {
	return &sparedChunks{digests: lru.New[model.ChunkRef, uint64](maxSparedChunks)}
}

func (s *sparedChunks) has(ref model.ChunkRef, digest uint64) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	found, ok := s.digests.Get(ref)
	return ok && found == digest
}

func (s *sparedChunks) add(ref model.ChunkRef, digest uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.digests.Put(ref, digest, 1)
}
