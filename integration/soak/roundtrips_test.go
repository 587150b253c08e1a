package soak

import (
	"fmt"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/faultproxy"
	"logstore/integration/harness/testservers"
)

// The bounds of TestRoundTrips: the round trips of most questions and of those that read many chunks, and the
// requests and bytes of all questions together.
const (
	fewTrips    = 12
	manyTrips   = 20
	allRequests = 4000
	allBytes    = 55e6
)

// everydayQuestion is one or several requests, as a user or a page sends them one after the other.
type everydayQuestion struct {
	name  string
	trips int
	paths []string
	// right reports whether the response to the first request is correct.
	right func(answer string) bool
}

// everydayQuestions returns the questions for an estate.
func everydayQuestions(e *estate) []everydayQuestion {
	const (
		all, app    = `{cluster="prod"}`, `{app="frontend"}`
		patch       = ` | json | http_req_method="PATCH"`
		week, whole = 7 * oneDay, monthDays * oneDay
	)
	ago := func(d time.Duration) string { return strconv.FormatInt(e.end.Add(-d).UnixNano(), 10) }
	path := func(route string, span time.Duration, pairs ...string) string {
		params := url.Values{"start": {ago(span)}, "end": {ago(0)}}
		for i := 0; i < len(pairs); i += 2 {
			params.Set(pairs[i], pairs[i+1])
		}
		return route + "?" + params.Encode()
	}
	has := func(name string, trips int, text string, paths ...string) everydayQuestion {
		return everydayQuestion{name, trips, paths, func(answer string) bool { return strings.Contains(answer, text) }}
	}
	lines := func(name, query string, span time.Duration, want int) everydayQuestion {
		paths := []string{path("/loki/api/v1/query_range", span, "query", query, "limit", "100")}
		return everydayQuestion{name, fewTrips, paths, func(a string) bool { return strings.Count(a, `["1`) == want }}
	}
	// A want of zero accepts any count above zero.
	count := func(name string, trips int, sum, logs string, span, step time.Duration, want int) everydayQuestion {
		query := fmt.Sprintf("%s (count_over_time(%s [%s]))", sum, logs, step)
		paths := []string{path("/loki/api/v1/query_range", span-step, "query", query, "step", step.String())}
		return everydayQuestion{name, trips, paths, func(answer string) bool {
			got := sumOfMatrix(answer)
			return got > 0 && (want == 0 || got == want)
		}}
	}
	volume := func(name string, span, step time.Duration) everydayQuestion {
		const byLevel = "sum by (level, detected_level)"
		return count(name, fewTrips, byLevel, all+" | drop __error__", span, step, e.linesOfLast(span))
	}
	services := func(only string) string {
		return path("/logstore/api/v1/services", 6*time.Hour, "step", "15m", "shift", "6h", "only", only)
	}
	changed := path("/logstore/api/v1/changed", 6*time.Hour, "query", `{service_name=~".+"}`,
		"other_start", ago(12*time.Hour), "other_end", ago(6*time.Hour), "limit", "100", "quick", "true")

	const parsed = ` | __error__=""`
	return []everydayQuestion{
		lines("newest 100 lines of an app, 24 hours", app, oneDay, 100),
		lines("newest 100 lines of all, 24 hours", all, oneDay, 100),
		lines("newest 100 lines of all, 30 days", all, whole, 100),
		volume("log volume, 24 hours", oneDay, time.Minute),
		volume("log volume, 7 days", week, 10*time.Minute),
		volume("log volume, 30 days", whole, time.Hour),
		has("values of a label, 30 days", fewTrips, `"frontend"`, path("/loki/api/v1/label/app/values", whole)),
		lines("a trace ID as text, 30 days", all+` |= "`+presentNeedle+`"`, whole, 1),
		lines("a trace ID as a field, 30 days", all+` | json | http_req_id="`+presentNeedle+`"`, whole, 1),
		lines("lines with a rare value, 30 days", app+patch, whole, 1),
		count("count of a rare value in an app, 30 days", fewTrips, "sum", app+patch+parsed, whole, time.Hour, 1),
		count("count of a rare value in all, 30 days", fewTrips, "sum", all+patch+parsed, whole, time.Hour, 1),
		count("count by a field, 7 days", fewTrips, "sum by (http_resp_status)", app+" | json"+parsed,
			week, 10*time.Minute, 0),
		count("count of a word in all, 7 days", manyTrips, "sum", all+` |= "INFO"`, week, 10*time.Minute, 0),
		has("the first page", manyTrips, `"frontend"`, services("counts"), services("latency"), changed),
		has("patterns of an app, 24 hours", fewTrips, `"pattern"`,
			path("/loki/api/v1/patterns", oneDay, "query", app, "step", "15m")),
		has("fields of an app, 7 days", fewTrips, `"http_req_id"`,
			path("/loki/api/v1/detected_fields", week, "query", app)),
	}
}

// withoutRedis returns the file of a cluster whose caches are in its members. On a busy machine Redis answers late, and
// the misses would count as round trips.
func withoutRedis(t *testing.T) string {
	t.Helper()
	config, err := os.ReadFile(harness.ClusterFile)
	require.NoError(t, err)
	redis := regexp.MustCompile(`redis:\n +endpoint: .*\n +expiration: .*`)
	return harness.WriteFile(t, t.TempDir(), "cluster.yaml",
		redis.ReplaceAllString(string(config), "embedded_cache: {enabled: true}"))
}

// restartEmpty stops all members, calls between, and starts them with more flags and empty caches.
func restartEmpty(t *testing.T, c *harness.Cluster, between func(), flags ...string) {
	t.Helper()
	for _, p := range c.Members {
		require.NoError(t, p.Stop(), p.Log())
		require.NoError(t, os.RemoveAll(p.Dir))
		require.NoError(t, os.Mkdir(p.Dir, 0o700))
	}
	between()
	c.Members = nil
	for range c.Size {
		p := c.Add()
		p.Args = append(p.Args, flags...)
		p.Launch()
	}
	c.WaitRing(c.Size)
}

// compactAged runs the compactor on a bucket whose objects are two hours older than they were.
func compactAged(t *testing.T, c *harness.Cluster) {
	t.Helper()
	bucket := &month{t: t, directory: c.S3.Directory("loki-chunks")}
	restartEmpty(t, c, func() {
		// Lookups request each file that was uploaded within the last hour.
		require.NoError(t, os.RemoveAll(filepath.Join(bucket.directory, "__logstore__", "uploads")))
		for _, prefix := range []string{"index/", "logstore/"} {
			bucket.each(prefix, func(path string, info fs.FileInfo) {
				before := info.ModTime().Add(-2 * time.Hour)
				require.NoError(t, os.Chtimes(path, before, before))
			})
		}
	}, append(harness.QuickCompaction[:3:3], "-target=all")...)

	// The compactor is at rest when some passes have changed neither index files nor bundles.
	const passes = "loki_boltdb_shipper_compact_tables_operation_total"
	state, since := int64(0), 0.0
	require.Eventually(t, func() bool {
		if now := bucket.bytes("index/") + bucket.bytes("logstore/"); now != state {
			state, since = now, c.Metric(passes)
		}
		return c.Metric(passes) >= since+8
	}, 15*time.Minute, time.Second)
}

// TestRoundTrips asks everyday questions about a month of logs in S3, each on three members with empty caches. It logs
// their requests to the bucket, the bytes, and the round trips that followed one another.
func TestRoundTrips(t *testing.T) {
	harness.OnlyInSoak(t, "it takes several minutes, and is part of make month")
	c := &harness.Cluster{T: t, Size: 3, File: withoutRedis(t), Net: harness.LoopbackNet()}
	c.Args = append([]string{
		"-target=read,write", "-validation.reject-old-samples=false", "-ingester.join-after=0s",
		"-ingester.observe-period=0s", "-pattern-ingester.enabled=true",
	}, harness.Unlimited...)
	c.S3 = testservers.StartVersityGW(t, "loki-chunks", "loki-rules")
	counter := startRoundCounter(t, c.S3.Address)
	c.Way = faultproxy.Start(t, counter.address, 1)
	c.Start()

	// The month ends late in a day, when it has the most uploads. Its chunks are too young to be merged.
	e := newEstate(time.Now().UTC().Truncate(oneDay).Add(-time.Hour))
	e.push(t, c)
	compactAged(t, c) // Merges index files, chunks and bundles.
	compactAged(t, c) // Removes what was replaced.

	table := "\n| question | requests | MB | round trips |\n|---|---|---|---|\n"
	defer func() { t.Log(table) }()
	requests, bytes := 0, 0
	for _, q := range everydayQuestions(e) {
		restartEmpty(t, c, func() {})
		var pids []int
		for _, p := range c.Members {
			pids = append(pids, p.PID())
		}
		measured := counter.measure(pids, func() {
			for i, path := range q.paths {
				status, answer, err := c.Members[0].Get(path)
				begin := answer[:min(len(answer), 500)]
				assert.NoError(t, err, q.name)
				assert.Equal(t, http.StatusOK, status, "%s: %s", q.name, begin)
				assert.False(t, strings.Contains(answer, `"warnings":["`), "%s has a warning", q.name)
				assert.True(t, i > 0 || q.right(answer), "%s: %s", q.name, begin)
			}
		})
		trips := len(measured.rounds)
		table += fmt.Sprintf("| %s | %d | %.1f | %d |\n", q.name, measured.requests, float64(measured.bytes)/1e6, trips)
		assert.LessOrEqual(t, trips, q.trips, "%s:%s", q.name, measured.chain())
		requests, bytes = requests+measured.requests, bytes+measured.bytes
	}
	table += fmt.Sprintf("| all | %d | %.1f | |\n", requests, float64(bytes)/1e6)
	assert.LessOrEqual(t, requests, allRequests)
	assert.LessOrEqual(t, bytes, int(allBytes))
}
