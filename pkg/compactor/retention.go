package compactor

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/deletes"
	"logstore/pkg/limits"
	"logstore/pkg/logql/syntax"
)

// forever is the cutoff of streams that are kept.
const forever = math.MinInt64

// retention has the cutoffs of a tenant, in milliseconds: a chunk that ends before its cutoff is expired.
type retention struct {
	// cutoff is that of streams that no rule matches.
	cutoff int64
	rules  []streamRule
	// held is the previous retention while it is still in force: a chunk expires only if it is expired under both.
	held *retention
}

// byStream reports whether the cutoffs of streams may differ.
func (r *retention) byStream() bool { return len(r.rules) > 0 || r.held != nil }

// streamRule is an entry of retention_stream.
type streamRule struct {
	matchers labels.Selector
	priority int
	cutoff   int64
}

// of returns the cutoff of a stream: that of the matching rule with the greatest priority, of equal ones the shortest
// period.
func (r *retention) of(lbls labels.Labels) int64 {
	cutoff, priority, found := r.cutoff, 0, false
	for i := range r.rules {
		rule := &r.rules[i]
		if found && rule.priority < priority || !rule.matchers.Matches(lbls) {
			continue
		}
		if !found || rule.priority > priority || rule.cutoff > cutoff {
			cutoff, priority, found = rule.cutoff, rule.priority, true
		}
	}
	if r.held != nil {
		cutoff = min(cutoff, r.held.of(lbls))
	}
	return cutoff
}

// cutoffOf returns the cutoff of a period; 0 keeps everything.
func cutoffOf(now time.Time, period time.Duration) int64 {
	if period <= 0 {
		return forever
	}
	return now.Add(-period).UnixMilli()
}

// ruleset has the retention rules and delete requests of a cycle. Those of a tenant are created on first use. It is not
// safe for concurrent use.
type ruleset struct {
	c   *Compactor
	now time.Time
	// enabled is set if this cycle applies retention_period and retention_stream.
	enabled bool
	// sizeCutoff is the end of the days that are removed because the store is too large.
	sizeCutoff int64
	// sizeHorizon is the end of the days that earlier passes have removed for that reason; 0 if there are none.
	sizeHorizon int64
	tenants     map[string]*retention
	// inForce is the retention that was in force before the limits were changed.
	inForce *retentions
	// filters are the delete requests that are due.
	filters map[string][]*deletes.Filter
}

// of returns a tenant's retention.
func (s *ruleset) of(tenant string) *retention {
	if r := s.tenants[tenant]; r != nil {
		return r
	}
	r := &retention{cutoff: s.sizeCutoff}
	if s.enabled {
		r = s.make(tenant, periodOf(s.c.deps.Limits.For(tenant)))
		if held := s.inForce.held(tenant); held != nil {
			r.held = s.make(tenant, *held)
			if !r.held.byStream() && len(r.rules) == 0 {
				r.cutoff, r.held = min(r.cutoff, r.held.cutoff), nil
			}
		}
	}
	s.tenants[tenant] = r
	return r
}

// make returns the cutoffs of a tenant for a retention from its current or previous limits.
func (s *ruleset) make(tenant string, p period) *retention {
	const ms = time.Millisecond
	r := &retention{cutoff: max(s.sizeCutoff, cutoffOf(s.now, time.Duration(p.Period)*ms))}
	for _, rule := range p.Streams {
		matchers, err := syntax.ParseMatchers(rule.Selector)
		if err != nil {
			s.c.logger.Error("invalid retention_stream rule, ignoring", "tenant", tenant, "selector", rule.Selector, "err", err)
			continue
		}
		r.rules = append(r.rules, streamRule{matchers, rule.Priority, max(s.sizeCutoff, cutoffOf(s.now, time.Duration(rule.Period)*ms))})
	}
	return r
}

// fingerprint returns a text that differs if the rules of tenants have changed since the last pass over a table. The
// cutoffs of periods are left out: they move all the time, and seenFiles.nextExpiry is when the next chunk expires.
func (s *ruleset) fingerprint(tenants []string) string {
	text := ""
	for _, t := range tenants {
		l := s.c.deps.Limits.For(t)
		text += fmt.Sprintf("%s %s %v %v\n", t, l.RetentionPeriod, l.RetentionStream, s.inForce.held(t))
	}
	return fmt.Sprintf("%v %d\n%s", s.enabled, s.sizeCutoff, text)
}

// shortest returns the shortest period of any stream of a tenant with these limits, 0 if there is none.
func shortest(l *limits.Limits) time.Duration {
	shortest := l.RetentionPeriod
	for _, r := range l.RetentionStream {
		if shortest == 0 || r.Period < shortest {
			shortest = r.Period
		}
	}
	return shortest
}

// mayExpire reports whether the table of a day can have an expired chunk: each of its chunks ends in it or later.
func (s *ruleset) mayExpire(firstMilli int64) bool {
	if max(s.sizeCutoff, s.sizeHorizon) > firstMilli {
		return true
	}
	if !s.enabled {
		return false
	}
	o := s.c.deps.Limits
	all := []*limits.Limits{o.Defaults()}
	for _, t := range o.Tenants() {
		all = append(all, o.For(t))
	}
	return slices.ContainsFunc(all, func(l *limits.Limits) bool {
		p := shortest(l)
		return p > 0 && cutoffOf(s.now, p) > firstMilli
	})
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
