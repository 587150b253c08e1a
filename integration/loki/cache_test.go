package loki

import (
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/testservers"
	"logstore/integration/loki/conformance"
)

// cachedConfig writes the conformance configuration with all caches enabled and another split interval, and returns its
// path. The caches are in Redis if an address is given, else in memory.
func cachedConfig(t *testing.T, dir, split, redis string) string {
	t.Helper()
	text, err := os.ReadFile("../testdata/conformance/loki.yaml")
	require.NoError(t, err)
	cache := "{embedded_cache: {enabled: true}}"
	if redis != "" {
		cache = "{redis: {endpoint: '" + redis + "', expiration: 1h}}"
	}
	results := "{cache: " + cache + "}"
	queries := "query_range:\n  cache_results: true\n  results_cache: " + results + "\n  cache_instant_metric_results: true\n"
	for _, name := range []string{"index_stats", "volume", "series", "label", "instant_metric"} {
		queries += "  " + name + "_results_cache: " + results + "\n"
	}
	replaced := strings.NewReplacer(
		"/tmp/conform", dir, "query_range:\n", queries, "  cache_results: false\n", "",
		"split_queries_by_interval: 1h", "split_queries_by_interval: "+split+
			"\n  split_instant_metric_queries_by_interval: "+split+"\n  split_metadata_queries_by_interval: "+split+
			"\n  max_cache_freshness_per_query: 0s\n  max_metadata_cache_freshness: 0s\n  max_stats_cache_freshness: 0s",
	).Replace(string(text))
	replaced += "\nchunk_store_config:\n  chunk_cache_config: " + cache + "\n  write_dedupe_cache_config: " + cache +
		"\nstorage_config:\n  index_queries_cache_config: " + cache + "\n"
	file := filepath.Join(dir, "loki.yaml")
	require.NoError(t, os.WriteFile(file, []byte(replaced), 0o600))
	return file
}

// cacheHits returns the number of hits so far of each cache that queries and repeated writes of chunks use.
func cacheHits(p *harness.Process) map[string]float64 {
	hits := map[string]float64{}
	for _, name := range []string{
		"chunks", "write-dedupe", "results", "instant-metric-results", "index-stats-results", "volume-results", "series-results", "label-results",
	} {
		hits[name] = p.Metric("loki_cache_hits", `name="`+name+`"`)
	}
	return hits
}

// unused returns the caches that have no more hits than before.
func unused(before, now map[string]float64) []string {
	var out []string
	for name, hits := range now {
		if hits <= before[name] {
			out = append(out, name)
		}
	}
	return out
}

// TestConformanceCached replays the recorded queries with all caches: cold, warm, after a flush, with Redis down, and
// after it was restarted empty.
func TestConformanceCached(t *testing.T) {
	t.Parallel()
	redis := testservers.StartRedis(t)
	for _, c := range []struct{ split, redis string }{{"20m", redis.Address}, {"1h", ""}} {
		dir := t.TempDir()
		p := harness.NewProcess(t, dir, "-config.file="+cachedConfig(t, dir, c.split, c.redis))
		p.Start()
		_, err := conformance.Load(http.DefaultClient, p.URL, "../testdata/conformance/dataset")
		require.NoError(t, err)
		cases, err := conformance.ReadDir("../testdata/conformance/cases", "*.jsonl")
		require.NoError(t, err)
		if c.redis == "" && !harness.Soak() {
			// The run with Redis has all queries. This one keeps the other cases, which fill the caches of metadata.
			cases = withSomeQueries(cases)
		}
		replay := func(name string) {
			t.Run(c.split+" "+name, func(t *testing.T) { report(t, cases, runCases(p.URL, cases)) })
		}
		replay("cold")
		cold := cacheHits(p)
		replay("warm")
		// On a busy machine Redis may have timed out all the time.
		for tries := 0; tries < 20 && len(unused(cold, cacheHits(p))) > 0; tries++ {
			replay("warm again")
		}
		require.Empty(t, unused(cold, cacheHits(p)), "nothing was found in these caches")
		// The other cases depend on requests from before the restart.
		cases = slices.DeleteFunc(cases, func(c conformance.Case) bool { return strings.HasPrefix(c.ID, "api-") })
		if os.Getenv("LOGSTORE_SOAK") == "" {
			cases = some(cases)
		}
		if c.redis == "" {
			continue
		}
		require.NoError(t, p.Stop(), p.Log())
		p.Start()
		replay("from the bucket")
		redis.Kill()
		replay("without Redis")
		redis.Restart(t)
		replay("with an empty Redis")
	}
}

// some returns every fifth case.
func some(cases []conformance.Case) []conformance.Case {
	var out []conformance.Case
	for i := 0; i < len(cases); i += 5 {
		out = append(out, cases[i])
	}
	return out
}

// withSomeQueries returns the cases of the HTTP API, and then some of the others.
func withSomeQueries(cases []conformance.Case) []conformance.Case {
	var api, queries []conformance.Case
	for _, c := range cases {
		if strings.HasPrefix(c.ID, "api-") {
			api = append(api, c)
		} else {
			queries = append(queries, c)
		}
	}
	return append(api, some(queries)...)
}

// TestCachesInMemcached runs a store with all caches in memcached, and checks that results come from there, and that
// queries work without it.
func TestCachesInMemcached(t *testing.T) {
	t.Parallel()
	server := testservers.StartMemcached(t)
	dir := t.TempDir()
	file := cachedConfig(t, dir, "20m", "")
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	memcached := "{memcached_client: {addresses: 'dns+" + server.Address + "', timeout: 200ms}, memcached: {batch_size: 100, expiration: 1h}}"
	require.NoError(t, os.WriteFile(file, []byte(strings.ReplaceAll(string(text), "{embedded_cache: {enabled: true}}", memcached)), 0o600))
	p := harness.NewProcess(t, dir, "-config.file="+file)
	p.Start()
	require.NotContains(t, p.Log(), "memcached", "every key is obeyed")
	_, err = conformance.Load(http.DefaultClient, p.URL, "../testdata/conformance/dataset")
	require.NoError(t, err)
	cases, err := conformance.ReadDir("../testdata/conformance/cases", "logql-*.jsonl")
	require.NoError(t, err)
	cases = some(cases)
	report(t, cases, runCases(p.URL, cases))
	// On a busy machine memcached often times out, and queries continue without it: few cases are repeated, so that
	// some are soon repeated between time-outs.
	few := some(some(cases))
	harness.Eventually(t, 5*time.Minute, "answers come from memcached", func() bool {
		report(t, few, runCases(p.URL, few))
		return p.Metric("loki_cache_hits", `name="results"`, `tier="memcached"`) > 50
	})
	report(t, cases, runCases(p.URL, cases))
	server.Kill()
	report(t, cases, runCases(p.URL, cases))
}
