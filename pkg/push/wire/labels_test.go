package wire

import (
	"strconv"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"
)

func TestParseLabels(t *testing.T) {
	f := func(in string, want ...string) {
		t.Helper()
		set, err := ParseLabels(in)
		require.NoError(t, err)
		var got []string
		for _, l := range set {
			got = append(got, l.Name, l.Value)
		}
		require.Equal(t, want, got)
	}
	f(`{}`)
	f(` { } `)
	f(`{a="b"}`, "a", "b")
	f(`{a="b",}`, "a", "b")
	f("{ z=\"1\",\n\tapp = \"x y\" , b='2'\t, }", "app", "x y", "b", "2", "z", "1")
	f("{a=`b\\n\"`}", "a", `b\n"`)
	f(`{a='it\'s "quoted"'}`, "a", `it's "quoted"`)
	f(`{a="\"\\\n\t\u00e9\x41\101"}`, "a", "\"\\\n\té"+"AA")
	f(`{a="",a="c",_1B=""}`, "_1B", "", "a", "", "a", "c")
	f(`{a="日本"}`, "a", "日本")

	// U+FFFD is valid text, which Prometheus' parser takes for invalid UTF-8.
	f("{a=\"pr\ufffdfung\"}", "a", "pr\ufffdfung")
	f(`{a="pr\ufffdfung"}`, "a", "pr\ufffdfung")
	f("{c=`\\\ufffd\"\n`, b='\\'\ufffd\"', a=\"\\\\\ufffd\\xff`\"}", "a", "\\\ufffd\xff`", "b", "'\ufffd\"", "c", "\\\ufffd\"\n")
	f("{a=\"1\", # a ` in a comment\n b=`\ufffd`}", "a", "1", "b", "\ufffd")

	// In a value with an invalid escape, all backslashes are literal. Other values keep their escapes.
	for _, path := range []string{
		`C:\logs\shop\app.log`, `C:\Users\tom\new.log`, `\\server\share\a.log`, `C:\logs\`, `C:\temp\`, `\`,
		`C:\x`, `D:\2027-01\9.log`, `C:\日本`, "\\\ufffd", `C:\logs\a, b=c}`, `\"C:\logs\" x`, `C:\'`, `\ud800`,
	} {
		f(`{a="`+path+`"}`, "a", path)
		f(`{a="\t\"", b="`+path+`",c="", d="`+path+`", }`, "a", "\t\"", "b", path, "c", "", "d", path)
	}
	f("{a='C:\\logs\\', b=`\\q`}", "a", `C:\logs\`, "b", `\q`)
	f(`{a="C:\temp\new"}`, "a", "C:\temp\new")
	f(`{a="x\", b=\"y", c="\q"}`, "a", `x", b="y`, "c", `\q`)
}

func TestParseLabelsRefusals(t *testing.T) {
	f := func(in, want string) {
		t.Helper()
		_, err := ParseLabels(in)
		require.EqualError(t, err, "couldn't parse labels: "+want)
	}
	f(``, `1:1: parse error: expected "{", found ""`)
	f(`a{b="c"}`, `1:1: parse error: expected "{", found "a{b=\"c\"}"`)
	f(`{`, `1:2: parse error: unexpected end of input inside braces`)
	f(`{app=`, `1:6: parse error: unexpected end of input inside braces`)
	f(`{app="x"`, `1:9: parse error: unexpected end of input inside braces`)
	f(`{app=x}`, `1:6: parse error: unexpected identifier "x" in label set, expected string`)
	f(`{app=~"x"}`, `1:5: parse error: unexpected <op:=~> in label set, expected "="`)
	f(`{app!="x"}`, `1:5: parse error: unexpected <op:!=> in label set, expected "="`)
	f(`{="x"}`, `1:2: parse error: unexpected "=" in label set, expected identifier or "}"`)
	f(`{a-b="c"}`, `1:3: parse error: unexpected character inside braces: '-'`)
	f(`{1a="c"}`, `1:2: parse error: unexpected character inside braces: '1'`)
	f(`{é="c"}`, `1:2: parse error: unexpected character inside braces: 'é'`)
	f(`{a="x.é", b.c="d"}`, `1:13: parse error: unexpected character inside braces: '.'`)
	f(`{a.b="c"`, `1:3: parse error: unexpected character inside braces: '.'`)
	f(`{"a.b"="c"}`, `1:1: parse error: bad label name "a.b"`)
	f(`{"a b"="c"}`, `1:1: parse error: bad label name "a b"`)
	f(`{a="b"} |= "x"`, `1:9: parse error: unexpected character: '|'`)
	f(`{a="b" c="d"}`, `1:8: parse error: unexpected identifier "c" in label set, expected "," or "}"`)
	f(`{a="b}`, `1:4: parse error: unterminated quoted string`)
	f(`{,}`, `1:2: parse error: unexpected "," in label set, expected identifier or "}"`)
	f(`{a="\q" b="c"}`, `1:4: parse error: unknown escape sequence U+0071 'q'`)
	f("{a=\"\\q\xff\"}", `1:4: parse error: unknown escape sequence U+0071 'q'`)
	f("{a=\"\xff\"}", `1:4: parse error: invalid UTF-8 rune`)
	f("{a=\"\ufffd\xff\"}", `1:4: parse error: invalid UTF-8 rune`)
}

func TestAppendLabelsIsCanonical(t *testing.T) {
	f := func(set ...string) {
		t.Helper()
		l := labels.FromStrings(set...)
		var list []labels.Label
		l.Range(func(one labels.Label) { list = append(list, one) })
		require.Equal(t, l.String(), string(AppendLabels(nil, list)))
	}
	f()
	f("a", "b")
	f("a", "b\"\\\n\x00é\xff\u2028", "c", "d")
}

// Peers of earlier releases give the canonical form to Prometheus' parser, and refuse a whole batch if that fails.
func TestCanonicalLabelsSuitEarlierReleases(t *testing.T) {
	const value = "\\\ufffd \xff\ufffd"
	text := AppendLabels(nil, []labels.Label{{Name: "a", Value: value}})
	set, err := labelParser.ParseMetric(string(text))
	require.NoError(t, err)
	require.Equal(t, labels.FromStrings("a", value), set)
}

func TestCleanNames(t *testing.T) {
	f := func(in, want string) {
		t.Helper()
		require.Equal(t, want, string(AppendCleanName(nil, in)))
		require.Equal(t, in == want && in != "", IsCleanName(in))
		if want != "" {
			require.True(t, IsCleanName(want))
		}
	}
	f("", "")
	f("a", "a")
	f("a_b", "a_b")
	f("a.b.c", "a_b_c")
	f("1digit", "key_1digit")
	f("with space", "with_space")
	f("a..b", "a_b")
	f("a._b", "a_b")
	f("_under", "_under")
	f("__two", "_two")
	f("UPPER9", "UPPER9")
	f("é", "_")
	f("日本x", "_x")
	f("end_", "end_")
	f("end__", "end_")
}

// FuzzLabels checks that parsed labels stay the same when they are written and parsed again.
func FuzzLabels(f *testing.F) {
	for _, s := range []string{`{}`, `{a="b", c='d',}`, "{a=`b`}", `{a="\x00\""`, `{a=~"b"}`, `{a="C:\logs\", b="\q"}`} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		set, err := ParseLabels(s)
		if err != nil {
			require.NotEmpty(t, err.Error())
			return
		}
		again, err := ParseLabels(string(AppendLabels(nil, set)))
		require.NoError(t, err, strconv.Quote(s))
		require.Equal(t, set, again)
	})
}

// FuzzCanonicalLabels checks that the fast path accepts only what Prometheus' parser accepts, with the same result.
func FuzzCanonicalLabels(f *testing.F) {
	for _, text := range []string{`{a="b", c=""}`, `{__name__="é}", by=","}`, `{b="1", a="2"}`, `{a="1", a="2"}`, `{a="\n"}`, "{a=\"\xff\"}", "{a=\"\r\x00\"}", `{a="b"} `, `{}`, "{a=\"\ufffd\x00\"}"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if got, ok := parseCanonicalLabels(text); ok {
			want, err := parseAnyLabels(text)
			require.NoError(t, err)
			require.Equal(t, want, got)
		}
	})
}
