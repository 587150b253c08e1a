package retention

import (
	"fmt"
	"maps"
	"math"
	"reflect"
	"slices"
	"strings"
	"time"

	"logstore/internal/blocks"
	"logstore/internal/bytesize"
	"logstore/pkg/limits"
)

// Rules are the retention periods of a tenant, in milliseconds. A period of 0 keeps everything.
type Rules struct {
	// Period applies to the streams that no entry of Streams matches.
	Period  int64        `json:"period"`
	Streams []StreamRule `json:"streams,omitempty"`
}

// StreamRule is an entry of retention_stream. Of the rules that match a stream, the one with the greatest priority
// applies, and of several such rules the one with the shortest period.
type StreamRule struct {
	Selector string `json:"selector"`
	Priority int    `json:"priority,omitempty"`
	Period   int64  `json:"period"`
}

func newRules(l *limits.Limits) Rules {
	r := Rules{Period: l.RetentionPeriod.Milliseconds()}
	for _, s := range l.RetentionStream {
		r.Streams = append(r.Streams, StreamRule{s.Selector, s.Priority, s.Period.Milliseconds()})
	}
	return r
}

func (r Rules) equal(other Rules) bool {
	return r.Period == other.Period && slices.Equal(r.Streams, other.Streams)
}

// length returns a period in a form that can be compared: for ever is the longest.
func length(period int64) int64 {
	if period <= 0 {
		return math.MaxInt64
	}
	return period
}

// extremes returns the lengths of the shortest and the longest period.
func (r Rules) extremes() (shortest, longest int64) {
	shortest, longest = length(r.Period), length(r.Period)
	for _, s := range r.Streams {
		shortest, longest = min(shortest, length(s.Period)), max(longest, length(s.Period))
	}
	return shortest, longest
}

// Longest returns the longest period of any stream. It is 0 if some streams are kept for ever.
func (r Rules) Longest() time.Duration {
	if _, longest := r.extremes(); longest < math.MaxInt64 {
		return time.Duration(longest) * time.Millisecond
	}
	return 0
}

// lengthFor returns the length of the period of the rule that has the selector and the priority of another rule.
func (r Rules) lengthFor(like StreamRule) (shortest int64, ok bool) {
	shortest = math.MaxInt64
	for _, s := range r.Streams {
		if s.Selector == like.Selector && s.Priority == like.Priority {
			shortest, ok = min(shortest, length(s.Period)), true
		}
	}
	return shortest, ok
}

// keeps reports whether r is certain to keep all that old keeps. It does not compare selectors: an added rule may take
// its streams from any old rule, and the streams of a removed rule may fall to any new rule.
func (r Rules) keeps(old Rules) bool {
	newShortest, _ := r.extremes()
	_, oldLongest := old.extremes()
	for _, s := range r.Streams {
		needed, existed := old.lengthFor(s)
		if !existed {
			needed = oldLongest
		}
		if length(s.Period) < needed {
			return false
		}
	}
	for _, s := range old.Streams {
		if _, stays := r.lengthFor(s); !stays && newShortest < length(s.Period) {
			return false
		}
	}
	return length(r.Period) >= length(old.Period)
}

// String returns a text such as `30d, {app="audit"} 1y`.
func (r Rules) String() string {
	parts := []string{formatPeriod(r.Period)}
	for _, s := range r.Streams {
		parts = append(parts, s.Selector+" "+formatPeriod(s.Period))
	}
	return strings.Join(parts, ", ")
}

func formatPeriod(period int64) string {
	if period <= 0 {
		return "forever"
	}
	return blocks.FormatDuration(time.Duration(period) * time.Millisecond)
}

// Bounds are the size bounds of the chunks in directories. 0 is no bound.
type Bounds struct {
	MaxBytes       int64   `json:"max_bytes,omitempty"`
	MaxDiskPercent float64 `json:"max_disk_percent,omitempty"`
}

// IsSet reports whether there is any bound.
func (b Bounds) IsSet() bool { return b != Bounds{} }

func (b Bounds) keeps(old Bounds) bool {
	bytesKept := length(b.MaxBytes) >= length(old.MaxBytes)
	percentKept := b.MaxDiskPercent == 0 || (old.MaxDiskPercent > 0 && b.MaxDiskPercent >= old.MaxDiskPercent)
	return bytesKept && percentKept
}

// String names the bounds by their configuration keys.
func (b Bounds) String() string {
	var parts []string
	if b.MaxBytes > 0 {
		parts = append(parts, "max_bytes "+bytesize.FormatIEC(b.MaxBytes))
	}
	if b.MaxDiskPercent > 0 {
		parts = append(parts, fmt.Sprint("max_disk_percent ", b.MaxDiskPercent))
	}
	if len(parts) == 0 {
		return "no size bound"
	}
	return strings.Join(parts, ", ")
}

// Policy has the retention settings of a cluster. The zero value keeps everything.
type Policy struct {
	Defaults Rules `json:"defaults"`
	// Tenants has the tenants whose rules differ from Defaults.
	Tenants map[string]Rules `json:"tenants,omitempty"`
	Bounds
}

// NewPolicy returns the policy of a configuration. The periods in the limits count only if byAge is set, which is
// compactor.retention_enabled.
func NewPolicy(overrides *limits.Overrides, byAge bool, bounds Bounds) Policy {
	p := Policy{Bounds: bounds}
	if !byAge {
		return p
	}
	p.Defaults = newRules(overrides.Defaults())
	for _, tenant := range overrides.Tenants() {
		if r := newRules(overrides.For(tenant)); !r.equal(p.Defaults) {
			if p.Tenants == nil {
				p.Tenants = map[string]Rules{}
			}
			p.Tenants[tenant] = r
		}
	}
	return p
}

// For returns the rules of a tenant.
func (p Policy) For(tenant string) Rules {
	if r, ok := p.Tenants[tenant]; ok {
		return r
	}
	return p.Defaults
}

// Equal reports whether two policies have the same settings.
func (p Policy) Equal(other Policy) bool { return reflect.DeepEqual(p, other) }

// Keeps reports whether p is certain to keep all that another policy keeps.
func (p Policy) Keeps(old Policy) bool { return len(p.Shortens(old)) == 0 }

// Change is a setting that may delete more than before.
type Change struct {
	// Tenant is empty for the defaults and for the size bounds.
	Tenant string `json:"tenant,omitempty"`
	Before string `json:"before"`
	Now    string `json:"now"`
}

// Shortens returns the settings by which p may delete more than another policy.
func (p Policy) Shortens(old Policy) []Change {
	var changes []Change
	tenants := slices.Concat([]string{""}, slices.Collect(maps.Keys(p.Tenants)), slices.Collect(maps.Keys(old.Tenants)))
	slices.Sort(tenants)
	for _, tenant := range slices.Compact(tenants) {
		if now, before := p.For(tenant), old.For(tenant); !now.keeps(before) {
			changes = append(changes, Change{Tenant: tenant, Before: before.String(), Now: now.String()})
		}
	}
	if !p.keeps(old.Bounds) {
		changes = append(changes, Change{Before: old.Bounds.String(), Now: p.Bounds.String()})
	}
	return changes
}

// String summarizes the policy for people.
func (p Policy) String() string {
	text := p.Defaults.String()
	if n := len(p.Tenants); n > 0 {
		text += fmt.Sprintf(", overrides for %d of the tenants", n)
	}
	if p.IsSet() {
		text += ", " + p.Bounds.String()
	}
	return text
}
