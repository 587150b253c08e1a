package jsonscan

import (
	"bytes"
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"
)

// FuzzString checks that a JSON decoder and AppendUnescaped, in place, return every string that AppendString encodes,
// with U+FFFD for invalid UTF-8.
func FuzzString(f *testing.F) {
	for _, s := range []string{"", "plain", "tab\t\"quote\" \\ \x00\x1f", "日本 🚀 \u2028", "\xff\xfeabc\xc3", "é\x80"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		text := AppendString(nil, s)
		var got string
		require.NoError(t, json.Unmarshal(text, &got))
		require.Equal(t, string([]rune(s)), got)
		end, _ := StringEnd(text, 1)
		require.Equal(t, len(text)-1, end)
		again, ok := AppendUnescaped(text[1:1], text[1:end], false)
		require.True(t, ok)
		require.Equal(t, got, string(again))
	})
}

// FuzzUnescape compares the decoded contents of a JSON string with encoding/json.
func FuzzUnescape(f *testing.F) {
	for _, s := range []string{`a\"b`, `\ud83d\ude80`, `\ud83d`, `\ude80x`, `\ud83d\u0041`, `\u00g0`, `\x`, `\`, `\u12`, `\u+123`, `\b\f\n\r\t\/\\`} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		text := []byte(`"` + s + `"`)
		end, escaped := StringEnd(text, 1)
		var want string
		if json.Unmarshal(text, &want) != nil {
			return
		}
		require.Equal(t, len(text)-1, end, s)
		got, ok := AppendUnescaped(nil, text[1:end], true)
		require.True(t, ok, s)
		require.Equal(t, want, string([]rune(string(got))), s)
		if !escaped {
			require.Equal(t, s, string(got))
		}
	})
}

func TestBadEscapes(t *testing.T) {
	for _, s := range []string{`\x`, `\u00g0`, `\u12`, `\`, `\u+123`} {
		_, ok := AppendUnescaped(nil, []byte(s), true)
		require.False(t, ok, s)
	}
	_, ok := AppendUnescaped(nil, []byte(`\ud83d`), false)
	require.False(t, ok)
	end, _ := StringEnd([]byte(`0123456789\"`), 0)
	require.Equal(t, -1, end)
}

// TestPlainEnd puts each kind of byte at each place, with and without vector instructions.
func TestPlainEnd(t *testing.T) {
	defer func(vectors bool) { Vectors = vectors }(Vectors)
	for _, Vectors = range []bool{Vectors, false} {
		for size := range 100 {
			for at := range size {
				b := bytes.Repeat([]byte("a#]\x7f\x00"), size)[:size]
				b[at] = "\"\\\x80\xff"[(size+at)%4]
				require.Equal(t, at, PlainEnd(b, at/3))
				require.Equal(t, at, PlainEnd(b, at))
				require.Equal(t, size, PlainEnd(b, at+1))
			}
		}
	}
}
