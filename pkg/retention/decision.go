package retention

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/schema"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// Never is the cutoff of chunks that are kept.
const Never = math.MinInt64

// Decision says which chunks are expired at one time.
type Decision struct {
	policies []Policy
	at       time.Time
	periods  schema.Periods
	// bySize has the cutoffs of the size bounds, by policy and period.
	bySize [][]int64
}

func newDecision(policies []Policy, at time.Time, usage *Usage, outlook bool) *Decision {
	d := &Decision{policies: policies, at: at, periods: usage.periods}
	for _, p := range policies {
		d.bySize = append(d.bySize, usage.cutoffs(p.Bounds, outlook))
	}
	return d
}

// KeepAll returns a decision that expires nothing.
func KeepAll(periods schema.Periods) *Decision {
	return newDecision([]Policy{{}}, time.Time{}, NewUsage(periods, time.Time{}), false)
}

// OnlyBySize returns the decision without the retention periods.
func (d *Decision) OnlyBySize() *Decision {
	only := *d
	only.policies = make([]Policy, len(d.policies))
	return &only
}

// SizeCutoff returns the end of the days of a period that the size bounds expire.
func (d *Decision) SizeCutoff(period int) int64 {
	cutoff := int64(math.MaxInt64)
	for _, cutoffs := range d.bySize {
		cutoff = min(cutoff, cutoffs[period])
	}
	return cutoff
}

// ExpiresBySize reports whether the size bounds expire a chunk, whatever its stream is.
func (d *Decision) ExpiresBySize(name schema.ChunkName) bool {
	return name.Through < d.SizeCutoff(d.periods.At(name.From))
}

// LatestCutoff returns a time after which no expired chunk of any tenant ends.
func (d *Decision) LatestCutoff() int64 {
	cutoff := int64(math.MaxInt64)
	for i, p := range d.policies {
		shortest, _ := p.Defaults.extremes()
		for _, r := range p.Tenants {
			ofTenant, _ := r.extremes()
			shortest = min(shortest, ofTenant)
		}
		cutoff = min(cutoff, max(d.ageCutoff(shortest), slices.Max(d.bySize[i])))
	}
	return cutoff
}

func (d *Decision) ageCutoff(period int64) int64 {
	if length(period) == math.MaxInt64 {
		return Never
	}
	return d.at.UnixMilli() - period
}

// Fingerprint returns a text that differs if the decision for some tenants differs by more than the passing of time.
func (d *Decision) Fingerprint(tenants []string) string {
	var text strings.Builder
	for i, p := range d.policies {
		fmt.Fprintln(&text, d.bySize[i])
		for _, tenant := range tenants {
			r := p.For(tenant)
			fmt.Fprintln(&text, tenant, r.Period, r.Streams)
		}
	}
	return text.String()
}

// FingerprintAll is Fingerprint for all tenants.
func (d *Decision) FingerprintAll() string {
	tenants := []string{""}
	for _, p := range d.policies {
		tenants = append(tenants, slices.Sorted(maps.Keys(p.Tenants))...)
	}
	return d.Fingerprint(tenants)
}

// Tenant is the decision for the streams of one tenant.
type Tenant struct {
	d *Decision
	// rules has the compiled rules of each policy.
	rules []compiledRules
	// common has the cutoffs of all streams. It is nil if they depend on the labels.
	common *Cutoffs
}

type compiledRules struct {
	Rules
	// selectors belong to Streams. They are nil if one cannot be parsed.
	selectors []labels.Selector
}

// Tenant returns the decision for a tenant. It parses selectors, so callers keep the result.
func (d *Decision) Tenant(tenant string) *Tenant {
	t := &Tenant{d: d}
	byStream := false
	for _, p := range d.policies {
		t.rules = append(t.rules, compile(p.For(tenant)))
		byStream = byStream || len(p.For(tenant).Streams) > 0
	}
	if !byStream {
		common := t.Stream(labels.EmptyLabels())
		t.common = &common
	}
	return t
}

// compile parses the selectors. The configuration refuses invalid ones, but another release may have stored the rules.
// Rules that cannot be understood keep everything.
func compile(r Rules) compiledRules {
	c := compiledRules{Rules: r}
	for _, s := range r.Streams {
		matchers, err := syntax.ParseMatchers(s.Selector)
		if err != nil {
			return compiledRules{}
		}
		c.selectors = append(c.selectors, matchers)
	}
	return c
}

// period returns the retention period of a stream: the longest that one of its readings has.
func (c *compiledRules) period(stream labels.Labels) (longest int64) {
	longest = 1
	for reading := range model.Readings(stream) {
		if period := c.periodOf(reading); length(period) > length(longest) {
			longest = period
		}
	}
	return longest
}

// periodOf returns the period of the rule that wins for some labels.
func (c *compiledRules) periodOf(stream labels.Labels) int64 {
	var best *StreamRule
	for i := range c.Streams {
		s := &c.Streams[i]
		wins := best == nil || s.Priority > best.Priority ||
			(s.Priority == best.Priority && length(s.Period) < length(best.Period))
		if wins && c.selectors[i].Matches(stream) {
			best = s
		}
	}
	if best == nil {
		return c.Period
	}
	return best.Period
}

// ByStream reports whether Stream needs the labels.
func (t *Tenant) ByStream() bool { return t.common == nil }

// Stream returns the cutoffs of a stream.
func (t *Tenant) Stream(stream labels.Labels) Cutoffs {
	if t.common != nil {
		return *t.common
	}
	byPeriod := slices.Repeat([]int64{math.MaxInt64}, len(t.d.periods))
	for i := range t.rules {
		byAge := t.d.ageCutoff(t.rules[i].period(stream))
		for period, bySize := range t.d.bySize[i] {
			byPeriod[period] = min(byPeriod[period], max(byAge, bySize))
		}
	}
	return Cutoffs{d: t.d, byPeriod: byPeriod}
}

// Cutoffs are the cutoffs of one stream. They differ by period, because a size bound concerns only some stores. The
// zero value keeps everything.
type Cutoffs struct {
	d        *Decision
	byPeriod []int64
}

// For returns the cutoff of a chunk. A chunk is in the store of the period in which it begins.
func (c Cutoffs) For(name schema.ChunkName) int64 {
	if c.d == nil {
		return Never
	}
	return c.byPeriod[c.d.periods.At(name.From)]
}

// Expires reports whether a chunk of the stream is expired.
func (c Cutoffs) Expires(name schema.ChunkName) bool { return name.Through < c.For(name) }
