package syntax

import (
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func withRate(query string) string { return strings.ReplaceAll(query, "X", `rate({a="b"}[1m])`) }

func TestCallsPrintAsTheyParse(t *testing.T) {
	long := "X + X + X + X + X + X"
	for query, want := range map[string]string{
		"ABS ( X )":                         "abs(X)",
		"round(X)":                          "round(X)",
		"clamp(X, -1, 2 * 3)":               "clamp(X,-1,6)",
		"hour()":                            "hour()",
		"time() - 1 > bool 2":               "((time() - 1) > bool 2)",
		"vector(1 + 1)":                     "vector(2.000000)",
		"vector(-1)":                        "vector(-1)",
		"vector(0 / 0)":                     "vector((0 / 0))",
		"label_join(X, `a`, ``, `b`)":       `label_join(X,"a","","b")`,
		"X / on (time) group_left (year) X": "",
		"X / on () group_left (hour())":     "",
		"sum by (time, abs) (X)":            "sum by (time,abs)(X)",
		"clamp(" + long + ", time(), 1)":    "",
		"label_join(" + long + ", `a`, ``)": "",

		`max_over_time({time="a"} | hour > 1 | drop round | unwrap year [1m]) by (month)`: "",
	} {
		expr, err := Parse(withRate(query))
		require.NoError(t, err, query)
		if want != "" {
			assert.Equal(t, withRate(want), expr.String())
		}
		for _, text := range []string{expr.String(), Format(expr)} {
			again, err := Parse(text)
			require.NoError(t, err, text)
			assert.Empty(t, diffExpr(expr, again), text)
		}
	}
}

func TestErrorsOfCalls(t *testing.T) {
	for query, want := range map[string]string{
		"abs()":                      "abs is missing an argument; write abs(v)",
		"abs(X, 1)":                  "expected ); write abs(v)",
		"abs(1)":                     "abs takes a vector, not a number",
		"abs({a=`b`})":               "expected a metric query, found a log query",
		"round(X,)":                  "unexpected )",
		"round(X 1)":                 "write round(v, [to])",
		"clamp(X, 1)":                "write clamp(v, min, max)",
		"clamp_min(X, X)":            "did you mean scalar(...)?",
		"time(X)":                    "write time()",
		"sum(time() + 1)":            "sum takes a vector, not a number",
		"X and scalar(X)":            "a number cannot be an operand of and",
		"label_join(X, `a`)":         `write label_join(v, "label", "separator", "source", ...)`,
		"label_join(X, ``, `-`)":     "is not a valid label name",
		"time":                       "write time(), or to find lines with this word",
		`year="2020"`:                "label matchers must be enclosed in braces",
		"clamp_mn(X, 1)":             "did you mean clamp_min?",
		"increase({a=`b`}[1m])":      "LogQL does not: write count_over_time",
		"timestamp(X)":               "unwrap __timestamp__",
		"group by (a) (X)":           "write sgn(count",
		"error by app":               "to find lines with this word",
		"ann@example.org":            `|= "ann@example.org"`,
		"max@example.org paid":       `|= "max@example.org"`,
		"42@example.org":             `|= "42@example.org"`,
		"10.1.2.3":                   `|= "10.1.2.3"`,
		"vectr":                      "did you mean vector?",
		"sin(X)":                     "unknown function sin; PromQL has it, but LogQL does not\n",
		"max_over_time(X[1h:1m])":    "LogQL has no subqueries; record the inner query",
		"max_over_time(sum(X)[1h:])": "LogQL has no subqueries",
		"X[1h:]":                     "LogQL has no subqueries",
	} {
		_, err := Parse(withRate(query))
		assert.ErrorContains(t, err, want, query)
	}
}

// TestFunctionsOfThePage checks the copies of the table in the web page and in the manual. With UPDATE=1 it writes
// them.
func TestFunctionsOfThePage(t *testing.T) {
	const pageFile, manualFile = "../../../ui/src/functions.json", "../../../docs/logql.md"
	const head = "| function | gives |\n"
	page, table := map[string]map[string]string{}, head+"|---|---|\n"
	for _, name := range FunctionNames() {
		page[name] = map[string]string{"signature": signature(name), "summary": functions[name].summary}
		table += fmt.Sprintf("| `%s` | %s |\n", signature(name), functions[name].summary)
	}
	pageText, err := json.MarshalIndent(page, "", "  ")
	require.NoError(t, err)
	manual, err := os.ReadFile(manualFile)
	require.NoError(t, err)
	written := regexp.MustCompile(regexp.QuoteMeta(head) + `(\|.*\n)*`)
	require.Regexp(t, written, string(manual))

	for file, want := range map[string][]byte{
		pageFile:   append(pageText, '\n'),
		manualFile: written.ReplaceAllLiteral(manual, []byte(table)),
	} {
		if os.Getenv("UPDATE") != "" {
			require.NoError(t, os.WriteFile(file, want, 0o600))
		}
		got, err := os.ReadFile(file)
		require.NoError(t, err)
		require.Equal(t, string(want), string(got), "run this test with UPDATE=1, and then make ui")
	}
}
