package loki

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/loki/conformance"
)

// refused lists the cases of the HTTP API in which logstore deliberately differs from the reference. Recorded queries
// that the reference answers incorrectly have the correct result in the case, and the reason in its quirk.
var refused = map[string]string{
	"api-not-found-root":                     "/ is a page for people and a health check for clients, so it answers 200",
	"api-push-headers-encoding-deflate-zlib": "HTTP's deflate is the format of zlib; Loki takes the raw one alone, and this store both",
}

// startConformance starts a store with the reference's configuration, except for paths and ports, and loads the
// dataset.
func startConformance(t *testing.T, args ...string) *harness.Process {
	t.Helper()
	dir := t.TempDir()
	text, err := os.ReadFile("../testdata/conformance/loki.yaml")
	require.NoError(t, err)
	file := filepath.Join(dir, "loki.yaml")
	require.NoError(t, os.WriteFile(file, []byte(strings.ReplaceAll(string(text), "/tmp/conform", dir)), 0o600))
	p := harness.NewProcess(t, dir, append([]string{"-config.file=" + file}, args...)...)
	p.Start()
	lines, err := conformance.Load(http.DefaultClient, p.URL, "../testdata/conformance/dataset")
	require.NoError(t, err)
	require.Greater(t, lines, 40000)
	return p
}

// TestConformance replays every recorded case over HTTP.
func TestConformance(t *testing.T) {
	t.Parallel()
	p := startConformance(t)
	cases, err := conformance.ReadDir("../testdata/conformance/cases", "*.jsonl")
	require.NoError(t, err)
	require.Greater(t, len(cases), 2000)
	results := runCases(p.URL, cases)
	report(t, cases, results)
}

// TestConformanceFromBucket replays the recorded queries on a process that has nothing in memory.
func TestConformanceFromBucket(t *testing.T) {
	t.Parallel()
	p := startConformance(t)
	require.NoError(t, p.Stop(), p.Log())
	p.Start()
	cases, err := conformance.ReadDir("../testdata/conformance/cases", "logql-*.jsonl")
	require.NoError(t, err)
	report(t, cases, runCases(p.URL, cases))
}

// TestConformanceDescribed replays recorded queries on chunks that all have skip indexes, and on the same bucket with
// skip indexes disabled.
func TestConformanceDescribed(t *testing.T) {
	t.Parallel()
	p := startConformance(t, "-logstore.sidecar.min-chunk-size=1", "-ingester.chunks-block-size=16KB")
	require.NoError(t, p.Stop(), p.Log())
	cases, err := conformance.ReadDir("../testdata/conformance/cases", "logql-*.jsonl")
	require.NoError(t, err)
	if !harness.Soak() {
		cases = some(cases)
	}
	p.Start()
	report(t, cases, runCases(p.URL, cases))
	require.Greater(t, p.Metric("logstore_store_skipindex_cache_misses_total", `result="packed"`), 10.0)
	require.Zero(t, p.Metric("logstore_store_skipindex_cache_misses_total", `result="failed"`))
	require.NoError(t, p.Stop(), p.Log())
	p.Args = append(p.Args, "-logstore.sidecar.enabled=false")
	p.Start()
	report(t, cases, runCases(p.URL, cases))
	require.Zero(t, p.Metric("logstore_store_skipindex_cache_misses_total"))
}

// runCases runs cases concurrently. A serial case waits for all cases before it.
func runCases(base string, cases []conformance.Case) []string {
	const workers = 4
	client := &http.Client{Timeout: time.Minute, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	results := make([]string, len(cases))
	var wg sync.WaitGroup
	slots := make(chan struct{}, workers)
	for i := range cases {
		if cases[i].Serial {
			wg.Wait()
			results[i] = cases[i].Run(client, base)
			continue
		}
		slots <- struct{}{}
		wg.Go(func() {
			results[i] = cases[i].Run(client, base)
			<-slots
		})
	}
	wg.Wait()
	return results
}

func report(t *testing.T, cases []conformance.Case, results []string) {
	t.Helper()
	passed, failed := 0, 0
	for i := range cases {
		c := &cases[i]
		switch why := results[i]; {
		case why == "":
			passed++
		case refused[c.ID] != "":
			t.Logf("by decision %s: %s", c.ID, refused[c.ID])
		default:
			failed++
			t.Errorf("%s (quirk: %v)\n  %s\n  %s", c.ID, c.Quirk, c.Query(), why)
		}
	}
	t.Logf("%d cases passed, %d failed", passed, failed)
}
