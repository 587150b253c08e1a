package linematch

import (
	"fmt"
	"regexp"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/chunk"
	"logstore/pkg/logql/syntax"
)

// keeps runs a filter on a line, and checks that nothing else that is said about the filter contradicts the result.
func keeps(t *testing.T, stage *syntax.LineFilter, text string) bool {
	t.Helper()
	m, err := NewFilter(stage)
	require.NoError(t, err)
	line, about := []byte(text), fmt.Sprintf("%s on %q", stage, text)
	kept := m.Keeps(nil, line)
	require.Equal(t, !kept, m.Inverse().Keeps(nil, line), about)

	if keepsAll, constant := m.Constant(); constant {
		require.Equal(t, kept, keepsAll, about)
	}
	if m.Exact() {
		require.Equal(t, kept, hasAny(line, m.Literals()) != m.Negated(), about)
	}
	block := &chunk.Batch{Buf: line, Start: []uint32{0}, End: []uint32{uint32(len(line))}}
	if CanSearch(m, block, 0, 1) {
		require.Equal(t, kept, len(Search[int32](nil, m, block, 0, 1, nil)) == 1, about)
	}
	if !kept {
		require.False(t, KeepsEveryLine(stage), about)
		return false
	}

	require.True(t, m.MayKeep(line), about)
	if required := m.Required(); required != nil {
		require.True(t, required.In(line), about)
	}
	for _, group := range m.RequiredGroups() {
		require.True(t, len(group) == 0 || hasAny(line, group), about)
	}
	return true
}

func hasAny(line []byte, literals []Literal) bool {
	return slices.ContainsFunc(literals, func(l Literal) bool {
		start, _ := l.Finder()(line, 0)
		return start >= 0
	})
}

func TestLineFilters(t *testing.T) {
	f := func(filters, line string, want bool) {
		t.Helper()
		query, err := syntax.ParseLog("{a=`b`} " + filters)
		require.NoError(t, err)
		kept := true
		for _, stage := range query.Stages {
			kept = keeps(t, stage.(*syntax.LineFilter), line) && kept
		}
		require.Equal(t, want, kept, "%s on %q", filters, line)
	}
	f("|= `b`", "abc", true)
	f("|= `d`", "abc", false)
	f("!= `b`", "abc", false)
	f("|= ``", "", true)
	f("!= ``", "abc", false)
	f("|= `a` != `d` |~ `b.`", "abc", true)
	f("|= `x` or `b`", "abc", true)
	f("!= `x` or `b`", "abc", false)
	f("!= `x` or `y`", "abc", true)
	f("|= `x` or ``", "abc", true)
	f("|= `x` or `` or `y`", "abc", true)
	f("!= `x` or ``", "abc", false)
	f("!~ `x` or ``", "abc", false)
	f("|~ `x` or `` or `y`", "abc", true)
	f("|> `x` or ``", "abc", false)
	f("|> `x` or ``", "", true)
	f("!> `x` or ``", "", false)
	f("!> `x` or ``", "abc", true)
	f("|~ `` or `x`", "abc", true)
	f("|= ip(`10.0.0.0/8`) or ip(`192.168.0.0/16`)", "from 192.168.0.9", true)
	f("|= ip(`10.0.0.0/8`) or ip(`192.168.0.0/16`)", "in 10.0.0.0/8 now", true)
	f("|= ip(`10.0.0.0/8`) or ip(`192.168.0.0/16`)", "from 172.16.0.9", false)
	f("|= `DROP` or ip(`10.0.0.0/8`) or ip(`::1`)", "from ::1", true)
	f("|= `DROP` or ip(`10.0.0.0/8`) or ip(`::1`)", "DROP", true)
	f("|= `DROP` or ip(`10.0.0.0/8`) or ip(`::1`)", "from ::2", false)
	f("!= ip(`10.0.0.0/8`) or `DROP` or `x`", "from 10.1.2.3", false)
	f("!= ip(`10.0.0.0/8`) or `DROP` or `x`", "DROP", false)
	f("!= ip(`10.0.0.0/8`) or `DROP` or `x`", "from 192.168.0.9", true)
	f("!= ip(`10.0.0.0/8`) or ``", "from 192.168.0.9", false)
	f("|> `<_>a<_>` or `b` or `<_>c`", "xc", true)
	f("!> `<_>a<_>` or `b` or `<_>c`", "xc", false)
	f("!> `<_>a<_>` or `b` or `<_>c`", "cx", true)
	f("|= `` or ``", "abc", true)
	f("|~ ``", "", true)
	f("!~ `.*`", "abc", false)
	f("|~ `.+`", "\n", true)
	f("|~ `.+`", "", false)
	f("|~ `^$`", "", true)
	f("|~ `^$`", "a", false)
	f("|~ `^a`", "ab", true)
	f("|~ `^a`", "ba", false)
	f("|~ `a$`", "ba", true)
	f("|~ `^(ab|cd)$`", "cd", true)
	f("|~ `^(ab|cd)$`", "cde", false)
	f("|~ `(?m)^b`", "a\nb", true)
	f("|~ `^b`", "a\nb", false)
	f("|~ `.*foo.*baz`", "a foo bar baz", true)
	f("|~ `.*foo.*baz`", "a baz bar foo", false)
	f("|~ `foo.*baz`", "foo\nbaz", true)
	f("|~ `(?-s)foo.*baz`", "foo\nbaz", false)
	f("|~ `f(oo|ee) b(ar|az)`", "a fee bar", true)
	f("|~ `f(oo|ee) b(ar|az)`", "a fo bar", false)
	f("|~ `sda[12]`", "sda2", true)
	f("|~ `sda[12]`", "sda3", false)
	f("|~ `(?i)error|warn`", "a WARNing", true)
	f("|~ `(?i:warn)ing`", "WARNING", false)
	f("|~ `(?i:warn)ing`", "WARNing", true)
	f("|~ `x{2,}|o{2}`", "foo", true)
	f("|~ `took [0-9]{5} ms`", "took 12345 ms", true)
	f("|~ `took [0-9]{5} ms`", "took 1234 ms", false)
	f("|~ `\\bser\\b`", "user", false)
	f("|~ `a?b?`", "zzz", true)
	f("|~ `\ufffd`", "\xff", true) // as in package regexp
	f("|~ `a[\ufffd?]`", "a\xff", true)
	f("|> `<_>b<_>`", "abc", true)
	f("|> `<_>b<_>`", "bc", false)
	f("|> `<_>b<_>`", "ab", false)
	f("|> `{<_>}`", `{"a":{"b":1},"c":2}`, true)
	f("!> `{<_>}`", `{"a":{"b":1},"c":2}`, false)
	f("|> `<_>b<_>`", "bcbd", true)
	f("|> `<_>b<_>`", "bcb", false)
	f("|> `a<_>a`", "aa", false)
	f("|> `a<_>a<_>a`", "aaaaa", true)
	f("|> `b`", "ab", true)
	f("|> `b`", "abc", false)
	f("|> ``", "", true)
	f("|> ``", "a", false)
	f("|> `<_>`", "", false)
	f("!> `<_>b`", "ab", false)
	f("|> `x` or `<_>c`", "abc", true)
	f("|= ip(`10.0.0.0/8`)", "from 10.1.2.3 on", true)
	f("!= ip(`10.0.0.0/8`)", "from 10.1.2.3 on", false)
	f("|= `x` or ip(`10.0.0.0/8`)", "from 10.1.2.3 on", true)
	f("|= `x` or ip(`10.0.0.0/8`)", "net 10.0.0.0/8", true)
}

func FuzzLineRegexp(f *testing.F) {
	for _, re := range []string{
		"a|b", "(?i)error", "^a.*b$", "x+y?", "(?s).*a", "ab(c|d)*", "[a-c]d", "(?m)^x$", "k.*s", "(?i)k|ſ",
	} {
		f.Add(re, "an error ab\nxy")
	}
	f.Fuzz(func(t *testing.T, expr, line string) {
		re, err := regexp.Compile("(?s)" + expr)
		if err != nil || len(line) > 1<<10 {
			return
		}
		plan, err := planLineRegexp(expr)
		require.NoError(t, err)
		want := re.MatchString(line)
		require.Equal(t, want, plan.matcher.match(nil, []byte(line)), "%q on %q", expr, line)
		if s := NewScan(plan.lits); s != nil && (want || plan.exact) {
			require.Equal(t, want, s.In([]byte(line)), "literals of %q on %q", expr, line)
		}
	})
}

func FuzzLinePattern(f *testing.F) {
	f.Add("<_> - <_> [<_>]", "x - y [z]")
	f.Add("a<b>c", "abc")
	f.Fuzz(func(t *testing.T, pattern, line string) {
		if m, err := newLinePattern(pattern); err == nil && m.match(nil, []byte(line)) {
			for _, p := range m.parts {
				require.Contains(t, line, string(p.literal))
			}
		}
	})
}
