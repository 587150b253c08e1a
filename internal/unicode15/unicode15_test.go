package unicode15_test

import (
	"crypto/sha256"
	"fmt"
	"strconv"
	"testing"
	"unicode"

	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/internal/unicode15"
)

func TestQuote(t *testing.T) {
	const text = "Zürich 🚀 \U0001fae9 \u1c89 \u0378 \xff\n"
	const want = `"Zürich 🚀 \U0001fae9 \u1c89 \u0378 \xff\n"`
	require.Equal(t, want, unicode15.Quote(text))
	require.Equal(t, want, unicode15.Escape(want))
	require.Equal(t, want, unicode15.Escape(unicode15.Quote17(text)))
	require.Equal(t, "\"Zürich 🚀 \U0001fae9 \u1c89 \\u0378 \\xff\\n\"", unicode15.Quote17(text))
	unquoted, err := strconv.Unquote(want)
	require.NoError(t, err)
	require.Equal(t, text, unquoted)
}

func TestFold(t *testing.T) {
	for r, want := range map[rune]rune{'k': 'K', '\u212a': 'K', 'ς': 'Σ', 'ẞ': 'ß', '\U0001fae9': '\U0001fae9'} {
		least, isStable := unicode15.Fold(r)
		require.Equal(t, want, least, "%U", r)
		require.True(t, isStable, "%U", r)
	}
	for _, r := range "\u0390\u1fd3\u03b0\u1fe3\ufb05\ufb06\u019b\ua7dc\U00010d50\U00010d70" {
		least, isStable := unicode15.Fold(r)
		require.Equal(t, r, least, "%U", r)
		require.False(t, isStable, "%U", r)
	}
}

// The digests are of strconv.Quote, unicode.SimpleFold and unicode.In for every rune, as Go 1.26 computes them. For
// Quote17 it is Go 1.27. If a later Go changes a digest, this package must undo the change.
func TestEveryRuneIsFrozen(t *testing.T) {
	testshort.Skip(t)
	quoted, quoted17, folded, keys := sha256.New(), sha256.New(), sha256.New(), sha256.New()
	for r := range rune(unicode.MaxRune + 1) {
		quoted.Write([]byte(unicode15.Quote(string(r))))
		quoted17.Write([]byte(unicode15.Quote17(string(r))))
		least, _ := unicode15.Fold(r)
		folded.Write([]byte(string(least)))
		if unicode15.Has(r) && unicode.In(r, unicode.Letter, unicode.Mark, unicode.Number) {
			keys.Write([]byte(string(r)))
		}
	}
	require.Equal(t, "43460c814caca9055af7a71b085e6205", fmt.Sprintf("%.16x", quoted.Sum(nil)))
	require.Equal(t, "57d83ba2aab72d218f3d4effc5d06a54", fmt.Sprintf("%.16x", quoted17.Sum(nil)))
	require.Equal(t, "cdc60e08e4d94f19f4dff193782d955f", fmt.Sprintf("%.16x", folded.Sum(nil)))
	require.Equal(t, "8fd18bd567261f90e5b4467b3378146a", fmt.Sprintf("%.16x", keys.Sum(nil)))
}
