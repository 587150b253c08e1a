package docs

import (
	"encoding/json"
	"fmt"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/pkg/logql/syntax"
)

// TestLogQLByExample pushes the lines of the page, and checks the result that it gives for each query.
func TestLogQLByExample(t *testing.T) {
	t.Parallel()
	page := documents(t)["docs/logql.md"]
	r := &recipe{T: t, store: harness.NewProcess(t, t.TempDir())}
	r.store.Start()
	r.store.Env = append(r.store.Env, "LOKI_ADDR="+r.store.URL)
	run := func(script string) string {
		return r.run(fmt.Sprintf("logstore() { %q \"$@\"; }\n%s", harness.Binary(t), script))
	}
	require.Contains(t, run(strings.Split(page, "```")[1]), "card refused")

	// The table of additions shows parts of queries, without results.
	examples, _, found := strings.Cut(page, "\n## Additions to LogQL\n")
	require.True(t, found)
	example := regexp.MustCompile("(?m)^\\| `([^`]+)` \\| .* \\| ([\\d.]+)( lines?)? \\|$")
	rows := example.FindAllStringSubmatch(examples, -1)
	require.Len(t, rows, strings.Count(examples, "\n| `")-len(syntax.FunctionNames()))
	for _, row := range rows {
		query := strings.ReplaceAll(row[1], `\|`, "|")
		want, err := strconv.ParseFloat(row[2], 64)
		require.NoError(t, err)
		if row[3] != "" {
			require.Len(t, harness.LinesOf(run("logstore query -output=raw '"+query+"'")), int(want), query)
			continue
		}

		var answer struct {
			Data struct {
				Result []struct{ Value [2]json.Number }
			}
		}
		_, body, err := r.store.Get("/loki/api/v1/query?query=" + url.QueryEscape(query))
		require.NoError(t, err)
		require.NoError(t, json.Unmarshal([]byte(body), &answer), body)
		require.Len(t, answer.Data.Result, 1, query)
		got, err := answer.Data.Result[0].Value[1].Float64()
		require.NoError(t, err)
		require.InDelta(t, want, got, 1e-9, query)
	}
}
