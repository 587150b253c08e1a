package comparetool

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/syntax"
	"logstore/pkg/tools/cli"
)

func TestAnswersWithoutLinesAreUntested(t *testing.T) {
	for _, text := range []string{errorRate + " or vector(0)", `absent_over_time({app="shop"}[5m])`, "1 + 1"} {
		store := recorded{"": points("a=1 0")}
		code, results := compareAll(t, panelOf(text), store, store)
		require.Equal(t, Untested, results[0].Verdict, text)
		require.Equal(t, cli.ExitFindings, code, text)
	}

	const text = errorRate + " or vector(0)"
	store := recorded{text: points("a=1 7"), "": points("a=1 0")}
	code, results := compareAll(t, panelOf(text), store, store)
	require.Equal(t, Equal, results[0].Verdict)
	require.Equal(t, cli.ExitOK, code)
}

func TestLinesBeyondTheLimit(t *testing.T) {
	const text = `{a="1"}`
	counting := func(count string) recorded {
		return recorded{
			text: lines("a=1 3 x", "a=1 2 x", "a=1 1 x"),
			"":   `{"data":{"resultType":"vector","result":[{"metric":{},"value":[60,"` + count + `"]}]}}`,
		}
	}

	store := serve(t, counting("9"))
	code, stdout, _ := run(t, nil, panelOf(text), "-limit=3", store, store, "-")
	require.Equal(t, cli.ExitOK, code)
	require.Contains(t, stdout, "only the newest 3 lines were compared (-limit); both stores count 9 lines in total")
	require.Contains(t, stdout, "1 equal (1 only in the newest lines)")

	_, stdout, _ = run(t, nil, panelOf(text), "-limit=4", store, store, "-")
	require.NotContains(t, stdout, "newest")

	_, results := compareAll(t, panelOf(text), counting("9"), counting("8"))
	require.Equal(t, Different, results[0].Verdict)
	require.Equal(t, "8 {}", results[0].Difference.Logstore)

	failing := counting("9")
	failing[""] = fmt.Sprint(http.StatusBadRequest)
	_, results = compareAll(t, panelOf(text), failing, counting("9"))
	require.True(t, results[0].Limited)
	require.Contains(t, results[0].Note, "could not be counted")
}

func TestLevelsOfNewLines(t *testing.T) {
	const (
		byError = `sum(rate({a="1"} | detected_level="error" [5m]))`
		klog    = "0314 08:15:02.000001 1 queue.go:120] retrying"
	)
	for name, c := range map[string]struct {
		query, answer, stored, line string
		want                        Verdict
	}{
		"ceases to match":  {byError, points("a=1 1"), "error", "I" + klog, Known},
		"begins to match":  {byError, points(), "unknown", "E" + klog, Known},
		"keeps its level":  {byError, points("a=1 1"), "error", "E" + klog, Equal},
		"never matches":    {byError, points("a=1 1"), "unknown", "I" + klog, Equal},
		"splits the count": {`rate({a="1"}[5m])`, points("a=1 1"), "unknown", "I" + klog, Known},
		"ignores levels":   {`sum(rate({a="1"}[5m]))`, points("a=1 1"), "error", "I" + klog, Equal},
	} {
		entry := fmt.Sprintf(`%q,{"structuredMetadata":{"detected_level":%q}}`, c.line, c.stored)
		store := recorded{`{a="1"}`: strings.Replace(lines("a=1 1 x"), `"x"`, entry, 1), "": c.answer}
		_, results := compareAll(t, panelOf(c.query), store, store)
		require.Equal(t, c.want, results[0].Verdict, name)
		require.Equal(t, c.want == Known, strings.Contains(results[0].Note, "new lines get other levels"), name)
	}
}

func TestWhichQueriesDependOnLevels(t *testing.T) {
	for text, want := range map[string]bool{
		`{a="1"} |= "x"`:                                   false,
		`{a="1"} | detected_level=~"w.*|e.*"`:              true,
		`{a="1"} | line_format "{{.detected_level}}"`:      true,
		`topk(3, sum by (a) (rate({a="1"}[1m]) * 60)) > 1`: false,
		`sum without (detected_level) (rate({a="1"}[1m]))`: false,
		`sum without (pod) (rate({a="1"}[1m]))`:            true,
		`sum by (detected_level) (rate({a="1"}[1m]))`:      true,
		`sum(rate({a="1"}[1m]) > 5)`:                       true,
		`max(rate({a="1"}[1m]))`:                           true,
		`topk(3, rate({a="1"}[1m]))`:                       true,
		`max(max_over_time({a="1"} | unwrap n [1m]))`:      false,
		`avg_over_time({a="1"} | unwrap n [1m]) by (a)`:    false,
		`rate({a="1"} | drop detected_level [1m])`:         false,
		`rate({a="1"} | keep a [1m])`:                      false,
		`absent_over_time({a="1"}[1m])`:                    false,
	} {
		expr, err := syntax.Parse(text)
		require.NoError(t, err)
		notices := sensitivityToLevels(expr)
		require.Equal(t, want, notices != nil && notices("error", "info"), text)
	}
}
