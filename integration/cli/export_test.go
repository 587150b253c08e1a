package cli

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/pkg/push/wire"
)

// inExport is a line after the command's first page.
const inExport = 1100

func startWithNumbered(t *testing.T, flags ...string) (*harness.Process, *harness.Numbered) {
	p := harness.NewProcess(t, t.TempDir(), append(flags, harness.Unlimited...)...)
	p.Start()
	lines := harness.NewNumbered()
	lines.Push(t, http.DefaultClient, p.URL, 0, lines.Lines)
	return p, lines
}

func waitForNoExport(t *testing.T, p *harness.Process) {
	t.Helper()
	harness.Eventually(t, time.Minute, "no export runs", func() bool { return len(harness.RunningExports(t, p)) == 0 })
}

// countingGateway starts a gateway that lacks a route, and returns a shell that uses it and the count of its requests.
func countingGateway(t *testing.T, p *harness.Process, unknownRoute string) (*shell, *atomic.Int64) {
	store, err := url.Parse(p.URL)
	require.NoError(t, err)
	var requests atomic.Int64
	gateway := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == unknownRoute {
			http.NotFound(w, r)
			return
		}
		requests.Add(1)
		httputil.NewSingleHostReverseProxy(store).ServeHTTP(w, r)
	}))
	t.Cleanup(gateway.Close)
	return newShell(t, "LOKI_ADDR="+gateway.URL), &requests
}

func TestExportEqualsPages(t *testing.T) {
	t.Parallel()
	p, sh := startWithShell(t)
	start := time.Now().Add(-30 * time.Minute).Truncate(time.Minute)
	streams := make([]wire.PushStream, 3)
	for n := range 400 {
		i := n * n % 7 % len(streams)
		streams[i].Labels = fmt.Sprintf(`{app="web", pod="%s", zone="%d"}`, strings.Repeat("p", i+1), 9-i)
		streams[i].Entries = append(streams[i].Entries, wire.PushEntry{
			Timestamp: start.Add(time.Duration(n*n/800) * time.Second).UnixNano(),
			Line:      fmt.Appendf(nil, "level=%s n=%d <é\xff>\n\x1b[1m", []string{"info", "error"}[n%9/8], n),
		})
	}
	require.NoError(t, harness.PushProto(t.Context(), http.DefaultClient, p.URL, streams))

	paging, pagingRequests := countingGateway(t, p, "/logstore/api/v1/export")
	exporting, exportingRequests := countingGateway(t, p, "")
	for _, line := range []string{
		`{app="web"}`,
		`-forward -compress {app="web"}|logfmt`,
		`-output=raw {app="web"}|label_format pod=zone`,
		`-output=jsonl -limit=123 {app="web"}|drop pod`,
		`-output=export -forward {app="web"}|json`,
		`-output=raw -C=1 {app="web"}|="error"`,
		`-parallel-max-workers=3 -parallel-duration=1m {app="web"}`,
	} {
		flags, stages, _ := strings.Cut(line, `{app="web"}`)
		args := append(strings.Fields("query -limit=0 -batch=17 "+flags), `{app="web"}`+stages)
		want := paging.run(args...)
		require.Zero(t, want.code, want.stderr)
		require.Equal(t, want, exporting.run(args...), line)
		require.Less(t, exportingRequests.Swap(0), pagingRequests.Swap(0), line)
	}
	require.Regexp(t, `requests +2\n`, sh.run("query", "-limit=0", "-batch=50", "-stats", `{app="web"}`).stderr)
}

func TestExportThatIsCutShort(t *testing.T) {
	t.Parallel()
	p, lines := startWithNumbered(t, "-server.http-write-timeout=10m")

	_, stopped := lines.Export(t, p.URL, "text")
	running := harness.RunningExports(t, p)
	require.Len(t, running, 1)
	harness.Request(t, p, http.MethodDelete, "/logstore/api/v1/queries/"+running[0], "", http.StatusNoContent)
	_, err := io.Copy(io.Discard, stopped)
	require.Error(t, err)

	for _, end := range []func(){p.Kill, func() { require.NoError(t, p.Stop()) }} {
		failing, resuming := lines.Query(t, p.URL, "-retries=0"), lines.Query(t, p.URL)
		failing.ReadTo(inExport)
		resuming.ReadTo(inExport)
		_, text := lines.Export(t, p.URL, "text")
		end()
		_, err := io.Copy(io.Discard, text)
		require.Error(t, err)
		require.Contains(t, failing.Fails(), "cannot reach")
		p.Start()
		resuming.Succeeds()
	}
}

func TestExportToASlowClient(t *testing.T) {
	t.Parallel()
	p, lines := startWithNumbered(t, "-server.http-write-timeout=2s")
	paused := lines.Query(t, p.URL, "-quiet")
	paused.ReadTo(inExport)
	_, body := lines.Export(t, p.URL, "jsonl")
	waitForNoExport(t, p)

	got, err := io.ReadAll(body)
	require.Error(t, err)
	require.False(t, strings.Contains(string(got), `"status":"complete"`))
	require.Empty(t, paused.Succeeds())
}

func TestExportBeyondTheLimitOfBytes(t *testing.T) {
	t.Parallel()
	p := harness.NewProcess(t, t.TempDir(), harness.Unlimited...)
	p.Args = append(p.Args, "-frontend.max-query-bytes-read=25MB")
	p.Start()
	lines := harness.NewNumbered()
	lines.Streams = 2
	lines.Push(t, http.DefaultClient, p.URL, 0, lines.Lines)
	status, body := lines.Export(t, p.URL, "text")
	got, err := io.ReadAll(body)
	require.True(t, status == http.StatusBadRequest || err != nil)
	require.Contains(t, string(got[max(0, len(got)-1000):]), "bytes")

	// Each of its pages is within the limit.
	require.Empty(t, lines.Query(t, p.URL, "-batch=100").Succeeds())
}

func TestExportObeysPoliciesAndDeleteRequests(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	config := harness.WriteFile(t, dir, "loki.yaml", smallLimits+"lbac: {enabled: true}\n")
	p := harness.NewProcess(t, dir, "-config.file="+config)
	p.Start()
	lines := harness.NewNumbered()
	lines.Lines, lines.Padding = 4000, 0
	tenant := &http.Client{Transport: harness.WithTenant(harness.RulerTenant)}
	lines.Push(t, tenant, p.URL, 0, lines.Lines/2)
	harness.WaitFlushed(t, p, time.Minute)
	lines.Push(t, tenant, p.URL, lines.Lines/2, lines.Lines)
	check := func(omits func(n int) bool, flags ...string) {
		t.Helper()
		q := lines.Query(t, p.URL, append(flags, "-stats", "-org-id="+harness.RulerTenant)...)
		q.Omits = omits
		require.Regexp(t, `requests +2\n`, q.Succeeds())
	}

	check(nil) // The caches now have all lines.
	policy := "-header=X-Prom-Label-Policy:" + harness.RulerTenant + ":" + url.QueryEscape(`{pod=~"000."}`)
	check(func(n int) bool { return n%lines.Streams >= 10 }, policy)

	request := url.Values{
		"query": {harness.NumberedSelector + ` |~ "n=[0-9]*77 "`},
		"start": {fmt.Sprint(lines.Start.Unix())},
	}
	harness.Request(t, p, http.MethodPost, "/loki/api/v1/delete?"+request.Encode(), "", http.StatusNoContent)
	check(func(n int) bool { return n%100 == 77 })
}
