package compactor

import (
	"slices"
	"sync"

	"logstore/pkg/deletes"
	"logstore/pkg/format/schema"
	"logstore/pkg/model"
)

// lostChunks has the chunks that delete requests could not rewrite, because they are missing or damaged. Their rows
// stay, so their copies and skip indexes would still serve the deleted lines. A new process applies pending requests
// again, and so finds the same chunks. It is safe for concurrent use.
type lostChunks struct {
	mu    sync.Mutex
	found map[model.ChunkRef]bool
}

func (l *lostChunks) add(ref model.ChunkRef) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.found == nil {
		l.found = map[model.ChunkRef]bool{}
	}
	l.found[ref] = true
}

func (l *lostChunks) has(ref model.ChunkRef) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.found[ref]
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

// clear must not be called while a request is partly applied. The rewrites of processed requests name their chunks.
func (l *lostChunks) clear() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.found = nil
}
