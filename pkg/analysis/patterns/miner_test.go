package patterns_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/analysis/patterns"
)

const second = int64(time.Second)

func texts(ps []patterns.Pattern) []string {
	var out []string
	for _, p := range ps {
		out = append(out, p.Text)
	}
	return out
}

func TestTemplates(t *testing.T) {
	m := patterns.NewMiner(patterns.DefaultConfig())
	users := []string{"alice", "bob", "carol"}
	for i := range 90 {
		m.Train(int64(i)*second, fmt.Appendf(nil, "user %s logged in from 10.0.0.%d", users[i%3], i), "info")
		if i%2 == 0 {
			m.Train(int64(i)*second, fmt.Appendf(nil, "level=error msg=timeout took=%dms", i), "error")
		}
	}
	got := m.Patterns()
	require.Equal(t, []string{"user <_> logged in from <_>", "<_>msg=timeout<_>"}, texts(got))
	require.Equal(t, "error", got[1].Level)
	require.Len(t, got[0].Samples, 9)
	require.Equal(t, patterns.Sample{T: 0, Count: 10, Bytes: 334}, got[0].Samples[0])
}

// Of lines in JSON and logfmt only the message makes the pattern, whatever the other fields are.
func TestMessages(t *testing.T) {
	f := func(want string, lines ...string) {
		t.Helper()
		m := patterns.NewMiner(patterns.DefaultConfig())
		for _, line := range lines {
			m.Train(0, []byte(line), "")
		}
		require.Equal(t, []string{want}, texts(m.Patterns()))
	}
	f(`<_>"msg":"request served in <_>"<_>`, `{"id":1,"msg":"request served in 12ms","user":"ann"}`, `{"user":{"msg":"no"},"msg":"request served in 7ms","b":[1,"msg"]}`)
	f(`<_>"log" : "a \"b\" <_>"<_>`, `{"a":"\"","log" : "a \"b\" 1"}`, `{"a":"\\","log" : "a \"b\" 2"}`)
	f(`<_>msg="request served in <_>"<_>`, `level=info msg="request served in 12ms" a=b c=d`, `ts=7 caller=x.go:12 msg="request served in 7ms" user=x`)
	f(`<_>message=done`, `level=info message=done`, `level=warn caller=x message=done`)
	f(`the sentence says msg=<_>`, `the sentence says msg=a`, `the sentence says msg=b`)
	f(`{"user":"<_>"}`, `{"user":"ann"}`, `{"user":"ben"}`)
	f(`{"msg":{"a":<_>}}`, `{"msg":{"a":1}}`)
	f(`<_>"msg":"cut off`, `{"msg":"cut off`)
}

// When templates are merged, so are their counts, by level.
func TestCountsOfMergedTemplates(t *testing.T) {
	m := patterns.NewMiner(patterns.DefaultConfig())
	for i, name := range []string{"red", "red", "green", "blue"} {
		m.Train(int64(i)*second, []byte("the lamp is now "+name), []string{"warn", "info"}[min(i, 1)])
	}
	require.Equal(t, []patterns.Pattern{
		{Text: "the lamp is now <_>", Level: "info", Samples: []patterns.Sample{{Count: 3, Bytes: 60}}},
		{Text: "the lamp is now <_>", Level: "warn", Samples: []patterns.Sample{{Count: 1, Bytes: 19}}},
	}, m.Patterns())
}

func TestLateLines(t *testing.T) {
	m := patterns.NewMiner(patterns.DefaultConfig())
	m.Train(100*second, []byte("a b"), "")
	m.Train(50*second, []byte("a b"), "")
	m.Train(51*second, []byte("a b"), "")
	require.Equal(t, []patterns.Sample{{T: 50 * second, Count: 2, Bytes: 6}, {T: 100 * second, Count: 1, Bytes: 3}}, m.Patterns()[0].Samples)
}

func TestMerge(t *testing.T) {
	got := patterns.Merge([]patterns.Pattern{
		{Text: "a", Samples: []patterns.Sample{{T: 1, Count: 1}, {T: 3, Count: 1}}},
		{Text: "b", Samples: []patterns.Sample{{T: 1, Count: 9}}},
		{Text: "a", Samples: []patterns.Sample{{T: 2, Count: 1}, {T: 3, Count: 2}}},
	})
	require.Equal(t, []string{"b", "a"}, texts(got))
	require.Equal(t, []patterns.Sample{{T: 1, Count: 1}, {T: 2, Count: 1}, {T: 3, Count: 3}}, got[1].Samples)
}

func FuzzTrain(f *testing.F) {
	f.Add("level=info msg=\"x y\" {a:1}")
	f.Fuzz(func(t *testing.T, line string) {
		m := patterns.NewMiner(patterns.DefaultConfig())
		m.Train(1, []byte(line), "")
		m.Train(2, []byte(line+" tail"), "")
		for _, p := range m.Patterns() {
			require.NotEmpty(t, p.Text)
		}
	})
}

func BenchmarkTrain(b *testing.B) {
	m := patterns.NewMiner(patterns.DefaultConfig())
	line := []byte(`level=info ts=2026-01-20T00:00:00Z caller=server.go:123 msg="request served" method=GET path=/api/v1/items status=200 duration=12ms`)
	b.SetBytes(int64(len(line)))
	b.ReportAllocs()
	for i := 0; b.Loop(); i++ {
		m.Train(int64(i), line, "info")
	}
}
