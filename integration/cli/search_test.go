package cli

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/pkg/model"
	"logstore/pkg/push/wire"
)

// TestSearchCommand searches lines in memory and in the bucket. Only the oldest lines have the field err.type.
func TestSearchCommand(t *testing.T) {
	t.Parallel()
	p := harness.NewProcess(t, t.TempDir())
	p.Start()
	var orders, web strings.Builder
	for i := range 300 {
		if i < 3 {
			orders.WriteString(`{"level":"error","err":{"type":"Upstream"},"http":{"status":502}}` + "\n")
		}
		fmt.Fprintf(&orders, `{"level":"info","n":%d,"items":[{"sku":"TEA-1"},{"sku":"CUP-%d"}]}`+"\n", i, i%10)
		fmt.Fprintf(&web, `10.0.0.%d - - [-] "GET /%s HTTP/1.1" %d 612 "-" "curl/8" 0.%03d`+"\n",
			i%4, []string{"cart", "healthz"}[i%2], []int{200, 200, 503}[i%3], i)
	}
	sh := newShell(t, "LOKI_ADDR="+p.URL, "HOME="+t.TempDir())
	for service, lines := range map[string]string{"orders": orders.String(), "web": web.String()} {
		r := sh.runIn(lines, "push", "-label", "service_name="+service)
		require.Zero(t, r.code, r.stderr)
	}
	requireCounts := func() {
		for text, want := range map[string]int{
			"err.type:Upstream":           3,
			"level:error":                 103,
			"items.sku:CUP-7":             30,
			"-healthz service:web":        150,
			"duration>250 status:5xx":     17,
			"client:10.0.0.1 OR upstream": 78,
			"":                            603,
		} {
			require.Equal(t, want, strings.Count(sh.ok("search", "-limit=0", "-o=raw", "--", text), "\n"), text)
		}
	}
	requireCounts()
	require.NoError(t, p.Stop(), p.Log())
	p.Start()
	requireCounts()

	r := sh.run("search", "service:ordres", "n>5")
	require.Zero(t, r.code, r.stderr)
	require.Contains(t, r.stderr, `the query is {service_name=~".+|"} | __search__=~"? service:ordres n>5"`)
	require.Contains(t, r.stderr, "did you mean: logstore search 'service:orders n>5'")

	r = sh.run("search", "http.status:(502 OR")
	require.Equal(t, 1, r.code)
	require.Contains(t, r.stderr, "parse error at line 1, col 20")

	// The command query keeps its meaning, and points to search.
	r = sh.run("query", "err.type:Upstream")
	require.Zero(t, r.code, r.stderr)
	require.Empty(t, r.stdout)
	require.Contains(t, r.stderr, "logstore search 'err.type:Upstream'")
	require.Equal(t, sh.ok("search", "level=error"), sh.ok("query", "level=error"))
	require.NotContains(t, sh.run("query", `{app="none"}`).stderr, "logstore search")

	for text, want := range map[string]string{
		"":                  `{service_name=~".+|"}`,
		"web":               `{service_name="web"}`,
		"service:web -cart": `{service_name=~".+|"} | __search__=~"? service:web -cart"`,
	} {
		r = sh.run(append([]string{"changed", "--"}, strings.Fields(text)...)...)
		require.Zero(t, r.code, r.stderr)
		require.Contains(t, r.stderr, "the query is "+want+"\n")
	}
}

// TestStoredSearches makes an alert, a saved query and a delete request of a search while no line matches it.
func TestStoredSearches(t *testing.T) {
	t.Parallel()
	p := harness.NewProcess(t, t.TempDir(), "-compactor.retention-enabled=true",
		"-compactor.delete-request-store=filesystem")
	p.Start()
	sh := newShell(t, "LOKI_ADDR="+p.URL, "HOME="+t.TempDir())
	send := func(method, path, body string) (int, string) {
		req, err := http.NewRequestWithContext(t.Context(), method, p.URL+path, strings.NewReader(body))
		require.NoError(t, err)
		resp, err := http.DefaultClient.Do(req)
		require.NoError(t, err)
		defer resp.Body.Close()
		text, err := io.ReadAll(resp.Body)
		require.NoError(t, err)
		return resp.StatusCode, string(text)
	}

	var translation struct{ LogQL string }
	_, body := send(http.MethodGet, "/logstore/api/v1/search?q=service:shop+reason:quota", "")
	require.NoError(t, json.Unmarshal([]byte(body), &translation))
	require.Empty(t, sh.ok("rules", "searches"))

	query := url.QueryEscape(translation.LogQL)
	status, body := send(http.MethodPost, "/loki/api/v1/delete?start=1700000000&query="+query, "")
	require.Equal(t, http.StatusBadRequest, status)
	require.Contains(t, body, "delete create -search")

	count := "sum(count_over_time(" + translation.LogQL + " [1h]))"
	send(http.MethodPut, "/logstore/api/v1/saved_queries",
		fmt.Sprintf(`{"name":"chart","query":%q}`, strings.Replace(count, "1h", "$__step", 1)))
	send(http.MethodPost, "/loki/api/v1/rules/team",
		fmt.Sprintf("name: g\ninterval: 1s\nrules: [{alert: Quota, expr: %q}, {alert: Other, expr: vector(0)>1}]",
			count))
	require.Zero(t, sh.runIn("refused [reason=quota]\n", "push", "-label", "service_name=shop").code)
	harness.Eventually(t, time.Minute, "the alert fires", func() bool {
		_, body := send(http.MethodGet, "/prometheus/api/v1/alerts", "")
		return strings.Contains(body, "firing")
	})

	r := sh.run("rules", "searches")
	require.Equal(t, 3, r.code, r.stderr)
	require.Regexp(t, `^rule "team/g/Quota": .*\nsaved query "chart": .*\n$`, r.stdout)
}

// TestSearchInTailAndIngestRule follows a search from before its first line, while a rule drops the lines of another.
func TestSearchInTailAndIngestRule(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	rules := filepath.Join(dir, "rules.yaml")
	const rule = `rules: [{name: probes, action: drop, match: '{service_name=~".+|"} | __search__=~"? probe"'}]`
	require.NoError(t, os.WriteFile(rules, []byte(rule), 0o600))
	p := harness.NewProcess(t, dir, "-logstore.ingest-rules.file="+rules)
	p.Start()

	var out lockedOutput
	tail := newShell(t, "LOKI_ADDR="+p.URL, "HOME="+dir).
		command(t.Context(), "", "search", "-follow", "-o=raw", "müller env:prod status:5xx")
	tail.Stdout = &out
	require.NoError(t, tail.Start())

	push := func(env, line, agent string) {
		entry := wire.PushEntry{Timestamp: time.Now().UnixNano(), Line: []byte(line)}
		entry.Metadata = []model.Pair{{Name: "agent", Value: agent}}
		stream := wire.PushStream{Labels: `{env="` + env + `"}`, Entries: []wire.PushEntry{entry}}
		require.NoError(t, harness.PushProto(t.Context(), http.DefaultClient, p.URL, []wire.PushStream{stream}))
	}
	// The first round may precede the tail. The second one is live.
	const escaped, inAttribute = `{"user":"M\u00fcller","status":503}`, "GET /last 502"
	for round := 1; round <= 2; round++ {
		push("dev", escaped, "curl")
		push("prod", "GET /ok 200", "Müller")
		push("prod", "GET /dropped 502", "Müller's probe")
		push("prod", escaped, "curl")
		push("prod", inAttribute, "Müller")
		harness.Eventually(t, time.Minute, "the tail has the matches", func() bool {
			return strings.Count(out.String(), inAttribute) == round && strings.Count(out.String(), escaped) >= round
		})
	}

	require.NoError(t, tail.Process.Signal(os.Interrupt))
	require.NoError(t, tail.Wait())
	require.ElementsMatch(t, []string{escaped, inAttribute, escaped, inAttribute}, harness.LinesOf(out.String()))
}
