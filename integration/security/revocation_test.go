package security

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/coder/websocket"
	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/faultproxy"
	"logstore/pkg/auth"
)

// TestRevocation removes a tenant, a scope, a token and a user from the users file while each has an open tail and a
// running query, and checks that these end with the reason. Those of the unchanged user continue.
func TestRevocation(t *testing.T) {
	t.Parallel()
	p, proxy := harness.HangingStore(t)
	require.NoError(t, p.Stop(), p.Log())
	names := []string{"tenant", "scope", "token", "user", "kept"}
	text := func(tenants, scopes map[string]string, token string) string {
		var b strings.Builder
		b.WriteString("users:\n")
		for _, name := range names {
			if _, ok := tenants[name]; !ok {
				tenants[name] = "none"
			}
			if _, ok := scopes[name]; !ok {
				scopes[name] = "read"
			}
			hash := auth.HashToken([]byte(name))
			if name == "token" && token != "" {
				hash = auth.HashToken([]byte(token))
			}
			if tenants[name] != "" {
				fmt.Fprintf(&b, "- {name: %s, token_hashes: [%q], tenants: [%s], scopes: [%s]}\n", name, hash, tenants[name], scopes[name])
			}
		}
		return b.String()
	}
	users := harness.WriteFile(t, p.Dir, "users.yaml", text(map[string]string{}, map[string]string{}, ""))
	p.Args = append(p.Args, "-logstore.auth.file="+users, "-logstore.auth.reload-period=1h")
	p.Start()
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()

	tails, ended := map[string]*websocket.Conn{}, map[string]chan error{}
	for _, name := range names {
		target := strings.Replace(p.URL, "http:", "ws:", 1) + "/loki/api/v1/tail?" + url.Values{"query": {`{app="later"}`}}.Encode()
		conn, _, err := websocket.Dial(ctx, target, &websocket.DialOptions{HTTPHeader: http.Header{"Authorization": {"Bearer " + name}}})
		require.NoError(t, err)
		defer conn.CloseNow()
		end := make(chan error, 1)
		tails[name], ended[name] = conn, end
		go func() { // reading also responds to pings
			_, _, err := conn.Read(ctx)
			end <- err
		}()
	}
	// Queries wait for a bucket that throttles them. They would continue without one that hangs.
	proxy.Break(faultproxy.Rule{Method: http.MethodGet, Fault: faultproxy.SlowDown()})
	type answer struct {
		status int
		text   string
	}
	answers := map[string]chan answer{}
	for i, name := range names {
		got := make(chan answer, 1)
		answers[name] = got
		go func() {
			// The queries differ, so that none waits for the same query of another client.
			status, body := harness.Asked(t, http.DefaultClient, "GET", p.URL+"/loki/api/v1/query_range?"+url.Values{"query": {fmt.Sprintf(`{app="x",s="%d"}`, i)}}.Encode(), name, "", "")
			got <- answer{status, body}
		}()
	}
	require.Eventually(t, func() bool {
		_, list := harness.Asked(t, http.DefaultClient, "GET", p.URL+"/logstore/api/v1/queries", "kept", "", "")
		return strings.Count(list, `s=\"`) == len(names)
	}, time.Minute, 20*time.Millisecond)

	replaceFile(t, users, text(map[string]string{"tenant": "other", "user": ""}, map[string]string{"scope": "write"}, "new"))
	require.NoError(t, p.Cmd.Process.Signal(syscall.SIGHUP))
	for name, want := range map[string]answer{
		"tenant": {403, "do not allow the tenant none"}, "scope": {403, "do not allow this"}, "token": {401, "not valid"}, "user": {401, "not valid"},
	} {
		got := <-answers[name]
		require.Equal(t, want.status, got.status, "%s: %s", name, got.text)
		require.Contains(t, got.text, want.text, name)
		err := <-ended[name]
		require.Equal(t, websocket.StatusPolicyViolation, websocket.CloseStatus(err), "%s: %v", name, err)
		require.ErrorContains(t, err, want.text, name)
	}
	proxy.Heal()
	got := <-answers["kept"]
	require.Equal(t, 200, got.status, got.text)
	require.Contains(t, got.text, "line 99")
	require.NoError(t, tails["kept"].Ping(ctx))
	require.Contains(t, p.Log(), "queries and tails cancelled")
	require.NoError(t, p.Stop(), p.Log())
}
