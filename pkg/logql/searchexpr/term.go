package searchexpr

import (
	"regexp"
	"slices"
	"strings"
	"unicode"
)

const quoted = `"(?:[^"\\]|\\.)*"`

var (
	phrase = regexp.MustCompile(`(?s)^` + quoted)
	// otherQuotes are those of SQL, LogsQL and word processors.
	otherQuotes = regexp.MustCompile("^('[^']+'|`[^`]+`|[“„][^“”]+[“”])(?:[\\s),]|$)")
	// fieldStart matches a name and its operator. A colon with a space only after it is plain text.
	fieldStart = regexp.MustCompile(`^([\pL_@](?:[\pL\pM\pN_.@/-]|\[\*?\])*|` + quoted + `)` +
		`(\s*(?:>=|<=|<>|!=|=~|!~|==|=|>|<)\s*|(?:\s+(?:NOT\s+)?IN\s*|:in)\(|\s+:\s*|:(?:!=|!~|=|~)?)`)
	// noValue follows a colon or an equals sign in plain text, such as http://host and std::vector.
	noValue = regexp.MustCompile(`^(?:[\s):]|//|$)`)
	// code matches a->b, a=>b and List<String>.
	code    = regexp.MustCompile(`^[^\s<>=:"]+(?:->|=>|<[^\s\d=>]\S*>)`)
	escapes = strings.NewReplacer(`\"`, `"`, `\\`, `\`)
	bare    = regexp.MustCompile(`^[\pL\d_@][\pL\pM\d_.@/-]*$`)
)

// fieldAt returns the match of fieldStart if a text begins with a term about a field.
func fieldAt(text string) []string {
	m := fieldStart.FindStringSubmatch(text)
	if m == nil || code.MatchString(text) {
		return nil
	}
	if op := strings.TrimSpace(m[2]); (op == ":" || op == "=") && noValue.MatchString(text[len(m[0]):]) {
		return nil
	}
	return m
}

// term reads a word, a phrase or a field. In a group it reads a value.
func (p *parser) term() *Node {
	rest := p.rest()
	p.prose = false
	if p.group != nil {
		return p.value(*p.group, ":")
	}
	if p.refuseForeign(rest) {
		return &Node{}
	}
	if n := p.anywhere(); n != nil {
		return n
	}
	if m := fieldAt(rest); m != nil {
		return p.field(m[1], m[2])
	}
	return p.text()
}

// text reads a word or a phrase.
func (p *parser) text() *Node {
	from := p.pos
	// A piece of JSON, such as "user": with its colon, is a word.
	if !fieldStart.MatchString(p.Text[from:]) {
		if text, ok := p.phrase(); ok {
			if text == "" {
				p.fail(from, "the phrase is empty", "")
			}
			p.remarkOnPhrase(Span{from, p.pos}, text)
			return &Node{Words: []Word{{text}}, Addresses: isAddress(text)}
		}
	}

	word := p.word()
	p.prose = true
	p.remarkOnWord(Span{from, p.pos})
	pieces := slices.DeleteFunc(strings.Split(word, "*"), func(piece string) bool { return piece == "" })
	if len(pieces) == 0 {
		return &Node{}
	}
	return &Node{Words: []Word{pieces}, Addresses: isAddress(word)}
}

// word reads up to white space, or to a parenthesis that closes a group.
func (p *parser) word() string {
	from := p.pos
	open := 0
	for i, r := range p.Text[from:] {
		if r == '(' {
			open++
		} else if r == ')' {
			open--
		}
		if open < 0 || unicode.IsSpace(r) || r == ',' && p.list {
			p.pos = from + i
			return p.Text[from:p.pos]
		}
	}
	p.pos = len(p.Text)
	return p.Text[from:]
}

// phrase reads a text in quotes, and reports whether one follows.
func (p *parser) phrase() (string, bool) {
	rest := p.Text[p.pos:]
	if m := otherQuotes.FindStringSubmatch(rest); m != nil {
		p.pos += len(m[1])
		runes := []rune(m[1])
		return string(runes[1 : len(runes)-1]), true
	}
	if !strings.HasPrefix(rest, `"`) {
		return "", false
	}

	text := phrase.FindString(rest)
	if text == "" {
		p.fail(p.pos, "this quote is not closed", "")
		return "", true
	}
	p.pos += len(text)
	end := p.pos
	if p.word() != "" {
		p.fail(end, "expected a space after the closing quote", `write a quote within quotes as \"`)
	}
	return unquote(text), true
}

func unquote(text string) string {
	if !strings.HasPrefix(text, `"`) {
		return text
	}
	return escapes.Replace(text[1 : len(text)-1])
}

// Quote returns a name, a value or a word as it is written in a search.
func Quote(text string) string {
	if bare.MatchString(text) && !classOf.MatchString(text) && !keyword.MatchString(text) {
		return text
	}
	return Phrase(text)
}

// Phrase returns a text in quotes, in which nothing has a special meaning.
func Phrase(text string) string {
	return `"` + strings.NewReplacer(`"`, `\"`, `\`, `\\`).Replace(text) + `"`
}

// field reads a term that begins with a name and an operator.
func (p *parser) field(name, operator string) *Node {
	t := Term{Name: NameOf(unquote(name)), NameSpan: Span{p.pos, p.pos + len(name)}}
	operator, list := strings.CutSuffix(operator, "(")
	p.pos += len(name) + len(operator)

	op := strings.TrimSpace(operator)
	negated := strings.Contains(op, "!") || op == "<>" || strings.HasPrefix(op, "NOT")
	switch {
	case strings.HasSuffix(op, "~"):
		op = "=~"
	case op == "<>" || !comparison.MatchString(op):
		op = ":"
	}

	var n *Node
	if op == ":" && strings.HasPrefix(p.Text[p.pos:], "(") {
		n = p.valuesOrSubsearch(&t, list, negated)
	} else {
		n = p.value(t, op)
	}
	n.Not = n.Not != negated
	return n
}

// value reads what follows the operator of a term. A colon stands for all operators of equality.
func (p *parser) value(t Term, op string) *Node {
	if t.Typed == "_msg" && op == ":" { // the line, in LogsQL
		return p.text()
	}

	if op == ":" && strings.HasPrefix(p.Text[p.pos:], FoundMark) {
		return p.found(t)
	}

	test := p.test(&t.Name, op)
	absent := !test.Any && test.Text == "" && test.Bounds == nil
	if t.Typed == "_exists_" || t.Typed == "_missing_" { // Lucene
		absent = t.Typed == "_missing_"
		t = Term{Name: NameOf(test.Text), NameSpan: test.Span}
		test.Any = true
	}
	if absent || test.Any {
		test = Test{Span: test.Span, Any: true}
	}
	t.Tests = []Test{test}
	return nodeOf(t, absent)
}

// nodeOf returns the node of a term, which is negated if the term asks for an absent field.
func nodeOf(t Term, absent bool) *Node {
	// The @ is Datadog's mark of a field, or a part of the key, as in @timestamp.
	unmarked, ok := strings.CutPrefix(t.Typed, "@")
	if !ok || unmarked == "" {
		return &Node{Term: &t, Not: absent}
	}
	other := t
	other.Name = NameOf(unmarked)
	return &Node{Or: true, Not: absent, Children: []*Node{{Term: &other}, {Term: &t}}}
}
