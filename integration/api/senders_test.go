package api

import (
	"bytes"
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

const sendersUsers = `users:
- {name: root, password_hash: 'HASH', tenants: ['*'], scopes: [read, write, admin]}
- {name: operator, password_hash: 'HASH', scopes: [admin]}
- {name: ann, password_hash: 'HASH', tenants: [a], scopes: [read]}
- {name: dev, password_hash: 'HASH', tenants: [a], scopes: [read], selectors: ['{app="web", b!~".*hidden"}']}
- {name: bob, password_hash: 'HASH', tenants: [b]}
`

const sendersConfig = `auth_enabled: true
distributor: {max_recv_msg_size: 10000}
limits_config: {max_line_size: 1KB, ingestion_rate_mb: 0.000001, ingestion_burst_size_mb: 0.001}
logstore: {auth: {file: %s}}
`

// TestSendersOfRefusedPushes has a push refused in each way, and reads the report as several users.
func TestSendersOfRefusedPushes(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	users := harness.Expand(sendersUsers, "HASH", auth.HashToken([]byte("secret-pw")))
	config := fmt.Sprintf(sendersConfig, harness.WriteFile(t, dir, "users.yaml", users))
	p := harness.NewProcess(t, dir, "-config.file="+harness.WriteFile(t, dir, "logstore.yaml", config))
	p.Start()

	const push, otlp, root = "/loki/api/v1/push", "/otlp/v1/logs", "root:secret-pw"
	now := fmt.Sprint(time.Now().UnixNano())
	body := func(labels, timestamp string, length int) string {
		line := "secret-line" + strings.Repeat("x", length)
		return fmt.Sprintf(`{"streams":[{"stream":{%s},"values":[[%q,%q]]}]}`, labels, timestamp, line)
	}
	good := body(`"app":"web"`, now, 0)
	hiddenByCut := fmt.Sprintf(`"app":"web","b":%q`, strings.Repeat("v", 3000)+"hidden")
	const web, payroll = `{app="web", service_name="web"}`, `{app="payroll", service_name="payroll"}`

	var want []string
	for _, tc := range []struct {
		path   string
		user   string
		tenant string
		body   string
		status int
		// row has tenant, reason, client and stream. It is empty if nothing is lost.
		row string
	}{
		{push, "", "", good, 401, "|no_credentials|127.0.0.1|"},
		{otlp, "secret-name:secret-guess", "secret-token", "{}", 401, "|invalid_credentials|127.0.0.1|"},
		{push, "bob:secret-guess", "b", good, 401, "b|invalid_credentials|127.0.0.1|"},
		{push, root, "", good, 401, "|no_tenant|127.0.0.1 as root|"},
		{push, root, "a|b", good, 400, "|invalid_tenant|127.0.0.1 as root|"},
		{push, "bob:secret-pw", "a", good, 403, "b|tenant_not_allowed|127.0.0.1 as bob|"},
		{otlp, "ann:secret-pw", "", "{}", 403, "a|write_not_allowed|127.0.0.1 as ann|"},
		{push + push, root, "a", good, 404, "a|wrong_endpoint|127.0.0.1|"},
		{"/" + push, root, "b", good, 404, "b|wrong_endpoint|127.0.0.1|"},
		{push, root, "a", body(`"app":"web"`, now, 20000), 413, "a|push_too_large|127.0.0.1 as root|"},
		{push, root, "a", `{"streams":[secret-line`, 400, "a|invalid_json|127.0.0.1 as root|"},
		{push, root, "a", `{"message":"secret-line in another format"}`, 400, "a|invalid_stream|127.0.0.1 as root|"},
		{push, root, "b", `{"streams":[]}`, 422, ""},
		{"/v1/traces", root, "b", "{}", 404, ""},
		{push, root, "a", body(`"app":"web"`, "secret-time", 0), 400, "a|invalid_entry|127.0.0.1 as root|" + web},
		{push, root, "a", body(`"app":"web"`, now, 2000), 400, "a|line_too_long|127.0.0.1 as root|" + web},
		{push, root, "a", body(`"app":"payroll"`, now, 2000), 400, "a|line_too_long|127.0.0.1 as root|" + payroll},
		{push, root, "a", body(`"app":"payroll"`, now, 900), 204, ""},
		{push, root, "a", body(`"app":"payroll"`, now, 901), 429, "a|rate_limited|127.0.0.1 as root|" + payroll},
		{push, root, "a", body(hiddenByCut, now, 0), 400, "a|label_value_too_long|127.0.0.1 as root|" +
			`{service_name="web", app="web", b="` + strings.Repeat("v", 64) + `..."}`},
	} {
		status, answer := harness.Asked(t, http.DefaultClient, "POST", p.URL+tc.path, tc.user, tc.tenant, tc.body)
		require.Equal(t, tc.status, status, "%s: %s", tc.row, answer)
		if tc.row != "" {
			want = append(want, tc.row)
		}
	}
	callWithoutMessage(t, p.URL)
	want = append(want, "|invalid_push|192.0.2.7 via 127.0.0.1|")

	read := func(path, user, tenant string) (rows []string, report usage.Report) {
		target := p.URL + "/logstore/api/v1/usage" + path
		_, text := harness.Asked(t, http.DefaultClient, "GET", target, user+":secret-pw", tenant, "")
		require.NotContains(t, text, "secret")
		require.NoError(t, json.Unmarshal([]byte(text), &report), text)
		for _, d := range report.Discards {
			require.NotEqual(t, d.Reason, d.Description)
			for _, s := range d.Senders {
				require.False(t, s.Last.IsZero())
				rows = append(rows, strings.Join([]string{d.Tenant, d.Reason, s.Client.String(), s.Stream}, "|"))
			}
		}
		return rows, report
	}
	having := func(prefix, suffix string) (rows []string) {
		for _, row := range want {
			if strings.HasPrefix(row, prefix) && strings.HasSuffix(row, suffix) {
				rows = append(rows, row)
			}
		}
		return rows
	}

	rows, _ := read("/all", "root", "")
	require.ElementsMatch(t, want, rows)

	rows, report := read("", "ann", "a")
	require.ElementsMatch(t, having("a|", ""), rows)
	require.Zero(t, report.UnknownTenant)

	_, report = read("", "root", "c")
	require.Empty(t, report.Discards)
	require.EqualValues(t, len(having("|", "")), report.UnknownTenant.Pushes)

	rows, report = read("", "dev", "a")
	require.ElementsMatch(t, having("a|", web), rows)
	require.Equal(t, "2 lines lost", report.Status.Text)

	rows, _ = read("/all", "operator", "")
	require.Contains(t, rows, "a|line_too_long|127.0.0.1 as root|")
	require.NotContains(t, strings.Join(rows, " "), "{")

	harness.Eventually(t, time.Minute, "each sender is logged", func() bool {
		return strings.Count(p.Log(), `msg="lines refused"`) == len(want)
	})
	require.NotContains(t, p.Log(), "secret")
}

// callWithoutMessage makes a call of OTLP/gRPC that breaks off in its prefix, as if through a proxy.
func callWithoutMessage(t *testing.T, address string) {
	const path = "/opentelemetry.proto.collector.logs.v1.LogsService/Export"
	req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, address+path, bytes.NewReader([]byte{0, 0}))
	require.NoError(t, err)
	req.Header.Set("Content-Type", "application/grpc")
	req.Header.Set("X-Forwarded-For", "192.0.2.7, secret-proxy")

	transport := &http.Transport{Protocols: &http.Protocols{}}
	transport.Protocols.SetUnencryptedHTTP2(true)
	defer transport.CloseIdleConnections()
	answer, err := transport.RoundTrip(req)
	require.NoError(t, err)
	require.NoError(t, answer.Body.Close())
}
