package compactor

import (
	"maps"
	"slices"
	"sync"
	"time"

	"logstore/pkg/deletes"
	"logstore/pkg/format/schema"
	"logstore/pkg/model"
)

// lostFor is how long a lost chunk is remembered for bundles that are uploaded late.
const lostFor = 24 * time.Hour

// lostChunks has the chunks that delete requests could not rewrite, because they are missing or damaged. Their rows
// stay, so their copies and skip indexes would still serve the deleted lines. A new process applies pending requests
// again, and so finds the same chunks. It is safe for concurrent use.
type lostChunks struct {
	mu    sync.Mutex
	found map[model.ChunkRef]time.Time
}

func (l *lostChunks) add(ref model.ChunkRef, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.found == nil {
		l.found = map[model.ChunkRef]time.Time{}
	}
	l.found[ref] = now
}

func (l *lostChunks) has(ref model.ChunkRef) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	_, ok := l.found[ref]
	return ok
}

// overlapping returns the content keys of a tenant's chunks in the time ranges of some requests.
func (l *lostChunks) overlapping(tenant string, filters []*deletes.Filter) (keys []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for ref := range l.found {
		overlaps := func(f *deletes.Filter) bool { return f.Overlaps(ref.Bounds()) }
		if ref.Tenant == tenant && slices.ContainsFunc(filters, overlaps) {
			keys = append(keys, schema.ContentKey(ref))
		}
	}
	return keys
}

// expire must not be called while a request is partly applied.
func (l *lostChunks) expire(now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	maps.DeleteFunc(l.found, func(_ model.ChunkRef, found time.Time) bool { return now.Sub(found) > lostFor })
}
