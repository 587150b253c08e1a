package compactor

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"logstore/pkg/format/schema"
)

// Status is what the compactor's page shows.
type Status struct {
	// Owner is true if this member holds the lock, Fence is its fencing token.
	Owner bool   `json:"owner"`
	Fence uint64 `json:"fence"`
	// LastRun and LastSuccess are zero before the first; LastError is empty after a success.
	LastRun     time.Time `json:"last_run"`
	LastSuccess time.Time `json:"last_success"`
	LastError   string    `json:"last_error,omitempty"`
	// Tables is how many tables the last run saw, Pending how many files wait for their removal.
	Tables  int `json:"tables"`
	Pending int `json:"pending_files"`
	// Damaged are the keys of objects that could not be read and were quarantined.
	Damaged []string `json:"damaged_objects,omitempty"`
	// Marked and Deleted count chunks by day since the start of the process: taken out of the index, and removed.
	Marked  map[string]int `json:"chunks_marked"`
	Deleted map[string]int `json:"chunks_deleted"`
	// Restored counts the expired chunks that this process has put back into the index.
	Restored int `json:"chunks_restored,omitempty"`
	// SkipIndexes is set by the caller, which runs package bundler.
	SkipIndexes SkipIndexesLeft `json:"skip_indexes_left,omitzero"`
	// Retention is known to every member (Report).
	Retention RetentionStatus `json:"retention,omitzero"`
}

// SkipIndexesLeft counts the chunks of past days whose skip indexes the leader has yet to build.
type SkipIndexesLeft struct {
	Missing int `json:"missing"`
}

// status is shared between passes and the page.
type status struct {
	metrics *metrics

	mu sync.Mutex
	s  Status
}

// maxDays bounds the days that have counters of their own.
const maxDays = 1000

func (s *status) marked(day string, why reason, n int) {
	if why == reasonMerge {
		return // Its lines are in another chunk.
	}
	s.count(&s.s.Marked, day, n)
	s.metrics.expired.WithLabelValues(day).Add(float64(n))
}

func (s *status) deleted(day string, n int) {
	s.count(&s.s.Deleted, day, n)
	s.metrics.freed.WithLabelValues(day).Add(float64(n))
}

func (s *status) count(m *map[string]int, day string, n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if *m == nil || len(*m) > maxDays {
		*m = map[string]int{}
		s.metrics.expired.Reset()
		s.metrics.freed.Reset()
	}
	(*m)[day] += n
}

func (s *status) update(fn func(*Status)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	fn(&s.s)
}

// Status returns what the compactor did last.
func (c *Compactor) Status() Status {
	c.status.mu.Lock()
	defer c.status.mu.Unlock()
	out := c.status.s
	out.Damaged = slices.Clone(out.Damaged)
	out.Marked, out.Deleted = maps.Clone(out.Marked), maps.Clone(out.Deleted)
	out.Fence, out.Owner = c.lock.State()
	return out
}

// Report is Status with the retention, which a member that is not the leader reads from the bucket.
func (c *Compactor) Report(ctx context.Context) Status {
	status := c.Status()
	if status.Owner {
		return status
	}
	// Without the object, the status has what this member knew last.
	if stored, ok := c.retention.readStatus(ctx); ok {
		status.Retention = stored
	}
	return status
}

func dayText(day int64) string {
	return time.UnixMilli(day * schema.MillisPerDay).UTC().Format(time.DateOnly)
}
