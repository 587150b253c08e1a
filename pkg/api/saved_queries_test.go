package api_test

import (
	"log/slog"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"logstore/pkg/api"
	"logstore/pkg/objstore/objstoretest"
	"logstore/pkg/savedqueries"
)

func TestSavedQueryRoutes(t *testing.T) {
	const path = "/logstore/api/v1/saved_queries"
	reg := prometheus.NewRegistry()
	a := api.New(api.DefaultConfig, api.Deps{
		SavedQueries:    savedqueries.New(savedqueries.Config{MaxPerTenant: 1, MaxSize: 50}, objstoretest.NewMemory()),
		AlertmanagerURL: func(id string) string { return map[string]string{"a": "http://am.test"}[id] },
		Now:             func() time.Time { return time.Unix(1e9, 5) },
		Logger:          slog.New(slog.DiscardHandler),
		Registerer:      reg,
		Gatherer:        reg,
		LogLevel:        new(slog.LevelVar),
	})
	const saved = `{"queries":[{"name":"a/b","query":"1","saved_at":"2001-09-09T01:46:40Z"}]}`
	for _, step := range []struct {
		tenant string
		method string
		path   string
		body   string
		status int
		text   string
	}{
		{"a", "GET", path, "", 200, `{"queries":[]}`},
		{"a", "PUT", path, `{"name":"a/b","query":"1","saved_by":"somebody else"}`, 204, ""},
		{"a", "GET", path, "", 200, saved},
		{"a", "PUT", path, `{"name":"second","query":"1"}`, 400, "logstore.saved_queries.max_per_tenant"},
		{"b", "PUT", path, `{"name":"n","query":"` + strings.Repeat("x", 50) + `"}`, 400, "max_size is 50"},
		{"b", "PUT", path, `{"name":"n","query":"` + strings.Repeat("x", 5000) + `"}`, 400, "max_size"},
		{"b", "PUT", path, `{"name":"n","expr":"1"}`, 400, `unknown field "expr"`},
		{"b", "PUT", path, `{"query":"1"}`, 400, "it needs a name"},
		{"a|b", "GET", path, "", 400, ""},
		{"b", "DELETE", path + "?name=a/b", "", 404, "no saved query with this name"},
		{"a", "DELETE", path, "", 400, "parameter is required"},
		{"a", "DELETE", path + "?name=a/b", "", 204, ""},
		{"a", "GET", path, "", 200, `{"queries":[]}`},
		{"a", "GET", "/logstore/api/v1/features", "", 200, `"tenant":"a","manage":true,"alertmanager":true`},
		{"b", "GET", "/logstore/api/v1/features", "", 200, `"alertmanager":false,"delete_requests":false`},
	} {
		r := httptest.NewRequestWithContext(t.Context(), step.method, step.path, strings.NewReader(step.body))
		r.Header.Set("X-Scope-OrgID", step.tenant)
		w := httptest.NewRecorder()
		a.ServeHTTP(w, r)
		require.Equal(t, step.status, w.Code, "%v: %s", step, w.Body)
		require.Contains(t, w.Body.String(), step.text)
	}
}
