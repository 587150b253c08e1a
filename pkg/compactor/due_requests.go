package compactor

import (
	"sync"
	"time"

	"logstore/pkg/deletes"
)

// dueRequests are the delete requests that one pass applies to the tables, and how far they have got. The jobs of the
// tables may use it concurrently.
type dueRequests struct {
	// at is the beginning of the pass.
	at           time.Time
	maxChunkSpan time.Duration
	byTenant     map[string][]*deletes.Filter

	mu sync.Mutex
	// applied is deleteState.applied, so that the progress outlasts the pass.
	applied map[string]map[tableID]string
}

// add adds a request. No job may be running.
func (r *dueRequests) add(f *deletes.Filter) {
	if r.applied[f.Part.Name()] == nil {
		r.applied[f.Part.Name()] = map[tableID]string{}
	}
	r.byTenant[f.Part.Tenant] = append(r.byTenant[f.Part.Tenant], f)
}

// concerns reports whether a delete request may touch a chunk that has a row in the table of a day. A chunk over
// midnight has its row in each of its days' tables, also in those of days that the request does not overlap; all of
// them must reference the chunk that replaces it, or deleted lines are found again through the others.
func (r *dueRequests) concerns(f *deletes.Filter, day int64) bool {
	around := int64((r.maxChunkSpan + 24*time.Hour - 1) / (24 * time.Hour))
	return f.Overlaps((day-around)*dayNanos, (day+around+1)*dayNanos-1)
}

// filtersOn returns the delete requests of a tenant if one of them concerns the table of a day: a chunk is rewritten to
// the same bytes in each of its tables, so that all of them count.
func (r *dueRequests) filtersOn(tenant string, day int64) []*deletes.Filter {
	for _, f := range r.byTenant[tenant] {
		if r.concerns(f, day) {
			return r.byTenant[tenant]
		}
	}
	return nil
}

// pendingOn reports whether a request concerns a table, and was not applied to the table in its current state.
func (r *dueRequests) pendingOn(t *table) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, filters := range r.byTenant {
		for _, f := range filters {
			if r.concerns(f, t.day) && r.applied[f.Part.Name()][t.id()] != t.state() {
				return true
			}
		}
	}
	return false
}

// noteApplied records that the requests were applied to a table, except for those that an unread chunk holds up.
func (r *dueRequests) noteApplied(t *table, unread *unreadChunks) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, filters := range r.byTenant {
		for _, f := range filters {
			if r.concerns(f, t.day) && !unread.holdsUp(f) {
				r.applied[f.Part.Name()][t.id()] = t.state()
			}
		}
	}
}

// isDone reports whether a delete request was applied to all of its tables in their current state.
func (r *dueRequests) isDone(f *deletes.Filter, tables []*table) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	on := r.applied[f.Part.Name()]
	for _, t := range tables {
		if !r.concerns(f, t.day) {
			continue
		}
		// The chunks of a damaged index file reappear when the index is rebuilt.
		if state, ok := on[t.id()]; !ok || state != t.state() || t.damaged > 0 {
			return false
		}
	}
	return true
}
