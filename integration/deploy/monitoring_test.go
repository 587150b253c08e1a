package deploy

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/needs"
	"logstore/integration/harness/testservers"
)

// uneventful are the metrics that a healthy cluster does not export: they appear with the first event that they count.
var uneventful = []string{
	"logstore_ruler_remote_write_last_success_timestamp_seconds", // no receiver is configured here
	"logstore_objstore_retries_total",
}

// groupedBy matches the labels by which an expression aggregates.
var groupedBy = regexp.MustCompile(`by \(([a-z_, ]+)\)`)

// panel is an expression of a dashboard.
type panel struct{ dashboard, title, expr string }

// dashboardPanels returns the expressions of all dashboards with Prometheus as their data source.
func dashboardPanels(t *testing.T) (out []panel) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(harness.Root, "deploy/monitoring/dashboards/*.json"))
	require.NoError(t, err)
	require.NotEmpty(t, files)
	for _, file := range files {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		var d struct {
			Panels []struct {
				Title   string
				Targets []struct{ Expr string }
			}
		}
		require.NoError(t, json.Unmarshal(text, &d))
		for _, p := range d.Panels {
			for _, target := range p.Targets {
				out = append(out, panel{filepath.Base(file), p.Title, target.Expr})
			}
		}
	}
	return out
}

// TestAlerts runs promtool's unit tests of the alert rules.
func TestAlerts(t *testing.T) {
	t.Parallel()
	out, err := exec.Command(needs.Program(t, "promtool"), "test", "rules", filepath.Join(harness.Root, "deploy/monitoring/alerts_test.yaml")).CombinedOutput()
	require.NoError(t, err, string(out))
}

// TestMetricsOfManyTenants limits the number of series that each member exports in a cluster with a hundred tenants
// that uses everything: all endpoints, rules, retention, delete requests, and rejected lines.
func TestMetricsOfManyTenants(t *testing.T) {
	t.Parallel()
	const tenants = 100
	c := harness.NewCluster(t, 3, "-auth.enabled=true", "-ruler.evaluation-interval=1s", "-ruler.poll-interval=1s",
		"-compactor.retention-enabled=true", "-compactor.compaction-interval=1s", "-store.retention=24h")
	ask := func(i int, method, path, body string, want int) {
		kind := "application/json"
		if strings.Contains(path, "/rules/") {
			kind = "application/yaml"
		}
		req, err := http.NewRequest(method, c.Members[i%3].URL+path, strings.NewReader(body))
		require.NoError(t, err)
		req.Header.Set("Content-Type", kind)
		req.Header.Set("X-Scope-OrgID", fmt.Sprint("tenant-", i%tenants))
		resp, err := http.DefaultClient.Do(req)
		require.NoError(t, err)
		text, err := io.ReadAll(resp.Body)
		require.NoError(t, err)
		require.NoError(t, resp.Body.Close())
		require.Equal(t, want, resp.StatusCode, "%s: %s", path, text)
	}
	const push = `{"streams":[{"stream":{"app":"a"},"values":[["%d","x",{"trace":"1"}]]}]}`
	for i := range 3 * tenants { // each member gets lines of each tenant
		ask(i, http.MethodPost, "/loki/api/v1/push", fmt.Sprintf(push, time.Now().UnixNano()), 204)
	}
	for i := range tenants / 10 {
		for k := range 3 {
			ask(i+k*tenants, http.MethodPost, "/loki/api/v1/push", fmt.Sprintf(push, 1), 400) // too old
		}
	}
	ask(0, http.MethodPost, "/loki/api/v1/rules/team", harness.RulesOfShop, 202)
	const query = "query={app=%22a%22}"
	for i := 0; i < 3*tenants; i += tenants { // the first tenant, on each member
		for _, path := range []string{
			"/loki/api/v1/query_range?" + query, "/loki/api/v1/query?query=sum(rate({app=%22a%22}[5m]))", "/loki/api/v1/labels", "/loki/api/v1/label/app/values",
			"/loki/api/v1/series", "/loki/api/v1/detected_labels", "/loki/api/v1/detected_fields?" + query, "/loki/api/v1/detected_field/app/values?" + query,
			"/loki/api/v1/index/stats?" + query, "/loki/api/v1/index/volume?" + query, "/loki/api/v1/index/volume_range?" + query, "/loki/api/v1/patterns?" + query,
			"/api/prom/query?" + query, "/api/prom/label", "/api/prom/label/app/values", "/logstore/api/v1/queries", "/loki/api/v1/drilldown-limits",
			"/config/tenant/v1/limits", "/loki/api/v1/format_query?" + query, "/", "/services", "/config", "/loki/api/v1/status/buildinfo", "/log_level",
			"/ring", "/distributor/ring", "/compactor/ring", "/scheduler/ring", "/ruler/ring", "/compactor/status", "/memberlist", "/loki/api/v1/delete",
			"/loki/api/v1/rules", "/api/prom/rules", "/prometheus/api/v1/rules", "/prometheus/api/v1/alerts", "/debug/pprof/", "/ui/",
		} {
			ask(i, http.MethodGet, path, "", 200)
		}
		ask(i, http.MethodPost, "/loki/api/v1/delete?"+query+"&start=1700000000", "", 204)
		ask(i, http.MethodPost, "/flush", "", 204)
	}
	for _, name := range []string{"loki_prometheus_rule_group_iterations_total", "loki_compactor_apply_retention_operation_total", "loki_chunk_store_stored_chunks_total"} {
		require.Eventually(t, func() bool { return c.Metric(name) > 0 }, time.Minute, 100*time.Millisecond, name)
	}
	for _, p := range c.Members {
		_, body, err := p.Get("/metrics")
		require.NoError(t, err)
		require.Contains(t, body, `"tenant-99"`)
		require.Contains(t, body, "loki_discarded_samples_total{")
		ofTenants := strings.Count(body, `="tenant-`)
		require.Less(t, ofTenants, 7*tenants, "up to 630: it depends on how many of the tenants the member stores")
		require.Less(t, strings.Count(body, "\n")-ofTenants, 1750, "1500 to 1600, by the calls and jobs that the member has had")
	}
}

// TestDashboardsShowData has Prometheus scrape three members under load, and checks that every panel has data. A panel
// without data uses a metric or a label that does not exist.
func TestDashboardsShowData(t *testing.T) {
	harness.OnlyInSoak(t, "a minute of load")
	c := harness.NewCluster(t, 3, "-ruler.evaluation-interval=1s", "-ruler.poll-interval=1s", "-ingester.max-chunk-age=5s", "-ingester.chunks-idle-period=5s",
		"-ingester.flush-check-period=1s", "-compactor.retention-enabled=true", "-compactor.compaction-interval=5s")
	var targets []string
	for _, p := range c.Members {
		targets = append(targets, strings.TrimPrefix(p.URL, "http://"))
	}
	prometheus := testservers.StartPrometheus(t, targets...)
	harness.Send(t, c.Members[0].URL+"/loki/api/v1/rules/team", "application/yaml", harness.RulesOfShop)
	for i := range 120 {
		p := c.Members[i%3]
		now := time.Now()
		var values []string
		for k := range 50 {
			values = append(values, fmt.Sprintf(`["%d","level=error msg=\"line %d\""]`, now.UnixNano()+int64(k), i*50+k))
		}
		harness.Send(t, p.URL+"/loki/api/v1/push", "application/json", fmt.Sprintf(`{"streams":[{"stream":{"app":"shop","n":"%d"},"values":[%s]}]}`, i%40, strings.Join(values, ",")))
		// Too old: rejected, and counted.
		if resp, err := http.Post(p.URL+"/loki/api/v1/push", "application/json", strings.NewReader(`{"streams":[{"stream":{"app":"old"},"values":[["1","x"]]}]}`)); err == nil {
			_ = resp.Body.Close()
		}
		for _, query := range []string{`{app="shop"} |= "line"`, `sum(rate({app="shop"} |~ "l.ne" [1m]))`} {
			status, body, err := p.Get("/loki/api/v1/query_range?" + url.Values{"query": {query}, "start": {strconv.FormatInt(now.Add(-time.Minute).UnixNano(), 10)}}.Encode())
			require.NoError(t, err)
			require.Equal(t, http.StatusOK, status, body)
		}
		time.Sleep(300 * time.Millisecond)
	}
	fill := strings.NewReplacer("$namespace", ".*", "$pod", ".*", "$__rate_interval", "30s", "sum by (pod)", "sum by (instance)", "max by (pod)", "max by (instance)")
panels:
	for _, p := range dashboardPanels(t) {
		var answer struct {
			Status string
			Error  string
			Data   struct {
				Result []struct{ Metric map[string]string }
			}
		}
		resp, err := http.Get(prometheus.URL + "/api/v1/query?" + url.Values{"query": {fill.Replace(p.expr)}}.Encode())
		require.NoError(t, err)
		require.NoError(t, json.NewDecoder(resp.Body).Decode(&answer))
		require.NoError(t, resp.Body.Close())
		require.Equal(t, "success", answer.Status, "%s, %s: %s: %s", p.dashboard, p.title, p.expr, answer.Error)
		for _, name := range uneventful {
			if strings.Contains(p.expr, name) {
				continue panels
			}
		}
		if len(answer.Data.Result) == 0 {
			t.Errorf("%s, %s: no data for %s", p.dashboard, p.title, p.expr)
			continue
		}
		// An aggregation by a label that does not exist returns one series without labels.
		if m := groupedBy.FindStringSubmatch(fill.Replace(p.expr)); m != nil {
			for label := range strings.SplitSeq(m[1], ", ") {
				if _, ok := answer.Data.Result[0].Metric[label]; !ok && label != "le" {
					t.Errorf("%s, %s: no label %s in %s", p.dashboard, p.title, label, p.expr)
				}
			}
		}
	}
}
