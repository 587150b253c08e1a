package deploy

import (
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// panels are the queries of a dashboard over six hours.
var panels = []string{
	`sum(rate({job="shop"}[1m]))`, `sum by (app) (rate({job="shop"}[1m]))`, `sum by (level) (count_over_time({job="shop"} | logfmt [1m]))`,
	`sum by (app) (bytes_rate({job="shop"}[1m]))`, `topk(5, sum by (pod) (count_over_time({job="shop"}[1m])))`,
	`sum(count_over_time({job="shop"} |= "error" [1m]))`, `sum by (app) (count_over_time({job="shop"} |~ "status=5.." [1m]))`,
	`max_over_time({job="shop"} | logfmt | unwrap took [1m]) by (app)`, `quantile_over_time(0.95, {job="shop"} | logfmt | unwrap took [1m]) by (app)`,
	`sum(rate({job="shop"} |= "error" [1m])) / sum(rate({job="shop"}[1m]))`,
}

// freely raises the rate limits, so that a test can push at full speed.
var freely = []string{
	"-distributor.ingestion-rate-limit-mb=1000", "-distributor.ingestion-burst-size-mb=1000",
	"-ingester.per-stream-rate-limit=1GB", "-ingester.per-stream-rate-limit-burst=1GB",
}

// pushHours pushes lines for the last hours to the streams, one per second and stream.
func pushHours(t *testing.T, p *harness.Process, hours, streams int) {
	t.Helper()
	end := time.Now().Truncate(time.Minute)
	for at := end.Add(-time.Duration(hours) * time.Hour); at.Before(end); at = at.Add(2 * time.Minute) {
		var b strings.Builder
		b.WriteString(`{"streams":[`)
		for s := range streams {
			if s > 0 {
				b.WriteString(",")
			}
			fmt.Fprintf(&b, `{"stream":{"job":"shop","app":"app-%d","pod":"pod-%d"},"values":[`, s%5, s)
			for i := range 120 {
				if i > 0 {
					b.WriteString(",")
				}
				n := int(at.Unix())*7 + i*13 + s
				level := []string{"info", "info", "info", "warn", "error"}[n%5]
				fmt.Fprintf(&b, `["%d","level=%s status=%d took=%d method=GET path=/api/v1/items/%d user=u%d trace=%x"]`,
					at.UnixNano()+int64(i)*1e9+int64(s), level, 200+n%7*50, n%1000, n%5000, n%300, uint32(n)*2654435761)
			}
			b.WriteString("]}")
		}
		b.WriteString("]}")
		resp, err := http.Post(p.URL+"/loki/api/v1/push", "application/json", strings.NewReader(b.String()))
		require.NoError(t, err)
		_ = resp.Body.Close()
		require.Equal(t, http.StatusNoContent, resp.StatusCode)
	}
}

// refresh queries all panels concurrently as a dashboard does.
func refresh(t *testing.T, p *harness.Process, now time.Time) {
	t.Helper()
	const step = 15 * time.Second
	end := now.Truncate(step)
	var wg sync.WaitGroup
	for _, query := range panels {
		wg.Go(func() {
			resp, err := http.Get(p.URL + "/loki/api/v1/query_range?" + url.Values{
				"query": {query}, "start": {strconv.FormatInt(end.Add(-6*time.Hour).UnixNano(), 10)}, "end": {strconv.FormatInt(end.UnixNano(), 10)},
				"step": {"15"},
			}.Encode())
			if err == nil {
				_ = resp.Body.Close()
				if resp.StatusCode != http.StatusOK {
					t.Errorf("%s: %s", query, resp.Status)
				}
			}
		})
	}
	wg.Wait()
}

// TestDashboardRefresh refreshes a dashboard of six hours, and checks that cached results are not computed again.
func TestDashboardRefresh(t *testing.T) {
	t.Parallel()
	// Without columns, only the results cache can spare a panel its lines. Blocks are small, because they are read whole.
	p := harness.NewProcess(t, t.TempDir(), append(freely, "-logstore.columns.enabled=false", "-ingester.chunks-block-size=16384")...)
	p.Start()
	pushHours(t, p, 6, int(harness.PickFactor(10, 60)))
	linesRead := func(at time.Time) float64 {
		const processed = "logstore_query_lines_processed_total"
		before := p.Metric(processed)
		refresh(t, p, at)
		return p.Metric(processed) - before
	}
	now := time.Now()
	first := linesRead(now)
	for i := range 3 {
		later := linesRead(now.Add(time.Duration(i+1) * 10 * time.Second))
		t.Logf("the first round read %.0f lines, a refresh %.0f", first, later)
		require.Less(t, later, first/4, "a refresh must read far fewer lines than the first round")
	}
}

// TestManyQueriesInLittleMemory runs fifty mixed queries concurrently on a process with a memory limit of 512 MiB.
// It runs alone, because the peak of memory depends on the CPU time that the garbage collector gets.
func TestManyQueriesInLittleMemory(t *testing.T) {
	p := harness.NewProcess(t, t.TempDir(), append([]string{"-querier.query-timeout=5m", "-server.http-write-timeout=5m"}, freely...)...)
	p.Env = append(p.Env, "GOMEMLIMIT=512MiB")
	p.Start()
	pushHours(t, p, 6, int(harness.PickFactor(10, 50)))
	if harness.Soak() { // the queries read from the bucket
		harness.WaitFlushed(t, p, 2*time.Minute)
	}
	end := time.Now()
	mixed := append([]string{`{job="shop"}`, `{job="shop"} |= "trace=a"`, `{app="app-1"} | logfmt | status = 450`, `{job="shop"} |= "nowhere"`}, panels...)
	var wg sync.WaitGroup
	for i := range 50 {
		wg.Go(func() {
			resp, err := http.Get(p.URL + "/loki/api/v1/query_range?" + url.Values{
				"query": {mixed[i%len(mixed)]}, "start": {strconv.FormatInt(end.Add(-6*time.Hour+time.Duration(i)*time.Minute).UnixNano(), 10)},
				"end": {strconv.FormatInt(end.UnixNano(), 10)}, "step": {strconv.Itoa(10 + i)}, "limit": {"1000"},
			}.Encode())
			if err != nil {
				t.Error(err)
				return
			}
			_ = resp.Body.Close()
			if resp.StatusCode != http.StatusOK {
				t.Errorf("%s: %s", mixed[i%len(mixed)], resp.Status)
			}
		})
	}
	wg.Wait()
	peak := p.PeakMemory()
	t.Logf("the most memory in use was %d MiB", peak>>20)
	require.Less(t, peak, int64(512<<20))
}
