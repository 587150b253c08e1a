package api_test

import (
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"logstore/pkg/api"
)

func TestLocalHostsOnly(t *testing.T) {
	cfg := api.DefaultConfig
	cfg.AllowedOrigins = []string{"friend.test:3100"}
	anyHost := apiWith(t, cfg, nil)
	a := apiWith(t, cfg, nil)
	a.RefuseForeignHosts()

	browsers := [][]string{
		{"User-Agent", chrome},
		{"User-Agent", chrome, "Authorization", "Bearer any", "X-Forwarded-Host", "localhost:3100"},
		{"User-Agent", "curl/8.5.0", "Accept-Language", ""}, // The page has chosen both values.
	}
	for _, headers := range browsers {
		for _, route := range a.Routes() {
			if route.Path == "/ready" {
				continue
			}
			sent := headers
			if route.Method != http.MethodGet && route.Method != http.MethodHead {
				sent = append([]string{"Origin", "http://evil.test:3100"}, headers...)
			}
			w := ask(a, route.Method, "http://evil.test:3100"+pathOf(route), "", "a", sent...)
			require.Equal(t, http.StatusForbidden, w.Code, "%s %s %v", route.Method, route.Path, headers)
			require.Contains(t, w.Body.String(), "logstore.allowed_origins")
		}
		for host, want := range map[string]int{
			"localhost:3100": 200, "LOCALHOST.": 200, "logs.localhost": 200, "127.0.0.1:3100": 200, "[::1]:3100": 200,
			"friend.test:3100": 200, "localhost.evil.test": 403, "127.0.0.1.evil.test": 403, "a.evillocalhost": 403,
			"nas:3100": 200, "nas.local": 200, "host.docker.internal:3100": 200, "NAS.home.arpa.": 200,
			"local.evil.test": 403, "a.notinternal": 403, "evilhome.arpa": 403,
		} {
			require.Equal(t, want, ask(a, "GET", "http://"+host+"/ui/", "", "", headers...).Code, host)
			require.Equal(t, http.StatusOK, ask(anyHost, "GET", "http://"+host+"/ui/", "", "", headers...).Code, host)
		}
	}
	for _, script := range [][]string{
		{"User-Agent", "curl/8.5.0"},
		{"User-Agent", "node", "Accept-Language", "*", "Sec-Fetch-Mode", "cors"},
	} {
		require.Equal(t, http.StatusOK, ask(a, "GET", "http://logs.test/metrics", "", "", script...).Code, script)
	}
}

func TestProgramsAndProbesMayUseAnyName(t *testing.T) {
	a := pushAPI(t, func(context.Context) error { return nil })
	a.RefuseForeignHosts()
	push := func(headers ...string) int {
		r := httptest.NewRequest("POST", "http://logs.test/loki/api/v1/push", strings.NewReader(lokiRecord))
		r.Header.Set("Content-Type", "application/json")
		for i := 0; i < len(headers); i += 2 {
			r.Header.Set(headers[i], headers[i+1])
		}
		w := httptest.NewRecorder()
		a.ServeHTTP(w, r)
		return w.Code
	}
	deno := []string{"User-Agent", "Deno/2.8.0", "Accept-Language", "*"}
	require.Equal(t, http.StatusNoContent, push(deno...))
	require.Equal(t, http.StatusNoContent, push("User-Agent", chrome))
	for _, origin := range []string{"http://logs.test", "null"} {
		require.Equal(t, http.StatusForbidden, push(append(deno, "Origin", origin)...), origin)
	}
	// A page can send these headers, too.
	require.Equal(t, http.StatusForbidden, ask(a, "GET", "http://logs.test/metrics", "", "", deno...).Code)

	a = api.New(api.DefaultConfig, api.Deps{
		Ready:      func() error { return nil },
		Logger:     slog.New(slog.DiscardHandler),
		Registerer: prometheus.NewRegistry(),
	})
	a.RefuseForeignHosts()
	require.Equal(t, http.StatusOK, ask(a, "GET", "http://logs.test/ready", "", "", "User-Agent", chrome).Code)
}

func TestSecurePagesMayHaveAnyName(t *testing.T) {
	a := apiWith(t, api.DefaultConfig, nil)
	a.RefuseForeignHosts()
	f := func(want int, headers ...string) {
		t.Helper()
		w := ask(a, "GET", "http://logs.test/metrics", "", "", append(headers, "User-Agent", chrome)...)
		require.Equal(t, want, w.Code, headers)
	}
	f(http.StatusOK, "Sec-Fetch-Site", "none")
	f(http.StatusOK, "Sec-Fetch-Site", "same-origin", "Origin", "https://logs.test")
	f(http.StatusOK, "Upgrade", "websocket", "Origin", "https://logs.test")
	f(http.StatusOK, "Content-Type", "application/json", "Origin", "https://logs.test")
	f(http.StatusForbidden, "Content-Type", "application/json", "Origin", "http://logs.test")
	f(http.StatusForbidden, "Sec-Fetch-Site", "same-origin", "Origin", "http://logs.test")
	f(http.StatusForbidden, "Upgrade", "websocket", "Origin", "http://logs.test")
	f(http.StatusForbidden, "Origin", "https://logs.test") // A secure page may submit a form over plain HTTP.
	f(http.StatusForbidden, "X-Forwarded-Proto", "https")
}

// TestAllowedOriginBehindAProxy follows the advice of the refusal. The proxy drops the port, as nginx's $host does.
func TestAllowedOriginBehindAProxy(t *testing.T) {
	for _, c := range []struct {
		allowed, origin string
		isRefused       bool
	}{
		{allowed: "logs.test:80", origin: "http://logs.test"},
		{allowed: "logs.test:443", origin: "https://logs.test"},
		{allowed: "https://logs.test/", origin: "https://logs.test"},
		{allowed: "logs.test:8088", origin: "http://logs.test:8088"},
		{allowed: "logs.test.:8088", origin: "http://logs.test.:8088"},
		{allowed: "logs.test:8088", origin: "http://logs.test:8089", isRefused: true},
		{allowed: "logs.test:443", origin: "http://logs.test", isRefused: true},
	} {
		cfg := api.DefaultConfig
		cfg.AllowedOrigins = []string{c.allowed}
		a := apiWith(t, cfg, nil)
		a.RefuseForeignHosts()
		require.Equal(t, http.StatusOK, ask(a, "GET", "http://logs.test/ui/", "", "", "User-Agent", chrome).Code, c)
		w := ask(a, "POST", "http://logs.test/loki/api/v1/push", "", "a",
			"User-Agent", chrome, "Origin", c.origin, "Sec-Fetch-Site", "same-site")
		require.Equal(t, c.isRefused, w.Code == http.StatusForbidden, c)
	}
}
