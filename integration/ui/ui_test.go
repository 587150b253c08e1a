package ui

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/crypto/bcrypt"

	"logstore/integration/harness"
	"logstore/integration/harness/faultproxy"
	"logstore/integration/harness/needs"
	"logstore/pkg/auth"
)

// pageTests runs a file of ui/e2e in a browser. CHROMIUM names another browser than Debian's, and SHOTS a directory for
// screenshots of every page.
func pageTests(t *testing.T, file string, env ...string) {
	t.Helper()
	if os.Getenv("CHROMIUM") == "" && os.Getenv("LOGSTORE_FIREFOX") == "" {
		needs.Program(t, "chromium")
		needs.Program(t, "chromium-headless-shell")
	}
	nodeTests(t, file, env...)
}

// nodeTests runs a file of ui/e2e, which has the tests of the web page in JavaScript.
func nodeTests(t *testing.T, file string, env ...string) {
	t.Helper()
	dir, err := filepath.Abs("../../ui")
	require.NoError(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, needs.Node(t, dir), "--test", "--test-reporter=spec", filepath.Join("e2e", file))
	cmd.Dir = dir
	cmd.Env = append(append(os.Environ(), "TZ=UTC"), env...) // A test that wants another zone gives it to its page.
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, string(out))
	t.Logf("%s", out)
	require.Regexp(t, `ℹ pass [1-9]`, string(out), "no test has run")
	if !strings.Contains(string(out), "ℹ skipped 0") {
		t.Skipf("%s has skipped some of its tests", file)
	}
}

// TestUI tests the web page in a real browser.
// It runs alone, because it is long, and its lines must stay within ranges that end at the present.
func TestUI(t *testing.T) {
	p := harness.NewProcess(t, t.TempDir(), "-pattern-ingester.enabled=true")
	p.Start()
	pageTests(t, "explore.test.mjs", "UI_URL="+p.URL)
}

// TestUIFrame tests what is around the lines: histogram, query bar, times.
func TestUIFrame(t *testing.T) {
	t.Parallel()
	p := harness.NewProcess(t, t.TempDir(), "-pattern-ingester.enabled=true")
	p.Start()
	pageTests(t, "frame.test.mjs", "UI_URL="+p.URL)
}

// TestUIFaults tests the steps from an error in many lines to its cause.
func TestUIFaults(t *testing.T) {
	t.Parallel()
	p := harness.NewProcess(t, t.TempDir(), "-distributor.ingestion-rate-limit-mb=1000", "-distributor.ingestion-burst-size-mb=1000")
	p.Start()
	pageTests(t, "faults.test.mjs", "UI_URL="+p.URL)
}

// TestUITenants tests the page of a store with several tenants and no users.
func TestUITenants(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	config := filepath.Join(dir, "logstore.yaml")
	require.NoError(t, os.WriteFile(config, []byte("auth_enabled: true\nquerier: {multi_tenant_queries_enabled: true}\n"), 0o600))
	p := harness.NewProcess(t, dir, "-config.file="+config)
	p.Start()
	pageTests(t, "tenants.test.mjs", "UI_URL="+p.URL)
}

// TestUICells checks that cells of exported CSV files are text in a spreadsheet.
func TestUICells(t *testing.T) { nodeTests(t, "csv.test.mjs") }

// TestUIPassword tests the page of a store with users: the browser prompts for a password, and the requests of the page
// include it.
func TestUIPassword(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	users := filepath.Join(dir, "users.yaml")
	hash, err := auth.HashPassword([]byte("ann-password"), bcrypt.MinCost)
	require.NoError(t, err)
	text := "users:\n- {name: ann, password_hash: '" + hash + "', tenants: [a], scopes: [read, write]}\n"
	require.NoError(t, os.WriteFile(users, []byte(text), 0o600))
	config := filepath.Join(dir, "logstore.yaml")
	require.NoError(t, os.WriteFile(config, []byte("auth_enabled: true\nlogstore: {auth: {file: "+users+"}}\n"), 0o600))
	p := harness.NewProcess(t, dir, "-config.file="+config)
	p.Start()
	pageTests(t, "password.test.mjs", "UI_URL="+p.URL, "UI_PASSWORD=ann-password")
}

// TestUIForgery tests what pages of other sites can do with the password that the browser has stored.
func TestUIForgery(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	users := harness.WriteFile(t, dir, "users.yaml", "users:\n- {name: root, password_hash: '"+auth.HashToken([]byte("root-password"))+"', tenants: ['*'], scopes: [read, admin]}\n")
	p := harness.NewProcess(t, dir, "-logstore.auth.file="+users)
	p.Start()
	pageTests(t, "forgery.test.mjs", "UI_URL="+p.URL, "UI_PASSWORD=root-password")
	require.NoError(t, p.Stop(), p.Log())
}

// TestUICluster tests the pages about the process on a cluster under load, of which one member was killed.
// It runs alone, because it must find and stop a query before that query ends by itself.
func TestUICluster(t *testing.T) {
	c := harness.NewCluster(t, 3, "-ruler.evaluation-interval=1s", "-ruler.poll-interval=1s", "-compactor.retention-enabled=true", "-store.retention=720h")
	first, last := c.Members[0], c.Members[2]
	push := func(app string, end time.Time) {
		var values []string
		for i := range 200 {
			at := end.Add(-time.Duration(200-i) * 5 * time.Second)
			values = append(values, fmt.Sprintf(`["%d","level=%s msg=\"line %d of %s\" took=%dms"]`, at.UnixNano(), []string{"error", "info", "warn", "info"}[i%4], i, app, i))
		}
		harness.Send(t, first.URL+"/loki/api/v1/push", "application/json", `{"streams":[{"stream":{"app":"`+app+`"},"values":[`+strings.Join(values, ",")+`]}]}`)
	}
	push("slow", time.Now().Add(-10*time.Minute))
	c.FlushWait(t)
	push("shop", time.Now())
	push("mail", time.Now())
	harness.Send(t, first.URL+"/loki/api/v1/rules/team", "application/yaml", harness.RulesOfShop)
	harness.Send(t, first.URL+"/loki/api/v1/delete?"+url.Values{
		"query": {`{app="shop"} |= "secret"`}, "start": {strconv.FormatInt(time.Now().Add(-time.Hour).Unix(), 10)},
	}.Encode(), "", "")

	harness.Eventually(t, time.Minute, "all lines have their replicas", func() bool {
		return c.Metric("logstore_distributor_under_replicated_streams") == 0
	})
	last.Kill()
	require.Eventually(t, func() bool { return c.Active(first) == 2 }, time.Minute, 100*time.Millisecond, "the others see that it is dead")
	require.EventuallyWithT(t, func(t *assert.CollectT) {
		_, rules, err := first.Get("/prometheus/api/v1/rules")
		assert.NoError(t, err)
		assert.Contains(t, rules, `"firing"`)
	}, 2*time.Minute, 100*time.Millisecond, "a running member evaluates the rules")
	// Lines that are only in the bucket are not returned: queries wait as long as it throttles them.
	c.Redis.CLI(t, "flushall")
	c.Way.Break(faultproxy.Rule{Method: http.MethodGet, PathPrefix: "/loki-chunks/fake/", Fault: faultproxy.SlowDown()})
	c.Way.Break(faultproxy.Rule{Method: http.MethodGet, PathPrefix: "/loki-chunks/logstore/", Fault: faultproxy.SlowDown()})
	pageTests(t, "cluster.test.mjs", "UI_URL="+first.URL, "UI_DEAD=loki-3", `UI_SLOW={app="slow"} |= "line"`)
}
