package logline

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/pkg/limits"
)

func valuesOf(line, name string) (values []string) {
	new(Reader).Lookup([]byte(line), name, func(f *Field) bool {
		values = append(values, string(f.Value))
		return true
	})
	return values
}

func TestValues(t *testing.T) {
	for _, c := range []struct{ line, name, want string }{
		{`{"a":{"b":[{"c":1},[{"c":"x"}],{"d":2}]}}`, "a_b_c", "1|x"},
		{`{"a":"","a":null,"a":"2","a":"3"}`, "a", "2"},
		{`{"a":{"b":1}}`, "a", `{"b":1}`},
		{`{"\u0061 b":"M\u00fcller"}`, "a_b", "Müller"},
		{`{"a":[1 2],"b":3}`, "b", "3"},
		{`{"msg":"cut of`, "msg", "cut of"},
		{`{"msg":"no session for user=ann"}`, "user", ""},
		{`a=1 msg="user=bob" user=ann,`, "user", "ann"},
		{`failed for user=ann, retrying`, "user", "ann"},
		{`failed [trace=1f,span=2e] again`, "span", "2e"},
		{`Order(id=7, note='a b')`, "note", "a b"},
		{`called f=max(1,2).`, "f", "max(1,2)"},
		{`dial tcp db:5432: refused`, "db", "5432"},
		{`INFO:user=ann`, "user", "ann"},
		{`see http://host/?user=ann&b=2`, "user", ""},
		{`see http://host`, "http", ""},
		{"INFO \x1b[36muser\x1b[0m=ann", "user", "ann"},
		{`12:00:01 stdout F {"user":{"name":"ann"}} took=3`, "user_name", "ann"},
		{`{main} user=ann`, "user", "ann"},
		{`{"status":"failed","method":"GET","url":"/","http":{"status_code":502}}`, "status", "failed|502"},
		{`"GET / HTTP/1.1" 200 7 duration=0.5`, "duration", "0.500s"},
	} {
		assert.Equal(t, c.want, strings.Join(valuesOf(c.line, c.name), "|"), c.line)
	}
}

func TestAppendDecoded(t *testing.T) {
	line := `\"M\u00fcller\" \/a \\u0041 C:\dir \ud83d\ude00 \u12`
	require.Equal(t, `"Müller" /a \u0041 C:\dir 😀 \u12`, string(AppendDecoded(nil, []byte(line))))
}

func TestDefaultDetectorHasTheDefaultLimits(t *testing.T) {
	lim := limits.DefaultLimits()
	require.Equal(t, NewDetector(lim.LogLevelFields, lim.LogLevelFromJSONMaxDepth), DefaultDetector)
}

// FuzzReader requires that each field lies within its line, and compares HasMethod with the plain way.
func FuzzReader(f *testing.F) {
	for _, example := range requestExamples(f) {
		f.Add([]byte(example.Line))
	}
	f.Fuzz(func(t *testing.T, line []byte) {
		var r Reader
		r.Fields(line, func(f *Field) bool {
			require.True(t, 0 <= f.Key && f.Key < f.From && f.From < f.To && f.To <= len(line))
			return true
		})
		AppendDecoded(nil, line)

		brief, _ := r.Request(line, Status)
		whole, _ := r.Request(line, Parts)
		require.Equal(t, whole.Status, brief.Status)

		want := false
		for word := range strings.FieldsFuncSeq(string(line), func(r rune) bool { return r < 'A' || r > 'Z' }) {
			want = want || IsMethod([]byte(word))
		}
		require.Equal(t, want, HasMethod(line))
	})
}
