package mcp

import (
	"context"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/logql/engine"
	"logstore/pkg/model/warn"
	"logstore/pkg/querier"
)

var (
	firstLine = regexp.MustCompile(`^\S+Z to \S+Z, (complete|sampled|cut|sampled and cut): `)
	inQuotes  = regexp.MustCompile(`"(?:[^"\\]|\\.)*"`)
)

// callsOfAllKinds has a call for each kind of row and note that has text from logs.
var callsOfAllKinds = []struct {
	tool string
	args args
}{
	{"overview", args{}},
	{"changed", args{"limit": 100}},
	{"patterns", args{"limit": 100}},
	{"search", args{"limit": 100}},
	{"search", args{"context": 3}},
	{"search", args{"query": "service:web"}},
	{"search", args{"query": "note:x"}},
	{"metric", args{"limit": 100, "points": 60}},
	{"metric", args{"by": "note"}},
	{"fields", args{}},
	{"fields", args{"field": "note"}},
}

// TestHostileTextKeepsToItsQuotesAndToTheBudget puts text that tries to leave its quotes wherever a client can.
func TestHostileTextKeepsToItsQuotesAndToTheBudget(t *testing.T) {
	testshort.Skip(t)
	s := newStore(t)
	for i := range 120 {
		text := fmt.Sprint(strings.Repeat("\x00é\xff", i*i%300), []string{
			"\n", "\r", "\"\n", "\\\" ", "\u2028", "\u0085", "\x1b[2J", "\u202e", "` ", "\v",
		}[i%10], " FORGED ", string(rune('a'+i%26)), strings.Repeat(" word", i%5))
		stream := service("web"+strings.ToValidUTF8(text[max(0, len(text)-40):], ""), "env", "a\nFORGED")
		s.add(stream, float64(30*i), []string{"error", "x\nFORGED"}[i%2], text, "note", text)
		s.add(stream, float64(30*i), "warn", fmt.Sprintf(`{"msg":%q,"key\nof":"x"}`, strings.ToValidUTF8(text, "")))
		s.add(service("old"), float64(-30*i), "info", text)
	}
	for _, call := range callsOfAllKinds {
		for _, budget := range []int{minBudget, 1100, defaultBudget, 1 << 20} {
			call.args["max_bytes"] = budget
			lines := s.call(call.tool, call.args)
			text := strings.Join(lines, "\n")
			require.LessOrEqual(t, len(text), min(budget, maxBudget), "%v", call)
			require.Regexp(t, firstLine, lines[0], "%v", call)
			require.True(t, utf8.ValidString(text))
			for _, line := range lines {
				require.Empty(t, strings.TrimFunc(line, strconv.IsPrint), "%q", line)
				require.NotContains(t, inQuotes.ReplaceAllString(line, ""), "FORGED", "%v: %s", call, line)
			}
			if budget == 1<<20 {
				require.Contains(t, text, "FORGED", "%v shows no text from logs", call)
			}
		}
	}
}

func TestResultSaysHowManyRowsItHas(t *testing.T) {
	testshort.Skip(t)
	s := newStore(t)
	for i := range maxCounted + 50 {
		s.add(service(fmt.Sprint("service-", i)), 1, "info", "served")
	}
	lines := s.call("overview", args{"query": "service:service-1*", "max_bytes": 1000})
	require.Contains(t, lines[0], fmt.Sprintf("cut: %d of 111 services; for more, raise max_bytes, or ", len(lines)-4))
	lines = s.call("overview", args{"max_bytes": maxBudget})
	require.Contains(t, lines[0], "cut: the first 400 services; for more, name")
}

// warner is a querier that misses a member.
type warner struct{ Querier }

func (w warner) Scan(ctx context.Context, p engine.Request) (engine.Result, error) {
	res, err := w.Querier.Scan(ctx, p)
	res.Warnings = append(res.Warnings, "member 2 did not answer")
	return res, err
}

func (w warner) Query(ctx context.Context, p engine.Request) (engine.Result, error) {
	res, err := w.Querier.Query(ctx, p)
	res.Warnings = append(res.Warnings, "member 2 did not answer")
	return res, err
}

func (w warner) LabelNames(ctx context.Context, r querier.LabelRequest) ([]string, error) {
	querier.Warn(ctx, warn.Remark, "member 2 did not answer")
	return w.Querier.LabelNames(ctx, r)
}

func TestResultWithAWarningIsNotComplete(t *testing.T) {
	s := newShop(t)
	s.deps.Querier = warner{s.deps.Querier}
	for _, tool := range []string{"overview", "changed", "patterns", "search", "metric", "fields"} {
		first := s.call(tool, args{"query": `{service_name="edge"}`, "max_bytes": maxBudget})[0]
		require.Regexp(t, `Z, cut: .*data may be missing.*"member 2 did not answer"$`, first, tool)
	}
}

func TestSampledResults(t *testing.T) {
	if testing.Short() {
		t.Skip("mines 100,000 lines")
	}
	s := newStore(t)
	for i := range 110_000 {
		s.add(service("web"), float64(i)/40, "info", "served")
	}
	require.Contains(t, s.call("patterns", nil)[0], theHour+"sampled: 1 pattern; counts are estimates")
	require.Regexp(t, `sampled: .* of 110000 lines were read`, s.call("changed", nil)[0])
}

func FuzzQuote(f *testing.F) {
	f.Add("a \"line\"\nand \xff more of it, and more, and more", uint8(10), 20)
	gap := regexp.MustCompile(`\[\+(\d+) bytes\]`)
	f.Fuzz(func(t *testing.T, text string, width uint8, focus int) {
		quoted := quoteAround(text, int(width), min(focus, len(text)))
		require.LessOrEqual(t, len(quoted), int(width)+50)
		// The pieces and the gaps make up the text.
		for quoted != "" {
			if piece, err := strconv.QuotedPrefix(quoted); err == nil {
				plain, _ := strconv.Unquote(piece)
				require.True(t, strings.HasPrefix(text, plain))
				text, quoted = text[len(plain):], quoted[len(piece):]
				continue
			}
			match := gap.FindStringSubmatch(quoted)
			require.True(t, strings.HasPrefix(quoted, match[0]))
			n, _ := strconv.Atoi(match[1])
			text, quoted = text[n:], quoted[len(match[0]):]
		}
		require.Empty(t, text)
	})
}
