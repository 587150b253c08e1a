package searchexpr

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"unicode"
)

// A subsearch, as in id:in(level:error | fields id), is no predicate on one entry. So package analysis/search runs it
// first, and writes its values in its place: id:[found "a" "b"]. Only that list stands in LogQL. Earlier releases
// refuse the list as a malformed range.

// The limits of all subsearches of a search together. The lists leave a query of LogQL room for the other terms.
const (
	MaxSubsearches = 4
	MaxFoundValues = 10_000
	MaxFoundBytes  = 100_000
)

// NeedsRange says why a subsearch or its list is refused.
const NeedsRange = "a subsearch, in(SEARCH | fields FIELD), takes its values from one time range, " +
	"so it cannot be used in a live tail, a rule or a delete request"

// Subsearch is a search whose result gives a term its values.
type Subsearch struct {
	// Span is the part of the term that a list replaces: all but the name.
	Span
	// Name is the name before the list.
	Name Name
	// Negated is set for NOT IN.
	Negated bool
	// Anywhere is set for the name *, which looks for IDs in the whole entry.
	Anywhere bool
	// Selector is the selector or the log query of LogQL that the search begins with, if any.
	Selector Span
	Nodes    []*Node
	Filters  []Filter
	Pipes    Pipes
	// Fields have the values. If the result is a table, they are among Pipes.By. Only Anywhere allows several.
	Fields []string
}

var (
	// LeadingSelector matches the selector of LogQL with which a search may begin.
	LeadingSelector = regexp.MustCompile(`^\s*\{(?:` + quoted + "|`[^`]*`|[^}\"`])*\\}")

	fieldsPipe = regexp.MustCompile(`^\|\s*(?i:fields)(?:[\s()]|$)`)
	// likeSubsearch matches the beginning of a list that the pipe fields follows somewhere.
	likeSubsearch = regexp.MustCompile(`(?s)(?::in|\sIN\s*)\(.*\|\s*(?i:fields)\s`)
	// endsInFields matches no valid list of values.
	endsInFields = regexp.MustCompile(`\|\s*(?i:fields)\s+(?:(?:[\pL\pM\pN_.@/\[\]*-]+|` + quoted + `)\s*(?:,\s*|$))+$`)
)

// MentionsSubsearch reports whether a text that is not valid otherwise was probably meant to have a subsearch.
func MentionsSubsearch(text string) bool { return likeSubsearch.MatchString(text) }

const subsearchHint = "write something like id:in(service:api level>=error | fields id), with spaces around the |"

// enclosed returns the text between the parenthesis that a text begins with and the one that closes it.
func enclosed(text string) string {
	open, queries := 0, 0
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case '"':
			i += max(0, len(phrase.FindString(text[i:]))-1)
		case '(':
			open++
			// LogQL has more kinds of strings, and comments. The bound keeps a text of many parentheses cheap.
			if queries < MaxSubsearches && logQLStart.MatchString(text[i+1:]) {
				_, rest := CutLogQL(text[i+1:])
				i, queries = len(text)-len(rest)-1, queries+1
			}
		case '|':
			if unicode.IsSpace(rune(text[i-1])) && beginsStage(text[i:]) {
				stages, _ := cutStages(text[i:])
				i += max(0, len(stages)-1)
			}
		case ')':
			if open--; open == 0 {
				return text[1:i]
			}
		}
	}
	return text[1:]
}

// valuesOrSubsearch reads the parentheses after a name. Whatever is valid as a list of values is such a list.
func (p *parser) valuesOrSubsearch(t *Term, list, negated bool) *Node {
	within := ""
	if list {
		within = enclosed(p.Text[p.pos:])
	}
	if endsInFields.MatchString(within) {
		return p.subsearch(t, negated)
	}

	before := *p
	p.group, p.list = t, list
	n := p.parenthesized()
	p.group, p.list = nil, false
	switch {
	case p.err == nil && fieldAt(within) != nil:
		p.remark(Span{}, "", "in(…) is read as a list of values. For a subsearch, end it with | fields NAME.")
	case p.err == nil || !list:
	case strings.Contains(within, " | "):
		*p = before
		return p.subsearch(t, negated) // Its error says more.
	default:
		p.err.Hint = strings.TrimPrefix(p.err.Hint+"; for a subsearch, "+subsearchHint, "; ")
	}
	return n
}

// anywhere reads a subsearch or a list whose name is a star, and returns nil if none follows. Its term has no name.
func (p *parser) anywhere() *Node {
	t := Term{NameSpan: Span{p.pos, p.pos + len("*")}}
	switch rest := p.Text[p.pos:]; {
	case strings.HasPrefix(rest, "*:"+FoundMark):
		p.pos += len("*:")
		return p.found(t)
	case strings.HasPrefix(rest, "*:in(") && endsInFields.MatchString(enclosed(rest[len("*:in"):])):
		p.pos += len("*:in")
		return p.subsearch(&t, false)
	}
	return nil
}

func (p *parser) subsearch(t *Term, negated bool) *Node {
	sub := &Subsearch{Name: t.Name, Negated: negated, Anywhere: t.Label == ""}
	p.pos++
	logQL, rest := CutLogQL(p.Text[p.pos:])
	sub.Selector = Span{p.pos, p.pos + len(logQL)}
	p.pos = len(p.Text) - len(rest)
	switch p.Subsearches = append(p.Subsearches, sub); {
	case len(p.Subsearches) > MaxSubsearches:
		p.fail(t.NameSpan.From, fmt.Sprintf("a search can have at most %d subsearches", MaxSubsearches), "")
	case t.Typed == "_msg" || t.Typed == "_exists_" || t.Typed == "_missing_":
		p.fail(t.NameSpan.From, "expected the name of a field", subsearchHint)
	}
	sub.Nodes, sub.Filters, sub.Pipes = p.selection(logQL, true)
	p.expect("|", subsearchHint)
	p.expect("fields", subsearchHint)
	for more := true; more; more = sub.Anywhere && p.take(",") {
		switch by := sub.Pipes.By; {
		case len(sub.Fields) == MaxGroups:
			p.fail(p.pos, fmt.Sprintf("a subsearch can return at most %d fields", MaxGroups), "")
		case !sub.Pipes.IsTable():
			sub.Fields = append(sub.Fields, p.fieldName(subsearchHint))
		case by == nil:
			p.fail(p.pos, "a subsearch can only return a grouping field, and this table has none",
				"group by the field first, as in user:in(level>=error | top 3 user | fields user)")
		default:
			from := p.pos
			column := p.columnOf(by)
			if sub.Pipes.IsTime(column) {
				p.fail(p.since(from).From, "a subsearch cannot return time intervals", "name another grouping field")
			}
			sub.Fields = append(sub.Fields, by[column])
		}
	}
	p.expect(")", "a subsearch must end with | fields and one field name")
	p.prose = false
	sub.Span = Span{t.NameSpan.To, p.pos}
	return &Node{Subsearch: sub}
}

// SubsearchesIn returns the subsearches of some nodes in their order, without those within other subsearches.
func SubsearchesIn(nodes ...*Node) (out []*Subsearch) {
	for _, n := range nodes {
		if n.Subsearch != nil {
			out = append(out, n.Subsearch)
		}
		out = append(out, SubsearchesIn(n.Children...)...)
	}
	return out
}

// FoundMark begins a list of the values of a subsearch.
const FoundMark = "[found"

// List returns the text that replaces the subsearch. It has no backquote, so that LogQL need not escape it again.
func (s *Subsearch) List(values []string) string {
	text := []byte(":" + FoundMark)
	if s.Negated {
		text = []byte("!=" + FoundMark)
	}
	for _, value := range values {
		text = strconv.AppendQuote(append(text, ' '), value)
	}
	return strings.ReplaceAll(string(text), "`", `\x60`) + "]"
}

// CutQuoted reads the values at the beginning of a text, each of which is a space and a string of Go. None is empty.
func CutQuoted(text string) (values []string, rest string) {
	for strings.HasPrefix(text, ` "`) {
		quoted, err := strconv.QuotedPrefix(text[1:])
		if err != nil || quoted == `""` {
			break
		}
		value, _ := strconv.Unquote(quoted) // QuotedPrefix has checked it.
		values, text = append(values, value), text[1+len(quoted):]
	}
	return values, text
}

// found reads a result of Subsearch.List.
func (p *parser) found(t Term) *Node {
	from := p.pos
	values, rest := CutQuoted(p.Text[from+len(FoundMark):])
	p.pos = len(p.Text) - len(rest)
	p.expect("]", "to search for text that contains brackets, put it in double quotes")
	p.FoundBytes += p.pos - from
	if p.foundValues += len(values); p.foundValues > MaxFoundValues {
		p.fail(from, fmt.Sprintf("the subsearches can return at most %d values", MaxFoundValues), "")
	}
	if len(values) == 0 {
		return &Node{Or: true}
	}

	if t.Label == "" {
		n := &Node{IDs: true}
		for _, id := range values {
			n.Words = append(n.Words, Word{id})
		}
		return n
	}
	t.Found = true
	t.Tests = make([]Test, len(values))
	for i, value := range values {
		t.Tests[i] = Test{Span: Span{from, p.pos}, Op: ":", Text: value}
	}
	return nodeOf(t, false)
}

var longList = regexp.MustCompile(`(\[found(?: ` + quoted + `){2})(?: ` + quoted + `){4,}\]`)

// ShortenLists returns LogQL with only the first values of its long lists. The result is only for reading.
func ShortenLists(logQL string) string { return longList.ReplaceAllString(logQL, "$1 …]") }
