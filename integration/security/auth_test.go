package security

import (
	"context"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/coder/websocket"
	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/pkg/auth"
)

func replaceFile(t testing.TB, path, text string) {
	t.Helper()
	require.NoError(t, os.WriteFile(path+".new", []byte(text), 0o600))
	require.NoError(t, os.Rename(path+".new", path))
}

// TestAuthentication checks basic and bearer credentials against a users file, its reloads, valid and invalid, and the
// authentication of tails.
func TestAuthentication(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	users := filepath.Join(dir, "users.yaml")
	token := auth.NewToken()
	replaceFile(t, users, harness.UsersText(t, "ann-password", token))
	config := filepath.Join(dir, "logstore.yaml")
	require.NoError(t, os.WriteFile(config, []byte("auth_enabled: true\nquerier:\n  multi_tenant_queries_enabled: true\nlogstore:\n  auth:\n    file: "+users+"\n    reload_period: 1h\n"), 0o600))
	p := harness.NewProcess(t, dir, "-config.file="+config)
	p.Start()
	f := func(method, path, who, org, body string, want int, wantText string) {
		t.Helper()
		status, text := harness.Asked(t, http.DefaultClient, method, p.URL+path, who, org, body)
		require.Equal(t, want, status, text)
		require.Contains(t, text, wantText)
	}
	const push, query = "/loki/api/v1/push", "/loki/api/v1/query_range?query=%7Bapp%3D%22x%22%7D"
	f("POST", push, "", "a", harness.OnePush("x"), 401, "credentials are missing")
	f("POST", push, "wrong", "a", harness.OnePush("x"), 401, "not valid")
	f("POST", push, token, "", harness.OnePush("of-a"), 204, "")
	f("POST", push, token, "a", harness.OnePush("also-of-a"), 204, "")
	f("POST", push, token, "b", harness.OnePush("x"), 403, "tenant b")
	f("POST", push, "ben:ben-password", "", harness.OnePush("of-b"), 204, "")
	f("GET", query, "ann:ann-password", "", "", 200, "also-of-a")
	f("GET", query, "ann:ann-password", "b", "", 403, "tenant b")
	f("GET", query, "ann:ann-password", "a|b", "", 403, "tenant b")
	f("GET", query, "operator:operator-password", "a|b", "", 200, "of-b")
	f("GET", query, token, "", "", 403, "do not allow this")
	f("GET", "/config", "ann:ann-password", "", "", 403, "")
	f("GET", "/config", "operator:operator-password", "", "", 200, "users.yaml")
	f("GET", "/ready", "", "", "", 200, "ready")
	f("GET", "/metrics", "", "", "", 401, "")
	f("GET", "/metrics", "operator:operator-password", "", "", 200, `logstore_auth_requests_total{result="forbidden_tenant"} 3`)
	testAuthTail(t, p)

	// An invalid file changes nothing, a valid one takes effect immediately.
	replaceFile(t, users, "users: [{name: ann}]")
	require.NoError(t, p.Cmd.Process.Signal(syscall.SIGHUP))
	require.Eventually(t, func() bool { return strings.Contains(p.Log(), "users not reloaded") }, time.Minute, 10*time.Millisecond)
	f("GET", query, "ann:ann-password", "", "", 200, "of-a")
	f("GET", "/metrics", "operator:operator-password", "", "", 200, "logstore_auth_last_reload_successful 0")
	replaceFile(t, users, harness.UsersText(t, "another-password", token))
	require.NoError(t, p.Cmd.Process.Signal(syscall.SIGHUP))
	require.Eventually(t, func() bool {
		status, _ := harness.Asked(t, http.DefaultClient, "GET", p.URL+query, "ann:another-password", "", "")
		return status == 200
	}, time.Minute, 10*time.Millisecond)
	f("GET", query, "ann:ann-password", "", "", 401, "")
	for _, secret := range []string{"ann-password", "another-password", token, "ben-password"} {
		require.NotContains(t, p.Log(), secret)
	}
	hangUpUntilStopped(t, p)
}

// hangUpUntilStopped sends SIGHUP until the process has stopped, and checks that it exits without an error.
func hangUpUntilStopped(t *testing.T, p *harness.Process) {
	t.Helper()
	ended := make(chan error)
	process := p.Cmd.Process
	go func() { ended <- p.Stop() }()
	for {
		select {
		case err := <-ended:
			require.NoError(t, err, p.Log())
			return
		case <-time.After(time.Millisecond):
			_ = process.Signal(syscall.SIGHUP) // it may have ended
		}
	}
}

// testAuthTail opens tails as a web page does, with the tenant as a parameter.
func testAuthTail(t *testing.T, p *harness.Process) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	dial := func(tenant, who, origin string) (*websocket.Conn, int) {
		params := url.Values{"query": {`{app="x"}`}, "tenant": {tenant}, "start": {strconv.FormatInt(time.Now().Add(-time.Hour).UnixNano(), 10)}}
		h := http.Header{}
		req := http.Request{Header: h}
		name, password, _ := strings.Cut(who, ":")
		req.SetBasicAuth(name, password)
		if origin != "" {
			h.Set("Origin", origin)
		}
		conn, resp, _ := websocket.Dial(ctx, strings.Replace(p.URL, "http:", "ws:", 1)+"/loki/api/v1/tail?"+params.Encode(), &websocket.DialOptions{HTTPHeader: h})
		require.NotNil(t, resp)
		return conn, resp.StatusCode
	}
	conn, _ := dial("a", "ann:ann-password", p.URL)
	require.NotNil(t, conn)
	_, text, err := conn.Read(ctx)
	require.NoError(t, err)
	require.Contains(t, string(text), "of-a")
	require.NotContains(t, string(text), "of-b")
	require.NoError(t, conn.CloseNow())
	for _, c := range [][3]string{{"b", "ann:ann-password", p.URL}, {"a", "ann:ann-password", "https://evil.test"}, {"a|b", "ann:ann-password", ""}} {
		conn, status := dial(c[0], c[1], c[2])
		require.Nil(t, conn)
		require.Equal(t, 403, status, c)
	}
	_, status := dial("a", "ann:wrong", p.URL)
	require.Equal(t, 401, status)
}
