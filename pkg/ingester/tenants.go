package ingester

import (
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/monotime"
)

// stripeCount is the number of stripes of the map of streams (lock striping).
const stripeCount = 256

// tenantState is the state of a tenant.
type tenantState struct {
	name    string
	streams atomic.Int64
	// memory is the tenant's part of memoryAccount.used.
	memory atomic.Int64
	// pins counts the pushes under way, during which the tenant must not be removed.
	pins  atomic.Int64
	index index
}

// streamKey is the key of a stream in its stripe.
type streamKey struct {
	tenant *tenantState
	labels labels.Labels
}

type stripe struct {
	mu      sync.RWMutex
	streams map[streamKey]*stream
}

// streamMap has all streams of all tenants, and through them all chunks.
type streamMap struct {
	metrics *metrics
	stripes [stripeCount]stripe

	// nextID is the highest number of a stream so far.
	nextID atomic.Uint64
	// unflushedChunks is the number of chunks that are not stored and indexed.
	unflushedChunks atomic.Int64
	// newestForgotten is the newest timestamp of the streams that have left memory. Only removeStreams raises it.
	newestForgotten atomic.Int64
	// hand is the stripe at which the next search for chunks to spill or flush begins (clock algorithm).
	hand atomic.Int64

	mu      sync.RWMutex
	tenants map[string]*tenantState
}

func newStreamMap(newestForgotten int64, metrics *metrics) *streamMap {
	m := &streamMap{metrics: metrics, tenants: map[string]*tenantState{}}
	m.newestForgotten.Store(newestForgotten)
	for i := range m.stripes {
		m.stripes[i].streams = map[streamKey]*stream{}
	}
	return m
}

// tenant returns a tenant's state, or nil if it is unknown.
func (m *streamMap) tenant(name string) *tenantState {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.tenants[name]
}

// pinTenant returns a tenant's state, and creates it if necessary. The caller must call unpin.
func (m *streamMap) pinTenant(name string) *tenantState {
	m.mu.RLock()
	t := m.tenants[name]
	if t != nil {
		defer m.mu.RUnlock()
		t.pins.Add(1)
		return t
	}
	m.mu.RUnlock()

	m.mu.Lock()
	defer m.mu.Unlock()
	if t = m.tenants[name]; t == nil {
		t = &tenantState{name: strings.Clone(name)}
		m.tenants[t.name] = t
	}
	t.pins.Add(1)
	return t
}

func (t *tenantState) unpin() { t.pins.Add(-1) }

// removeEmptyTenants removes the tenants without streams, one at a time, so that no push waits for all of them.
func (m *streamMap) removeEmptyTenants() {
	m.mu.RLock()
	all := slices.Collect(maps.Values(m.tenants))
	m.mu.RUnlock()
	for _, t := range all {
		if t.streams.Load() > 0 {
			continue
		}
		m.mu.Lock()
		// The pins are read first: a push adds its streams before it unpins.
		if t.pins.Load() == 0 && t.streams.Load() == 0 && m.tenants[t.name] == t {
			delete(m.tenants, t.name)
		}
		m.mu.Unlock()
	}
}

func (m *streamMap) stripe(hash uint64) *stripe { return &m.stripes[hash%stripeCount] }

// find returns a stream, which may be dead by now, or nil.
func (m *streamMap) find(t *tenantState, hash uint64, lbls labels.Labels) *stream {
	sh := m.stripe(hash)
	sh.mu.RLock()
	defer sh.mu.RUnlock()
	return sh.streams[streamKey{t, lbls}]
}

// add adds a stream to the map and the tenant's index, or returns the existing one with these labels. admit is called,
// under the lock, to check whether the tenant may have another stream.
func (m *streamMap) add(s *stream, admit func() bool) (*stream, bool) {
	sh := m.stripe(s.hash)
	sh.mu.Lock()
	defer sh.mu.Unlock()
	key := streamKey{s.tenant, s.labels}
	if old := sh.streams[key]; old != nil {
		return old, true
	}
	if !admit() {
		return nil, false
	}
	sh.streams[key] = s
	s.tenant.index.add(s)
	return s, true
}

// removeLocked removes a dead stream. The stripe's lock is held for writing.
func (sh *stripe) removeLocked(s *stream) {
	delete(sh.streams, streamKey{s.tenant, s.labels})
	s.tenant.index.remove(s)
	s.tenant.streams.Add(-1)
}

// each calls fn for all streams of one stripe; fn may lock the stream.
func (m *streamMap) each(i int, fn func(*stream)) {
	sh := &m.stripes[i]
	sh.mu.RLock()
	defer sh.mu.RUnlock()
	for _, s := range sh.streams {
		fn(s)
	}
}

// eachChunk calls fn for all chunks under their streams' locks.
func (m *streamMap) eachChunk(fn func(*memChunk)) {
	for k := range stripeCount {
		m.eachChunkOf(k, fn)
	}
}

// eachChunkOf is eachChunk for the streams of one stripe.
func (m *streamMap) eachChunkOf(stripe int, fn func(*memChunk)) {
	m.each(stripe, func(s *stream) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.chunksLocked(fn)
	})
}

// unflushed returns the chunks of a stripe that are not indexed.
func (m *streamMap) unflushed(stripe int) []*memChunk {
	var out []*memChunk
	m.eachChunkOf(stripe, func(p *memChunk) {
		if p.state != chunkIndexed {
			out = append(out, p)
		}
	})
	return out
}

// removeLongLabels removes empty streams with long labels, whose memory was counted only while they had chunks.
func (m *streamMap) removeLongLabels() {
	now := monotime.Now()
	m.removeStreams(func(s *stream) bool {
		if s.labels.ByteSize() <= usualLabelBytes {
			return false
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		return s.emptyLocked() && now > s.keepUntil
	})
}

// removeStreams calls isDue for each stream, and removes those that it names unless they have got a chunk since.
func (m *streamMap) removeStreams(isDue func(*stream) bool) {
	var empty []*stream
	for k := range stripeCount {
		empty = empty[:0]
		m.each(k, func(s *stream) {
			if isDue(s) {
				empty = append(empty, s)
			}
		})
		if len(empty) == 0 {
			continue
		}
		sh := &m.stripes[k]
		sh.mu.Lock()
		for _, s := range empty {
			s.mu.Lock()
			if s.emptyLocked() {
				m.newestForgotten.Store(max(m.newestForgotten.Load(), s.newest))
				s.dead.Store(true)
				sh.removeLocked(s)
				m.metrics.streamsRemoved.WithLabelValues(s.tenant.name).Inc()
			}
			s.mu.Unlock()
		}
		sh.mu.Unlock()
	}
}

func (m *streamMap) count() int {
	n := 0
	m.mu.RLock()
	defer m.mu.RUnlock()
	for _, t := range m.tenants {
		n += int(t.streams.Load())
	}
	return n
}

// countByTenant returns the number of streams in memory by tenant.
func (m *streamMap) countByTenant() map[string]int64 {
	m.mu.RLock()
	defer m.mu.RUnlock()
	out := make(map[string]int64, len(m.tenants))
	for name, t := range m.tenants {
		if n := t.streams.Load(); n > 0 {
			out[name] = n
		}
	}
	return out
}
