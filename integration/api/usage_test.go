package api

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/pkg/analysis/usage"
	"logstore/pkg/auth"
)

const usageUsers = `users:
- {name: root, password_hash: 'HASH', tenants: ['*'], scopes: [read, write, admin]}
- {name: ann, password_hash: 'HASH', tenants: [a], scopes: [read]}
- {name: dev, password_hash: 'HASH', tenants: [a], scopes: [read], selectors: ['{service_name="web"}']}
`

const usageRules = `rules: [{name: probes, match: '{service_name="web"} |= "/healthz"', action: drop}]`

const usageConfig = `auth_enabled: true
distributor: {max_recv_msg_size: 10000}
limits_config: {max_line_size: 1KB, max_global_streams_per_user: 2}
logstore: {auth: {file: %s}, ingest_rules: {file: %s}}
`

// TestUsage asks a single process as several users, before its first compaction.
func TestUsage(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	users := harness.WriteFile(t, dir, "users.yaml", harness.Expand(usageUsers, "HASH", auth.HashToken([]byte("pw"))))
	rules := harness.WriteFile(t, dir, "rules.yaml", usageRules)
	config := harness.WriteFile(t, dir, "logstore.yaml", fmt.Sprintf(usageConfig, users, rules))
	p := harness.NewProcess(t, dir, "-config.file="+config)
	p.Start()

	ask := func(t *testing.T, method, path, user, tenant, body string, want int) string {
		status, answer := harness.Asked(t, http.DefaultClient, method, p.URL+path, user+":pw", tenant, body)
		require.Equal(t, want, status, answer)
		return answer
	}
	push := func(tenant, service, line string, want int) {
		const format = `{"streams":[{"stream":{"service_name":%q},"values":[["%d",%q]]}]}`
		body := fmt.Sprintf(format, service, time.Now().UnixNano(), line)
		ask(t, http.MethodPost, "/loki/api/v1/push", "root", tenant, body, want)
	}
	const path = "/logstore/api/v1/usage"
	read := func(t *testing.T, path, user, tenant string) (report usage.Report, body string) {
		body = ask(t, http.MethodGet, path, user, tenant, "", http.StatusOK)
		require.NoError(t, json.Unmarshal([]byte(body), &report))
		return report, body
	}
	requireStatus := func(level, text string) {
		report, _ := read(t, path, "ann", "a")
		require.Equal(t, usage.Status{Level: level, Text: text}, report.Status)
	}

	push("a", "web", "served", http.StatusNoContent)
	push("a", "payroll", "paid", http.StatusNoContent)
	push("a", "web", "GET /healthz", http.StatusNoContent)
	push("neighbour", "neighbour", "hello", http.StatusNoContent)
	push("neighbour", "neighbour", strings.Repeat("x", 2000), http.StatusBadRequest)
	requireStatus("ok", "no recent losses")
	push("a", "third", "one stream too many", http.StatusTooManyRequests)
	requireStatus("warning", "1 line refused")
	push("a", "web", strings.Repeat("x", 2000), http.StatusBadRequest)
	push("a", "web", strings.Repeat("x", 20000), http.StatusRequestEntityTooLarge)
	requireStatus("error", "1 line, 1 push lost")

	ask(t, http.MethodPost, "/flush", "root", "", "", http.StatusNoContent)
	harness.Eventually(t, time.Minute, "the flushed lines are counted", func() bool {
		report, _ := read(t, path+"/all", "root", "")
		return report.Storage != nil && len(report.Storage.Tenants) == 2 && report.Storage.Index > 0
	})

	t.Run("a reader sees one tenant", func(t *testing.T) {
		report, body := read(t, path, "ann", "a")
		require.NotContains(t, body, "neighbour")
		require.Equal(t, report.Storage.Tenants[0].Sizes, report.Storage.Sizes)
		require.Empty(t, report.Storage.Disks)
		require.Len(t, report.Traffic.Services, 2)
		ask(t, http.MethodGet, path, "ann", "neighbour", "", http.StatusForbidden)
		ask(t, http.MethodGet, path+"/all", "ann", "a", "", http.StatusForbidden)
	})
	t.Run("a label policy leaves only its streams", func(t *testing.T) {
		report, body := read(t, path, "dev", "a")
		require.NotContains(t, body, "payroll")
		require.Equal(t, 1, report.Traffic.Streams)
		require.Nil(t, report.Storage)
		require.NotContains(t, body, "third")
		require.Len(t, report.Discards, 2, "the long line and the dropped one, but not the unread push")
		require.Equal(t, usage.Status{Level: "error", Text: "1 line lost"}, report.Status)
	})
	t.Run("a failed part leaves the others", func(t *testing.T) {
		report, body := read(t, path+"?since=90d", "ann", "a")
		require.Contains(t, body, "cannot list services and labels: the query time range exceeds the limit")
		require.Len(t, report.Discards, 4)
	})
	t.Run("bad requests", func(t *testing.T) {
		ask(t, http.MethodGet, path+"?since=soon", "ann", "a", "", http.StatusBadRequest)
		ask(t, http.MethodGet, path+"?traffic=no", "ann", "a", "", http.StatusBadRequest)
		ask(t, http.MethodGet, path, "root", "a|neighbour", "", http.StatusBadRequest)
	})
	t.Run("the command", func(t *testing.T) {
		text := harness.Output(t, "usage", "-addr="+p.URL, "-username=ann", "-password=pw")
		for _, row := range []string{
			"lost a line_too_long 1 line 1 line limits_config.max_line_size: 1KB",
			"lost a push_too_large 1 push 1 push distributor.max_recv_msg_size",
			"retried a stream_limit 1 line 1 line limits_config.max_global_streams_per_user: 2",
			"dropped a ingest_rule 1 line 1 line logstore.ingest_rules.file",
			`127.0.0.1 as root {service_name="third"}`,
			"day chunks skip indexes index total",
			"service_name 2 2 -",
		} {
			require.Contains(t, strings.Join(strings.Fields(text), " "), row)
		}

		var all usage.Report
		text = harness.Output(t, "usage", "-addr="+p.URL, "-username=root", "-password=pw", "-all-tenants", "-json")
		require.NoError(t, json.Unmarshal([]byte(text), &all), text)
		require.Equal(t, "2 lines, 1 push lost", all.Status.Text)
		require.Nil(t, all.Traffic)
	})
}
