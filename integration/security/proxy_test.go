package security

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/coder/websocket"
	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/needs"
	"logstore/integration/harness/testservers"
	"logstore/pkg/auth"
)

const (
	proxyUsers = `proxy: {peers: [127.0.0.2], user_header: Remote-User, groups_header: Remote-Groups}
users:
- {name: all, token_hashes: ["%s"], tenants: ["*"], scopes: [write]}
- {name: developers, proxy_groups: [dev], tenants: [acme], scopes: [read], selectors: ['{env="dev"}']}
- {name: owners, proxy_groups: [owner], tenants: [twin], scopes: [read, manage]}
- {name: operators, proxy_users: [root], scopes: [admin]}
`
	// The arguments are the addresses of nginx, of the service that knows the sessions, and of the store.
	proxyServer = `server {
  listen %s;
  proxy_bind 127.0.0.2;
  proxy_http_version 1.1;
  proxy_set_header Host $http_host;
  proxy_set_header Upgrade $http_upgrade;
  proxy_set_header Connection $http_connection;
  proxy_set_header Remote-User $user;
  proxy_set_header Remote-Groups $groups;
  location = /session { internal; proxy_pass %s; proxy_pass_request_body off; proxy_set_header Content-Length ""; }
  location = /loki/api/v1/push { proxy_pass %[3]s; }
  location / {
    auth_request /session;
    auth_request_set $user $upstream_http_remote_user;
    auth_request_set $groups $upstream_http_remote_groups;
    proxy_pass %[3]s;
  }
}`
	envValues = "/loki/api/v1/label/env/values"
)

// proxiedStore is a store behind nginx. A request is signed in by a cookie that is the name of a person.
type proxiedStore struct {
	*policyStore
	front string
	users string
}

func newProxiedStore(t *testing.T) *proxiedStore {
	s := &proxiedStore{
		policyStore: &policyStore{T: t, dir: t.TempDir(), at: time.Now().Add(-time.Minute)},
		users:       fmt.Sprintf(proxyUsers, auth.HashToken([]byte("all"))),
	}
	harness.WriteFile(t, s.dir, "users.yaml", s.users)
	harness.WriteFile(t, s.dir, "logstore.yaml", policyConfig)
	s.p = harness.NewProcess(t, s.dir, "-config.file=logstore.yaml")
	s.p.Start()
	s.push("acme", "dev", s.at)
	s.push("acme", hidden, s.at)
	s.push("twin", "prod", s.at)

	sessions := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		name := r.Header.Get("Cookie")
		w.Header().Set("Remote-User", name)
		w.Header().Set("Remote-Groups", map[string]string{"ann": "owner,staff,dev", "root": "dev"}[name])
		if name == "" {
			w.WriteHeader(http.StatusUnauthorized)
		}
	}))
	t.Cleanup(sessions.Close)
	address := testservers.FreeAddress(t)
	needs.LoopbackNetwork(t)
	testservers.StartNginx(t, address, fmt.Sprintf(proxyServer, address, sessions.URL, s.p.URL))
	s.front = "http://" + address
	return s
}

// expect sends a request with pairs of header names and values, and checks the status and a part of the answer.
func (s *proxiedStore) expect(status int, text, method, target string, headers ...string) {
	s.Helper()
	var body string
	if strings.HasSuffix(target, "/push") {
		body = harness.OnePush("shipped")
	}
	req, err := http.NewRequestWithContext(s.Context(), method, target, strings.NewReader(body))
	require.NoError(s, err)
	req.Header.Set("Content-Type", "application/json")
	for pair := range slices.Chunk(headers, 2) {
		req.Header.Add(pair[0], pair[1])
	}

	got, answer := harness.Do(s.T, http.DefaultClient, req)
	require.Equal(s, status, got, answer)
	require.Contains(s, answer, text)
	require.NotContains(s, answer, hidden)
}

func TestProxyGroups(t *testing.T) {
	t.Parallel()
	s := newProxiedStore(t)
	ann := func(status int, text, method, path, org string) {
		t.Helper()
		s.expect(status, text, method, s.front+path, "Cookie", "ann", "X-Scope-OrgID", org)
	}
	const features = "/logstore/api/v1/features"

	ann(200, "<html", "GET", "/ui/", "")
	ann(200, `"user":"ann","proxy":true,"tenants":["acme","twin"],"restricted":true`, "GET", features, "")
	ann(200, `"tenant":"acme","manage":false`, "GET", features, "")
	ann(200, `"tenant":"twin","manage":true`, "GET", features, "twin")
	ann(200, `["dev"]`, "GET", envValues, "")
	ann(200, `["prod"]`, "GET", envValues, "twin")
	ann(200, `["dev","prod"]`, "GET", envValues, "acme|twin")
	ann(200, `["dev","prod"]`, "GET", envValues, "*")
	ann(403, "the tenant other", "GET", envValues, "other")
	ann(200, "", "GET", "/prometheus/api/v1/rules", "twin")
	ann(403, "label policy", "GET", "/prometheus/api/v1/rules", "acme")
	ann(403, "the tenant acme", "DELETE", "/loki/api/v1/rules/shop", "acme")
	ann(403, "do not allow this", "GET", "/config", "")
	s.expect(200, "", "GET", s.front+"/config", "Cookie", "root")
	s.expect(200, `"restricted":true,"admin":true`, "GET", s.front+features, "Cookie", "root")

	for org, want := range map[string]string{"acme": "of_dev", "twin": "of_prod", "other": "the tenant other"} {
		search := arguments{"tenant": org, "query": `{app="web"}`}
		text := callTool(t, &harness.Process{URL: s.front}, http.Header{"Cookie": {"ann"}}, "search", search)
		require.Contains(t, text, want)
		require.NotContains(t, text, hidden)
	}
}

func TestProxyForgery(t *testing.T) {
	t.Parallel()
	s := newProxiedStore(t)
	forged := func(status int, text, method, target string, headers ...string) {
		t.Helper()
		s.expect(status, text, method, target, append(headers, "Remote-User", "root", "Remote-Groups", "owner",
			"Remote_Groups", "owner", "X-Forwarded-For", "127.0.0.2", "X-Real-IP", "127.0.0.2")...)
	}
	forged(401, "proxy.peers", "GET", s.p.URL+"/config")
	forged(403, "do not allow this", "GET", s.p.URL+"/config", "Authorization", "Bearer all")
	forged(401, "nginx", "GET", s.front+"/config")
	forged(403, "do not allow this", "GET", s.front+"/config", "Cookie", "ann")
	forged(403, `signed in as "eve"`, "GET", s.front+envValues, "Cookie", "eve")
	forged(401, "missing", "POST", s.front+"/loki/api/v1/push")
	forged(204, "", "POST", s.front+"/loki/api/v1/push", "Authorization", "Bearer all", "X-Scope-OrgID", "acme")

	// The browser adds the cookie to the requests of every page, and the proxy may add a token of its own.
	for _, path := range []string{"/flush", "/mcp"} {
		s.expect(403, "another site", "POST", s.front+path, "Cookie", "root", "Origin", "http://127.0.0.9")
	}
	s.expect(405, "use POST", "GET", s.front+"/flush",
		"Cookie", "root", "User-Agent", "Mozilla/5.0", "Authorization", "Bearer id-token")
	s.expect(204, "", "POST", s.front+"/flush", "Cookie", "root", "Origin", s.front)
}

func TestProxyTail(t *testing.T) {
	t.Parallel()
	s := newProxiedStore(t)
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	dial := func(origin string) (*websocket.Conn, error) {
		options := &websocket.DialOptions{HTTPHeader: http.Header{"Cookie": {"ann"}, "Origin": {origin}}}
		conn, _, err := websocket.Dial(ctx, s.front+"/loki/api/v1/tail?query=%7Bapp%3D%22web%22%7D", options)
		return conn, err
	}
	_, err := dial("http://127.0.0.9")
	require.ErrorContains(t, err, "403")

	conn, err := dial(s.front)
	require.NoError(t, err)
	defer conn.CloseNow()
	conn.SetReadLimit(-1)
	_, message, err := conn.Read(ctx)
	require.NoError(t, err)
	require.Contains(t, string(message), "of_dev")

	replaceFile(t, filepath.Join(s.dir, "users.yaml"), strings.Replace(s.users, "[dev]", "[others]", 1))
	require.NoError(t, s.p.Cmd.Process.Signal(syscall.SIGHUP))
	for err == nil {
		require.NotContains(t, string(message), hidden)
		_, message, err = conn.Read(ctx)
	}
	require.ErrorContains(t, err, "do not allow the tenant acme")
}
