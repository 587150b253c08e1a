package search

import (
	"cmp"
	"slices"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
)

// This file writes the log query for the lines of a search.

// isStaged reports whether the LogQL at the beginning of a search is more than a selector. Terms after it are a where.
func isStaged(selector string) bool {
	return searchexpr.LeadingSelector.FindString(selector) != selector
}

// parseSource reads the LogQL at the beginning of a search, which may be empty.
func parseSource(selector string) (*syntax.LogQuery, error) {
	if isStaged(selector) {
		return syntax.ParseLog(selector)
	}
	matchers, err := syntax.ParseMatchers(cmp.Or(selector, "{}"))
	return &syntax.LogQuery{Matchers: matchers}, err
}

// changesEntries reports whether some stage may set labels or replace the line, so that terms and fields after it must
// read labels first. The extractions that this package adds to a plain search do not count.
func changesEntries(query *syntax.LogQuery) bool {
	return slices.ContainsFunc(query.Stages, func(stage syntax.Stage) bool {
		_, extracts := stage.(*syntax.Extract)
		return !extracts && !syntax.IsLineOrLabelFilter(stage)
	})
}

// linesOf returns the query for the LogQL at the beginning of a search, some of its nodes, and more terms. Only a term
// about service_name means exactly what a matcher means, and only if no stage can set that label.
func (q *Query) linesOf(selector string, nodes []*searchexpr.Node, more ...string) (*syntax.LogQuery, error) {
	query, err := parseSource(selector)
	if err != nil {
		return nil, err
	}
	isExtract := func(stage syntax.Stage) bool {
		_, ok := stage.(*syntax.Extract)
		return ok
	}
	if slices.ContainsFunc(query.Stages, isExtract) && !changesEntries(query) {
		// The user's own extractions do count. A stage that changes no result tells them from those that follow.
		query = syntax.WithStages(query, &syntax.Drop{Items: []syntax.LabelItem{{Name: valueLabel}}})
	}

	var terms []string
	for _, n := range nodes {
		if m := n.Matcher(); m != nil && n.Term.Kind == searchexpr.StreamLabel && !changesEntries(query) {
			query.Matchers = append(query.Matchers, m)
		} else if !n.MatchesAll() {
			terms = append(terms, q.resolved(n))
		}
	}
	query = queryOf(query.Matchers, append(terms, more...), query.Stages...)
	return syntax.ParseLog(query.String()) // LogQL has limits of its own.
}

// queryOf returns a query with terms after some stages. It is only fit for printing.
func queryOf(matchers []*labels.Matcher, terms []string, stages ...syntax.Stage) *syntax.LogQuery {
	query := syntax.QueryOf(matchers, stages...)
	if terms == nil {
		return query
	}
	search := &searchexpr.Search{Text: conjunction(terms)}
	if changesEntries(query) {
		return syntax.WithStages(query, &syntax.LabelSearch{Search: search})
	}
	return syntax.WithStages(query, &syntax.Search{Search: search})
}

// conjunction returns the search for some terms. It adds parentheses if neighbours would be read as one term.
func conjunction(terms []string) string {
	text := strings.Join(terms, " ")
	if again, problem := searchexpr.Parse(text, 0); problem == nil && slices.Equal(again.Texts(again.Nodes), terms) {
		return text
	}
	return "(" + strings.Join(terms, ") (") + ")"
}
