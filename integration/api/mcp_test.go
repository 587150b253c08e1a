package api

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

const listTools = `{"jsonrpc":"2.0","id":1,"method":"tools/list"}`

// TestMCPWithTheOfficialClient calls each tool with the TypeScript client, on both transports and in both kinds of
// protocol revisions.
func TestMCPWithTheOfficialClient(t *testing.T) {
	t.Parallel()
	p := harness.NewProcess(t, t.TempDir(), "-auth.enabled=true")
	p.Start()
	send := func(path, body string) {
		status, text := harness.Asked(t, http.DefaultClient, http.MethodPost, p.URL+path, "", "shop", body)
		require.Less(t, status, 300, text)
	}
	send("/loki/api/v1/push", fmt.Sprintf(`{"streams":[{"stream":{"service_name":"cart"},"values":[["%d",%q]]}]}`,
		time.Now().Add(-time.Minute).UnixNano(), `level=error msg="card refused" user=ann`))
	send("/loki/api/v1/rules/shop", "name: cart\ninterval: 1s\nrules:\n- alert: Refusals\n"+
		`  expr: sum(count_over_time({service_name="cart"}[1h])) > 0`)
	harness.Eventually(t, time.Minute, "the alert fires", func() bool {
		target := p.URL + "/prometheus/api/v1/alerts"
		_, text := harness.Asked(t, http.DefaultClient, http.MethodGet, target, "", "shop", "")
		return strings.Contains(text, "firing")
	})

	const calls = `[["overview", {}], ["changed", {}], ["patterns", {}], ["search", {"query": "user:ann", "limit": 5}],
		["metric", {"points": 1}], ["fields", {"field": "user"}], ["alerts", {}], ["metric", {"query": "sum("}]]`
	want := []string{
		`"cart" 1 1 `, `"cart" new: error "card refused"`, `1 error in "cart"`, `msg=\"card refused\" user=ann"`,
		`{service_name="cart"} 1; total 1`, `1 "ann"`, `"Refusals": 1 alert`, "parse error at line 1, col 5",
	}
	var sessions map[string]struct {
		Revision string
		Tools    []json.RawMessage
		Results  []struct {
			Text    string
			IsError bool
		}
	}
	require.NoError(t, json.Unmarshal(node(t, []byte(calls), "mcp.mjs", p.URL, harness.Binary(t)), &sessions))
	require.Len(t, sessions, 4)
	for name, session := range sessions {
		require.Equal(t, strings.HasSuffix(name, "auto"), session.Revision > "2026", "%s: %s", name, session.Revision)
		require.Len(t, session.Tools, 7, name)
		require.Len(t, session.Results, len(want), name)
		for i, result := range session.Results {
			require.Contains(t, result.Text, want[i], name)
			require.Equal(t, i == len(want)-1, result.IsError, "%s: %s", name, result.Text)
		}
	}
	require.EqualValues(t, 4, p.Metric("logstore_mcp_calls_total", `tool="metric"`, `status="error"`))
}

func TestMCPOriginsAndSettings(t *testing.T) {
	t.Parallel()
	p := harness.NewProcess(t, t.TempDir(), "-logstore.allowed-origins=inspector.test")
	p.Start()
	post := func(body, host, origin string) int {
		req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, p.URL+"/mcp", strings.NewReader(body))
		require.NoError(t, err)
		req.Host, req.Header = host, http.Header{"Content-Type": {"application/json"}}
		if origin != "" {
			req.Header.Set("Origin", origin)
		}
		status, _ := harness.Do(t, http.DefaultClient, req)
		return status
	}
	require.Equal(t, http.StatusOK, post(listTools, "logs.test", ""), "behind a gateway on the same host")
	require.Equal(t, http.StatusOK, post(listTools, "logs.test", "https://logs.test"))
	require.Equal(t, http.StatusOK, post(listTools, "", "https://inspector.test"))
	require.Equal(t, http.StatusForbidden, post(listTools, "", "https://other.test"))
	require.Equal(t, http.StatusForbidden, post(listTools, "", "null"))
	for _, host := range []string{"localhost:3100", "logs.localhost", "127.0.0.1:1", "[::1]:3100", "inspector.test"} {
		require.Equal(t, http.StatusOK, post(listTools, host, "http://"+host), host)
	}
	for _, host := range []string{"other.test:3100", "OTHER.test.", "localhost.other.test", "127.0.0.1.other.test"} {
		require.Equal(t, http.StatusForbidden, post(listTools, host, "http://"+host), "DNS rebinding of %s", host)
	}

	var batch []string
	for i := range 101 {
		batch = append(batch, fmt.Sprintf(`{"jsonrpc":"2.0","id":%d,"method":"ping"}`, i))
	}
	require.Equal(t, http.StatusOK, post("["+strings.Join(batch[1:], ",")+"]", "", ""))
	for _, format := range []string{"[%s]", " [%s] and more"} {
		require.Equal(t, http.StatusBadRequest, post(fmt.Sprintf(format, strings.Join(batch, ",")), "", ""))
	}

	require.Equal(t, http.StatusBadRequest, post("{", "", ""))
	require.Equal(t, http.StatusRequestEntityTooLarge, post(listTools+strings.Repeat(" ", 256<<10), "", ""))
	harness.Request(t, p, http.MethodGet, "/mcp", "", http.StatusMethodNotAllowed)

	require.NoError(t, p.Stop())
	p.Args = append(p.Args, "-logstore.mcp.enabled=false")
	p.Start()
	require.Equal(t, http.StatusNotFound, post(listTools, "", ""))
	command := exec.CommandContext(t.Context(), harness.Binary(t), "mcp", "-addr="+p.URL)
	command.Stdin = strings.NewReader(`{"jsonrpc":"2.0","id":1,"method":"initialize","params":{}}
{"jsonrpc":"2.0","id":2,"method":"tools/call","params":{"name":"overview"}}
`)
	out, err := command.Output()
	require.NoError(t, err)
	require.Contains(t, string(out), "check logstore.mcp.enabled")
}
