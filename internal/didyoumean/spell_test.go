package didyoumean

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestNearest(t *testing.T) {
	words := []string{"query", "tail", "labels", "series", "stats", "config"}
	for word, want := range map[string]string{
		"query": "query", "qurey": "query", "QUERY": "query", "quer": "query", "lables": "labels", "serie": "series", "tali": "tail",
		"": "", "x": "", "something": "", "conf": "", strings.Repeat("q", 1000): "",
	} {
		require.Equal(t, want, Nearest(word, words...), "%.20q", word)
	}
	require.Empty(t, Nearest("query"))
	require.Equal(t, "sum", Nearest("sun", "sum", "sub"), "the first of equals")
}

func TestDistance(t *testing.T) {
	for _, c := range []struct {
		a, b string
		want int
	}{
		{"", "", 0}, {"abc", "abc", 0}, {"abc", "acb", 1}, {"abc", "ab", 1}, {"abc", "xabc", 1}, {"abc", "axc", 1}, {"abcd", "badc", 2}, {"abc", "xyz", 3},
	} {
		require.Equal(t, c.want, distance(c.a, c.b, 9), "%q %q", c.a, c.b)
		require.Equal(t, c.want, distance(c.b, c.a, 9), "%q %q", c.b, c.a)
	}
}
