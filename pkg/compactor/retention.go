package compactor

import (
	"context"
	"errors"
	"fmt"
	"time"

	"logstore/pkg/deletes"
	"logstore/pkg/format/schema"
	"logstore/pkg/retention"
)

// ruleset has what a cycle removes: the decision of package retention, and the delete requests.
type ruleset struct {
	c   *Compactor
	now time.Time
	// enabled is set if this cycle applies retention_period and retention_stream.
	enabled bool
	// retention is nil if any of its inputs is unknown.
	retention *verdict
	// expiry is the part of the verdict that this cycle applies to the tables. Without a verdict it keeps everything.
	expiry *retention.Decision
	// sizeHorizon is the end of the days that passes have removed because the store was too large; 0 if there are none.
	sizeHorizon int64
	// filters are the delete requests that are due.
	filters map[string][]*deletes.Filter
}

// newRules returns the retention and the delete requests of this pass, and frees room if pushes are in danger. The
// rules are usable with an error too.
func (c *Compactor) newRules(ctx context.Context) (*ruleset, error) {
	c.recompressed.Store(0)
	v, err := c.decide(ctx)
	errs := []error{err}
	r := &ruleset{c: c, now: c.now(), retention: v, expiry: retention.KeepAll(c.periods), filters: map[string][]*deletes.Filter{}}
	r.enabled = c.cfg.RetentionEnabled && r.now.Sub(c.lastRetention) >= c.cfg.RetentionInterval
	if v != nil {
		r.now, r.expiry = v.at, v.inForce.Decision
		if !r.enabled {
			r.expiry = r.expiry.OnlyBySize()
		}
		// A full disk may have no room for the horizon. It is then announced after the chunks are gone.
		if urgent := c.urgent(v); urgent != nil {
			_ = c.announceHorizon(ctx, &horizon{Size: c.freedUntil})
			_, err := c.freeBySize(ctx, urgent)
			errs = append(errs, err)
		}
		c.logSize(v)
	}
	errs = append(errs, c.announceHorizon(ctx, &horizon{Size: c.freedUntil}), c.saveRetention(ctx))
	r.sizeHorizon = max(c.horizons.horizon().Size, c.freedUntil)
	if c.cfg.RetentionEnabled && c.deps.Deletes != nil {
		errs = append(errs, c.dueRequests(ctx, r))
	}
	return r, errors.Join(errs...)
}

// fingerprint returns a text that differs if the rules of tenants have changed since the last pass over a table. The
// cutoffs of periods are left out: they move all the time, and seenFiles.nextExpiry is when the next chunk expires.
func (s *ruleset) fingerprint(tenants []string) string {
	return fmt.Sprintln(s.sizeHorizon, s.expiry.Fingerprint(tenants))
}

// sizeCutoff returns the end of the latest day that a size bound expires, or retention.Never.
func (s *ruleset) sizeCutoff() int64 { return s.c.latestSizeCutoff(s.expiry) }

// mayExpire reports whether a table can have rows that retention removes.
func (s *ruleset) mayExpire(t *table) bool { return mayLose(t, s.expiry) || s.mayHaveSwept(t) }

// mayHaveSwept reports whether a table may have rows of chunks that a size bound has removed from a disk. Its first
// chunks may have begun on the day before, in another period.
func (s *ruleset) mayHaveSwept(t *table) bool {
	first, chunks := t.day*schema.MillisPerDay, s.c.deps.Chunks
	return first < s.sizeHorizon && (chunks.InDirectory(t.period) || chunks.InDirectory(s.c.periods.At(first-1)))
}

// concerns reports whether a delete request may touch a chunk that has a row in the table of a day. A chunk over
// midnight has its row in each of its days' tables, also in those of days that the request does not overlap; all of
// them must reference the chunk that replaces it, or deleted lines are found again through the others.
func (c *Compactor) concerns(f *deletes.Filter, day int64) bool {
	around := int64((c.cfg.MaxChunkSpan + 24*time.Hour - 1) / (24 * time.Hour))
	return f.Overlaps((day-around)*dayNanos, (day+around+1)*dayNanos-1)
}

// filtersOn returns the delete requests of a tenant if one of them concerns the table of a day: a chunk is rewritten to
// the same bytes in each of its tables, so that all of them count.
func (s *ruleset) filtersOn(tenant string, day int64) []*deletes.Filter {
	for _, f := range s.filters[tenant] {
		if s.c.concerns(f, day) {
			return s.filters[tenant]
		}
	}
	return nil
}
