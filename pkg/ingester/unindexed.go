package ingester

import (
	"maps"
	"slices"
	"time"

	"logstore/pkg/model"
)

// Unindexed returns the hours of which a tenant has entries that only the memory of this member can return, and the
// number of streams that it has visited. A chunk counts until its index rows are written.
func (i *Ingester) Unindexed(tenant string) (hours model.Intervals, streams int) {
	t := i.streams.tenant(tenant)
	if t == nil {
		return nil, 0
	}
	all, found := t.index.find(nil), map[model.Interval]struct{}{}
	for _, s := range all {
		s.mu.Lock()
		s.chunksLocked(func(p *memChunk) {
			if p.state != chunkIndexed && p.first <= p.last {
				found[model.Covering(p.first, p.last, time.Hour)] = struct{}{}
			}
		})
		s.mu.Unlock()
	}
	return model.Intervals(slices.Collect(maps.Keys(found))).Merged(), len(all)
}
