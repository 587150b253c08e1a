package api_test

import (
	"context"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/api"
	"logstore/pkg/auth"
)

// access is the scope that a route requires, and what its requests do.
type access struct {
	scope   auth.Scope
	tenant  bool // it concerns the tenants of the request
	changes bool // it changes or stops something
	// obeys is true if it shows nothing that a label policy hides. Otherwise it refuses restricted users, unless it is
	// for pushes or needs no scope.
	obeys bool
}

// accessTable has each route in one row. A new route must be added to the row that it belongs to.
var accessTable = []struct {
	access
	routes string
}{
	{access{scope: auth.Open}, `GET /ready`},
	{access{scope: auth.Any}, `GET /{$}  GET /explore  GET /ui  GET /ui/{path...}  GET /loki/api/v1/status/buildinfo  GET /loki/api/v1/format_query  POST /loki/api/v1/format_query`},
	{access{scope: auth.Metrics}, `GET /metrics`},
	{access{scope: auth.Read, obeys: true}, `GET /logstore/api/v1/tenants  POST /mcp`},
	{access{scope: auth.Admin}, `
		GET /services  GET /config  GET /log_level  GET /ingester/prepare_shutdown  GET /compactor/status  GET /memberlist  POST /memberlist
		GET /ring  GET /distributor/ring  GET /compactor/ring  GET /scheduler/ring  GET /ruler/ring  GET /indexgateway/ring
		GET /logstore/api/v1/storage  GET /logstore/api/v1/disk  GET /logstore/api/v1/usage/all  GET /compactor/ui/api/v1/deletes
		/debug/pprof/  /debug/pprof/cmdline  /debug/pprof/profile  /debug/pprof/symbol  /debug/pprof/trace`},
	{access{scope: auth.Admin, changes: true}, `
		POST /log_level  GET /flush  POST /flush  POST /ingester/prepare_shutdown  DELETE /ingester/prepare_shutdown
		GET /ingester/shutdown  POST /ingester/shutdown  POST /ingester/flush_shutdown
		POST /ring  POST /distributor/ring  POST /compactor/ring  POST /scheduler/ring  POST /ruler/ring  POST /indexgateway/ring`},
	{access{scope: auth.Write, tenant: true, changes: true}, `POST /loki/api/v1/push  POST /api/prom/push  POST /otlp/v1/logs  POST /v1/logs`},
	{access{scope: auth.Manage, tenant: true, changes: true, obeys: true}, `DELETE /logstore/api/v1/queries/{id}`},
	{access{scope: auth.Manage, tenant: true, changes: true}, `
		PUT /logstore/api/v1/saved_queries  DELETE /logstore/api/v1/saved_queries
		POST /loki/api/v1/delete  PUT /loki/api/v1/delete  DELETE /loki/api/v1/delete  POST /compactor/ui/api/v1/deletes
		POST /loki/api/v1/rules/{namespace}  DELETE /loki/api/v1/rules/{namespace}  DELETE /loki/api/v1/rules/{namespace}/{group}
		PATCH /loki/api/v1/rules/{namespace}  POST /loki/api/v1/rules/{namespace}/{group}/test
		POST /api/prom/rules/{namespace}  DELETE /api/prom/rules/{namespace}  DELETE /api/prom/rules/{namespace}/{group}
		POST /api/v1/rules/{namespace}  DELETE /api/v1/rules/{namespace}  DELETE /api/v1/rules/{namespace}/{group}`},
	{access{scope: auth.Read, tenant: true, obeys: true}, `
		GET /loki/api/v1/query_range  POST /loki/api/v1/query_range  GET /loki/api/v1/query  POST /loki/api/v1/query
		GET /loki/api/v1/labels  POST /loki/api/v1/labels  GET /loki/api/v1/label  POST /loki/api/v1/label
		GET /loki/api/v1/label/{name}/values  POST /loki/api/v1/label/{name}/values  GET /loki/api/v1/series  POST /loki/api/v1/series
		GET /loki/api/v1/detected_labels  POST /loki/api/v1/detected_labels  GET /loki/api/v1/detected_fields  POST /loki/api/v1/detected_fields
		GET /loki/api/v1/detected_field/{name}/values  POST /loki/api/v1/detected_field/{name}/values
		GET /loki/api/v1/index/stats  POST /loki/api/v1/index/stats  GET /loki/api/v1/index/shards  POST /loki/api/v1/index/shards
		GET /loki/api/v1/index/volume  POST /loki/api/v1/index/volume  GET /loki/api/v1/index/volume_range  POST /loki/api/v1/index/volume_range
		GET /loki/api/v1/patterns  POST /loki/api/v1/patterns  GET /loki/api/v1/tail  GET /api/prom/tail
		GET /api/prom/query  POST /api/prom/query  GET /api/prom/label  POST /api/prom/label
		GET /api/prom/label/{name}/values  POST /api/prom/label/{name}/values  GET /api/prom/series  POST /api/prom/series
		GET /logstore/api/v1/features  GET /logstore/api/v1/usage  GET /logstore/api/v1/export  POST /logstore/api/v1/export
		GET /logstore/api/v1/changed  POST /logstore/api/v1/changed  GET /logstore/api/v1/search  POST /logstore/api/v1/search
		GET /logstore/api/v1/search/table  POST /logstore/api/v1/search/table
		GET /logstore/api/v1/search/rule  POST /logstore/api/v1/search/rule
		GET /logstore/api/v1/search/audit  POST /logstore/api/v1/search/audit
		GET /logstore/api/v1/services  POST /logstore/api/v1/services  GET /logstore/api/v1/nearest  POST /logstore/api/v1/nearest
		GET /logstore/api/v1/queries  GET /loki/api/v1/drilldown-limits  GET /config/tenant/v1/limits`},
	{access{scope: auth.Read, tenant: true}, `
		GET /logstore/api/v1/saved_queries
		GET /loki/api/v1/delete  GET /logstore/api/v1/delete_preview  GET /loki/api/v1/cache/generation_numbers
		GET /loki/api/v1/rules  GET /loki/api/v1/rules/{namespace}  GET /loki/api/v1/rules/{namespace}/{group}
		GET /api/prom/rules  GET /api/prom/rules/{namespace}  GET /api/prom/rules/{namespace}/{group}
		GET /api/v1/rules  GET /api/v1/rules/{namespace}  GET /api/v1/rules/{namespace}/{group}
		GET /prometheus/api/v1/rules  GET /prometheus/api/v1/alerts`},
}

// accessRows returns the table by route.
func accessRows(t *testing.T) map[string]access {
	rows := map[string]access{}
	for _, row := range accessTable {
		method := ""
		for _, word := range strings.Fields(row.routes) {
			if !strings.HasPrefix(word, "/") {
				method = word + " "
				continue
			}
			require.NotContains(t, rows, method+word, "it stands twice")
			rows[method+word], method = row.access, ""
		}
	}
	return rows
}

// matrixUsers returns users of one, two and all tenants, with one scope and with all.
func matrixUsers() []auth.User {
	all := []auth.Scope{auth.Read, auth.Write, auth.Manage, auth.Metrics, auth.Admin}
	var users []auth.User
	add := func(name string, tenants []string, scopes ...auth.Scope) {
		users = append(users, auth.User{Name: name, PasswordHash: auth.HashToken([]byte("pw")), TokenHashes: []string{auth.HashToken([]byte(name))}, Tenants: tenants, Scopes: scopes})
	}
	for _, s := range all {
		add(string(s), []string{"a"}, s)
	}
	add("default", []string{"a"})
	users[len(users)-1].Scopes = nil
	add("restricted", []string{"a"}, auth.Read, auth.Write, auth.Manage)
	users[len(users)-1].Selectors = []string{`{env="dev"}`}
	add("one", []string{"a"}, all...)
	add("two", []string{"a", "b"}, all...)
	add("every", []string{"*"}, all...)
	return users
}

// wanted returns the status with which a request is refused, or 0 if it is accepted.
func wanted(row access, method string, u *auth.User, org string, token bool) int {
	scopes := u.Scopes
	if scopes == nil {
		scopes = []auth.Scope{auth.Read, auth.Write, auth.Manage}
	}
	switch {
	case row.scope == auth.Open:
		return 0
	case row.scope != auth.Any && !slices.Contains(scopes, row.scope) && !(row.scope == auth.Metrics && slices.Contains(scopes, auth.Admin)):
		return http.StatusForbidden
	case row.changes && method == http.MethodGet && !token:
		return http.StatusMethodNotAllowed
	case !row.tenant:
		return 0
	case org == "" && (len(u.Tenants) > 1 || u.Tenants[0] == "*"):
		return http.StatusUnauthorized
	}
	for id := range strings.SplitSeq(org, "|") {
		if id != "" && u.Tenants[0] != "*" && !slices.Contains(u.Tenants, id) {
			return http.StatusForbidden
		}
	}
	if u.Selectors != nil && !row.obeys && row.scope != auth.Write {
		return http.StatusForbidden
	}
	return 0
}

// TestAccessMatrix requests each route from a browser as each user, for each choice of tenants, with a password and
// with a token.
func TestAccessMatrix(t *testing.T) {
	testshort.Skip(t)
	users := matrixUsers()
	a := withUsers(t, api.DefaultConfig, users...)
	rows := accessRows(t)
	for _, route := range testshort.Cases(a.Routes()) {
		name := strings.TrimSpace(route.Method + " " + route.Path)
		row, ok := rows[name]
		require.True(t, ok, "%s is in no row of accessTable: who may ask it, and does it change something?", name)
		delete(rows, name)
		require.Equal(t, row, access{scope: route.Scope, tenant: route.Tenant, changes: route.Changes, obeys: route.ObeysPolicy}, name)
		method := route.Method
		if method == "" {
			method = http.MethodGet
		}
		path := wildcard.ReplaceAllString(strings.TrimSuffix(route.Path, "{$}"), "x")
		for i := range users {
			for _, org := range []string{"", "a", "b", "a|b"} {
				for _, token := range []bool{false, true} {
					r := httptest.NewRequest(method, path, nil)
					// Handlers that would block return at once.
					ctx, cancel := context.WithCancel(r.Context())
					cancel()
					r = r.WithContext(ctx)
					r.Header.Set("X-Scope-OrgID", org)
					r.Header.Set("User-Agent", "Mozilla/5.0")
					r.SetBasicAuth(users[i].Name, "pw")
					if token {
						r.Header.Set("Authorization", "Bearer "+users[i].Name)
					}
					w := httptest.NewRecorder()
					a.ServeHTTP(w, r)
					got := w.Code
					if !slices.Contains([]int{http.StatusUnauthorized, http.StatusForbidden, http.StatusMethodNotAllowed}, got) {
						got = 0
					}
					require.Equal(t, wanted(row, method, &users[i], org, token), got, "%s as %s for tenant %q, token: %t: %s", name, users[i].Name, org, token, w.Body)
					if got == http.StatusMethodNotAllowed {
						require.Contains(t, w.Body.String(), "use POST, or a bearer token")
						require.Equal(t, "POST", w.Header().Get("Allow"))
					}
				}
			}
		}
	}
	require.Empty(t, slices.Collect(maps.Keys(rows)), "rows without a route")
}

// withUsers returns an API with some users.
func withUsers(t *testing.T, cfg api.Config, users ...auth.User) *api.API {
	t.Helper()
	source := auth.UserSource{
		Name: "test", Period: time.Hour, Read: func() ([]byte, error) { return nil, nil },
		Parse: func([]byte) (auth.File, error) { return auth.File{Users: users}, nil },
	}
	who, err := auth.New(source, slog.New(slog.DiscardHandler), prometheus.NewRegistry())
	require.NoError(t, err)
	return apiWith(t, cfg, who)
}
