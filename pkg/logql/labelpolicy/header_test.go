package labelpolicy

import (
	"net/url"
	"strings"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"
)

var encoders = map[string]func(string) string{
	"form":      url.QueryEscape,
	"path":      url.PathEscape,
	"component": func(s string) string { return strings.ReplaceAll(url.QueryEscape(s), "+", "%20") },
	"bare plus": func(s string) string { return strings.ReplaceAll(url.PathEscape(s), "=", "%3D") },
}

// TestPlusInHeader checks that no encoding of a selector shows a stream that the selector hides. The exception is
// a header that equals the form encoding of a value with a space.
func TestPlusInHeader(t *testing.T) {
	const refused, narrowed, spaced = "refused", "narrowed", "spaced"
	// The encodings that are not listed are read exactly.
	for selector, inexact := range map[string]map[string]string{
		`{team!~"a b"}`:          {"form": narrowed},
		`{team!="a b"}`:          {"form": narrowed},
		`{team!="a+b"}`:          {"bare plus": narrowed},
		`{app=~".*",team!~".+"}`: nil,
		`{team="a b"}`:           nil,
		`{team=~"a b|other"}`:    nil,
		`{team=~"a\\ b"}`:        nil,
		`{team=~"[a-z ]*"}`:      nil,
		`{team=~"[^x] b"}`:       nil,
		`{team="a+b"}`:           {"bare plus": spaced},
		`{team="c++"}`:           {"bare plus": refused},
		`{team=~".+"}`:           {"bare plus": refused},
		`{team=~"[+-z]*"}`:       {"bare plus": refused},
		`{team=~"x|([^]+x])*"}`:  {"bare plus": refused},
		`{team=~"[^ ]*"}`:        {"form": refused},
		`{team=~"[^+]*"}`:        {"bare plus": refused},
		`{app="", team="a b"}`:   nil,
		`{app="", team="a+b"}`:   nil,
		`{team=~"a .+"}`:         nil,
		`{team="a\x20b"}`:        nil,
		`{team="a\x2bb"}`:        nil,
	} {
		meant, err := New([]string{selector})
		require.NoError(t, err)
		for name, encode := range encoders {
			p, err := ParseHeader([]string{"t:" + encode(selector)})
			if inexact[name] == refused {
				require.ErrorIs(t, err, errPlus, "%s as %s", selector, name)
				continue
			}
			require.NoError(t, err, "%s as %s", selector, name)
			for _, team := range []string{"", "a b", "a+b", "aab", "other"} {
				stream := labels.FromStrings("team", team)
				got, want := p.Allows("t", stream), meant.Allows("t", stream)
				if inexact[name] == spaced {
					want = team == "a b"
				}
				if !got && inexact[name] == narrowed && strings.HasPrefix(team, "a") {
					continue
				}
				require.Equal(t, want, got, "%s as %s, team %q", selector, name, team)
			}
		}
	}
}

func TestHeaderHasTheLimitsOfAQuery(t *testing.T) {
	for _, selector := range []string{
		`{pod=~"[a-z]{999}"}`,
		`{pod!~"[a-z]{999}x+"}`,
		`{pod="` + strings.Repeat("x", 200) + `"}`,
	} {
		item := "t:" + url.PathEscape(selector)
		_, err := ParseHeader([]string{item + strings.Repeat(","+item, 50)})
		require.NoError(t, err)
		_, err = ParseHeader([]string{item + strings.Repeat(","+item, 1000)})
		require.ErrorIs(t, err, ErrInvalid)
		_, err = ParseHeader(strings.Fields(strings.Repeat(item+" ", 1000)))
		require.ErrorIs(t, err, ErrInvalid)
	}
}
