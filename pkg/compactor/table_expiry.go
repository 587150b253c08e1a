package compactor

import (
	"fmt"
	"time"

	"logstore/pkg/format/schema"
	"logstore/pkg/retention"
)

// tableExpiry is the part of the verdict that one pass applies to the tables. It is immutable once the jobs of the
// tables have it.
type tableExpiry struct {
	periods schema.Periods
	chunks  Chunks
	// at is the beginning of the pass.
	at time.Time
	// byAge is set if the pass applies retention_period and retention_stream.
	byAge bool
	// decision keeps everything if the pass has no verdict.
	decision *retention.Decision
	// sizeHorizon is the end of the days that were removed because the store was too large; 0 if there are none.
	sizeHorizon int64
}

// adopt sets what expires in the tables.
func (e *tableExpiry) adopt(v *verdict) {
	e.decision = v.inForce.Decision
	if !e.byAge {
		e.decision = e.decision.OnlyBySize()
	}
}

// fingerprint returns a text that differs if the rules of tenants have changed since the last pass over a table. The
// cutoffs of periods are left out: they move all the time, and seenFiles.nextExpiry is when the next chunk expires.
func (e *tableExpiry) fingerprint(tenants []string) string {
	return fmt.Sprintln(e.sizeHorizon, e.decision.Fingerprint(tenants))
}

// exceedsSize reports whether a size bound expires any day.
func (e *tableExpiry) exceedsSize() bool {
	return latestSizeCutoff(e.periods, e.decision) != retention.Never
}

// mayExpire reports whether a table can have rows that retention removes.
func (e *tableExpiry) mayExpire(t *table) bool { return mayLose(t, e.decision) || e.mayHaveSwept(t) }

// mayHaveSwept reports whether a table may have rows of chunks that a size bound has removed from a disk. Its first
// chunks may have begun on the day before, in another period.
func (e *tableExpiry) mayHaveSwept(t *table) bool {
	first := t.day * schema.MillisPerDay
	return first < e.sizeHorizon && (e.chunks.InDirectory(t.period) || e.chunks.InDirectory(e.periods.At(first-1)))
}

// mayBeSwept reports whether a size bound may have removed a chunk from a disk.
func (e *tableExpiry) mayBeSwept(name schema.ChunkName) bool {
	return e.chunks.InDirectory(e.periods.At(name.From)) && name.Through < e.sizeHorizon
}
