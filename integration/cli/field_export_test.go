package cli

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/pkg/tools/cli"
)

func TestFieldsAreExportedWhole(t *testing.T) {
	t.Parallel()
	const config = "auth_enabled: false\ncommon: {path_prefix: data}\nlimits_config: {max_entries_limit_per_query: 50}"
	dir := t.TempDir()
	p := harness.NewProcess(t, dir, "-config.file="+harness.WriteFile(t, dir, "config.yaml", config))
	p.Start()

	// Entries share timestamps and rows, and their fields are in the line, in metadata and in a label.
	var values [][]any
	var oldestFirst []string
	begin := time.Now().Add(-10 * time.Minute)
	for i := range 180 {
		at := fmt.Sprint(begin.Add(time.Duration(i/7) * time.Second).UnixNano())
		line := fmt.Sprintf(`{"n":%d,"half":%d,"tags":["a"]}`, i, i/2)
		values = append(values, []any{at, line, map[string]string{"user": "ann"}})
		oldestFirst = append(oldestFirst, fmt.Sprintf("%d\t[\"a\"]\tann\tpay\t", i/2))
	}
	newestFirst := slices.Clone(oldestFirst)
	slices.Reverse(newestFirst)
	stream := map[string]any{"stream": map[string]string{"app": "pay"}, "values": values}
	body, err := json.Marshal(map[string]any{"streams": []any{stream}})
	require.NoError(t, err)
	route := p.URL + "/loki/api/v1/push"
	status, text := harness.Asked(t, http.DefaultClient, http.MethodPost, route, "", "", string(body))
	require.Equal(t, http.StatusNoContent, status, text)

	export := func(q string) (int, string) {
		status, text, err := p.Get("/logstore/api/v1/export?q=" + url.QueryEscape(q))
		require.NoError(t, err)
		return status, text
	}
	const fields = " | fields half, tags, user, app, absent"
	sh := newShell(t, "LOKI_ADDR="+p.URL)
	for q, want := range map[string][]string{
		"service:pay" + fields:                    newestFirst,
		`{app="pay"} | json` + fields:             newestFirst,
		"service:pay | sort _time" + fields:       oldestFirst,
		"service:pay" + fields + " | limit 70":    newestFirst[:70],
		"service:pay | sort n | limit 9" + fields: oldestFirst[:9],
		"user:in(n:1 | fields user)" + fields:     newestFirst,
	} {
		require.Equal(t, strings.Join(want, "\n")+"\n", sh.ok("search", "-limit=0", "-output=raw", q), q)

		status, text := export(q)
		if strings.Contains(q, "sort n") || strings.Contains(q, ":in(") {
			require.Equal(t, http.StatusBadRequest, status, text)
			continue
		}
		var rows []string
		for line := range strings.Lines(text) {
			var record struct{ Row []string }
			require.NoError(t, json.Unmarshal([]byte(line), &record), text)
			if record.Row != nil {
				rows = append(rows, strings.Join(record.Row, "\t"))
			}
		}
		require.Equal(t, want, rows, q)
		require.Contains(t, text, `"status":"complete"`)
	}

	for mode, lines := range map[string]int{"csv": 181, "table": 181, "default": 181, "jsonl": 180} {
		require.Equal(t, lines, strings.Count(sh.ok("search", "-output="+mode, "* | fields absent"), "\n"), mode)
	}
	require.Equal(t, "n\n", sh.ok("search", "-output=csv", "nothing | fields n"))
	require.Len(t, harness.LinesOf(sh.ok("search", "-output=raw", "-limit=60", "* | fields n")), 60)

	// A sort by a field stays limited. Only the user's own limit is no omission.
	for _, q := range []string{"* | sort n", "* | sort n | fields n"} {
		require.Equal(t, cli.ExitFindings, sh.run("search", "-limit=0", q).code, q)
		require.Equal(t, cli.ExitFindings, sh.run("search", "-limit=60", q).code, q)
		sh.ok("search", "-limit=50", q)
	}
}
