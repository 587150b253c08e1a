package search

import (
	"slices"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/logline"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
)

// Where returns the query for those lines of a log query that match some terms of a search.
func Where(query *syntax.LogQuery, terms ...string) (*syntax.LogQuery, error) {
	l := lookups{selector: query.String()}
	matching := l.query(terms...)
	return matching, l.err
}

var anyError, _ = searchexpr.Parse("level>=error", 0)

// Errors returns the query for those lines of a log query that every summary counts as errors.
func Errors(query *syntax.LogQuery) *syntax.LogQuery {
	return syntax.WithStages(query, &syntax.Search{Search: anyError})
}

var belowError, _ = searchexpr.Parse("level<error", 0)

// BelowError returns the query for those lines of a log query that have a lower level than error. A service with such
// lines would mark its errors, too, so that a count of 0 errors can be trusted.
func BelowError(query *syntax.LogQuery) *syntax.LogQuery {
	return syntax.WithStages(query, &syntax.Search{Search: belowError})
}

// Requests returns the query for those lines of a log query in which a request is recognised.
func Requests(query *syntax.LogQuery) *syntax.LogQuery {
	const label = "__status__"
	status := &syntax.Extract{Label: label, Name: logline.Status.String(), Request: true}
	return syntax.WithStages(query, status, present(label))
}

// Field returns a log query in whose lines a label has the value of a name of a search, and that label. The query keeps
// the lines that lack the name.
func Field(query *syntax.LogQuery, name string) (extended *syntax.LogQuery, label string) {
	label = labelOf(name)
	return syntax.WithStages(query, withField(&syntax.LogQuery{}, label, name, "").Stages...), label
}

func labelOf(name string) string {
	meant := searchexpr.NameOf(strings.TrimPrefix(name, "@"))
	switch meant.Kind {
	case searchexpr.Service:
		return searchexpr.ServiceName
	case searchexpr.Level:
		return logline.DetectedLevel
	}
	return meant.Label
}

// Focus returns the matchers of the streams that a query is mainly about, given some names of stream labels. It is for
// estimates and lists of fields. Other streams may match, too, by a field of such a name.
func Focus(query *syntax.LogQuery, names ...string) []*labels.Matcher {
	matchers := slices.Clip(query.Matchers)
	for _, stage := range query.Stages {
		if s, ok := stage.(*syntax.Search); ok {
			matchers = append(matchers, slices.DeleteFunc(asMatchers(s.Search), func(m *labels.Matcher) bool {
				return !slices.Contains(names, m.Name)
			})...)
		}
	}
	return matchers
}

func asMatchers(search *searchexpr.Search) (out []*labels.Matcher) {
	for _, n := range search.Conjuncts() {
		if m := n.Matcher(); m != nil && !n.Not && n.Term.Kind != searchexpr.StreamLabel {
			out = append(out, m)
		}
	}
	return out
}
