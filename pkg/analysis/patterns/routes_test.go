package patterns

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// requireOwnLines checks that the click, the exclusion and the rule of each pattern act on its lines alone.
func (s *shop) requireOwnLines(t *testing.T, found map[string]*Pattern) {
	t.Helper()
	count := func(stages string) int64 { return s.counts(t, everything+" "+stages, "")[""] }
	for name, p := range found {
		require.NotEmpty(t, p.Selection.Rule, name)
		require.Equal(t, p.Lines(), count(p.Selection.Rule), p.Selection.Rule)
		require.Equal(t, p.Lines(), count(p.Selection.Stages), p.Selection.Stages)
		require.Equal(t, count("")-p.Lines(), count(p.Selection.Exclusion), p.Selection.Exclusion)
	}
}

func TestWildcardsOfAPathStayInTheirSegments(t *testing.T) {
	paths := []string{
		"/", "/#", "/#/#", "/products/#", "/products/#/#", "/products/#?page=/#", "/products/#/", "/products/new",
		"/products/#/reviews", "/products/#/#/reviews", "/a+b/\xff#", strings.Repeat("/x", 12) + "/#/y",
	}
	for _, format := range []string{
		`10.0.0.7 - - [14/Mar/2026:08:00:00 +0000] "GET PATH HTTP/1.1" 200 5 "http://shop/7/reviews" "curl/8.5.0"`,
		`GET PATH 200 12ms`,
		`{"method":"GET","uri":"PATH","status":200,"agent":"curl/8.5.0"}`,
		`{"msg":"served in 7/#","method":"GET","uri":"PATH","status":200,"agent":"curl/8.5.0"}`,
		`status=200 agent=curl/8.5.0 method=GET path=PATH`,
	} {
		s := newShop()
		for i, path := range paths {
			for n := range 2 + i {
				line := strings.ReplaceAll(strings.Replace(format, "PATH", path, 1), "#", fmt.Sprint(n))
				s.write("web", time.Duration(100*i+n), "info", line)
			}
		}
		found := s.described(t, everything)
		require.Len(t, found, len(paths), format)
		s.requireOwnLines(t, found)
	}
}

func TestRuleSparesRoutesThatTheRequestHasNotSeen(t *testing.T) {
	s := newShop()
	for i := range minNames {
		name := strings.Repeat("a", 1+i)
		s.write("web", time.Duration(i), "info", `"GET /users/`+name+`/7 HTTP/1.1" 200 5`)
	}
	rule := s.described(t, everything)["info GET /users/<_>/<_>"].Selection.Rule
	for i, path := range []string{"/users/ann", "/users/ann/7/delete", "/users/ann/7?all"} {
		s.write("web", time.Second+time.Duration(i), "info", `"GET `+path+` HTTP/1.1" 200 5`)
	}
	require.EqualValues(t, minNames, s.counts(t, everything+" "+rule, "")[""])
}

func TestShortenedPathMatchesSeveralSegments(t *testing.T) {
	m := NewMiner(DefaultConfig())
	room := maxExampleBytes
	for _, path := range []string{"/", "/", "/", "/files/7", "/files/7", "/files/a/b", "/files/c/d/e"} {
		m.train(Line{Text: []byte(`"GET ` + path + ` HTTP/1.1" 200 5`), exampleRoom: &room}, true)
	}
	found, _ := limit(m.patterns(), 2)
	require.Equal(t, "/files/<_>", found[0].Path)
	require.Len(t, found[0].examples, 4)
	for _, line := range found[0].examples {
		require.Regexp(t, found[0].routeExpression(), line)
	}
	require.NotRegexp(t, found[0].routeExpression(), `"GET /files/a/b?c HTTP/1.1" 200 5`)
}

func TestNoRuleMatchesAnExampleOfAnotherPattern(t *testing.T) {
	all := []Pattern{
		{Text: "<_> sent <_>", examples: []string{"ann sent mail", "bob sent what eve got today"}},
		{Text: "<_> got <_>", examples: []string{"ann got mail", "bob got what eve sent today"}},
		{Text: "<_> left", examples: []string{"ann left"}},
	}
	require.NoError(t, selectAll(t.Context(), all, false, nil))
	require.Empty(t, all[0].Selection.Rule)
	require.Empty(t, all[1].Selection.Rule)
	require.Equal(t, `|> "<_> left"`, all[2].Selection.Rule)
}
