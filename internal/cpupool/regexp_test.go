package cpupool

import (
	"context"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/internal/lazydfa"
)

// FuzzRegexp compares matches through a reader with the matches of the package regexp.
func FuzzRegexp(f *testing.F) {
	for _, expr := range []string{
		``, `a*`, `a*?`, `^a`, `^ab$`, `(?m)^b`, `(?m)$`, `\b`, `\Bb`, `ab(c)?`, `(?P<x>é+)|(b)`, `a*b|a`, `(?i)B.`,
		`\Qa b`, `.`, `[^a]*`, `(?U)a+`, `\x{FFFD}`, `b\z`,
	} {
		for _, text := range []string{"", "ab", "aaa ab\nb abc", "xabé\xffé\xc3 b", "cab\n"} {
			f.Add(expr, []byte(text))
		}
	}
	f.Fuzz(func(t *testing.T, expr string, text []byte) {
		plain, err := regexp.Compile(expr)
		if err != nil {
			return
		}
		re, err := CompileRegexp(expr)
		require.NoError(t, err)
		next, err := re.next()
		require.NoError(t, err)
		for _, long := range []*Regexp{nil, re, next} {
			if long != nil {
				long.size = maxMatchCost + 1
				long.dfa = lazydfa.New("(") // It decides nothing.
			}
			where := []any{"%q in %q", expr, text}
			require.Equal(t, plain.Match(text), re.Match(nil, text), where...)
			require.Equal(t, plain.FindSubmatchIndex(text), re.Find(nil, text), where...)
			require.Equal(t, plain.FindAllSubmatchIndex(text, -1), slices.Collect(re.All(nil, text)), where...)
		}
	})
}

// TestRegexpEndsWithItsQuery runs searches whose matches lie at the end of minutes of work.
func TestRegexpEndsWithItsQuery(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	text := []byte(strings.Repeat("a", 1<<20) + "x")
	large, err := CompileRegexp(`(\w+\s*){1000}x`)
	require.NoError(t, err)
	require.False(t, large.Match(NewSlot(ctx), text))
	require.Nil(t, large.Find(NewSlot(ctx), text))
	quadratic, err := CompileRegexp(`a*b|a`)
	require.NoError(t, err)
	slot := NewSlot(ctx)
	require.Less(t, len(slices.Collect(quadratic.All(slot, text[:30_000]))), 10)
	require.ErrorIs(t, slot.Err(), context.Canceled)
}

// TestTextWithoutMatchCostsOnePass requires that package regexp, whose cost grows with the expression, is not asked.
func TestTextWithoutMatchCostsOnePass(t *testing.T) {
	re, err := CompileRegexp(`(\d{1,3}\.){3}\d{1,3}`)
	require.NoError(t, err)
	text := []byte("version 1.22.3 läuft on port 8080")
	require.False(t, re.Match(nil, text))

	slot := NewSlot(t.Context())
	require.False(t, re.Match(slot, text))
	require.Nil(t, re.Find(slot, text))
	require.Empty(t, slices.Collect(re.All(slot, text)))
	require.Equal(t, 3*len(text), slot.cost)
}
