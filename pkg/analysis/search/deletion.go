package search

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/logline"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// ParseForDeletion reads a search whose lines are to be deleted. A query can be corrected, but a deletion cannot. So
// the search must have nothing but a selector and terms, and whatever a query would only remark on is refused.
func ParseForDeletion(text string) (*Query, error) {
	q, err := Parse(text)
	switch {
	case err != nil:
		return nil, err
	case !utf8.ValidString(text):
		return nil, syntax.NewError(text, 0, "invalid UTF-8", "")
	case q.search == nil || isStaged(q.selector):
		return nil, syntax.NewError(text, 0, "this is LogQL, not a search", "pass it as the query, without -search")
	case q.search.Filters != nil || q.search.Pipes.Written != nil:
		return nil, syntax.NewError(text, 0, "a delete request cannot have pipes or stages", "write only terms")
	case q.HasSubsearch() || q.search.FoundBytes > 0:
		return nil, syntax.NewError(text, 0, searchexpr.NeedsRange, "list the values instead")
	case len(q.search.Remarks) > 0:
		remark := q.search.Remarks[0]
		return nil, syntax.NewError(text, remark.From, "the search may not mean what it seems to", remark.Note)
	}
	if problem := q.refuseDoubtful(q.search.Nodes); problem != nil {
		return nil, asParseError(text, problem)
	}

	lines, err := syntax.ParseLog(q.logQL)
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(lines.Matchers, syntax.IsAllStreams) {
		if len(q.search.Nodes) == 0 {
			return nil, syntax.NewError(text, 0, "the search has no terms, so it would delete all lines", "add a term")
		}
		// The engine leaves these streams out of a search. The filter of a request must be told, in any release.
		noCounts := labels.MustNewMatcher(labels.MatchEqual, model.AggregatedMetricLabel, "")
		lines.Matchers = append(lines.Matchers, noCounts)
	}
	q.logQL, q.deletes = lines.String(), true
	return q, nil
}

// refuseDoubtful returns an error for the first node that rests on a guess, or is what a script leaves of a term if a
// variable is unset.
func (q *Query) refuseDoubtful(nodes []*searchexpr.Node) *searchexpr.Error {
	isEmpty := func(test searchexpr.Test) bool { return q.text(test.Span) == `""` }
	for _, n := range nodes {
		refusal := func(message, hint string) *searchexpr.Error {
			return &searchexpr.Error{Offset: n.From, Message: message, Hint: hint}
		}
		switch t := n.Term; {
		case t == nil && n.Words == nil && n.Children == nil:
			return refusal("a star alone matches all lines", "remove it")
		case t != nil && (t.IsDuration() || logline.PartNamed(t.Key) == logline.Duration):
			return refusal("a delete request cannot select by duration, which may be guessed",
				"use the field's own name, or LogQL with a parser")
		case t != nil && slices.ContainsFunc(t.Tests, isEmpty):
			return refusal("the value of "+t.Typed+" is empty", "for the lines that lack a field, write -NAME:*")
		case slices.ContainsFunc(n.Words, q.lacksValue):
			return refusal("a field has no value, so it would be searched for as a word",
				"add the value, or put the word in double quotes")
		}
		if problem := q.refuseDoubtful(n.Children); problem != nil {
			return problem
		}
	}
	return nil
}

// lacksValue reports whether a word looks like a field without its value, as user: does, and is not in quotes.
func (q *Query) lacksValue(word searchexpr.Word) bool {
	last := word[len(word)-1]
	return strings.ContainsAny(last[len(last)-1:], ":=") && !strings.Contains(q.search.Text, searchexpr.Phrase(last))
}
