package soak

import (
	"encoding/json"
	"fmt"
	"io"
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
)

// wholeMonthConfig is a store in S3 with defaults, except that it accepts old lines and does not cache results.
var wholeMonthConfig = inS3("tsdb", "v13") + `
compactor: {compaction_interval: {{EVERY}}}
query_range: {cache_results: false}
logstore: {merge_chunks_after: {{MERGE}}}
limits_config:
  reject_old_samples: false
  max_query_length: 0
  ingestion_rate_mb: 1000
  ingestion_burst_size_mb: 1000
  per_stream_rate_limit: 1GB
  per_stream_rate_limit_burst: 1GB
  discover_service_name: []
  discover_log_levels: false
`

// dayOfLines returns the size of the lines of a day in TestWholeMonth. It can be set with LOGSTORE_DAY, such as
// "300MB". The default is 4 MB, and 100 GB a month in a soak run.
func dayOfLines() string {
	if size := os.Getenv("LOGSTORE_DAY"); size != "" {
		return size
	}
	if harness.Soak() {
		return "3340MB"
	}
	return "4MB"
}

// wholeMonth is a bucket with several days of logs. Most chunks exist only in the index and as skip indexes.
type wholeMonth struct {
	month
	days int
	// merge is the minimum age of days whose small chunks are merged. Where chunks are missing, others would be merged
	// than in the copied day.
	merge string
}

func (m *wholeMonth) config(every string) string {
	return harness.WriteConfig(m.t, m.t.TempDir(), wholeMonthConfig, "{{S3}}", m.s3, "{{EVERY}}", every, "{{MERGE}}", m.merge)
}

// start starts a process without local data.
func (m *wholeMonth) start(every string) *harness.Process {
	file := m.config(every)
	p := harness.NewProcess(m.t, filepath.Dir(file), "-config.file="+file)
	p.Start()
	return p
}

// settle waits until the compactor has completed all work on some tables, as if hours had passed.
func (m *wholeMonth) settle(tables int) {
	m.t.Helper()
	began, p := time.Now(), m.start("1s")
	m.waitMerged(p, tables, 10*time.Minute)
	cpu := taskSeconds(p)
	require.NoError(m.t, p.Stop(), p.Log())
	// Lookups request each file that was uploaded within the last hour.
	require.NoError(m.t, os.RemoveAll(filepath.Join(m.directory, "__logstore__", "uploads")))
	m.t.Logf("the compactor took %.0f s of CPU time, %.0f s", cpu, time.Since(began).Seconds())
}

// build pushes one day and copies it to the days before. once is a text that only this day contains, texts are others
// that will be searched for.
func (m *wholeMonth) build(corpus *harness.Corpus, last time.Time, once string, texts ...string) {
	m.t.Helper()
	began := time.Now()
	writer := m.start("24h")
	corpus.Push(m.t, writer)
	harness.WaitFlushed(m.t, writer, 5*time.Minute)
	require.NoError(m.t, writer.Stop(), writer.Log())
	m.t.Logf("%d lines of %d bytes pushed and stored in %.0f s", corpus.Lines, corpus.Bytes, time.Since(began).Seconds())
	m.settle(1)
	m.merge = "0"
	began = time.Now()
	d := harness.OpenDaily(m.t, m.config("24h"), last, append(texts, once), once)
	for day := 1; day < m.days; day++ {
		d.Repeat(day)
	}
	require.NoError(m.t, d.Ship.Flush(m.t.Context()))
	m.t.Logf("%d chunks a day, %d of them there on each day, repeated in %.0f s", len(d.Described), d.Whole(), time.Since(began).Seconds())
	m.settle(m.days)
	m.t.Logf("%d MB of packs, %d MB of chunks", m.bytes("logstore/sidecar-packs/")/1e6, m.bytes(harness.DailyTenant+"/")/1e6)
}

// question is a typical query over a month.
type question struct {
	name, path string
	params     map[string]string
	// right reports whether the result is correct.
	right func(answer string) bool
}

// price is the cost of a query.
type price struct {
	requests, bytes, skipIndexBytes, cpu float64
	took                                 time.Duration
}

func (p price) String() string {
	return fmt.Sprintf("%.0f | %.1f | %.2f | %.0f | %d", p.requests, p.bytes/1e6, p.skipIndexBytes/1e6, p.cpu*1e3, p.took.Milliseconds())
}

func (m *wholeMonth) ask(p *harness.Process, q *question) price {
	m.t.Helper()
	params := url.Values{"start": {strconv.FormatInt(m.first.UnixNano(), 10)}, "end": {strconv.FormatInt(m.first.AddDate(0, 0, m.days).UnixNano(), 10)}}
	for name, value := range q.params {
		params.Set(name, value)
	}
	before, cpu, began := metrics(p), taskSeconds(p), time.Now()
	resp, err := http.Get(p.URL + q.path + "?" + params.Encode())
	require.NoError(m.t, err)
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	require.NoError(m.t, err)
	took, used := time.Since(began), taskSeconds(p)-cpu
	after := metrics(p)
	answer := string(body)
	begin := answer[:min(len(answer), 1000)]
	require.Equal(m.t, http.StatusOK, resp.StatusCode, begin)
	require.NotContains(m.t, begin, `"warnings"`)
	require.True(m.t, q.right(answer), "%s: %s", q.name, begin)
	more := func(name string, with ...string) float64 { return after(name, with...) - before(name, with...) }
	return price{more("loki_s3_request_duration_seconds_count"), more("logstore_objstore_bytes_total", "GetObject"),
		more("logstore_store_skipindex_bundle_bytes_total"), used, took}
}

// roundTrips counts the round trips of a question in a new process. address is that of the bucket's server.
func (m *wholeMonth) roundTrips(address string, q *question) int {
	m.t.Helper()
	counter, counted := startRoundCounter(m.t, address), *m
	counted.s3 = strings.Replace(m.s3, address, counter.address, 1)
	p := counted.start("24h")
	measured := counter.measure([]int{p.PID()}, func() { m.ask(p, q) })
	require.NoError(m.t, p.Stop(), p.Log())
	return len(measured.rounds)
}

// TestWholeMonth runs typical queries on a store with a month of logs in S3, and logs the cost of the first run in a
// new process, and of the second one. One day is pushed, and the others are copies of it. A soak run takes ten minutes
// and 13 GB of disk for 100 GB of lines.
// It runs alone, because it measures the time of each query.
func TestWholeMonth(t *testing.T) {
	const nowhere, noTrace = "5e0c29aa-41d2-4b6e-9d1c-0a1b2c3d4e5f", "5e0c29aa41d24b6e9d1c0a1b2c3d4e5f"
	s3 := testservers.StartVersityGW(t, "chunks")
	// The last day is old enough for its small chunks to be merged.
	last := time.Now().UTC().Truncate(24*time.Hour).AddDate(0, 0, -4)
	m := &wholeMonth{month: month{t: t, s3: s3.URL("chunks"), directory: s3.Directory("chunks")}, days: 3, merge: "48h"}
	if harness.Soak() {
		m.days = monthDays
	}
	m.first = last.AddDate(0, 0, 1-m.days)
	corpus := harness.NewCorpus(t, dayOfLines(), last.AddDate(0, 0, 1), fmt.Sprint("-metadata=", harness.Soak()))
	once, rare := corpus.Needles["uuid_1"].Text, corpus.Needles["rare_word_7"]
	require.Equal(t, 1, corpus.Needles["uuid_1"].Count)
	m.build(corpus, last, once, nowhere, noTrace, rare.Text)

	const everything = `{cluster=~".+"}`
	lines := func(name, query string, n int) question {
		return question{name, "/loki/api/v1/query_range", map[string]string{"query": query, "limit": strconv.Itoa(max(n, 100))}, func(answer string) bool {
			return strings.Count(answer, `["1`) == n
		}}
	}
	counts := func(name, query, step string) question {
		return question{name, "/loki/api/v1/query_range", map[string]string{"query": query, "step": step}, func(answer string) bool {
			return sumOfMatrix(answer) == corpus.Lines*m.days
		}}
	}
	apps := func(answer string) bool {
		for app := range corpus.Apps {
			if !strings.Contains(answer, `"`+app+`"`) {
				return false
			}
		}
		return true
	}
	table := "\n| question | requests | MB | MB of skip indexes | processor ms | ms | again: requests | MB | MB of skip indexes | processor ms | ms | most memory MB |\n|---|---|---|---|---|---|---|---|---|---|---|---|\n"
	defer func() { t.Log(table) }()
	for _, q := range []question{
		lines("an ID that is in no line", everything+` |= "`+nowhere+`"`, 0),
		lines("a trace ID that is in no line", everything+` |= "`+noTrace+`"`, 0),
		lines("a trace ID that is in no metadata", everything+` | trace_id="`+noTrace+`"`, 0),
		lines("an ID that is in one line", everything+` |= "`+once+`"`, 1),
		lines("a word that is in seven lines a day", everything+` |= "`+rare.Text+`"`, rare.Count*m.days),
		counts("lines per day", `sum(count_over_time(`+everything+`[1d]))`, "1d"),
		counts("lines per hour and level", `sum by (level) (count_over_time(`+everything+`[1h]))`, "1h"),
		{"volume by app", "/loki/api/v1/index/volume", map[string]string{"query": everything, "targetLabels": "app", "limit": "1000"}, apps},
		lines("the newest 100 lines", everything, 100),
		{"values of the label app", "/loki/api/v1/label/app/values", nil, apps},
	} {
		p := m.start("24h")
		first := m.ask(p, &q)
		again := m.ask(p, &q)
		table += fmt.Sprintf("| %s | %s | %s | %d |\n", q.name, first, again, p.PeakMemory()>>20)
		require.NoError(t, p.Stop(), p.Log())
		if !harness.Soak() {
			require.LessOrEqual(t, again.requests, 5.0, "%s: what was read is at hand", q.name)
		}
		if harness.Soak() && strings.Contains(q.name, " ID ") {
			t.Logf("%s: %d round trips", q.name, m.roundTrips(s3.Address, &q))
		}
	}
}

// sumOfMatrix returns the sum of all samples of a result.
func sumOfMatrix(answer string) (sum int) {
	var a struct {
		Data struct {
			Result []struct{ Values [][2]any }
		}
	}
	if json.Unmarshal([]byte(answer), &a) != nil {
		return -1
	}
	for _, r := range a.Data.Result {
		for _, v := range r.Values {
			n, _ := strconv.Atoi(fmt.Sprint(v[1]))
			sum += n
		}
	}
	return sum
}
