package search

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/querier"
)

// Translation is the LogQL of a search. Its lists are never nil.
type Translation struct {
	LogQL string `json:"logql"`
	// Notes say what the translation has assumed.
	Notes []string `json:"notes"`
	// Suggestions are searches that may have been meant.
	Suggestions []string `json:"suggestions"`
	// Terms are the parts of the search that must all match, as they were typed.
	Terms []string `json:"terms"`
}

// Translate returns the LogQL of a search for the lines of a time range. A LogQL query stays as it is. The error for a
// text that is not understood is a *syntax.ParseError.
func Translate(ctx context.Context, q Querier, text string, interval model.Interval) (Translation, error) {
	out := Translation{LogQL: text, Notes: []string{}, Suggestions: []string{}, Terms: []string{}}
	text = strings.ToValidUTF8(text, "\uFFFD")
	if isLogQL(text) {
		_, err := syntax.Parse(text)
		return out, err
	}
	search, err := parse(text)
	if err != nil {
		return out, err
	}
	out.Terms = append(out.Terms, search.typed...)
	t := newTranslator(ctx, q, interval, &out)
	t.text, t.matchers = text, search.matchers
	for _, n := range t.narrow(conjuncts(search.terms, false)) {
		t.require(n)
	}
	t.advise(search)
	out.LogQL = strings.Join(append([]string{t.selector()}, t.stages.list()...), " ")
	if t.refusal != nil {
		t.note("The store could not look up the fields of this time range, so the query may be slow: %v", t.refusal)
	}
	if t.err != nil {
		return out, t.err
	}
	if _, err := syntax.ParseLog(out.LogQL); err != nil {
		return out, fmt.Errorf("the LogQL of the search is not valid: %w", err)
	}
	return out, nil
}

// translator builds the query of one search.
type translator struct {
	facts
	text string
	out  *Translation

	// labels are the names of the stream labels, if knowsLabels is set.
	labels      []string
	knowsLabels bool
	// common is the label that most bytes have, and services are the selected ones. Both are looked up on demand.
	common   string
	services []string
	matchers []*labels.Matcher
	stages   stages
}

func newTranslator(ctx context.Context, q Querier, interval model.Interval, out *Translation) *translator {
	ctx = querier.WithInternalQueries(ctx, "")
	t := &translator{
		facts: facts{ctx: ctx, querier: q, interval: interval, results: map[string]engine.Value{}},
		out:   out,
	}
	t.labels, t.knowsLabels = t.labelNames(nil)
	return t
}

// conjuncts returns nodes that must all match, with as many conjunctions resolved as possible. With not, it returns
// those of the nodes' negations.
func conjuncts(nodes []*node, not bool) (out []*node) {
	for _, n := range nodes {
		n.not = n.not != not
		if n.op == and && !n.not || n.op == or && n.not && oneField(n) == nil {
			out = append(out, conjuncts(n.children, n.not)...)
		} else {
			out = append(out, n)
		}
	}
	return out
}

// require adds the stages for a node that each line must match.
func (t *translator) require(n *node) {
	if n = t.interpret(n); n.words != nil {
		t.requireWords(n)
		return
	}
	t.stages.filters = append(t.stages.filters, t.filter(n, false, true).text)
}

// filter returns the label filter of a node, or with not that of its negation. alone is set if a line that fails the
// filter is dropped.
func (t *translator) filter(n *node, not, alone bool) filter {
	n = t.interpret(n)
	not = not != n.not
	switch {
	case n.words != nil:
		return t.wordFilter(n.words, not)
	case n.field != nil:
		return t.fieldFilter(n.field, not, alone)
	}
	var parts []filter
	for _, child := range n.children {
		parts = append(parts, t.filter(child, not, false))
	}
	return join(n.op, not, parts...)
}

// advise notes what is valid, but means something else than in other query languages.
func (t *translator) advise(search *parsed) {
	if search.mixed {
		t.note("OR binds tighter than AND: a AND b OR c means a AND (b OR c).")
	}
	for i, n := range search.terms {
		word := t.text[n.from:n.to]
		if n.words != nil && bareText.MatchString(word) && t.namesService(word) {
			t.note("%q is searched for as a word. It is also the name of a service.", word)
			t.suggest(n.from, n.to, service+":"+word)
		}
		if i+1 == len(search.terms) {
			break
		}
		next := search.terms[i+1]
		if i > 0 && (word == "or" || word == "and") || word == "not" && next.field != nil {
			t.note("%q is searched for as a word. The operator is %s.", word, strings.ToUpper(word))
			t.suggest(n.from, n.to, strings.ToUpper(word))
		}
		if name, ok := strings.CutSuffix(word, ":"); ok && t.isField(name) {
			t.note("%q is searched for as a word. A field has no space after its colon.", word)
			t.suggest(n.to, next.from, "")
		}
	}
}

func (t *translator) note(format string, args ...any) {
	t.out.Notes = add(t.out.Notes, fmt.Sprintf(format, args...))
}

// suggest proposes the search with another text in place of its bytes [from, to).
func (t *translator) suggest(from, to int, text string) {
	t.out.Suggestions = add(t.out.Suggestions, t.text[:from]+text+t.text[to:])
}

// add appends a text that the list does not have yet.
func add(list []string, text string) []string {
	if slices.Contains(list, text) {
		return list
	}
	return append(list, text)
}
