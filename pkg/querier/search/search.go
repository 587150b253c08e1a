package search

import (
	"regexp"
	"slices"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
)

// Translation is the LogQL of a search. Notes, Suggestions and Terms are never nil.
type Translation struct {
	LogQL string `json:"logql"`
	// Notes say how parts of the search were read, and which of them match nothing.
	Notes []string `json:"notes"`
	// Suggestions are searches that may have been meant.
	Suggestions []string `json:"suggestions"`
	// Terms are the parts of the search that must all match, as they were typed.
	Terms []string `json:"terms"`
	// Highlights are regular expressions for the text that the search asks for.
	Highlights []string `json:"highlights,omitempty"`
	// Focus has the matchers that the terms would be if their names were stream labels. See the function Focus.
	Focus []string `json:"focus,omitempty"`

	// search is nil if the text was LogQL. selector is the one that the text begins with, if any.
	search   *searchexpr.Search
	selector string
}

var (
	leadingSelector = regexp.MustCompile(`^\s*\{(?:"(?:[^"\\]|\\.)*"` + "|`[^`]*`|[^}\"`])*\\}")
	stageStart      = regexp.MustCompile(`^\s*(\||![=~>])`)
	// call begins a metric query, which has a selector or is a constant.
	call = regexp.MustCompile(`(?s)^[-+*/(\d.\s]*(vector\s*\(|\w+[\w\s]*\(.*\{\s*\w+\s*[=!]~?=?\s*["` + "`])")
)

// IsLogQL reports whether a text is meant as LogQL. A selector with anything but stages after it begins a search.
func IsLogQL(text string) bool {
	if selector := leadingSelector.FindString(text); selector != "" {
		return stageStart.MatchString(text[len(selector):])
	}
	return strings.HasPrefix(strings.TrimSpace(text), "{") || call.MatchString(text)
}

// Translate returns the LogQL of a search. A LogQL query stays as it is. The error for a text that is not understood
// is a *syntax.ParseError.
func Translate(text string) (Translation, error) {
	out := Translation{LogQL: text, Notes: []string{}, Suggestions: []string{}, Terms: []string{}}
	text = strings.ToValidUTF8(text, "\uFFFD")
	if IsLogQL(text) {
		_, err := syntax.Parse(text)
		return out, err
	}

	var matchers []*labels.Matcher
	var err error
	out.selector = leadingSelector.FindString(text)
	if out.selector != "" {
		matchers, err = syntax.ParseMatchers(out.selector)
		out.Terms = append(out.Terms, strings.TrimSpace(out.selector))
	}
	if err != nil {
		return out, err
	}

	search, problem := searchexpr.Parse(text, len(out.selector))
	if problem != nil {
		return out, syntax.NewError(text, problem.Offset, problem.Message, problem.Hint)
	}
	out.search = search
	out.Terms = append(out.Terms, typed(search, search.Nodes)...)
	for _, remark := range search.Remarks {
		out.note(remark.Note)
		out.suggest(remark.Span, remark.Instead)
	}

	out.Highlights = Highlights(search.Nodes)
	for _, m := range asMatchers(search) {
		out.Focus = append(out.Focus, m.String())
	}

	out.LogQL = queryOf(matchers, search).String()
	_, err = syntax.ParseLog(out.LogQL) // LogQL has limits of its own.
	return out, err
}

// queryOf returns a search as LogQL. Only a term about service_name means exactly what a matcher means.
func queryOf(matchers []*labels.Matcher, search *searchexpr.Search) *syntax.LogQuery {
	var rest []*searchexpr.Node
	for _, n := range search.Nodes {
		if m := n.Matcher(); m != nil && n.Term.Kind == searchexpr.StreamLabel {
			matchers = append(matchers, m)
		} else if n.Not || n.Words != nil || n.Term != nil || n.Children != nil {
			rest = append(rest, n)
		}
	}

	if !slices.ContainsFunc(matchers, syntax.IsSelective) {
		matchers = slices.Insert(matchers, 0, syntax.AllStreams())
	}
	query := &syntax.LogQuery{Matchers: matchers}
	if rest != nil {
		text := conjunction(typed(search, rest))
		query.Stages = append(query.Stages, &syntax.Search{Search: &searchexpr.Search{Text: text}})
	}
	return query
}

// Highlights returns regular expressions for the text that some nodes ask for.
func Highlights(nodes []*searchexpr.Node) (out []string) {
	for _, n := range nodes {
		if n.Not {
			continue
		}
		out = append(out, Highlights(n.Children)...)
		for _, word := range n.Words {
			out = append(out, "(?i)"+word.Regexp())
		}
		if n.Term == nil || n.Term.Kind != searchexpr.Field {
			continue
		}
		for i := range n.Term.Tests {
			if test := &n.Term.Tests[i]; isText(test) {
				out = append(out, `\b`+regexp.QuoteMeta(test.Text)+`\b`)
			}
		}
	}
	return out
}

func typed(search *searchexpr.Search, nodes []*searchexpr.Node) (out []string) {
	for _, n := range nodes {
		out = append(out, search.Text[n.From:n.To])
	}
	return out
}

// conjunction returns the search for some terms. It adds parentheses if neighbours would be read as one term.
func conjunction(terms []string) string {
	text := strings.Join(terms, " ")
	if again, problem := searchexpr.Parse(text, 0); problem == nil && slices.Equal(typed(again, again.Nodes), terms) {
		return text
	}
	return "(" + strings.Join(terms, ") (") + ")"
}

func (t *Translation) note(text string) {
	if !slices.Contains(t.Notes, text) {
		t.Notes = append(t.Notes, text)
	}
}

// suggest proposes the search with another text in place of a span, unless that text is empty.
func (t *Translation) suggest(at searchexpr.Span, instead string) {
	text := t.search.Text[:at.From] + instead + t.search.Text[at.To:]
	if instead != "" && text != t.search.Text && !slices.Contains(t.Suggestions, text) {
		t.Suggestions = append(t.Suggestions, text)
	}
}
