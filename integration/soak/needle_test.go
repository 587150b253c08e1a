package soak

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/testservers"
	"logstore/pkg/store/skipstore"
)

// oneMonth is the configuration of a store in S3 that accepts logs of the last thirty days. Results are not cached.
var oneMonth = inS3("boltdb-shipper", "v13") + `
ingester: {chunk_retain_period: 0s, chunk_block_size: {{BLOCK}}, chunk_idle_period: 24h, max_chunk_age: 168h, sync_period: 0s}
compactor: {compaction_interval: {{EVERY}}}
query_range: {cache_results: false}
chunk_store_config: {chunk_cache_config: {embedded_cache: {enabled: false}}}
limits_config:
  reject_old_samples: false
  max_query_length: 0
  ingestion_rate_mb: 1000
  ingestion_burst_size_mb: 1000
  per_stream_rate_limit: 1GB
  per_stream_rate_limit_burst: 1GB
  discover_service_name: []
  discover_log_levels: false
logstore: {sidecar: {enabled: {{SIDECARS}}, build_per_pass: {{BUILD}}}}
`

const (
	monthDays = 30
	// monthPacks is the maximum number of bundles of a month: four or five of eight days, and three of single days at
	// the end.
	monthPacks    = 8
	presentNeedle = "5e0c29aa-41d2-4b6e-9d1c-0a1b2c3d4e5f"
	absentNeedle  = "7f3b18cd-92e1-4f70-8a65-d4c3b2a19087"
)

// pushMonth pushes lines for each stream and day, and flushes after each day, so that each day has a chunk of each
// stream. One line in the middle has the text presentNeedle.
func pushMonth(t *testing.T, p *harness.Process, first time.Time, streams, lines int) {
	t.Helper()
	rnd := rand.New(rand.NewPCG(1, 1))
	for day := range monthDays {
		for s := range streams {
			var b bytes.Buffer
			fmt.Fprintf(&b, `{"streams":[{"stream":{"job":"shop","app":"app-%d"},"values":[`, s)
			for i := range lines {
				id := fmt.Sprintf("%08x-%04x-%04x-%04x-%012x", rnd.Uint32(), rnd.Uint32()>>16, rnd.Uint32()>>16, rnd.Uint32()>>16, rnd.Uint64()>>16)
				if day == monthDays/2 && s == 0 && i == lines/2 {
					id = presentNeedle
				}
				if i > 0 {
					b.WriteByte(',')
				}
				at := first.Add(time.Duration(day)*24*time.Hour + 20*time.Hour*time.Duration(i)/time.Duration(lines))
				fmt.Fprintf(&b, `["%d","level=info method=GET path=/api/v1/items/%d status=200 took=%dms user=u%d request_id=%s msg=\"request completed\""]`,
					at.UnixNano(), rnd.IntN(5000), rnd.IntN(1000), rnd.IntN(300), id)
			}
			b.WriteString("]}]}")
			resp, err := http.Post(p.URL+"/loki/api/v1/push", "application/json", &b)
			require.NoError(t, err)
			_ = resp.Body.Close()
			require.Equal(t, http.StatusNoContent, resp.StatusCode)
		}
		harness.WaitFlushed(t, p, time.Minute)
	}
}

// cost is the cost of a query.
type cost struct {
	requests, chunkBytes, packBytes, blocks, chunks, cpu float64
	took                                                 time.Duration
}

func (c cost) String() string {
	return fmt.Sprintf("%.0f S3 requests, %.1f MB of chunks (%.0f whole, %.0f blocks), %.1f MB of packs, %.3f s of CPU time, %d ms",
		c.requests, c.chunkBytes/1e6, c.chunks, c.blocks, c.packBytes/1e6, c.cpu, c.took.Milliseconds())
}

// metrics requests the metrics of a process once, and returns a function that looks up values like Metric. The response
// is not compressed: its garbage would be collected during the next query, and counted there.
func metrics(p *harness.Process) func(name string, with ...string) float64 {
	p.T.Helper()
	req, err := http.NewRequestWithContext(p.T.Context(), http.MethodGet, p.URL+"/metrics", nil)
	require.NoError(p.T, err)
	req.Header.Set("Accept-Encoding", "identity")
	resp, err := http.DefaultClient.Do(req)
	require.NoError(p.T, err)
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	require.NoError(p.T, err)
	require.Equal(p.T, http.StatusOK, resp.StatusCode)
	return func(name string, with ...string) float64 { return harness.SumOf(p.T, string(body), name, with...) }
}

// costs returns the totals of a process so far, without its CPU time.
func costs(p *harness.Process) cost {
	p.T.Helper()
	metric := metrics(p)
	return cost{
		requests: metric("loki_s3_request_duration_seconds_count"), chunkBytes: metric("loki_chunk_store_fetched_chunk_bytes_total"),
		blocks: metric("logstore_store_fetched_blocks_total"), chunks: metric("loki_chunk_store_fetched_chunks_total"),
		packBytes: metric("logstore_store_skipindex_bundle_bytes_total"),
	}
}

// taskSeconds is cpuSeconds in nanosecond resolution, if the kernel provides it. The resolution of cpuSeconds is 10 ms.
func taskSeconds(p *harness.Process) float64 {
	p.T.Helper()
	if ran, _ := p.Scheduled(); ran > 0 {
		return ran.Seconds()
	}
	return p.CPUSeconds()
}

// look runs a log query over the month, and returns its result and its cost.
func look(t *testing.T, p *harness.Process, first time.Time, query string) (string, cost) {
	t.Helper()
	before, cpu, began := costs(p), taskSeconds(p), time.Now()
	resp, err := http.Get(p.URL + "/loki/api/v1/query_range?" + url.Values{
		"query": {query}, "start": {strconv.FormatInt(first.UnixNano(), 10)}, "limit": {"100"}, "step": {"86400"},
		"end": {strconv.FormatInt(first.Add(monthDays*24*time.Hour).UnixNano(), 10)},
	}.Encode())
	require.NoError(t, err)
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	require.Equal(t, http.StatusOK, resp.StatusCode, string(body))
	took, used := time.Since(began), taskSeconds(p)-cpu
	c := costs(p)
	c.requests, c.chunkBytes, c.blocks, c.chunks = c.requests-before.requests, c.chunkBytes-before.chunkBytes, c.blocks-before.blocks, c.chunks-before.chunks
	c.packBytes, c.cpu, c.took = c.packBytes-before.packBytes, used, took
	answer, _, _ := strings.Cut(string(body), `"stats"`)
	return answer, c
}

// month is a bucket with logs of thirty days.
type month struct {
	t  *testing.T
	s3 string
	// directory has the objects of the bucket.
	directory string
	block     string
	first     time.Time
}

// start starts a process without local data. Its compactor runs at the interval every, and examines up to build chunks
// per run to build skip indexes.
func (m *month) start(skipIndexes, every, build string) *harness.Process {
	dir := m.t.TempDir()
	p := harness.NewProcess(m.t, dir, "-config.file="+harness.WriteConfig(m.t, dir, oneMonth, "{{S3}}", m.s3, "{{BLOCK}}", m.block, "{{SIDECARS}}", skipIndexes, "{{EVERY}}", every, "{{BUILD}}", build))
	p.Start()
	return p
}

// ask starts a process, runs a query twice and stops the process. An earlier query loads the index.
func (m *month) ask(skipIndexes, query string) (answer string, cold, warm cost) {
	p := m.start(skipIndexes, "24h", "0")
	_, _ = look(m.t, p, m.first, `{job="nothing"}`)
	answer, cold = look(m.t, p, m.first, query)
	again, warm := look(m.t, p, m.first, query)
	require.Equal(m.t, answer, again)
	require.Zero(m.t, p.Metric("logstore_store_skipindex_bundle_failures_total"))
	require.NoError(m.t, p.Stop(), p.Log())
	return answer, cold, warm
}

// pack has the compactor merge the bundles of each day.
func (m *month) pack() {
	p := m.start("true", "1s", "1000")
	m.waitMerged(p, monthDays, 2*time.Minute)
	require.NoError(m.t, p.Stop(), p.Log())
}

// waitMerged waits until the compactor has merged the bundles of so many tables, and removed the old ones. It
// repeatedly sets the modification times back, as if the delay had passed after which all readers use the new ones. A
// process remembers when it has merged bundles, so it is restarted when it only waits for that delay.
func (m *month) waitMerged(p *harness.Process, tables int, most time.Duration) {
	m.t.Helper()
	before := time.Now().Add(-2 * time.Hour)
	age := func(path string, _ fs.FileInfo) {
		if err := os.Chtimes(path, before, before); !errors.Is(err, fs.ErrNotExist) {
			require.NoError(m.t, err)
		}
	}
	const passes = "loki_boltdb_shipper_compact_tables_operation_total"
	for end := time.Now().Add(most); ; time.Sleep(200 * time.Millisecond) {
		notes := 0 // A table gets its note when it has no bundle left to merge or to remove.
		m.each("__logstore__/sidecars/", func(string, fs.FileInfo) { notes++ })
		if notes == tables {
			return
		}
		require.True(m.t, time.Now().Before(end), p.Log())
		waiting := p.Metric(passes) >= 3 && p.Metric("logstore_compactor_skipindex_pending_tables") == 0
		m.each("logstore/sidecar-packs/", age)
		if waiting {
			require.NoError(m.t, p.Stop(), p.Log())
			m.each("index/", age)
			p.Start()
		}
	}
}

// each calls fn for the files of the objects below a key prefix.
func (m *month) each(prefix string, fn func(path string, info fs.FileInfo)) {
	m.t.Helper()
	err := filepath.WalkDir(filepath.Join(m.directory, filepath.FromSlash(prefix)), func(path string, d fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err != nil || d.IsDir() {
			return err
		}
		info, err := d.Info()
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err == nil {
			fn(path, info)
		}
		return err
	})
	require.NoError(m.t, err)
}

// bytes returns the total size of the objects below a key prefix.
func (m *month) bytes(prefix string) (n int64) {
	m.each(prefix, func(_ string, info fs.FileInfo) { n += info.Size() })
	return n
}

// measure checks that the skip indexes are small compared with their chunks.
func (m *month) measure(what string) {
	m.t.Helper()
	chunks, packed := m.bytes("fake/"), m.bytes("logstore/sidecar-packs/")
	m.t.Logf("%s: %d bytes of chunks, %d of packs: %.1f %%", what, chunks, packed, 100*float64(packed)/float64(chunks))
	require.Positive(m.t, packed)
	fields, ids := 0, 0
	m.each(skipstore.BundlePrefix, func(path string, _ fs.FileInfo) {
		_, rest, _ := strings.Cut(path, skipstore.BundlePrefix)
		name, _ := skipstore.ParseBundleKey(skipstore.BundlePrefix + rest)
		fields, ids = fields+name.Fields, ids+name.IDs.Size()
	})
	require.Positive(m.t, fields)
	require.LessOrEqual(m.t, float64(fields), 0.15*float64(chunks))
	// Filters are sized by their keys, and each of these lines has an ID of its own.
	require.LessOrEqual(m.t, float64(packed)-float64(fields+ids), 0.2*float64(chunks))
	// A UUID takes two hashes of 12 bits in a chunk of 1,000 lines, whose lines compress to 40 bytes each.
	require.LessOrEqual(m.t, float64(ids), 0.085*float64(chunks))
}

// TestNeedleInAMonth searches for a line in the chunks of thirty days, in S3. It checks that skip indexes avoid nearly
// all reads of chunks, and that bundles of skip indexes avoid most of the requests.
func TestNeedleInAMonth(t *testing.T) {
	t.Parallel()
	streams, lines, block := 4, 1000, "16KB"
	if harness.Soak() {
		streams, lines, block = 10, 32000, "256KB" // chunks of the maximum size
	}
	s3 := testservers.StartVersityGW(t, "chunks")
	// The last day is long enough in the past for its bundles to be merged.
	m := &month{t: t, s3: s3.URL("chunks"), directory: s3.Directory("chunks"), block: block, first: time.Now().UTC().Truncate(24*time.Hour).AddDate(0, 0, -monthDays-1)}
	writer := m.start("true", "24h", "0")
	pushMonth(t, writer, m.first, streams, lines)
	require.NoError(t, writer.Stop(), writer.Log())
	chunks := float64(monthDays * streams)

	queries := map[string]string{
		"absent": fmt.Sprintf(`{job="shop"} |= "%s"`, absentNeedle), "present": fmt.Sprintf(`{job="shop"} |= "%s"`, presentNeedle),
		"counted": `sum by (app) (count_over_time({job="shop"}[1d]))`,
	}
	want, bare := map[string]string{}, map[string]cost{}
	for name, query := range queries {
		want[name], bare[name], _ = m.ask("false", query)
		t.Logf("%s, without skip indexes: %s", name, bare[name])
		require.GreaterOrEqual(t, bare[name].chunks, chunks)
		got, cold, _ := m.ask("true", query)
		t.Logf("%s, skip indexes as they were written: %s", name, cold)
		require.Equal(t, want[name], got)
		require.Less(t, cold.chunkBytes*20, bare[name].chunkBytes)
		require.LessOrEqual(t, cold.requests, chunks*1.1, "no more than a request for each sidecar")
	}
	require.Contains(t, want["present"], presentNeedle)

	m.measure("skip indexes as they were written")
	m.pack()
	m.measure("skip indexes in bundles of a day")
	for name, query := range queries {
		got, cold, warm := m.ask("true", query)
		t.Logf("%s, skip indexes in packs: %s", name, cold)
		t.Logf("%s, skip indexes in memory: %s", name, warm)
		require.Equal(t, want[name], got)
		require.Less(t, cold.chunkBytes*20, bare[name].chunkBytes)
		require.LessOrEqual(t, cold.requests, float64(5*monthPacks+5), "of each pack its middle and four zones at most, some that list, the needle's block")
		require.Less(t, warm.requests*20, bare[name].requests)
		require.Less(t, warm.chunkBytes*20, bare[name].chunkBytes)
		t.Logf("%s: a cold query takes 1/%.1f of the CPU time and 1/%.1f of the time", name, bare[name].cpu/cold.cpu, float64(bare[name].took)/float64(cold.took))
		if harness.Soak() {
			require.Less(t, cold.cpu*map[string]float64{"absent": 15, "present": 15, "counted": 8}[name], bare[name].cpu)
			require.Less(t, warm.cpu*20, bare[name].cpu)
		}
	}
}
