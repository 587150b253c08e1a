package searchexpr

import (
	"iter"
	"regexp"
	"regexp/syntax"
	"slices"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/labelmatch"
	"logstore/internal/regexpcost"
)

// Search is a parsed search. It is immutable.
type Search struct {
	Text string
	// Nodes must all match.
	Nodes []*Node
	// Remarks are about the parts that other query languages read differently.
	Remarks []Remark
	// FoundBytes is the length of the lists that have replaced subsearches.
	FoundBytes int

	// Filters, Pipes and Subsearches are set only by ParsePiped. A subsearch comes before those within it.
	Filters     []Filter
	Pipes       Pipes
	Subsearches []*Subsearch
}

// Span is the byte range of a part of a search.
type Span struct {
	From int
	To   int
}

// Remark says how a part of a search is read.
type Remark struct {
	Note string
	// Instead may have been meant in place of the span, unless it is empty.
	Instead string
	Span
}

// Node has words, a term, a subsearch or children. Without children, a conjunction matches every entry, and a
// disjunction none.
type Node struct {
	Span
	Not bool
	// Or is set if one of the children suffices.
	Or       bool
	Children []*Node
	// Words are alternatives. With IDs they are the values of a subsearch, which linematch.ContainsID looks for. With
	// Addresses they are mail or IPv4 addresses, which do not match inside longer ones.
	Words     []Word
	IDs       bool
	Addresses bool
	Term      *Term
	Subsearch *Subsearch
}

// MatchesAll reports whether the node is an empty conjunction, as a star is.
func (n *Node) MatchesAll() bool {
	return !n.Not && !n.Or && n.Words == nil && n.Term == nil && n.Children == nil && n.Subsearch == nil
}

// Word is a text that an entry contains, in any case. Any characters but white space may stand between its pieces.
type Word []string

// Regexp returns the regular expression of the word, without flags.
func (w Word) Regexp() string { return joinQuoted(w, `\S*`) }

func joinQuoted(pieces []string, between string) string {
	quoted := make([]string, len(pieces))
	for i, piece := range pieces {
		quoted[i] = regexp.QuoteMeta(piece)
	}
	return strings.Join(quoted, between)
}

// Term holds for an entry if a value of its name passes one of its tests.
type Term struct {
	Name
	NameSpan Span
	Tests    []Test
	// Found is set if the tests are the values of a subsearch. They all compare text, and there may be thousands.
	Found bool
}

// Test is a condition on one value. Without Any, Pattern and Bounds, the value must equal Text.
type Test struct {
	Span
	// Op is the operator that gives the text of the span this meaning: a colon, =~ or a comparison.
	Op   string
	Text string
	// Any is set for name:*.
	Any bool
	// Pattern is a regular expression for the whole value.
	Pattern string
	Bounds  []Bound
	// Number is set if Text is a number, which also equals its other spellings.
	Number *Decimal
}

// Conjuncts returns nodes that all match exactly if the search does, with as many groups resolved as possible.
func (s *Search) Conjuncts() []*Node { return conjuncts(s.Nodes, false) }

func conjuncts(nodes []*Node, not bool) (out []*Node) {
	for _, child := range nodes {
		n := *child
		n.Not = n.Not != not
		if n.Words == nil && n.Term == nil && n.Or == n.Not {
			out = append(out, conjuncts(n.Children, n.Not)...)
		} else {
			out = append(out, &n)
		}
	}
	return out
}

// Leaves yields the nodes with words or a term that lie within some nodes.
func Leaves(nodes ...*Node) iter.Seq[*Node] {
	return func(yield func(*Node) bool) { eachLeaf(nodes, yield) }
}

func eachLeaf(nodes []*Node, yield func(*Node) bool) bool {
	return !slices.ContainsFunc(nodes, func(n *Node) bool {
		return (n.Words != nil || n.Term != nil) && !yield(n) || !eachLeaf(n.Children, yield)
	})
}

// matcher returns the matcher of a label that accepts exactly the values that pass the tests. It returns nil if there
// is none, as for numbers and for expressions that are too large to compile before their memory is counted.
func (t *Term) matcher(label string) *labels.Matcher {
	patterns := make([]string, len(t.Tests))
	instructions := 0
	for i, test := range t.Tests {
		if re, err := syntax.Parse(test.Pattern, syntax.Perl); err == nil && test.Pattern != "" {
			instructions += regexpcost.Instructions(re)
		}
		switch {
		case test.Bounds != nil || test.Number != nil || instructions > regexpcost.Large:
			return nil
		case test.Any:
			patterns[i] = ".+"
		case strings.Contains(test.Pattern, "(?"):
			patterns[i] = "(?:" + test.Pattern + ")" // Its flags end with it.
		case test.Pattern != "":
			patterns[i] = test.Pattern
		case len(t.Tests) == 1:
			return labels.MustNewMatcher(labels.MatchEqual, label, test.Text)
		default:
			patterns[i] = regexp.QuoteMeta(test.Text)
		}
	}

	m, err := labelmatch.New(labels.MatchRegexp, label, strings.Join(patterns, "|"))
	if err != nil || m.Matches("") {
		return nil
	}
	return m
}

// Matcher returns the matcher that the node would be if its name were a stream label, or nil if there is none. The
// label of a service is ServiceName.
func (n *Node) Matcher() (m *labels.Matcher) {
	switch t := n.Term; {
	case t == nil || t.Found:
	case t.Kind == Service:
		m = t.matcher(ServiceName)
	case t.Kind == Field, t.Kind == StreamLabel:
		m = t.matcher(t.Label)
	}

	if m != nil && n.Not {
		m = labelmatch.Inverse(m)
	}
	return m
}

// Implied returns matchers that the stream of each matching entry satisfies. For env:prod the stream has that label, or
// no label env at all.
func (s *Search) Implied() (out []*labels.Matcher) {
	for _, n := range s.Conjuncts() {
		if n.Term == nil || n.Term.Kind != Field {
			continue
		}
		m := n.Matcher()
		if m == nil {
			continue
		}

		var err error
		switch {
		case n.Not:
		case m.Type == labels.MatchEqual:
			m, err = labelmatch.New(labels.MatchRegexp, m.Name, regexp.QuoteMeta(m.Value)+"|")
		default:
			m, err = labelmatch.New(labels.MatchRegexp, m.Name, m.Value+"|")
		}
		if err == nil {
			out = append(out, m)
		}
	}
	return out
}

// Texts returns some nodes of the search as they were typed.
func (s *Search) Texts(nodes []*Node) (out []string) {
	for _, n := range nodes {
		out = append(out, s.Text[n.From:n.To])
	}
	return out
}

// IsField reports whether a term, which may be nil, is about an ordinary field.
func (t *Term) IsField() bool { return t != nil && t.Kind == Field && t.Typed != "" }
