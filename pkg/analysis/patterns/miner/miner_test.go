package miner

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/pipeline"
	"logstore/pkg/logql/syntax"
)

// mine returns the distinct patterns of lines in the order of the lines. It requires that the filter |> finds each line
// by its pattern.
func mine(t testing.TB, m *Miner, lines ...string) (patterns []string) {
	t.Helper()
	templates := make([]*Template, len(lines))
	for i, line := range lines {
		templates[i] = m.Add(line, true).Template
	}
	for i, template := range templates {
		if template == nil {
			require.Empty(t, strings.TrimSpace(lines[i]))
			continue
		}
		now := template.Current()
		for _, text := range []string{now.String(), now.Words(), now.Exact()} {
			require.True(t, utf8.ValidString(text), "%q", text)
			query, err := syntax.ParseLog(`{a="b"} |> ` + strconv.Quote(text))
			require.NoError(t, err)
			filter, err := pipeline.Build(query.Stages)
			require.NoError(t, err, text)
			require.True(t, filter.MatchLine(nil, []byte(lines[i])), "%q is not found by %q", lines[i], text)
		}
		if text := template.Current().String(); !slices.Contains(patterns, text) {
			patterns = append(patterns, text)
		}
	}
	return patterns
}

func TestLinesOfOneTemplate(t *testing.T) {
	f := func(want string, lines ...string) {
		t.Helper()
		assert.Equal(t, []string{want}, mine(t, New(DefaultConfig()), lines...))
	}
	// The header is one wildcard.
	f("<_> session closed", "Jul  1 09:01:06 alpha sshd[12]: session closed",
		"Aug 11 19:01:06 beta su[7]: session closed")
	f(`<_>"log":"<_> disk is full\n"<_>`, `{"log":"2026-03-14 08:15:01 ERROR disk is full\n","stream":"stderr"}`)
	f("<_> call failed<_>", "08:15:01 ERROR call failed\n\tat a.b", "08:15:02 ERROR call failed\n\tat c\n\tat d")
	// Variables.
	f("lease ends at <_>", "lease ends at Wed Jun 29 14:44:35 2005")
	f("sent <_> KB in <_>", "sent 12 KB in 3ms")
	f("sent <_> <_> to peer", "sent 12 KB to peer", "sent 1.5 MB to peer")
	f("订单<_>已创建", "订单17已创建", "订单9已创建")
	// Values stay while they are the same, and may have any length.
	f("login tty=ssh name=<_>", "login tty=ssh name=ann", "login tty=ssh name=ben")
	f(`cannot open "<_>": denied`, `cannot open "/srv/a": denied`, `cannot open "my files": denied`)
	f("got stations: [<_>]", "got stations: [north]", "got stations: [east, south, west]")
	f("saved order {<_>}", "saved order {name:a}", "saved order {items:[a,b],paid:true}")
	// Words become variables on evidence.
	f("invalid user <_> from <_>", "invalid user ann from 10.0.0.1", "invalid user ben from 10.0.0.2")
	f("connection closed by <_>", "connection closed by 10.0.0.1", "connection closed by peer")
	f("the lamp is now <_>", "the lamp is now red", "the lamp is now green", "the lamp is now blue",
		"the lamp is now pink")
	f("<_> syncing <_> now", "I0314 08:15:01.000000 7 a.go:12] syncing pods now",
		"I0314 08:15:01.000000 7 a.go:12] syncing jobs now")
}

func TestLinesThatStayApart(t *testing.T) {
	f := func(lines ...string) {
		t.Helper()
		assert.Len(t, mine(t, New(DefaultConfig()), lines...), len(lines), lines[0])
	}
	const header = "Jul  1 09:01:06 alpha sshd[12]: "
	f(header+"session opened", header+"clock is set", header+"link down", header+"out of memory")
	f("the machine was started", "the machine was paused", "the machine was resumed", "the machine was stopped")
	f("get route by id 1", "get route by id 1 failed", "get route by id 1 again")
	f("waiting for the lock", "waiting for the leader")
	f("order 1 of shop 2 failed: timeout", "order 1 of shop 2 failed: quota")
	f(`{"event":"order placed","id":1}`, `{"event":"cart emptied","id":1}`)
	f(`10.0.0.1 - - [14/Mar/2026:08:00:00 +0000] "GET /a HTTP/1.1" 200 5 "-" "some agent"`,
		`10.0.0.1 - - [14/Mar/2026:08:00:00 +0000] "PUT /a HTTP/1.1" 200 5 "-" "some agent"`)
}

// A wildcard that stands for words does not swallow an outcome.
func TestWildcardTakesNoOutcome(t *testing.T) {
	got := mine(t, New(DefaultConfig()), "the lamp is now red", "the lamp is now green", "the lamp is now blue",
		"the lamp is now broken", "the lamp is now very very dim")
	require.Equal(t, []string{"the lamp is now <_>", "the lamp is now broken", "the lamp is now very very dim"}, got)
}

func TestMessage(t *testing.T) {
	for line, want := range map[string]string{
		"08:15:01 ERROR connection refused":             "connection refused",
		`{"level":"info","msg":"say \"hi\" 7\n","a":1}`: `say "hi" 7`,
		`level=info msg=served took=3ms`:                "served",
		"12345":                                         "12345",
	} {
		assert.Equal(t, want, New(DefaultConfig()).Add(line, true).Template.Message(), line)
	}
}

func TestMessageOfAWrappedLine(t *testing.T) {
	wrap := func(name, line string) string { return fmt.Sprintf(`{"host":"a",%q:%q}`, name, line+"\n") }
	for line, want := range map[string]string{
		`{"level":"info","id":"\ud83d\ude00 ä","msg":"say \"hi\" 7","a":1}`: `say "hi" 7`,
		`{"level":"info","msg":"no disk\n\tat main"}`:                       "no disk",
		`level=info msg=served took=3ms`:                                    "served",
		"2027-01-09 08:15:01 ERROR connection refused":                      "connection refused",
	} {
		for _, wrapped := range []string{wrap("log", line), wrap("MESSAGE", line), wrap("message", wrap("log", line))} {
			assert.Equal(t, want, New(DefaultConfig()).Add(wrapped, true).Template.Message(), wrapped)
		}
	}
}

func TestValuesStayWhileAllLinesHaveThem(t *testing.T) {
	m := New(DefaultConfig())
	first := m.Add("08:15:01 INFO starting version 2.4.1 (was 2.4.0)", true).Template
	require.Equal(t, "starting version 2.4.1 (was 2.4.0)", first.Message())
	require.Equal(t, "<_> starting version <_> (was <_>)", first.String())
	m.Add("08:15:09 INFO starting version 2.4.1 (was 2.4.0)", true)
	require.Equal(t, "<_> starting version 2.4.1 (was 2.4.0)", first.Exact())
	m.Add("09:00:00 INFO starting version 2.4.2 (was 2.4.1)", true)
	require.Equal(t, "starting version <_> (was <_>)", first.Message())

	m.Add("user ann left after 5s", true)
	require.Equal(t, "user <_> left after <_>", m.Add("user ben left after 5s", true).Template.Message())
}

// Lines of few words are merged often, and in many ways.
func TestRandomLinesAreFound(t *testing.T) {
	rnd := rand.New(rand.NewPCG(1, 2))
	words := []string{"a", "b", "c", "d", "e", "f", "user", "7", "k=v", `"q r"`, "[x", "y]", "z:", "<", "n>", "用", ""}
	for range 150 {
		common := make([]string, 1+rnd.IntN(40))
		for i := range common {
			common[i] = words[rnd.IntN(len(words))]
		}
		lines := make([]string, 25)
		for i := range lines {
			line := slices.Clone(common)
			for range rnd.IntN(3) {
				line[rnd.IntN(min(4, len(line)))] = words[rnd.IntN(len(words))]
			}
			header := []string{"", "I0314 08:15:01.000000 7 a.go:12] "}[rnd.IntN(2)]
			lines[i] = header + strings.Join(line, []string{" ", " ", " ", ""}[rnd.IntN(4)])
		}
		mine(t, New(DefaultConfig()), lines...)
	}
}

func FuzzLinesAreFound(f *testing.F) {
	f.Add("user a left ", `{"msg":"x \u003c y"}`, `level=info msg="a <b> 7"`)
	f.Fuzz(func(t *testing.T, a, b, c string) {
		cfg := DefaultConfig()
		cfg.MaxLine, cfg.MaxTokens = 60, 20
		mine(t, New(cfg), a, b, c, a+b, a+c, b+c, a+b+c, b+a+c)
	})
}

func BenchmarkAdd(b *testing.B) {
	lines := make([]string, 100)
	for i := range lines {
		lines[i] = fmt.Sprintf("Jul  1 09:01:06 alpha sshd[%d]: Failed password for root from 10.0.0.%d", i, i)
	}
	m := New(DefaultConfig())
	b.ReportAllocs()
	for i := 0; b.Loop(); i++ {
		m.Add(lines[i%len(lines)], true)
	}
}
