package patterns

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/logql/pipeline"
	"logstore/pkg/logql/syntax"
)

// requireMatches trains a miner and requires that the filter |> with a pattern matches each line that the pattern
// counted, as the web page uses it.
func requireMatches(t *testing.T, cfg Config, lines []string) {
	t.Helper()
	m := NewMiner(cfg)
	members := map[*series][]string{}
	for i, line := range lines {
		at := int64(i) * int64(cfg.Resolution)
		m.Train(at, []byte(line), "")
		for _, ts := range m.series {
			for _, p := range ts {
				if p.samples[len(p.samples)-1].T == at && strings.TrimSpace(line) != "" {
					members[p] = append(members[p], line)
				}
			}
		}
	}
	for s, lines := range members {
		if s.template != nil {
			s.template = s.template.Current()
		}
		p := s.pattern()
		text := cmp.Or(p.Exact, p.Text)
		require.True(t, utf8.ValidString(text), "%q", text)
		query, err := syntax.ParseLog(`{a="b"} |> ` + strconv.Quote(text))
		require.NoError(t, err)
		filter, err := pipeline.Build(query.Stages)
		require.NoError(t, err, text)
		for _, line := range lines {
			require.True(t, filter.MatchLine(nil, []byte(line)), "%q is not found by %q", line, text)
		}
	}
}

func TestPatternsMatchTheirLines(t *testing.T) {
	if testing.Short() {
		t.Skip("takes much CPU time, and has no concurrency that the short tests lack")
	}
	small := DefaultConfig()
	small.MaxLine, small.MaxTokens = 60, 12
	rng := rand.New(rand.NewPCG(3, 4))
	chunks := []string{
		"request", "served", "done", "x", "user", " ", " ", " ", "  ", "\t", "\n", "\r\n", "=", ":", ",", "{", "}", "[", "]", "(", ")", `"`, `\"`, `\`, "12ms", "7",
		"<_>", "<a>", "<", ">", "<b", "é", "\xff", "`", `"msg":"`, `{"msg":"`, "msg=", `msg="`, `level=info msg="`, "{\"a\":{\"msg\":\"no\"},\"log\":\"yes ", "\x00",
		"08:15:01 INFO ", "Jul ", "'", "/a", "http://", ".", "用户", "：", `\n`, `\u003c`, "\x1b[0m", " ms", "caller=a.go:1 ", "ann", "ben", "cy",
	}
	for range 3000 {
		var lines []string
		begin := chunks[rng.IntN(len(chunks))] + chunks[rng.IntN(len(chunks))]
		for range 1 + rng.IntN(6) {
			line := begin
			for range rng.IntN(12) {
				line += chunks[rng.IntN(len(chunks))]
			}
			lines = append(lines, line, line+" ")
		}
		requireMatches(t, small, lines)
		requireMatches(t, DefaultConfig(), lines)
	}
}

// Lines that are longer than the part that is analyzed have a valid end, too.
func TestPatternsOfLongLines(t *testing.T) {
	var lines []string
	for i := range 20 {
		lines = append(lines, fmt.Sprintf("upload of %s failed  after %ds", strings.Repeat("part ", 700+i), i), strings.Repeat("é", 2000+i), strings.Repeat("a", 2999+i%3))
	}
	requireMatches(t, DefaultConfig(), lines)
}

// Fields of requests may stand anywhere around the message, and may be damaged.
func TestPatternsOfRequestsMatchTheirLines(t *testing.T) {
	testshort.Skip(t)
	small := DefaultConfig()
	small.MaxLine = 70
	rng := rand.New(rand.NewPCG(5, 6))
	for _, fields := range [][]string{
		{"method=GET", "path=/a", "status=200", "msg=x", `msg="y 7"`, `uri="/b/7?q"`, "path=/<a>/\xff", "served", "GET /c 200"},
		{`"method":"GET"`, `"url": "/a"`, `"code":1`, `"msg":"x"`, `"log":"\"PUT /7\" 200\n"`, `"request":"GET /7 x"`},
	} {
		for range 500 {
			lines := make([]string, 8)
			for i := range lines {
				for _, n := range rng.Perm(len(fields))[:3+rng.IntN(4)] {
					lines[i] += fields[n] + []string{" ", " ", " ", " ", ",", ""}[rng.IntN(6)]
				}
				if lines[i] = lines[i][:len(lines[i])-rng.IntN(3)]; fields[0][0] == '"' {
					lines[i] = "{" + lines[i]
				}
			}
			requireMatches(t, small, lines)
			requireMatches(t, DefaultConfig(), lines)
		}
	}
}

func FuzzPatternMatches(f *testing.F) {
	f.Add(`GET /a/7?b 200`, `method=GET path=/a `, `msg=x code=1`)
	f.Add("a  b\tc", `{"msg":"x y"}`, `level=info msg="a <b> 7"`)
	f.Fuzz(func(t *testing.T, a, b, c string) {
		cfg := DefaultConfig()
		cfg.MaxLine, cfg.MaxTokens = 40, 9
		requireMatches(t, cfg, []string{a, b, c, a + b, a + c, b + c})
	})
}
