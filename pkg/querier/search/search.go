package search

import (
	"cmp"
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
	// Description is set by Describe.
	Description *Description `json:"pipes,omitempty"`

	// search is nil if the text was LogQL. selector is the one that the text begins with, if any.
	search   *searchexpr.Search
	selector string
	// lists has what replaces each subsearch, and mixed the fields whose numbers have different units.
	lists map[*searchexpr.Subsearch]string
	mixed []string
}

var (
	stageStart = regexp.MustCompile(`^\s*(\||![=~>])`)
	// call begins a metric query, which has a selector or is a constant.
	call = regexp.MustCompile(`(?s)^[-+*/(\d.\s]*(vector\s*\(|\w+[\w\s]*\(.*\{\s*\w+\s*[=!]~?=?\s*["` + "`])")
)

// IsLogQL reports whether a text is meant as LogQL. A selector with anything but stages after it begins a search.
func IsLogQL(text string) bool {
	isLike := strings.HasPrefix(strings.TrimSpace(text), "{") || call.MatchString(text)
	hasPipes := searchexpr.MentionsSubsearch(text) && !strings.Contains(text, "__search__")
	if selector := searchexpr.LeadingSelector.FindString(text); selector != "" {
		isLike, hasPipes = stageStart.MatchString(text[len(selector):]), searchexpr.BeginsWithPipe(text[len(selector):])
	}
	if isLike && hasPipes {
		_, err := syntax.Parse(text)
		return err == nil
	}
	return isLike
}

// Translate returns the LogQL of a search without pipes and subsearches. A LogQL query stays as it is. The error for a
// text that is not understood is a *syntax.ParseError.
func Translate(text string) (Translation, error) {
	out, err := ParseLines(text)
	if err != nil || out.search == nil {
		return out, err
	}
	return out, asParseError(out.search.Text, out.search.RefuseSubsearch())
}

// ParseLines is Parse for a caller that cannot run pipes.
func ParseLines(text string) (Translation, error) {
	out, err := Parse(text)
	if err != nil || out.search == nil {
		return out, err
	}
	return out, asParseError(out.search.Text, out.search.RefusePipes())
}

func asParseError(text string, problem *searchexpr.Error) error {
	if problem == nil {
		return nil
	}
	return syntax.NewError(text, problem.Offset, problem.Message, problem.Hint)
}

// Parse is Translate for any search. The LogQL selects the lines before the pipes. If there are subsearches, it is
// empty until Resolve or Run.
func Parse(text string) (Translation, error) {
	out := Translation{LogQL: text, Notes: []string{}, Suggestions: []string{}, Terms: []string{}}
	text = strings.ToValidUTF8(text, "\uFFFD")
	if IsLogQL(text) {
		_, err := syntax.Parse(text)
		return out, err
	}

	if out.selector = searchexpr.LeadingSelector.FindString(text); out.selector != "" {
		out.Terms = append(out.Terms, strings.TrimSpace(out.selector))
		if _, err := syntax.ParseMatchers(out.selector); err != nil {
			return out, err
		}
	}
	search, problem := searchexpr.ParsePiped(text, len(out.selector))
	if problem != nil {
		return out, asParseError(text, problem)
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
	if out.LogQL = ""; out.HasSubsearch() {
		return out, nil
	}
	err := out.setLogQL()
	return out, err
}

// HasSubsearch reports whether the search takes values from another search.
func (t *Translation) HasSubsearch() bool { return t.search != nil && t.search.Subsearches != nil }

// Pipes returns the pipes of the search. LogQL has none.
func (t *Translation) Pipes() searchexpr.Pipes {
	if t.search == nil {
		return searchexpr.Pipes{}
	}
	return t.search.Pipes
}

// WithoutPipes returns the text before the first bar of a search that has pipes.
func (t *Translation) WithoutPipes() string {
	before := t.search.Text[:t.search.Pipes.Written[0].From]
	return before[:strings.LastIndexByte(before, '|')]
}

func (t *Translation) text(at searchexpr.Span) string { return t.search.Text[at.From:at.To] }

func (t *Translation) setLogQL() error {
	lines, err := t.linesOf(t.selector, t.search.Nodes)
	if err != nil {
		return err
	}
	t.LogQL = lines.String()
	return nil
}

// linesOf returns the query for a selector, which may be empty, some nodes of the search, and more terms. Only a term
// about service_name means exactly what a matcher means.
func (t *Translation) linesOf(selector string, nodes []*searchexpr.Node, more ...string) (*syntax.LogQuery, error) {
	matchers, err := syntax.ParseMatchers(cmp.Or(selector, "{}"))
	if err != nil {
		return nil, err
	}
	var terms []string
	for _, n := range nodes {
		if m := n.Matcher(); m != nil && n.Term.Kind == searchexpr.StreamLabel {
			matchers = append(matchers, m)
		} else if !n.MatchesAll() {
			terms = append(terms, t.resolved(n))
		}
	}
	return syntax.ParseLog(queryOf(matchers, append(terms, more...)).String()) // LogQL has limits of its own.
}

// queryOf returns a query that is only fit for printing.
func queryOf(matchers []*labels.Matcher, terms []string) *syntax.LogQuery {
	if !slices.ContainsFunc(matchers, syntax.IsSelective) {
		matchers = slices.Insert(matchers, 0, syntax.AllStreams())
	}
	query := &syntax.LogQuery{Matchers: matchers}
	if terms != nil {
		text := conjunction(terms)
		query.Stages = append(query.Stages, &syntax.Search{Search: &searchexpr.Search{Text: text}})
	}
	return query
}

// Highlights returns regular expressions for the text that some nodes ask for.
func Highlights(nodes []*searchexpr.Node) (out []string) {
	for _, n := range nodes {
		if n.Not || n.IDs {
			continue
		}
		out = append(out, Highlights(n.Children)...)
		for _, word := range n.Words {
			out = append(out, "(?i)"+word.Regexp())
		}
		if n.Term == nil || n.Term.Kind != searchexpr.Field || n.Term.Found {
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
