package ingestrules

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"unicode"

	"github.com/cespare/xxhash/v2"
	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/pipeline"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model/tenant"
)

// The actions of rules.
const (
	Drop  = "drop"
	Mask  = "mask"
	Label = "label"
)

// anyTenant in Rule.Tenants stands for all tenants, as in the users file.
const anyTenant = "*"

// Rule is a rule as the file has it. A nil field is a key that the rule lacks.
type Rule struct {
	Name string `loki:"name"`
	// Match is a LogQL selector with line filters and label filters.
	Match string `loki:"match"`
	// Tenants restricts the rule to the pushes of these tenants.
	Tenants []string `loki:"tenants"`
	Action  string   `loki:"action"`
	// Keep is the share of the matching lines that Drop keeps.
	Keep *float64 `loki:"keep"`
	// Detect names the detectors of Mask, and Regex is its own expression.
	Detect []string `loki:"detect"`
	Regex  *string  `loki:"regex"`
	// Labels are those that Label sets.
	Labels map[string]string `loki:"labels"`
	// DryRun makes the rule count, and change nothing.
	DryRun bool `loki:"dry_run"`
}

// Mistake is an invalid key of the rule at an index.
type Mistake struct {
	Index int
	Key   string
	Err   error
}

// Set is a list of compiled rules. It is safe for concurrent use. A nil Set has no rules.
type Set struct {
	// Warnings name the rules that are valid, but probably mistaken. The reader of the file sets them.
	Warnings []string
	// Cautions say what the drop rules match that search a name with a wider meaning than one field.
	Cautions []string

	rules      []*rule
	collisions *collisions
}

// rule is a compiled Rule.
type rule struct {
	Rule
	matchers []*labels.Matcher
	filters  *pipeline.Pipeline
	// terms are those of the rule's searches.
	terms []*searchexpr.Term
	// readsLevel is set if the match may read the level.
	readsLevel bool
	// seed makes the samples of different rules independent.
	seed uint64
	// masker is only for Mask, and labels, which are sorted by name, only for Label.
	masker *masker
	labels []labels.Label
	total  *total
}

// total counts what a rule has dropped, masked or labelled.
type total struct {
	lines atomic.Int64
	bytes atomic.Int64
}

// Compile returns the set of the rules, or all their mistakes.
func Compile(rules []Rule) (*Set, []Mistake) {
	set := &Set{collisions: newCollisions()}
	var mistakes []Mistake
	for i, written := range rules {
		check := func(key string, err error) {
			if err != nil {
				mistakes = append(mistakes, Mistake{Index: i, Key: key, Err: err})
			}
		}
		r := &rule{Rule: written, seed: xxhash.Sum64String(written.Name), total: &total{}}
		check("name", checkName(r.Name, rules[:i]))
		check("match", r.compileMatch())
		check("tenants", checkTenants(r.Tenants))
		r.compileAction(check)
		set.rules = append(set.rules, r)
		if caution := r.caution(); caution != "" {
			set.Cautions = append(set.Cautions, caution)
		}
	}
	if len(mistakes) > 0 {
		return nil, mistakes
	}
	return set, nil
}

func checkName(name string, earlier []Rule) error {
	switch {
	case strings.TrimSpace(name) == "":
		return errors.New("the name is missing: give each rule a name; it identifies the rule in metrics")
	case strings.ContainsFunc(name, func(c rune) bool { return !unicode.IsPrint(c) || c == unicode.ReplacementChar }):
		return errors.New("the name has a character that cannot be printed: remove it")
	case slices.ContainsFunc(earlier, func(r Rule) bool { return r.Name == name }):
		return errors.New("an earlier rule has the same name: rename one of them")
	}
	return nil
}

func checkTenants(ids []string) error {
	if ids != nil && len(ids) == 0 {
		return errors.New("the list is empty: add a tenant, or remove the key to apply the rule to all tenants")
	}
	for _, id := range ids {
		if !tenant.Valid(id) && id != anyTenant {
			return fmt.Errorf("%q is not a valid tenant ID: list each tenant separately, as it "+
				"appears in X-Scope-OrgID", id)
		}
	}
	return nil
}

func (r *rule) compileMatch() error {
	if strings.TrimSpace(r.Match) == "" {
		return errors.New(`the selector is missing: use '{service_name=~".+"}' to match all lines`)
	}
	query, err := syntax.ParseLog(r.Match)
	if err != nil {
		return err
	}
	stages, filtersLabels := slices.Clip(query.Stages), false
	for _, stage := range stages {
		switch stage := stage.(type) {
		case *syntax.LineFilter:
		case *syntax.Search:
			stage.InRule, stage.Strict, stage.Labels = true, r.Action != Mask, r.Action == Label
		case *syntax.LabelFilterStage:
			filtersLabels = true
		default:
			return fmt.Errorf("the stage %q is not allowed: use only a selector, line filters and filters on metadata",
				strings.TrimSpace(stage.String()))
		}
	}
	if filtersLabels && r.Action != Mask {
		// A comparison such as status < 400 passes a value that is no number, with an error. Such a line is spared.
		noError := &syntax.StringFilter{Matcher: labels.MustNewMatcher(labels.MatchEqual, "__error__", "")}
		stages = append(stages, &syntax.LabelFilterStage{Filter: noError})
	}
	r.matchers, r.terms = query.Matchers, syntax.SearchedTerms(stages)
	r.readsLevel = pipeline.NamesLevel(query)
	r.filters, err = pipeline.Build(stages)
	return err
}

func (r *rule) compileAction(check func(key string, err error)) {
	switch r.Action {
	case Drop:
		if r.Keep != nil && !(*r.Keep >= 0 && *r.Keep <= 1) {
			check("keep", fmt.Errorf("%v is not between 0 and 1: 0.01 keeps one line in a hundred", *r.Keep))
		}
	case Mask:
		r.compileMasker(check)
	case Label:
		check("labels", r.compileLabels())
	case "":
		check("action", errors.New("the action is missing: use drop, mask or label"))
		return
	default:
		check("action", fmt.Errorf("unknown action %q: use drop, mask or label", r.Action))
		return
	}
	onlyFor := func(action, key string, present bool) {
		if present && r.Action != action {
			check(key, fmt.Errorf("this key is only valid with the action %s: remove it, or write a second rule",
				action))
		}
	}
	onlyFor(Drop, "keep", r.Keep != nil)
	onlyFor(Mask, "detect", r.Detect != nil)
	onlyFor(Mask, "regex", r.Regex != nil)
	onlyFor(Label, "labels", r.Labels != nil)
}

func (r *rule) compileMasker(check func(key string, err error)) {
	r.masker = &masker{}
	known := strings.Join(slices.Sorted(maps.Keys(detectors)), ", ")
	if len(r.Detect) == 0 && r.Regex == nil {
		check("action", fmt.Errorf("the rule does not say what to mask: add detect: [%s], or regex", known))
	}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(r.Detect))) {
		f, ok := detectors[name]
		if !ok {
			check("detect", fmt.Errorf("unknown detector %q: use %s, or regex", name, known))
		}
		r.masker.finders = append(r.masker.finders, f)
	}
	if r.Regex == nil {
		return
	}
	x, err := compileExpression(*r.Regex)
	if err != nil {
		check("regex", err)
		return
	}
	r.masker.finders = append(r.masker.finders, finder{find: x.find, guard: x.guard, readsSent: true})
	r.masker.expression = x
}

func (r *rule) appliesTo(tenantID string) bool {
	return r.Tenants == nil || slices.Contains(r.Tenants, tenantID) || slices.Contains(r.Tenants, anyTenant)
}

// IgnoreSelectors makes all rules apply to all streams. It is for a trial, and must precede any use of the set.
func (s *Set) IgnoreSelectors() {
	for _, r := range s.rules {
		r.matchers = nil
	}
}

// IgnoreTenants is IgnoreSelectors for tenants. It reports whether a rule names any.
func (s *Set) IgnoreTenants() (named bool) {
	for _, r := range s.rules {
		named = named || r.Tenants != nil
		r.Tenants = nil
	}
	return named
}

// Masks reports whether some rule masks lines of the tenant.
func (s *Set) Masks(tenantID string) bool {
	return s != nil && slices.ContainsFunc(s.rules, func(r *rule) bool {
		return r.Action == Mask && !r.DryRun && r.appliesTo(tenantID)
	})
}

// Effect is what a rule has done so far, or with DryRun would have done.
type Effect struct {
	Rule
	// Lines counts the dropped, masked or labelled entries. Bytes counts these entries with their metadata, or for a
	// mask the texts that it has replaced.
	Lines int64
	Bytes int64
}

// AppendEffects appends the effect of each rule, in the order of the file.
func (s *Set) AppendEffects(effects []Effect) []Effect {
	for _, r := range s.rules {
		effects = append(effects, Effect{Rule: r.Rule, Lines: r.total.lines.Load(), Bytes: r.total.bytes.Load()})
	}
	return effects
}
