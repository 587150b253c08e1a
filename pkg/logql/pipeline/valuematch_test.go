package pipeline

import (
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"
)

// TestValueMatcherAgreesWithLabels covers the expressions that go to the automaton, and some that do not.
func TestValueMatcherAgreesWithLabels(t *testing.T) {
	for _, expr := range []string{
		`5\d{2}`, `/api/[^/]+|`, `(?i)[а-я]+\b.*`, `a.{2}b`, `.*api.*`, `a|503`, `(?m)\w+$.*`,
	} {
		for _, kind := range []labels.MatchType{labels.MatchRegexp, labels.MatchNotRegexp} {
			m := labels.MustNewMatcher(kind, "v", expr)
			matches := newValueMatcher(m)
			for _, value := range []string{"", "503", "5030", "/api/x", "/api/x/y", "ДАa", "a\n\xffb", "a\nb"} {
				require.Equal(t, m.Matches(value), matches(nil, value), "%s on %q", m, value)
			}
		}
	}
}
