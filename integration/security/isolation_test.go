package security

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/pkg/api"
	"logstore/pkg/deletes"
	"logstore/pkg/limits"
	"logstore/pkg/ruler"
)

// allRoutes returns the routes of the router.
func allRoutes(t testing.TB) map[string]api.Route {
	t.Helper()
	overrides, err := limits.New(limits.DefaultLimits())
	require.NoError(t, err)
	reg := prometheus.NewRegistry()
	a := api.New(api.DefaultConfig, api.Deps{
		Limits: overrides, Logger: slog.New(slog.DiscardHandler), Registerer: reg, Gatherer: reg, LogLevel: new(slog.LevelVar),
		Ruler: &ruler.Cluster{}, Deletes: &deletes.Store{}, Compactor: func() any { return nil },
	})
	routes := map[string]api.Route{}
	for _, r := range a.Routes() {
		routes[strings.TrimSpace(r.Method+" "+r.Path)] = r
	}
	return routes
}

// isolation is a store with two tenants. Their streams, lines, fields, rules and delete requests contain their names,
// and the same queries match them.
type isolation struct {
	*testing.T
	p     *harness.Process
	start string
	// requests are the IDs of the tenants' delete requests.
	requests map[string]string
	pushed   int
}

const (
	alice = "secretofalice"
	bert  = "secretofbert"
)

func (s *isolation) ask(who, method, path, body string) (int, string) {
	s.Helper()
	return harness.Asked(s.T, http.DefaultClient, method, s.p.URL+path, "", who, body)
}

func pushOf(who, line string) string {
	return fmt.Sprintf(`{"streams":[{"stream":{"env":"x","app":"%s","%s":"yes"},"values":[["%d","%s"]]}]}`, who, who, time.Now().UnixNano(), line)
}

const ruleText = "name: %s\nrules:\n- alert: %s\n  expr: sum(count_over_time({env=\"x\"}[1m])) > 0\n"

func (s *isolation) fill(who string, lines int) {
	s.Helper()
	for i := range lines {
		status, text := s.ask(who, "POST", "/loki/api/v1/push", pushOf(who, fmt.Sprintf("field_%s=1 msg=%s n=%d", who, who, i)))
		require.Equal(s, 204, status, text)
	}
	status, text := s.ask(who, "POST", "/loki/api/v1/rules/shared", fmt.Sprintf(ruleText, who, who))
	require.Equal(s, 202, status, text)
	status, text = s.ask(who, "POST", "/loki/api/v1/delete?"+url.Values{"query": {`{app="` + who + `"} |= "nothing"`}, "start": {"1700000000"}, "end": {"1700000100"}}.Encode(), "")
	require.Equal(s, 204, status, text)
	status, text = s.ask(who, "PUT", "/logstore/api/v1/saved_queries", `{"name":"shared","query":"`+who+`"}`)
	require.Equal(s, 204, status, text)
	_, text = s.ask(who, "GET", "/loki/api/v1/delete", "")
	_, id, ok := strings.Cut(text, `"request_id":"`)
	require.True(s, ok, text)
	s.requests[who], _, _ = strings.Cut(id, `"`)
}

// intact checks that all data of alice still exist.
func (s *isolation) intact(after string) {
	s.Helper()
	_, text := s.ask(alice, "GET", "/loki/api/v1/query_range?"+s.params("query", `{env="x"}`), "")
	require.Equal(s, 3, strings.Count(text, "msg="+alice), "%s: %s", after, text)
	require.NotContains(s, text, bert, after)
	_, text = s.ask(alice, "GET", "/logstore/api/v1/saved_queries", "")
	require.Contains(s, text, `"query":"`+alice, after)
	_, text = s.ask(alice, "GET", "/loki/api/v1/rules", "")
	require.Contains(s, text, "name: "+alice, after)
	require.NotContains(s, text, bert, after)
	_, text = s.ask(alice, "GET", "/loki/api/v1/delete", "")
	require.Contains(s, text, s.requests[alice], after)
}

func (s *isolation) params(pairs ...string) string {
	v := url.Values{"start": {s.start}}
	if len(pairs) == 1 {
		return "" // no parameters
	}
	for i := 0; i < len(pairs); i += 2 {
		v.Set(pairs[i], pairs[i+1])
	}
	return v.Encode()
}

// attempt is a request of bert to a route, with its checks.
type attempt func(s *isolation, method, path string)

// reads queries as both tenants, and checks that each response has the tenant's own name, and not the other's.
func reads(pairs ...string) attempt { return readsWith(true, pairs...) }

// quiet queries as both tenants, and checks that no response has the other's name. It need not have the own.
func quiet(pairs ...string) attempt { return readsWith(false, pairs...) }

func readsWith(own bool, pairs ...string) attempt {
	return func(s *isolation, method, path string) {
		s.Helper()
		for who, other := range map[string]string{alice: bert, bert: alice} {
			status, text := s.ask(who, method, path+"?"+s.params(pairs...), "")
			require.Equal(s, 200, status, "%s %s: %s", method, path, text)
			require.NotContains(s, text, other, "%s %s as %s", method, path, who)
			if own {
				require.Contains(s, text, who, "%s %s as %s", method, path, who)
			}
		}
	}
}

// counts checks that each tenant gets the number of its own lines.
func counts(s *isolation, method, path string) {
	for who, want := range map[string]string{alice: `"entries":3`, bert: `"entries":1`} {
		_, text := s.ask(who, method, path+"?"+s.params("query", `{env="x"}`), "")
		require.Contains(s, text, want, "%s %s as %s", method, path, who)
	}
}

// changes sends a modification as bert, for a name that alice uses, too, and checks that hers is unchanged.
func changes(body string, wantStatus int, pairs ...string) attempt {
	return func(s *isolation, method, path string) {
		if len(pairs) > 0 {
			path += "?" + url.Values{pairs[0]: {pairs[1]}, "start": {"1600000000"}}.Encode()
		}
		status, text := s.ask(bert, method, path, body)
		require.Equal(s, wantStatus, status, "%s %s: %s", method, path, text)
		s.intact(method + " " + path)
	}
}

func pushes(body func(line string) string) attempt {
	return func(s *isolation, method, path string) {
		s.pushed++
		line := fmt.Sprintf("pushed-%d", s.pushed)
		status, text := s.ask("third", method, path, body(line))
		require.Less(s, status, 300, text)
		query := "/loki/api/v1/query_range?" + s.params("query", `{service_name=~".+"}`)
		_, text = s.ask("third", "GET", query, "")
		require.Contains(s, text, line, path)
		_, text = s.ask(alice, "GET", query, "")
		require.NotContains(s, text, line, path)
	}
}

func tails(s *isolation, _, path string) {
	ctx, cancel := context.WithTimeout(s.Context(), time.Minute)
	defer cancel()
	conn := harness.DialTail(ctx, s.T, s.p, bert, url.Values{"query": {`{env="x"}`}, "start": {s.start}})
	defer conn.CloseNow()
	_, text, err := conn.Read(ctx)
	require.NoError(s, err)
	require.Contains(s, string(text), bert, path)
	require.NotContains(s, string(text), alice, path)
}

func otlpOf(line string) string {
	return fmt.Sprintf(`{"resourceLogs":[{"resource":{"attributes":[{"key":"service.name","value":{"stringValue":"third"}}]},"scopeLogs":[{"logRecords":[{"timeUnixNano":"%d","body":{"stringValue":"%s"}}]}]}]}`, time.Now().UnixNano(), line)
}

// tenantCases returns an attempt for each route with tenant data. A route without one fails the test.
func tenantCases() map[string]attempt {
	lineOf := func(line string) string { return pushOf("third", line) }
	stop := func(s *isolation, method, path string) {
		status, _ := s.ask(bert, method, path, "")
		require.Equal(s, 404, status)
	}
	m := map[string]attempt{
		"POST /loki/api/v1/push": pushes(lineOf), "POST /api/prom/push": pushes(lineOf), "POST /otlp/v1/logs": pushes(otlpOf), "POST /v1/logs": pushes(otlpOf),
		"GET /loki/api/v1/tail": tails, "GET /api/prom/tail": tails,
		"GET /logstore/api/v1/changed": quiet("query", `{env="x"}`), "POST /logstore/api/v1/changed": quiet("query", `{env="x"}`),
		"GET /logstore/api/v1/queries": quiet(), "DELETE /logstore/api/v1/queries/{id}": stop,
		"GET /logstore/api/v1/features": reads(), "GET /logstore/api/v1/saved_queries": reads(),
		"PUT /logstore/api/v1/saved_queries":    changes(`{"name":"shared","query":"other"}`, 204),
		"DELETE /logstore/api/v1/saved_queries": changes("", 204, "name", "shared"),
		"GET /loki/api/v1/drilldown-limits":     quiet(), "GET /config/tenant/v1/limits": quiet(),
		"GET /prometheus/api/v1/rules": quiet(), "GET /prometheus/api/v1/alerts": quiet(),
		"GET /loki/api/v1/delete": reads("none"), "GET /loki/api/v1/cache/generation_numbers": quiet(),
		"POST /loki/api/v1/delete": changes("", 204, "query", `{env="x"}`), "PUT /loki/api/v1/delete": changes("", 204, "query", `{env="x"}`),
		"GET /logstore/api/v1/delete_preview": reads("query", `{env="x"}`, "start", "1700000000"),
		"POST /compactor/ui/api/v1/deletes":   changes("", 204, "query", `{env="x"}`),
		"DELETE /loki/api/v1/delete": func(s *isolation, method, path string) {
			changes("", 404)(s, method, path+"?force=true&request_id="+s.requests[alice])
		},
	}
	selector := []string{"query", `{env="x"}`}
	for path, a := range map[string]attempt{
		"/loki/api/v1/query_range": reads(selector...), "/loki/api/v1/query": reads("query", `count_over_time({env="x"}[1h])`),
		"/loki/api/v1/labels": reads(), "/loki/api/v1/label": reads(), "/loki/api/v1/label/{name}/values": reads(),
		"/loki/api/v1/series": reads("match[]", `{env="x"}`), "/loki/api/v1/detected_labels": reads(), "/loki/api/v1/detected_fields": reads(selector...),
		"/loki/api/v1/detected_field/{name}/values": reads(selector...), "/loki/api/v1/index/stats": counts,
		"/loki/api/v1/index/volume":       reads("query", `{env="x"}`, "targetLabels", "app"),
		"/loki/api/v1/index/volume_range": reads("query", `{env="x"}`, "targetLabels", "app"),
		"/loki/api/v1/index/shards":       quiet("query", `{env="x"}`, "targetBytesPerShard", "1MB"), "/loki/api/v1/patterns": quiet(selector...),
		"/logstore/api/v1/services":     reads(),
		"/logstore/api/v1/export":       reads(selector...),
		"/logstore/api/v1/nearest":      quiet(selector...),
		"/logstore/api/v1/search/rule":  quiet("q", "env:x", "when", "silent"),
		"/logstore/api/v1/search/audit": reads("expr", `count_over_time({env="x"} [5m]) > 0`),
		"/logstore/api/v1/search/table": reads("q", "app:in(env:x | fields app) | top app"),
		"/logstore/api/v1/search":       reads("q", "app:secretof field_secretof:1"),
		"/api/prom/query":               reads(selector...), "/api/prom/label": reads(), "/api/prom/label/{name}/values": reads(), "/api/prom/series": reads("match[]", `{env="x"}`),
	} {
		m["GET "+path], m["POST "+path] = a, a
	}
	m["POST /loki/api/v1/rules/{namespace}/{group}/test"] = func(s *isolation, method, path string) {
		status, text := s.ask(bert, method, path+"?rule="+alice, "")
		require.Contains(s, []int{400, 404}, status, "bert has no such rule: %s", text)
	}
	m["GET /logstore/api/v1/usage"] = reads()
	m["PATCH /loki/api/v1/rules/{namespace}"] = changes(
		fmt.Sprintf(`{"group":%q,"old":{"alert":%[1]q,"expr":"sum(count_over_time({env=\"x\"}[1m])) > 0"}}`, alice), 409)
	for _, path := range []string{"/loki/api/v1/rules", "/api/prom/rules", "/api/v1/rules"} {
		m["GET "+path], m["GET "+path+"/{namespace}"] = reads(), reads()
		m["GET "+path+"/{namespace}/{group}"] = func(s *isolation, method, path string) {
			status, text := s.ask(bert, method, path, "")
			require.Equal(s, 404, status)
			require.NotContains(s, text, "expr", path)
		}
		m["POST "+path+"/{namespace}"] = changes(fmt.Sprintf(ruleText, alice, "other"), 202)
		m["DELETE "+path+"/{namespace}/{group}"] = func(s *isolation, method, path string) {
			s.ask(bert, method, path, "")
			s.intact(method + " " + path)
		}
		m["DELETE "+path+"/{namespace}"] = m["DELETE "+path+"/{namespace}/{group}"]
	}
	return m
}

// processRoutes are about the process or the same for all tenants. They may return names of tenants, but none of their
// data. Those with a reason are not requested.
var processRoutes = map[string]string{
	"GET /{$}": "", "GET /ready": "", "GET /services": "", "GET /config": "", "GET /loki/api/v1/status/buildinfo": "", "GET /log_level": "", "POST /log_level": "sets the level of the process's log",
	"GET /flush": "", "POST /flush": "", "GET /ingester/prepare_shutdown": "", "POST /ingester/prepare_shutdown": "ends the process", "DELETE /ingester/prepare_shutdown": "ends the process",
	"GET /ingester/shutdown": "ends the process", "POST /ingester/shutdown": "ends the process", "POST /ingester/flush_shutdown": "ends the process",
	"GET /ring": "", "GET /distributor/ring": "", "GET /compactor/ring": "", "GET /scheduler/ring": "", "GET /ruler/ring": "",
	"GET /indexgateway/ring": "", "POST /indexgateway/ring": "forgets members",
	"POST /ring": "forgets members", "POST /distributor/ring": "forgets members", "POST /compactor/ring": "forgets members", "POST /scheduler/ring": "forgets members", "POST /ruler/ring": "forgets members",
	"GET /compactor/status": "", "GET /memberlist": "", "POST /memberlist": "", "GET /metrics": "",
	"/debug/pprof/": "", "/debug/pprof/cmdline": "", "/debug/pprof/symbol": "", "/debug/pprof/profile": "takes a while", "/debug/pprof/trace": "takes a while",
	"GET /explore": "", "GET /ui": "", "GET /ui/{path...}": "", "GET /logstore/api/v1/tenants": "", "GET /logstore/api/v1/storage": "", "GET /logstore/api/v1/usage/all": "", "GET /logstore/api/v1/disk": "",
	"GET /loki/api/v1/format_query": "", "POST /loki/api/v1/format_query": "",
	"POST /mcp":                        "each call of a tool finds its tenants: TestMCPTenants",
	"GET /compactor/ui/api/v1/deletes": "for operators: the delete requests of all tenants; built-in authentication wants the scope admin",
}

// changesSomething reports whether a route modifies data. Such routes are tested last.
func changesSomething(r api.Route) bool {
	switch r.Method {
	case http.MethodDelete, http.MethodPut, http.MethodPatch:
		return true
	case http.MethodPost:
		for _, part := range []string{"/push", "/v1/logs", "/rules/", "/delete"} {
			if strings.Contains(r.Path, part) {
				return true
			}
		}
	}
	return false
}

// TestIsolation checks for every route of the router that a tenant cannot read or change the data of another.
func TestIsolation(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	config := filepath.Join(dir, "logstore.yaml")
	require.NoError(t, os.WriteFile(config, []byte("auth_enabled: true\npattern_ingester: {enabled: true}\ncompactor: {retention_enabled: true, delete_request_store: filesystem}\n"+
		"limits_config: {deletion_mode: filter-and-delete, volume_enabled: true}\n"), 0o600))
	p := harness.NewProcess(t, dir, "-config.file="+config)
	p.Start()
	s := &isolation{T: t, p: p, start: fmt.Sprint(time.Now().Add(-time.Hour).UnixNano()), requests: map[string]string{}}
	s.fill(alice, 3)
	s.fill(bert, 1)
	s.intact("the beginning")
	cases, processes := tenantCases(), maps.Clone(processRoutes)
	fillIn := strings.NewReplacer("{name}", "app", "{namespace}", "shared", "{group}", alice, "{id}", "1", "{$}", "", "{path...}", "")
	routes := allRoutes(t)
	// Routes that modify data are last.
	for _, changing := range []bool{false, true} {
		for name, route := range routes {
			if changing != changesSomething(route) {
				continue
			}
			path := fillIn.Replace(route.Path)
			if strings.Contains(name, "detected_field/") {
				path = strings.Replace(path, "/app/", "/msg/", 1)
			}
			if route.Tenant {
				try := cases[name]
				require.NotNil(t, try, "%s has no case here: a new route must show that it keeps tenants apart", name)
				delete(cases, name)
				try(s, route.Method, path)
				continue
			}
			why, known := processes[name]
			require.True(t, known, "%s is not about a tenant: say so in processRoutes", name)
			delete(processes, name)
			if method := route.Method; why == "" {
				if method == "" {
					method = http.MethodGet
				}
				_, text := s.ask("", method, path, "")
				for _, secret := range []string{"msg=" + alice, "app=\"" + alice, "field_" + alice} {
					require.NotContains(t, text, secret, name)
				}
			}
		}
	}
	require.Empty(t, cases, "cases for routes that are gone")
	require.Empty(t, processes, "routes that are gone")
	s.intact("the end")
}
