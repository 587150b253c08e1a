package api_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/api"
	"logstore/pkg/auth"
)

const chrome = "Mozilla/5.0 (X11; Linux x86_64) Chrome/156.0"

// pathOf returns a path that a route serves.
func pathOf(route api.Route) string {
	return wildcard.ReplaceAllString(strings.TrimSuffix(route.Path, "{$}"), "x")
}

// changes reports whether a route changes something. It does not trust Route.Changes, which a new route could lack:
// every route counts that is not a GET or a known read by POST.
func changes(route api.Route) bool {
	switch route.Method {
	case http.MethodGet:
		return route.Path == "/flush" || route.Path == "/ingester/shutdown"
	case http.MethodPost:
		isQuery := route.Scope == auth.Read && route.ObeysPolicy
		return !isQuery && route.Path != "/loki/api/v1/format_query" && route.Path != "/memberlist"
	}
	return !strings.HasPrefix(route.Path, "/debug/pprof/")
}

// TestOtherSitesChangeNothing sends each request to each route that changes something, with and without users. The
// host of the store is example.com.
func TestOtherSitesChangeNothing(t *testing.T) {
	const (
		served    = 0
		otherSite = http.StatusForbidden
		noGet     = http.StatusMethodNotAllowed
	)
	browser := func(headers ...string) []string { return append(headers, "User-Agent", chrome) }
	crossSite := func(origin string) []string { return browser("Origin", origin, "Sec-Fetch-Site", "cross-site") }
	senders := map[string]struct {
		headers      []string
		get, nonGets int
	}{
		"another site":        {crossSite("https://evil.test"), otherSite, otherSite},
		"an image over HTTPS": {browser("Sec-Fetch-Site", "cross-site"), otherSite, otherSite},
		"a sibling domain":    {browser("Sec-Fetch-Site", "same-site"), otherSite, otherSite},
		"plain HTTP":          {browser("Origin", "http://evil.test"), otherSite, otherSite},
		"another port":        {browser("Origin", "http://example.com:8080"), otherSite, otherSite},
		"a sandboxed frame":   {browser("Origin", "null"), otherSite, otherSite},
		// Browsers omit Origin only from a GET.
		"an image over HTTP": {browser(), noGet, served},
		"our page":           {browser("Origin", "http://example.com"), noGet, served},
		"an allowed page":    {crossSite("https://friend.test"), noGet, served},
		"behind a gateway":   {browser("Origin", "http://logs.test", "X-Forwarded-Host", "logs.test"), noGet, served},
		"Grafana's proxy":    {[]string{"User-Agent", "Grafana/12", "Sec-Fetch-Site", "same-origin"}, noGet, served},
		"a script":           {[]string{"User-Agent", "curl/8.5.0"}, served, served},
	}
	cfg := api.DefaultConfig
	cfg.AllowedOrigins = []string{"friend.test"}
	for name, a := range map[string]*api.API{"with users": guarded(t, cfg), "without users": apiWith(t, cfg, nil)} {
		t.Run(name, func(t *testing.T) {
			tested := 0
			for _, route := range a.Routes() {
				require.Equal(t, changes(route), route.Changes, "%s %s", route.Method, route.Path)
				if !route.Changes {
					continue
				}
				tested++
				for sender, s := range senders {
					want := s.nonGets
					if route.Method == http.MethodGet {
						want = s.get
					}
					w := ask(a, route.Method, pathOf(route), "all", "a", s.headers...)
					request := route.Method + " " + route.Path + " from " + sender
					if want == served { // The handlers have no backends, so they may fail in other ways.
						require.NotContains(t, []int{http.StatusUnauthorized, otherSite, noGet}, w.Code, request)
						continue
					}
					require.Equal(t, want, w.Code, request)
					cure := map[int]string{otherSite: "logstore.allowed_origins", noGet: "use POST"}[want]
					require.Contains(t, w.Body.String(), cure, request)
				}
			}
			require.Greater(t, tested, 30)
		})
	}
}

func TestOtherSitesMayPostQueriesWithoutUsers(t *testing.T) {
	a := apiWith(t, api.DefaultConfig, nil)
	for _, route := range a.Routes() {
		if route.Method == http.MethodPost && !route.Changes && route.Path != "/mcp" {
			w := ask(a, route.Method, pathOf(route), "", "a", "Origin", "https://grafana.test", "User-Agent", chrome)
			require.NotEqual(t, http.StatusForbidden, w.Code, route.Path)
		}
	}
}

// TestTokenOfAProxyOpensNoGet checks a store behind a sign-in proxy that adds a token to the requests of browsers.
func TestTokenOfAProxyOpensNoGet(t *testing.T) {
	a := apiWith(t, api.DefaultConfig, nil)
	w := ask(a, http.MethodGet, "/ingester/shutdown", "", "", "User-Agent", chrome, "Authorization", "Bearer any")
	require.Equal(t, http.StatusMethodNotAllowed, w.Code)
}
