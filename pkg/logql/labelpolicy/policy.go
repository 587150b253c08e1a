package labelpolicy

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/truncate"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// ErrInvalid is wrapped by the errors of a policy that cannot be parsed.
var ErrInvalid = errors.New("invalid label policy")

// everyTenant is the tenant of a rule that applies to all tenants.
const everyTenant = "*"

// derivedLabels mark streams whose lines describe other streams, with their labels or the patterns of their lines.
var derivedLabels = []string{model.AggregatedMetricLabel, "__pattern__"}

// rule lets the streams of a tenant pass that match one of its selectors.
type rule struct {
	Tenant    string   `json:"tenant"`
	Selectors []string `json:"selectors"`

	matchers [][]*labels.Matcher
}

// add adds a selector to the rule.
func (r *rule) add(matchers []*labels.Matcher) {
	r.matchers = append(r.matchers, matchers)
	r.Selectors = append(r.Selectors, (&syntax.LogQuery{Matchers: matchers}).String())
}

// Policy says which streams may be read. It is immutable.
type Policy struct {
	rules []rule
	text  string
}

// New returns the policy that allows the streams of any tenant that match one of the selectors. Without selectors the
// policy is nil.
func New(selectors []string) (*Policy, error) {
	if len(selectors) == 0 {
		return nil, nil
	}
	return compile([]rule{{Tenant: everyTenant, Selectors: selectors}})
}

// Parse is the inverse of Text.
func Parse(text string) (*Policy, error) {
	if text == "" {
		return nil, nil
	}
	var rules []rule
	if err := json.Unmarshal([]byte(text), &rules); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	return compile(rules)
}

// compile parses the selectors of the rules.
func compile(rules []rule) (*Policy, error) {
	for i := range rules {
		selectors := rules[i].Selectors
		rules[i].Selectors = nil
		for _, selector := range selectors {
			matchers, err := syntax.ParseMatchers(selector)
			if err != nil {
				return nil, fmt.Errorf(`%w: %q is not a selector such as {env="dev"}: %w`,
					ErrInvalid, truncate.Short(selector), err)
			}
			rules[i].add(matchers)
		}
	}
	return ofRules(rules), nil
}

func ofRules(rules []rule) *Policy {
	if len(rules) == 0 {
		return nil
	}
	text, _ := json.Marshal(rules) // strings always have an encoding
	return &Policy{rules: rules, text: string(text)}
}

// Text identifies the policy. It is empty for the nil policy.
func (p *Policy) Text() string {
	if p == nil {
		return ""
	}
	return p.text
}

// And returns the policy that allows what both policies allow.
func (p *Policy) And(other *Policy) *Policy {
	switch {
	case p == nil:
		return other
	case other == nil:
		return p
	}
	return ofRules(slices.Concat(p.rules, other.rules))
}

// Restricts reports whether the policy has a rule for a tenant.
func (p *Policy) Restricts(tenant string) bool {
	return p != nil && slices.ContainsFunc(p.rules, func(r rule) bool { return r.appliesTo(tenant) })
}

// Allows reports whether a stream of a tenant may be read. Each of its readings must pass.
func (p *Policy) Allows(tenant string, stream labels.Labels) bool {
	if p == nil {
		return true
	}
	for reading := range model.Readings(stream) {
		matches := func(selector []*labels.Matcher) bool { return selects(selector, tenant, reading) }
		for i := range p.rules {
			if r := &p.rules[i]; r.appliesTo(tenant) && !slices.ContainsFunc(r.matchers, matches) {
				return false
			}
		}
	}
	return true
}

func (r *rule) appliesTo(tenant string) bool { return r.Tenant == everyTenant || r.Tenant == tenant }

// selects reports whether a selector matches a stream. A derived stream would tell of streams that the selector
// excludes, so it matches only a selector that names its label.
func selects(selector []*labels.Matcher, tenant string, stream labels.Labels) bool {
	for _, m := range selector {
		value := tenant
		if m.Name != model.TenantLabel {
			value = stream.Get(m.Name)
		}
		if !m.Matches(value) {
			return false
		}
	}
	for _, name := range derivedLabels {
		if stream.Has(name) && !slices.ContainsFunc(selector, func(m *labels.Matcher) bool { return m.Name == name }) {
			return false
		}
	}
	return true
}

// required returns matchers that every allowed stream of a tenant matches: those of rules with a single selector.
func (p *Policy) required(tenant string) []*labels.Matcher {
	var all []*labels.Matcher
	for i := range p.rules {
		if r := &p.rules[i]; r.appliesTo(tenant) && len(r.matchers) == 1 {
			all = append(all, r.matchers[0]...)
		}
	}
	return slices.DeleteFunc(all, func(m *labels.Matcher) bool { return m.Name == model.TenantLabel })
}

type contextKey struct{}

// Inject returns a context that carries a policy.
func Inject(ctx context.Context, p *Policy) context.Context {
	if p == nil {
		return ctx
	}
	return context.WithValue(ctx, contextKey{}, p)
}

// From returns the policy of a request; nil if it may read everything.
func From(ctx context.Context) *Policy {
	p, _ := ctx.Value(contextKey{}).(*Policy)
	return p
}
