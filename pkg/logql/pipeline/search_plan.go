package pipeline

import (
	"slices"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/cpupool"
	"logstore/internal/labelmatch"
	"logstore/pkg/format/logline"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
)

// A search is decided in four steps, each for what the one before leaves open:
//
//  1. the labels of the stream (within);
//  2. the Bloom filters of a block, and a scan of its bytes (search_clues.go, search_filter.go);
//  3. columns (search_columns.go);
//  4. the entry (search_entry.go). This step alone defines the meaning. Steps 3 and 4 run the same code.

// truth is a value of three-valued logic.
type truth uint8

const (
	no truth = iota
	maybe
	yes
)

func truthOf(b bool) truth {
	if b {
		return yes
	}
	return no
}

// unless returns the negation if not is set.
func (t truth) unless(not bool) truth {
	if not {
		return yes - t
	}
	return t
}

// clause is a compiled node of a search.
type clause struct {
	not      bool
	or       bool
	children []*clause
	words    *entryFilter
	term     *term
}

// newClause compiles a search into the conjunction of its conjuncts.
func newClause(search *syntax.Search) (*clause, error) {
	c, err := compileNode(&searchexpr.Node{Children: search.Conjuncts()})
	if err != nil {
		return nil, err
	}
	for _, leaf := range c.leaves(nil) {
		if leaf.term != nil {
			leaf.term.strict = search.Strict
		}
	}
	return c, nil
}

func compileNode(n *searchexpr.Node) (c *clause, err error) {
	c = &clause{not: n.Not, or: n.Or, children: make([]*clause, len(n.Children))}
	switch {
	case n.Addresses:
		c.words, err = newAddressFilter(n.Words)
	case n.Words != nil:
		c.words, err = newWordFilter(n.Words, n.IDs)
	case n.Term != nil:
		c.term, err = newTerm(n.Term)
	}

	for i := 0; i < len(n.Children) && err == nil; i++ {
		c.children[i], err = compileNode(n.Children[i])
	}
	return c, err
}

func (c *clause) isLeaf() bool { return c.words != nil || c.term != nil }

// leaves appends the clauses with words or a term.
func (c *clause) leaves(dst []*clause) []*clause {
	if c.isLeaf() {
		return append(dst, c)
	}
	for _, child := range c.children {
		dst = child.leaves(dst)
	}
	return dst
}

// within returns what the labels of a stream say about the clause, and the clause without the terms that they decide.
func (c *clause) within(stream labels.Labels) (*clause, truth) {
	verdict := maybe
	rest := c
	if c.term != nil {
		verdict = c.term.within(stream)
	} else if c.words == nil {
		rest, verdict = c.childrenWithin(stream)
	}

	verdict = verdict.unless(c.not)
	if verdict != maybe {
		rest = &clause{not: verdict == no}
	}
	return rest, verdict
}

func (c *clause) childrenWithin(stream labels.Labels) (*clause, truth) {
	rest := &clause{not: c.not, or: c.or}
	for _, child := range c.children {
		open, verdict := child.within(stream)
		if verdict == truthOf(c.or) {
			return nil, verdict
		}
		if verdict == maybe {
			rest.children = append(rest.children, open)
		}
	}

	if len(rest.children) == 0 {
		return nil, truthOf(!c.or)
	}
	return rest, maybe
}

// term is a compiled term.
type term struct {
	searchexpr.Name
	tests []valueTest
	// found has the texts of the tests if they are the values of a subsearch.
	found map[string]bool
	// part is the part of a request that has the name, if there is one.
	part logline.Part
	// scale has the units of plain numbers.
	scale searchexpr.Scale
	// levels has the levels that pass a test.
	levels [logline.Levels]bool
	// inText is set if a test applies to the pairs of plain text.
	inText bool
	// clue is nil if nothing is known about the entries that match.
	clue *clue
	// strict is syntax.Search.Strict.
	strict bool
}

type valueTest struct {
	searchexpr.Test
	matcher *labels.Matcher
	pattern valueMatcher
	// level is the level that the text names, in a term about levels.
	level logline.Level
	// inText is false for level:error: the level of a line of text is known without a look at its pairs.
	inText bool
}

func newTerm(source *searchexpr.Term) (*term, error) {
	t := &term{
		Name:  source.Name,
		part:  logline.PartNamed(source.Key),
		scale: source.Scale(),
	}

	for _, test := range source.Tests {
		v := valueTest{Test: test}
		flags := ""
		if t.aboutLevel() {
			v.level = levelNamed(test.Text)
			flags = "(?i)"
		}
		if test.Pattern != "" {
			var err error
			v.matcher, err = labelmatch.New(labels.MatchRegexp, "value", flags+test.Pattern)
			if err != nil {
				return nil, err
			}
			v.pattern = newValueMatcher(v.matcher)
		}
		namesLevel := v.level != logline.NoLevel || test.ComparesLevels()
		v.inText = t.Kind != searchexpr.Level || !namesLevel
		t.inText = t.inText || v.inText
		t.tests = append(t.tests, v)
	}

	if source.Found && !t.aboutLevel() {
		t.found = make(map[string]bool, len(t.tests))
		for i := range t.tests {
			t.found[t.tests[i].Text] = true
		}
	}

	for level := logline.Trace; level < logline.Unknown && t.aboutLevel(); level++ {
		t.levels[level] = t.accepts(nil, fieldValue{text: level.String()})
	}
	t.levels[logline.Unknown] = slices.ContainsFunc(t.tests, func(v valueTest) bool {
		return v.level == logline.Unknown
	})
	t.clue = t.findClue()
	return t, nil
}

func (t *term) aboutLevel() bool { return t.Kind == searchexpr.Level || t.Kind == searchexpr.Severity }

// readsStatus reports whether a response of 5xx can change what the term says about the level of an entry.
func (t *term) readsStatus() bool { return t.levels[logline.Error] || t.levels[logline.Unknown] }

// levelNamed is logline.LevelOfName that also knows "unknown".
func levelNamed(name string) logline.Level {
	if strings.EqualFold(name, logline.Unknown.String()) {
		return logline.Unknown
	}
	return logline.LevelOfName(raw(name))
}

// within returns what the labels of a stream say about the term.
func (t *term) within(stream labels.Labels) truth {
	accepts := func(value string) bool { return value != "" && t.accepts(nil, fieldValue{text: value}) }
	value := stream.Get(t.Label)

	switch {
	case t.IsDuration(): // Metadata may state another field or unit.
	case accepts(value), t.Kind == searchexpr.Service && accepts(searchexpr.ServiceOf(stream)):
		return yes
	case t.Kind == searchexpr.StreamLabel, value != "" && t.Kind != searchexpr.Level && hiddenByLabel(&t.Name):
		return no
	}
	return maybe
}

// hiddenByLabel reports whether a stream label hides the other places of a name. The label that each stream has by
// default must not hide the field service.name.
func hiddenByLabel(name *searchexpr.Name) bool {
	return name.Kind != searchexpr.Service || name.Label != searchexpr.ServiceName
}

// fieldValue is one of the values that an entry has under a name.
type fieldValue struct {
	text string
	// object is set for a JSON object, and inText for a value in a line of plain text.
	object bool
	inText bool
	// wraps is set for the message of a wrapper if it follows the wrapped line's value of the same name.
	wraps bool
	// inArray is set for an element of an array, and for the whole text of an array in metadata.
	inArray bool
}

// accepts reports whether a value passes one of the tests.
func (t *term) accepts(cpu *cpupool.Slot, v fieldValue) bool {
	if t.found != nil {
		return t.found[v.text]
	}
	for i := range t.tests {
		test := &t.tests[i]
		// An object equals only its own text, which the list of fields offers for the elements of an array.
		canEqual := !v.object || v.text == test.Text
		applies := canEqual && (test.inText || !v.inText)
		if test.Any || (applies && t.passes(cpu, test, v.text)) {
			return true
		}
	}
	return false
}

func (t *term) passes(cpu *cpupool.Slot, test *valueTest, value string) bool {
	switch {
	case test.pattern != nil:
		return test.pattern(cpu, value)
	case test.ComparesLevels():
		level := levelNamed(value)
		return !slices.ContainsFunc(test.Bounds, func(b searchexpr.Bound) bool { return !b.HoldsFor(level) })
	case test.Bounds != nil:
		q, ok := searchexpr.ParseQuantity(value)
		for i := 0; ok && i < len(test.Bounds); i++ {
			ok = test.Bounds[i].Holds(q, t.scale)
		}
		return ok
	case test.Number != nil:
		d, ok := searchexpr.ParseDecimal(strings.TrimSpace(value))
		return ok && d == *test.Number
	case test.level != logline.NoLevel:
		// Loki's levels include those of syslog that count as them.
		found := levelNamed(value)
		return found == test.level || test.level <= logline.Fatal && found.Class() == test.level.Class()
	}
	return value == test.Text || t.aboutLevel() && strings.EqualFold(value, test.Text)
}
