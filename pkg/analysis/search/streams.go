package search

import (
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
)

// Streams returns the matchers for a query in a request that reads only the index, and the terms and stages that
// matchers cannot express. isLabel says which names are stream labels.
func Streams(query *syntax.LogQuery, isLabel func(string) bool) (matchers []*labels.Matcher, leftOut []string) {
	matchers = slices.DeleteFunc(slices.Clone(query.Matchers), syntax.IsAllStreams)
	for _, stage := range query.Stages {
		s, ok := stage.(*syntax.Search)
		if !ok {
			leftOut = append(leftOut, stage.String())
			continue
		}
		for _, n := range s.Conjuncts() {
			if m := streamMatcher(n, isLabel); m != nil {
				matchers = append(matchers, m)
			} else {
				leftOut = append(leftOut, s.Text[n.From:n.To])
			}
		}
	}
	return matchers, leftOut
}

// streamMatcher returns the matcher for a term about a label, or for alternatives about one label. Otherwise it
// returns nil.
func streamMatcher(n *searchexpr.Node, isLabel func(string) bool) *labels.Matcher {
	alternatives := []*searchexpr.Node{{Term: n.Term}}
	if n.Or {
		alternatives = n.Children
	}

	var merged searchexpr.Term
	for _, one := range alternatives {
		if one.Term == nil || one.Not {
			return nil
		}
		name := streamLabel(one.Term, isLabel)
		if name == "" || merged.Label != "" && name != merged.Label {
			return nil
		}
		merged.Label = name
		for _, test := range one.Term.Tests {
			test.Number = nil // The index compares numbers as text.
			merged.Tests = append(merged.Tests, test)
		}
	}

	return (&searchexpr.Node{Term: &merged, Not: n.Not}).Matcher()
}

func streamLabel(t *searchexpr.Term, isLabel func(string) bool) string {
	switch {
	case t.Kind == searchexpr.Service:
		return searchexpr.ServiceLabel(isLabel)
	case t.Kind == searchexpr.StreamLabel, t.Kind == searchexpr.Field && isLabel(t.Label):
		return t.Label
	}
	return ""
}

// Selector returns the LogQL of some matchers, which need not select anything by themselves.
func Selector(matchers []*labels.Matcher) string {
	return queryOf(matchers, nil).String()
}
