package retention

import (
	"fmt"
	"maps"
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// Audit finds the rules and the overrides of a policy that match no stored stream. Such a setting is often mistyped,
// and the logs that it was meant to keep expire by the default period.
type Audit struct {
	policy   Policy
	mayLabel MayLabel
	// selectors and tenants are those that have not matched yet.
	selectors map[string]labels.Selector
	tenants   map[string]bool
	sawStream bool
}

// MayLabel reports whether an ingest rule may give new lines of a stream a label that a matcher accepts.
type MayLabel func(tenant string, stream labels.Labels, m *labels.Matcher) bool

// NewAudit returns the audit of a policy that has seen no stream. mayLabel may be nil.
func NewAudit(p Policy, mayLabel MayLabel) *Audit {
	a := &Audit{policy: p, mayLabel: mayLabel, selectors: map[string]labels.Selector{}, tenants: map[string]bool{}}
	add := func(r Rules) {
		for _, s := range r.Streams {
			if matchers, err := syntax.ParseMatchers(s.Selector); err == nil {
				a.selectors[s.Selector] = matchers
			}
		}
	}
	add(p.Defaults)
	for tenant, r := range p.Tenants {
		add(r)
		a.tenants[tenant] = true
	}
	return a
}

// Open reports whether a setting has not matched yet.
func (a *Audit) Open() bool { return len(a.selectors)+len(a.tenants) > 0 }

// See notes a stored stream.
func (a *Audit) See(tenant string, stream labels.Labels) {
	a.sawStream = true
	delete(a.tenants, tenant)
	for reading := range model.Readings(stream) {
		neverMatches := func(m *labels.Matcher) bool {
			return !m.Matches(reading.Get(m.Name)) && (a.mayLabel == nil || !a.mayLabel(tenant, stream, m))
		}
		for _, s := range a.policy.For(tenant).Streams {
			if matchers, open := a.selectors[s.Selector]; open && !slices.ContainsFunc(matchers, neverMatches) {
				delete(a.selectors, s.Selector)
			}
		}
	}
}

// Warnings names the settings that have not matched. An empty store gives no reason for doubt.
func (a *Audit) Warnings() (warnings []string) {
	if !a.sawStream {
		return nil
	}
	const where = "in the most recent days or in the days about to expire"
	for _, selector := range slices.Sorted(maps.Keys(a.selectors)) {
		warnings = append(warnings, fmt.Sprintf("retention_stream: no stream matches %s %s. A selector matches only "+
			"stream labels, not structured metadata or fields", selector, where))
	}
	for _, tenant := range slices.Sorted(maps.Keys(a.tenants)) {
		warnings = append(warnings, fmt.Sprintf("overrides.%s sets a retention, but that tenant has no logs %s",
			tenant, where))
	}
	return warnings
}
