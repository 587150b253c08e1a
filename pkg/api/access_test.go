package api_test

import (
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"logstore/pkg/api"
	"logstore/pkg/auth"
	"logstore/pkg/deletes"
	"logstore/pkg/limits"
	"logstore/pkg/model/tenant"
	"logstore/pkg/objstore/objstoretest"
	"logstore/pkg/ruler"
	"logstore/pkg/savedqueries"
)

// guarded returns an API with users named after their only scope, all of tenant "a"; "all" has every scope.
func guarded(t *testing.T, cfg api.Config) *api.API {
	t.Helper()
	scopes := []auth.Scope{auth.Read, auth.Write, auth.Manage, auth.Metrics, auth.Admin}
	users := []auth.User{{Name: "all", PasswordHash: auth.HashToken([]byte("pw")), Tenants: []string{"a"}, Scopes: scopes}}
	for _, s := range scopes {
		users = append(users, auth.User{Name: string(s), PasswordHash: auth.HashToken([]byte("pw")), Tenants: []string{"a"}, Scopes: []auth.Scope{s}})
	}
	return withUsers(t, cfg, users...)
}

// apiWith returns an API with all routes, whose handlers have no backends.
func apiWith(t *testing.T, cfg api.Config, who *auth.Authenticator) *api.API {
	t.Helper()
	overrides, err := limits.New(limits.DefaultLimits())
	require.NoError(t, err)
	dc := deletes.DefaultConfig
	dc.Directory = t.TempDir()
	requests, err := deletes.New(dc, deletes.Deps{Bucket: objstoretest.NewMemory(), Limits: overrides})
	require.NoError(t, err)
	reg := prometheus.NewRegistry()
	return api.New(cfg, api.Deps{
		Limits: overrides, Logger: slog.New(slog.DiscardHandler), Registerer: reg, Gatherer: reg, LogLevel: new(slog.LevelVar), Auth: who,
		Ruler: &ruler.Cluster{}, Deletes: requests, Compactor: func() any { return nil }, Ring: func() []api.RingMember { return nil }, WriteValues: func(io.Writer, any) error { return nil },
		SavedQueries: savedqueries.New(savedqueries.Config{MaxPerTenant: 1, MaxSize: 100}, objstoretest.NewMemory()),
		Tenants:      func() []api.TenantReport { return []api.TenantReport{{Tenant: "a"}, {Tenant: "b"}} },
	})
}

var wildcard = regexp.MustCompile(`\{[^}]*\}`)

func ask(a *api.API, method, path, user, org string, headers ...string) *httptest.ResponseRecorder {
	r := httptest.NewRequest(method, path, nil)
	if user != "" {
		r.SetBasicAuth(user, "pw")
	}
	if org != "" {
		r.Header.Set("X-Scope-OrgID", org)
	}
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	w := httptest.NewRecorder()
	a.ServeHTTP(w, r)
	return w
}

// TestEveryRouteIsGuarded checks the scope of every route, without a list of routes that might be incomplete: 401
// without credentials, 403 for a user with all other scopes, for another tenant, for several tenants including another
// one, and for cross-site requests that change something.
func TestEveryRouteIsGuarded(t *testing.T) {
	a := guarded(t, api.DefaultConfig)
	require.Greater(t, len(a.Routes()), 80)
	open := 0
	for _, route := range a.Routes() {
		method := route.Method
		if method == "" {
			method = http.MethodGet
		}
		path := wildcard.ReplaceAllString(strings.TrimSuffix(route.Path, "{$}"), "x")
		name := method + " " + route.Path
		if route.Scope == auth.Open {
			require.Equal(t, "/ready", route.Path, "only this is open")
			open++
			continue
		}
		w := ask(a, method, path, "", "a")
		require.Equal(t, http.StatusUnauthorized, w.Code, name)
		require.Contains(t, w.Header().Values("WWW-Authenticate")[0], "Basic", name)
		if route.Scope != auth.Any {
			for _, other := range []auth.Scope{auth.Read, auth.Write, auth.Manage, auth.Metrics, auth.Admin} {
				if other != route.Scope && !(other == auth.Admin && route.Scope == auth.Metrics) {
					w = ask(a, method, path, string(other), "a")
					require.Equal(t, http.StatusForbidden, w.Code, "%s for scope %s", name, other)
				}
			}
		}
		if route.Tenant {
			for _, org := range []string{"b", "a|b", "b|a", "*", "b:a"} {
				user := "all"
				if org == "*" && name == "GET /logstore/api/v1/queries" {
					user = "read" // For an admin, * names the admin's own tenants here.
				}
				w = ask(a, method, path, user, org)
				require.Equal(t, http.StatusForbidden, w.Code, "%s for tenant %s", name, org)
				require.Contains(t, w.Body.String(), "do not allow the tenant", name)
			}
		}
		if method != http.MethodGet || strings.Contains(path, "pprof") {
			w = ask(a, method, path, "all", "a", "Sec-Fetch-Site", "cross-site")
			require.Equal(t, http.StatusForbidden, w.Code, "%s from another site", name)
			w = ask(a, method, path, "all", "a", "Origin", "https://evil.test")
			require.Equal(t, http.StatusForbidden, w.Code, "%s from another origin", name)
		}
	}
	require.Equal(t, 1, open)
	require.Equal(t, http.StatusForbidden, ask(a, "GET", "/flush", "all", "", "Sec-Fetch-Site", "cross-site").Code)
	require.Equal(t, http.StatusForbidden, ask(a, "GET", "/ingester/shutdown", "all", "", "Sec-Fetch-Site", "same-site").Code)
	require.Equal(t, http.StatusOK, ask(a, "GET", "/ui/", "read", "", "Sec-Fetch-Site", "cross-site").Code, "a link to the page")
	require.Equal(t, http.StatusUnauthorized, ask(a, "HEAD", "/", "", "").Code)
}

// TestPagesAreNotFramed checks that every HTML response has the security headers of the web page.
func TestPagesAreNotFramed(t *testing.T) {
	a := guarded(t, api.DefaultConfig)
	page := ask(a, "GET", "/ui/", "all", "").Header()
	require.Contains(t, page.Get("Content-Security-Policy"), "frame-ancestors 'self'")
	require.Equal(t, "SAMEORIGIN", page.Get("X-Frame-Options"))
	var pages []string
	for _, route := range a.Routes() {
		if route.Method == http.MethodPost || strings.HasSuffix(route.Path, "/profile") || strings.HasSuffix(route.Path, "/trace") {
			continue
		}
		path := wildcard.ReplaceAllString(strings.TrimSuffix(route.Path, "{$}"), "x")
		h := ask(a, "GET", path, "all", "a").Header()
		if !strings.HasPrefix(h.Get("Content-Type"), "text/html") {
			continue
		}
		pages = append(pages, path)
		for _, name := range []string{"Content-Security-Policy", "X-Frame-Options", "X-Content-Type-Options", "Referrer-Policy"} {
			require.Equal(t, page.Get(name), h.Get(name), "%s of %s", name, path)
		}
	}
	require.Subset(t, pages, []string{"/", "/ring", "/ruler/ring", "/debug/pprof/"})
}

// TestGuardedAnswers checks the responses that authorized users get.
func TestGuardedAnswers(t *testing.T) {
	a := guarded(t, api.DefaultConfig)
	require.Equal(t, http.StatusOK, ask(a, "GET", "/metrics", "metrics", "").Code)
	require.Equal(t, http.StatusOK, ask(a, "GET", "/metrics", "admin", "").Code)
	require.Equal(t, http.StatusOK, ask(a, "GET", "/debug/pprof/cmdline", "admin", "").Code)
	w := ask(a, "GET", "/logstore/api/v1/tenants", "read", "")
	require.Contains(t, w.Body.String(), `"tenant":"a"`)
	require.NotContains(t, w.Body.String(), `"tenant":"b"`)
	require.Contains(t, ask(a, "GET", "/logstore/api/v1/tenants", "all", "").Body.String(), `"tenant":"b"`)
	require.Equal(t, http.StatusOK, ask(a, "GET", "/config/tenant/v1/limits", "read", "").Code, "the only tenant is the default")

	cfg := api.DefaultConfig
	cfg.OpenMetrics = true
	require.Equal(t, http.StatusOK, ask(guarded(t, cfg), "GET", "/metrics", "", "").Code)
	cfg.AuthEnabled = false
	require.Equal(t, http.StatusForbidden, ask(guarded(t, cfg), "GET", "/config/tenant/v1/limits", "read", "a").Code, "the only tenant is fake, not a")
}

// TestWebsocketTenant checks that the tenant may be a parameter of a websocket request, but of no other request, and
// that pages of other sites cannot use it.
func TestWebsocketTenant(t *testing.T) {
	overrides, err := limits.New(limits.DefaultLimits())
	require.NoError(t, err)
	reg := prometheus.NewRegistry()
	behindProxy := api.DefaultConfig
	behindProxy.AllowedOrigins = []string{"other.test", "https://logs.test:8443/"}
	plain := api.New(behindProxy, api.Deps{
		Limits: overrides, Logger: slog.New(slog.DiscardHandler), Registerer: reg, Gatherer: reg, LogLevel: new(slog.LevelVar),
	})
	const tail = "/loki/api/v1/tail?query=x&tenant="
	f := func(a *api.API, path, user, org string, want int, wantText string, headers ...string) {
		t.Helper()
		w := ask(a, "GET", path, user, org, headers...)
		require.Equal(t, want, w.Code, w.Body.String())
		require.Contains(t, w.Body.String(), wantText)
	}
	up := []string{"Upgrade", "websocket"}
	with := func(more ...string) []string { return append(up[:2:2], more...) }
	// An error that the query does not parse shows that the tenant was accepted.
	f(plain, tail+"a", "", "", http.StatusBadRequest, "parse error", up...)
	f(plain, tail+"a", "", "", http.StatusBadRequest, "parse error", with("Origin", "http://example.com")...)
	f(plain, tail+"a", "", "", http.StatusBadRequest, "parse error", with("Origin", "https://logs.test", "X-Forwarded-Host", "logs.test")...)
	f(plain, tail+"a", "", "", http.StatusUnauthorized, tenant.ErrNoOrgID.Error())
	f(plain, tail+"a", "", "", http.StatusUnauthorized, tenant.ErrNoOrgID.Error(), with("Origin", "https://evil.test")...)
	f(plain, tail+"a", "", "", http.StatusUnauthorized, tenant.ErrNoOrgID.Error(), with("Sec-Fetch-Site", "cross-site")...)
	// Pages of other sites cannot read the tail, even if no credentials are required.
	named := func(org string, headers ...string) {
		t.Helper()
		f(plain, tail, "", org, http.StatusForbidden, "another site", with(headers...)...)
	}
	named("a", "Origin", "https://evil.test")
	named("a", "Origin", "null")
	named("a", "Sec-Fetch-Site", "cross-site", "Origin", "https://evil.test")
	f(plain, tail, "", "a", http.StatusBadRequest, "parse error", up...)
	f(plain, tail, "", "a", http.StatusBadRequest, "parse error", with("Origin", "https://LOGS.test:8443")...)
	f(plain, "/loki/api/v1/labels?tenant=a", "", "", http.StatusUnauthorized, tenant.ErrNoOrgID.Error())
	f(plain, tail+"a", "", "b|c", http.StatusBadRequest, tenant.ErrTooManyOrgIDs.Error(), up...)

	a := guarded(t, api.DefaultConfig)
	f(a, tail+"a", "read", "", http.StatusBadRequest, "parse error", up...)
	f(a, tail+"b", "read", "", http.StatusForbidden, "do not allow the tenant b", up...)
	f(a, tail+"a%7Cb", "read", "", http.StatusForbidden, "do not allow the tenant b", up...)
	f(a, tail+"a", "read", "b", http.StatusForbidden, "do not allow the tenant b", up...)
	f(a, tail+"a", "write", "", http.StatusForbidden, auth.ErrScope.Error(), up...)
	f(a, tail+"a", "read", "", http.StatusForbidden, "another site", with("Origin", "https://evil.test")...)
	f(a, tail+"a", "", "", http.StatusUnauthorized, auth.ErrNoCredentials.Error(), up...)
}
