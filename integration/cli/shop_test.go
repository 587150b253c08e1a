package cli

import (
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/shop"
)

// shopStore returns a store with five calm minutes of the shop, and then five of another recording.
func shopStore(t *testing.T, recording string) *harness.Process {
	t.Helper()
	p := harness.NewProcess(t, t.TempDir())
	p.Start()
	shop.Replay(t, p.URL, shop.Calm, recording)
	return p
}

// requireOnly requires that a query finds entries, and that each of them has a text.
func requireOnly(t *testing.T, p *harness.Process, query, text string) {
	t.Helper()
	out := harness.Output(t, "query", "-addr="+p.URL, "-quiet", "-limit=0", "-output=jsonl", query)
	for _, entry := range harness.LinesOf(out) {
		require.Contains(t, entry, text, query)
	}
}

// shopTool returns the answer of a tool for agents.
func shopTool(t *testing.T, p *harness.Process, name, query string) string {
	t.Helper()
	const call = `{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":%q,"arguments":{"query":%q}}}`
	body := strings.NewReader(fmt.Sprintf(call, name, query))
	req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, p.URL+"/mcp", body)
	require.NoError(t, err)
	req.Header.Set("Content-Type", "application/json")
	_, text := harness.Do(t, http.DefaultClient, req)

	var answer struct {
		Result struct{ Content []struct{ Text string } }
	}
	require.NoError(t, json.Unmarshal([]byte(text), &answer))
	require.Len(t, answer.Result.Content, 1, text)
	return answer.Result.Content[0].Text
}

// shopAlert returns the API's alerts, once a rule that quotes the newest errors of a service fires.
func shopAlert(t *testing.T, p *harness.Process, service string) (alerts string) {
	t.Helper()
	group := fmt.Sprintf(`
name: errors
interval: 4s
rules:
  - alert: Errors
    expr: sum(count_over_time({service_name=%q} | detected_level="error" [30m])) > 0
    annotations: {summary: '{{ range lines 10 }}quote: {{ . }}; {{ end }}'}`, service)
	harness.Request(t, p, http.MethodPost, "/loki/api/v1/rules/alerts", group, http.StatusAccepted)
	harness.Eventually(t, 2*time.Minute, "an alert with lines", func() bool {
		alerts = harness.Request(t, p, http.MethodGet, "/prometheus/api/v1/alerts", "", http.StatusOK)
		return strings.Contains(alerts, "quote: ")
	})
	return alerts
}

func TestShopIncidentsShowTheirCause(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ incident, service, cause string }{
		{"pool", "payments", "connection pool exhausted"},
		{"overflow", "catalog", "Maximum call stack size exceeded"},
		{"disk", "cart", "no space left on device"},
	} {
		t.Run(c.incident, func(t *testing.T) {
			p := harness.NewProcess(t, t.TempDir())
			p.Start()
			// A fixed beginning keeps the incident out of the baseline, however slow the machine is.
			from := time.Now().Add(-5*time.Minute - 10*time.Second).Format(time.RFC3339)
			shop.Replay(t, p.URL, shop.Calm, shop.Calm, c.incident)

			changed := []string{"changed", "-addr=" + p.URL, "-quiet", "-from=" + from}
			require.Regexp(t, c.service+" +error .*"+c.cause+".* new\n", harness.Output(t, changed...))
			var rows []struct{ Title, LogQL string }
			require.NoError(t, json.Unmarshal([]byte(harness.Output(t, append(changed, "-json")...)), &rows))
			named := 0
			for _, r := range rows {
				if strings.Contains(r.Title, c.cause) {
					named++
					requireOnly(t, p, r.LogQL, c.cause)
				}
			}
			require.Equal(t, 1, named)

			for _, tool := range []string{"patterns", "search"} {
				require.Contains(t, shopTool(t, p, tool, "level:error service:"+c.service), c.cause, tool)
			}
			require.Contains(t, shopAlert(t, p, c.service), c.cause)
		})
	}
}

func TestShopEventsHavePatterns(t *testing.T) {
	t.Parallel()
	p := shopStore(t, shop.Calm)
	require.Contains(t, harness.Output(t, "patterns", "-addr="+p.URL, "service:catalog"),
		"RangeError: product <_> has no picture of width <_> · http.server.request.exception")

	row := regexp.MustCompile(`(?m)^(\d+) .*\n(?:  kinds: .*\n)?  logql: (.*)`)
	rows := row.FindAllStringSubmatch(shopTool(t, p, "patterns", "service:catalog"), -1)
	require.Len(t, rows, 3)
	for _, r := range rows {
		found := harness.Output(t, "query", "-addr="+p.URL, "-quiet", "-limit=0", "-output=jsonl", r[2])
		require.Equal(t, r[1], fmt.Sprint(strings.Count(found, "\n")), r[2])
	}
}
