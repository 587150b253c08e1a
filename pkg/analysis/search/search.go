package search

import (
	"errors"
	"regexp"
	"strings"

	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
)

// Query is a parsed search, or LogQL. It is immutable.
type Query struct {
	// logQL selects the lines before the pipes. It is empty until the subsearches are resolved.
	logQL string
	// search is nil if the text is LogQL. selector is the selector or log query that the text begins with, if any.
	search   *searchexpr.Search
	selector string
	// lists has what replaces each subsearch.
	lists map[*searchexpr.Subsearch]string
	// zone is where days begin and times are shown.
	zone Zone
	// deletes is set by ParseForDeletion.
	deletes bool
}

// call begins a metric query, which has a selector or is a constant.
var call = regexp.MustCompile(`(?s)^[-+*/(\d.\s]*(vector\s*\(|\w+[\w\s]*\(.*\{\s*\w+\s*[=!]~?=?\s*["` + "`])")

var leadingComment = regexp.MustCompile(`^\s*(#|//|/\*)`)

// IsLogQL reports whether a text is meant as LogQL. Terms after a selector or a filter make a search, and so do pipes
// after a log query, and what looks like a leading comment, unless the whole text is valid LogQL.
func IsLogQL(text string) bool {
	isLike := strings.HasPrefix(strings.TrimSpace(text), "{") || call.MatchString(text)
	hasPipes := searchexpr.MentionsSubsearch(text) && !strings.Contains(text, "__search__")
	if selector := searchexpr.LeadingSelector.FindString(text); selector != "" {
		logQL, rest := searchexpr.CutLogQL(text)
		isLike = logQL != selector || searchexpr.BeginsWithStage(rest)
		hasPipes = searchexpr.BeginsWithPipe(rest) || searchexpr.BeginsWithTerm(rest)
	}
	if isLike && hasPipes || leadingComment.MatchString(text) {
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

	selector, rest := searchexpr.CutLogQL(valid)
	if _, err := parseSource(selector); err != nil {
		return nil, err
	}
	search, problem := searchexpr.ParsePiped(valid, len(valid)-len(rest))
	if problem != nil {
		return nil, asParseError(valid, problem)
	}
	q := &Query{search: search, selector: selector}
	for _, sub := range search.Subsearches {
		_, err := parseSource(q.text(sub.Selector))
		if problem, ok := errors.AsType[*syntax.ParseError](err); ok {
			return nil, problem.Within(valid, sub.Selector.From)
		}
		if err := q.checkStages(sub.Filters); err != nil {
			return nil, err
		}
	}
	if err := q.checkStages(search.Filters); err != nil {
		return nil, err
	}
	if q.HasSubsearch() {
		return q, nil
	}
	err := q.setLogQL()
	return q, err
}

// In returns the search for a time zone. The default is UTC.
func (q *Query) In(zone Zone) *Query {
	zoned := *q
	zoned.zone = zone
	return &zoned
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

// WithoutPipes returns the terms and filters of a search that has pipes.
func (q *Query) WithoutPipes() string {
	before := q.search.Text[:q.search.Pipes.Written[0].From]
	return before[:strings.LastIndexByte(before, '|')]
}

func (q *Query) text(at searchexpr.Span) string { return q.search.Text[at.From:at.To] }

func (q *Query) setLogQL() error {
	lines, err := q.linesOfPart(new(q.outer()), nil)
	if err != nil {
		return err
	}
	q.logQL = lines.String()
	return nil
}
