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

// Query is a parsed search, or LogQL. It is immutable.
type Query struct {
	// logQL selects the lines before the pipes. It is empty until the subsearches are resolved.
	logQL string
	// search is nil if the text is LogQL. selector is the one that the text begins with, if any.
	search   *searchexpr.Search
	selector string
	// lists has what replaces each subsearch.
	lists map[*searchexpr.Subsearch]string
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

// ParseLines is Parse for a caller that cannot run pipes.
func ParseLines(text string) (*Query, error) {
	q, err := Parse(text)
	if err != nil || q.search == nil {
		return q, err
	}
	return q, asParseError(q.search.Text, q.search.RefusePipes())
}

func asParseError(text string, problem *searchexpr.Error) error {
	if problem == nil {
		return nil
	}
	return syntax.NewError(text, problem.Offset, problem.Message, problem.Hint)
}

// Parse reads a search or LogQL. The error for a text that is not understood is a *syntax.ParseError.
func Parse(text string) (*Query, error) {
	valid := strings.ToValidUTF8(text, "\uFFFD")
	if IsLogQL(valid) {
		_, err := syntax.Parse(valid)
		return &Query{logQL: text}, err
	}

	selector := searchexpr.LeadingSelector.FindString(valid)
	if _, err := syntax.ParseMatchers(cmp.Or(selector, "{}")); err != nil {
		return nil, err
	}
	search, problem := searchexpr.ParsePiped(valid, len(selector))
	if problem != nil {
		return nil, asParseError(valid, problem)
	}
	q := &Query{search: search, selector: selector}
	if q.HasSubsearch() {
		return q, nil
	}
	return q, q.setLogQL()
}

// LogQL returns the query for the lines before the pipes. If there are subsearches, only the result of Resolve has it.
func (q *Query) LogQL() string { return q.logQL }

// HasSubsearch reports whether the search takes values from another search.
func (q *Query) HasSubsearch() bool { return q.search != nil && q.search.Subsearches != nil }

// Pipes returns the pipes of the search. LogQL has none.
func (q *Query) Pipes() searchexpr.Pipes {
	if q.search == nil {
		return searchexpr.Pipes{}
	}
	return q.search.Pipes
}

// WithoutPipes returns the text before the first bar of a search that has pipes.
func (q *Query) WithoutPipes() string {
	before := q.search.Text[:q.search.Pipes.Written[0].From]
	return before[:strings.LastIndexByte(before, '|')]
}

func (q *Query) text(at searchexpr.Span) string { return q.search.Text[at.From:at.To] }

func (q *Query) setLogQL() error {
	lines, err := q.linesOf(q.selector, q.search.Nodes)
	if err != nil {
		return err
	}
	q.logQL = lines.String()
	return nil
}

// linesOf returns the query for a selector, which may be empty, some nodes of the search, and more terms. Only a term
// about service_name means exactly what a matcher means.
func (q *Query) linesOf(selector string, nodes []*searchexpr.Node, more ...string) (*syntax.LogQuery, error) {
	matchers, err := syntax.ParseMatchers(cmp.Or(selector, "{}"))
	if err != nil {
		return nil, err
	}
	var terms []string
	for _, n := range nodes {
		if m := n.Matcher(); m != nil && n.Term.Kind == searchexpr.StreamLabel {
			matchers = append(matchers, m)
		} else if !n.MatchesAll() {
			terms = append(terms, q.resolved(n))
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
