package searchexpr

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// The limits of a search.
const (
	MaxBytes = 8192
	MaxDepth = 16
	MaxTerms = 256
)

// Error is a search that is not understood.
type Error struct {
	// Offset is the place in bytes.
	Offset  int
	Message string
	// Hint proposes a correction. It may be empty.
	Hint string
}

func (e *Error) Error() string { return e.Message }

// parser reads this grammar. OR binds tighter than AND, so that a b OR c means a AND (b OR c).
//
//	sequence     = alternatives { [ "AND" | "&&" ] alternatives }
//	alternatives = unary { ( "OR" | "||" ) unary }
//	unary        = ( "-" | "!" | "+" | "NOT" ) unary | "(" sequence ")" | term
type parser struct {
	Search
	pos   int
	depth int
	terms int
	// foundValues counts the values of the lists that have replaced subsearches.
	foundValues int
	// group is the term whose values are being read, as in status:(502 OR 404). In a list, commas separate them.
	group *Term
	list  bool
	// prose is set if the last term was a bare word.
	prose bool
	// err is the first error. With it, pos is at the end of the text.
	err *Error
}

// Parse reads the search that begins at an offset of a text. The search must be a predicate on one entry.
func Parse(text string, offset int) (*Search, *Error) {
	s, err := ParsePiped(text, offset)
	if err == nil {
		err = cmp.Or(s.RefuseSubsearch(), s.refuseFilters(), s.RefusePipes())
	}
	if err != nil {
		return nil, err
	}
	return s, nil
}

// ParsePiped is Parse for a search that may have filters, pipes and subsearches.
func ParsePiped(text string, offset int) (*Search, *Error) {
	tooLong := func() *Error {
		return &Error{Offset: offset + MaxBytes, Message: fmt.Sprintf("a search can have at most %d bytes", MaxBytes)}
	}
	size := len(text) - offset // LogQL has limits of its own.
	if size > MaxBytes+MaxFoundBytes || (size > MaxBytes && !strings.Contains(text, FoundMark)) {
		return nil, tooLong()
	}
	if !utf8.ValidString(text) {
		return nil, &Error{Offset: offset, Message: "invalid UTF-8"}
	}

	p := &parser{Search: Search{Text: text}, pos: offset}
	p.Nodes, p.Filters, p.Pipes = p.selection(text[:offset], false)
	if p.pos < len(text) {
		p.fail(p.pos, "unexpected )", quoteParentheses)
	}
	if p.err != nil {
		return nil, p.err
	}
	if size-p.FoundBytes > MaxBytes {
		return nil, tooLong()
	}
	return &p.Search, nil
}

func (s *Search) refuseFilters() *Error {
	if s.Filters == nil {
		return nil
	}
	return &Error{
		Offset:  s.Filters[0].From,
		Message: "stages and pipes are not allowed here",
		Hint:    "write only terms, and put text with a | in double quotes",
	}
}

// RefusePipes returns an error if the search has pipes.
func (s *Search) RefusePipes() *Error {
	if s.Pipes.Written == nil {
		return nil
	}
	return &Error{
		Offset:  s.Pipes.Written[0].From,
		Message: "pipes are not allowed here",
		Hint: `remove them, or run the search with an up-to-date "logstore search" command, ` +
			"which also prints the LogQL of each column",
	}
}

// RefuseSubsearch returns an error if the search has a subsearch.
func (s *Search) RefuseSubsearch() *Error {
	if s.Subsearches == nil {
		return nil
	}
	return &Error{Offset: s.Subsearches[0].From, Message: NeedsRange, Hint: "run it with logstore search"}
}

const quoteParentheses = "to search for text that contains parentheses, put it in double quotes"

func (p *parser) fail(pos int, message, hint string) {
	if p.err == nil {
		p.err = &Error{Offset: pos, Message: message, Hint: hint}
	}
	p.pos = len(p.Text)
}

// rest skips white space, and returns the text that follows.
func (p *parser) rest() string {
	rest := strings.TrimLeftFunc(p.Text[p.pos:], unicode.IsSpace)
	p.pos = len(p.Text) - len(rest)
	return rest
}

// ended reports whether the text or a group ends here, or the pipes begin.
func (p *parser) ended() bool {
	rest := p.rest()
	return rest == "" || rest[0] == ')' || (p.group == nil && bar.MatchString(rest))
}

var (
	keyword = regexp.MustCompile(`^(?i:(and|or|not|&&|\|\|))(?:[\s()]|$)`)
	symbols = map[string]string{"&&": "AND", "||": "OR"}
	nots    = regexp.MustCompile(`^\s*(?i:not\s+|[-!])?`)
)

// operator returns the length of an operator if it follows, and else 0.
//
// In small letters it is also a word of messages, as in "no such file or directory". So it is an operator only between
// fields, phrases and groups.
func (p *parser) operator(name string) int {
	rest := p.rest()
	if p.list && name == "OR" && strings.HasPrefix(rest, ",") {
		return 1
	}
	m := keyword.FindStringSubmatch(rest)
	if len(m) < 2 || !strings.EqualFold(m[1], name) && symbols[m[1]] != name {
		return 0
	}

	word := m[1]
	if word == strings.ToUpper(word) || p.group != nil {
		return len(word)
	}
	next := rest[len(word):]
	next = next[len(nots.FindString(next)):]
	if !p.prose && (p.terms > 0 || name == "NOT") && isOperand(next) {
		return len(word)
	}
	return 0
}

// isOperand reports whether a text begins with a field, a phrase or a group.
func isOperand(text string) bool {
	return strings.HasPrefix(text, "(") || strings.HasPrefix(text, `"`) || fieldAt(text) != nil
}

// accept skips an operator, if it follows.
func (p *parser) accept(name string) bool {
	n := p.operator(name)
	p.pos += n
	return n > 0
}

// sequence reads terms. If stages may follow them, a line filter ends them.
func (p *parser) sequence(beforeStages bool) (nodes []*Node) {
	explicit := false
	alternatives := false
	for !p.ended() && !(beforeStages && lineFilter.MatchString(p.rest())) {
		if len(nodes) > 0 && p.accept("AND") {
			explicit = true
		} else if len(nodes) > 0 && p.group != nil {
			p.fail(p.pos, "expected OR or AND between the values of "+p.group.Typed,
				"put a value with spaces in quotes")
		}

		list := []*Node{p.unary()}
		for p.accept("OR") {
			list = append(list, p.unary())
		}
		nodes = append(nodes, anyOf(list))
		alternatives = alternatives || len(list) > 1
	}

	if explicit && alternatives {
		p.remark(Span{}, "", "OR binds tighter than AND: a AND b OR c means a AND (b OR c).")
	}
	return nodes
}

var (
	negation = regexp.MustCompile(`^(?:-[^\s)-]|![\pL_@("])`)
	// required is Lucene's mark of a term that must match, as all terms must.
	required = regexp.MustCompile(`^\+[\pL_@("]`)
)

func (p *parser) unary() *Node {
	rest := p.rest()
	from := p.pos
	p.depth++
	defer func() { p.depth-- }()
	if p.depth > MaxDepth {
		p.fail(from, fmt.Sprintf("a search can be nested at most %d levels deep", MaxDepth), "")
	}

	n := &Node{}
	switch {
	case p.ended() || p.operator("OR") > 0 || p.operator("AND") > 0:
		p.fail(from, "expected a term",
			"AND, OR and NOT are operators: to search for one of these words, put it in double quotes")
	case p.accept("NOT") || p.sign(negation):
		n = p.unary()
		n.Not = !n.Not
		p.remarkOnNegation(Span{from, p.pos})
	case p.sign(required):
		n = p.unary()
	case rest[0] == '(':
		n = p.parenthesized()
	case p.terms == MaxTerms:
		p.fail(from, fmt.Sprintf("a search can have at most %d terms", MaxTerms), "")
	default:
		p.terms++
		n = p.term()
	}
	n.Span = Span{from, p.pos}
	return n
}

// sign skips an operator of one byte. Among the values of a field, a minus before a digit belongs to the number.
func (p *parser) sign(operator *regexp.Regexp) bool {
	rest := p.rest()
	found := operator.MatchString(rest) && (p.group == nil || !unicode.IsDigit(rune(rest[1])))
	if found {
		p.pos++
	}
	return found
}

func (p *parser) parenthesized() *Node {
	open := p.pos
	p.pos++
	p.prose = false
	nodes := p.sequence(false)
	p.prose = false

	switch {
	case p.rest() == "":
		p.fail(open, "this parenthesis is not closed", quoteParentheses)
	case p.rest()[0] == '|':
		p.fail(p.pos, "a pipe is not allowed inside parentheses",
			"for alternatives write OR; to search for a |, put the text in double quotes")
	case len(nodes) == 0:
		p.fail(p.pos, "expected a term", quoteParentheses)
	default:
		p.pos++
	}
	if len(nodes) == 1 {
		return nodes[0]
	}
	return &Node{Children: nodes}
}

// anyOf returns the disjunction of nodes. Alternative words become one node, and so do the values of one name.
func anyOf(list []*Node) *Node {
	n := &Node{Or: true, Span: Span{list[0].From, list[len(list)-1].To}}
	for _, child := range list {
		i := slices.IndexFunc(n.Children, func(other *Node) bool { return mergeable(child, other) })
		switch {
		case i < 0:
			n.Children = append(n.Children, child)
		case child.Term != nil:
			n.Children[i].Term.Tests = slices.Concat(n.Children[i].Term.Tests, child.Term.Tests)
		default:
			n.Children[i].Words = append(n.Children[i].Words, child.Words...)
		}
	}

	if len(n.Children) > 1 {
		return n
	}
	n.Children[0].Span = n.Span
	return n.Children[0]
}

func mergeable(a, b *Node) bool {
	sameName := a.Term != nil && b.Term != nil && a.Term.Name == b.Term.Name && !a.Term.Found && !b.Term.Found
	areLikeWords := a.Words != nil && b.Words != nil && a.Addresses == b.Addresses
	return !a.Not && !b.Not && !a.IDs && !b.IDs && (sameName || areLikeWords)
}
