package faults

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"
	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// readRoutes are the routes that answer from lines or from their index.
var readRoutes = []string{
	"/loki/api/v1/query_range", "/loki/api/v1/labels", "/loki/api/v1/label/app/values", "/loki/api/v1/series",
	"/loki/api/v1/detected_labels", "/loki/api/v1/detected_fields", "/loki/api/v1/detected_field/n/values",
	"/loki/api/v1/index/stats", "/loki/api/v1/index/volume", "/loki/api/v1/index/volume_range", "/loki/api/v1/patterns",
	"/api/prom/query", "/api/prom/label", "/api/prom/series",
	"/logstore/api/v1/search", "/logstore/api/v1/nearest", "/logstore/api/v1/services", "/logstore/api/v1/changed",
	"/logstore/api/v1/usage", "/logstore/api/v1/export", "/logstore/api/v1/search/table",
}

// readWith sends a read of the hour around a time, with some headers.
func readWith(t *testing.T, p *harness.Process, path string, at time.Time, header http.Header) (int, string) {
	t.Helper()
	const selector = `{app=~".+"}`
	params := url.Values{
		"query":   {selector},
		"q":       {selector},
		"match[]": {selector},
		"start":   {fmt.Sprint(at.Add(-30 * time.Minute).UnixNano())},
		"end":     {fmt.Sprint(at.Add(30 * time.Minute).UnixNano())},
	}
	params.Set("incomplete", "ok") // Without it, an export is always strict.
	if path == "/logstore/api/v1/export" {
		params.Del("q") // There it must be a list of fields, and wins over query.
	}
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, p.URL+path+"?"+params.Encode(), nil)
	require.NoError(t, err)
	maps.Copy(req.Header, header)
	return harness.Do(t, http.DefaultClient, req)
}

// callSearchTool calls the MCP tool search for the time since a start.
func callSearchTool(t *testing.T, p *harness.Process, start time.Time) (failed bool, body string) {
	t.Helper()
	call := fmt.Sprintf(`{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"search",`+
		`"arguments":{"query":"{app=~\".+\"}","start":%q}}}`, start.Format(time.RFC3339))
	req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, p.URL+"/mcp", strings.NewReader(call))
	require.NoError(t, err)
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("Accept", "application/json, text/event-stream")
	_, body = harness.Do(t, http.DefaultClient, req)
	var answer struct{ Result struct{ IsError bool } }
	require.NoError(t, json.Unmarshal([]byte(body), &answer), body)
	return answer.Result.IsError, body
}

// TestStrictReads starts a store whose bucket has lost its lines. Every route that warns of that fails for the clients
// that show no warnings, and with logstore.strict_reads for all clients.
func TestStrictReads(t *testing.T) {
	t.Parallel()
	const warning = "lines may be missing: "
	logcli := http.Header{"User-Agent": {"loki-logcli/3.7.6"}}
	accepting := http.Header{"User-Agent": {"loki-logcli/3.7.6"}, "X-Query-Tags": {"incomplete=ok"}}
	p, yesterday, _ := flushed(t)
	expect := func(path string, header http.Header, want int) {
		t.Helper()
		status, body := readWith(t, p, path, yesterday, header)
		require.Equal(t, want, status, "%s %v: %s", path, header, body)
		require.Contains(t, body, warning, "%s %v", path, header)
	}
	tail := func() ([]byte, error) {
		params := url.Values{"query": {`{app=~".+"}`}, "start": {fmt.Sprint(yesterday.UnixNano())}}
		conn := harness.DialTail(t.Context(), t, p, "fake", params)
		defer conn.CloseNow()
		_, frame, err := conn.Read(t.Context())
		return frame, err
	}

	strictReads(p, p.Start)
	for _, path := range readRoutes {
		status, body := readWith(t, p, path, yesterday, nil)
		require.Equal(t, http.StatusOK, status, "a complete answer of %s: %s", path, body)
	}
	p.Kill()

	require.NoError(t, os.RemoveAll(filepath.Join(p.Dir, "chunks")))
	p.Start()
	for _, path := range readRoutes {
		expect(path, nil, http.StatusOK)
		expect(path, http.Header{"User-Agent": {"Grafana/12.0.0"}}, http.StatusOK)
		expect(path, accepting, http.StatusOK)
		expect(path, logcli, http.StatusServiceUnavailable)
		expect(path, http.Header{"User-Agent": {"loki-canary/3.7.6"}}, http.StatusServiceUnavailable)
		expect(path, http.Header{"User-Agent": {"Grafana/7.5.17"}}, http.StatusServiceUnavailable)
		expect(path, http.Header{"Fromalert": {"true"}}, http.StatusServiceUnavailable)
		expect(path, http.Header{"X-Rule-Uid": {"a1"}}, http.StatusServiceUnavailable)
	}
	failed, body := callSearchTool(t, p, yesterday)
	require.False(t, failed, body)
	frame, err := tail()
	require.NoError(t, err)
	require.Contains(t, string(frame), "dropped_entries")
	p.Kill()

	strictReads(p, p.Start)
	for _, path := range readRoutes {
		expect(path, nil, http.StatusServiceUnavailable)
		expect(path, accepting, http.StatusServiceUnavailable)
	}
	failed, body = callSearchTool(t, p, yesterday)
	require.True(t, failed, body)
	require.Contains(t, body, warning)
	_, err = tail()
	require.Equal(t, websocket.StatusInternalError, websocket.CloseStatus(err))
	require.ErrorContains(t, err, warning)
}
