package mcp

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
)

var cursorInResult = regexp.MustCompile(`cursor="([^"]+)"`)

func TestSearch(t *testing.T) {
	s := newStore(t)
	s.add(service("web", "pod", "a"), 1, "info", "first", "trace_id", "7")
	s.add(service("web", "pod", "b"), 2.5, "unknown", `a "second"`)
	require.Equal(t, []string{
		theHour + "complete: 2 lines, newest first",
		`labels common to all lines: {service_name="web"}`,
		`08:00:02.500 {pod="b"} "a \"second\""`,
		`08:00:01.000 info {pod="a" trace_id="7"} "first"`,
	}, s.call("search", args{"limit": 2}))
	require.Equal(t, `2026-03-14T08:00:01.000Z info "first"`,
		s.call("search", args{"start": "2d", "limit": 1, "oldest_first": true})[2])
}

// TestCursorReturnsEachLineOnce pages through streams with many equal timestamps, which the query merges.
func TestCursorReturnsEachLineOnce(t *testing.T) {
	testshort.Skip(t)
	s, rnd, number := newStore(t), rand.New(rand.NewPCG(1, 2)), regexp.MustCompile(`"(line \d+)`)
	var want []string
	for i := range 300 {
		want = append(want, fmt.Sprint("line ", i))
		line := want[i] + " " + strings.Repeat("x", rnd.IntN(400))
		s.add(service("web", "pod", fmt.Sprint(rnd.IntN(4))), float64(i/60), "info", line, "n", fmt.Sprint(i%3))
	}
	for _, oldestFirst := range []bool{false, true} {
		var got []string
		call := args{"query": `{service_name="web"} | drop pod`, "oldest_first": oldestFirst}
		for {
			call["limit"], call["max_bytes"] = 1+rnd.IntN(40), minBudget+rnd.IntN(4000)
			lines := s.call("search", call)
			for _, match := range number.FindAllStringSubmatch(strings.Join(lines, "\n"), -1) {
				got = append(got, match[1])
			}
			cursor := cursorInResult.FindStringSubmatch(lines[0])
			if cursor == nil {
				shortened := strings.Contains(strings.Join(lines, ""), " bytes]")
				require.Equal(t, !shortened, strings.HasPrefix(lines[0], theHour+"complete: "), lines[0])
				break
			}
			require.Contains(t, lines[0], theHour+"cut: ")
			require.Less(t, len(got), len(want))
			call["cursor"], call["start"] = cursor[1], "1m" // The cursor keeps its time range.
		}
		require.ElementsMatch(t, want, got)
	}
}

func TestCursorOfAnotherQueryOrWithATypo(t *testing.T) {
	s := newShop(t)
	cursor := cursorInResult.FindStringSubmatch(s.call("search", args{"query": "served"})[0])[1]
	require.Contains(t, s.refused("search", args{"query": "cart", "cursor": cursor}), "another query")
	require.Contains(t, s.refused("search", args{"query": "served", "cursor": cursor[:9] + cursor[13:]}),
		"invalid cursor")
}

func TestContext(t *testing.T) {
	s := newStore(t)
	for i, at := range []float64{-2, -1, 1, 1, 1, 2, 3} {
		stream := service("web")
		if i == 1 {
			stream = service("web", "retention", "short")
		}
		s.add(stream, at, "info", fmt.Sprint("step ", i))
		s.add(service("web", "pod", "other"), at, "info", "of a stream with a further label")
	}
	require.Equal(t, []string{
		"--",
		`  07:59:59.000 info {retention="short"} "step 1"`,
		`  08:00:01.000 info "step 2"`,
		`> 08:00:01.000 info "step 3"`,
		`  08:00:01.000 info "step 4"`,
		`  08:00:02.000 info "step 5"`,
	}, s.call("search", args{"query": `"step 3"`, "context": 2})[2:])
}

func TestLongLineKeepsItsBeginningAndItsMatch(t *testing.T) {
	s := newStore(t)
	line := "begin " + strings.Repeat("a", 3000) + " needle " + strings.Repeat("ü", 1500) + " end"
	s.add(service("web"), 1, "info", line)
	lines := s.call("search", args{"max_bytes": 1000})
	require.Contains(t, lines[0], "long ones shortened")
	require.Regexp(t, `"begin a+"\[\+\d+ bytes\]"ü+ end"$`, lines[2])
	require.Regexp(t, `"begin a+"\[\+\d+ bytes\]"a+ needle ü+"\[\+\d+ bytes\]$`,
		s.call("search", args{"max_bytes": 1000, "query": "NEEDLE"})[2])
	require.Contains(t, s.call("search", args{"max_bytes": 20_000})[2], line)
}

func FuzzCursor(f *testing.F) {
	f.Add("AICA5KT3_Z_YLOjM4YfLApin3z4AAadX")
	f.Fuzz(func(t *testing.T, text string) {
		if c, ok := parseCursor(text); ok {
			require.Less(t, c.rest().Start, c.rest().End)
		}
	})
}

func TestSearchWithPipes(t *testing.T) {
	s := newStore(t)
	s.add(service("web"), 1, "error", `user="a\nb" took=2s`)
	s.add(service("web"), 2, "info", "user=bob took=20ms")
	require.Equal(t, []string{theHour + "complete: 2 rows", `user="a\nb" slow=2s`, `user="bob" slow=20ms`},
		s.call("search", args{"query": "* | stats max(took) as slow by user"}))
	require.Contains(t, s.call("search", args{"query": "* | top user", "limit": 1})[0], "cut: the first 1 row")
	require.Contains(t, s.call("search", args{"query": "* | sort took desc | limit 1"})[2], "took=2s")
	require.Contains(t, s.call("search", args{"query": "-user:in(level:error | fields user)"})[3], "user=bob")
}
