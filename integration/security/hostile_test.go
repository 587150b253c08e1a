package security

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// door is a kind of input to a store, in variable size.
type door struct {
	name string
	// usual is a normal size. Ten and a hundred times as much is sent, too.
	usual int
	// request returns a request of size n.
	request func(n int) hostileRequest
	// before, if set, returns a request that is sent first.
	before func(n int) hostileRequest
}

type hostileRequest struct {
	path, contentType, encoding string
	body                        []byte
}

// times joins the results of n calls of fn.
func times(n int, separator string, fn func(i int) string) string {
	var b strings.Builder
	for i := range n {
		if i > 0 {
			b.WriteString(separator)
		}
		b.WriteString(fn(i))
	}
	return b.String()
}

func numbered(format string) func(int) string {
	return func(i int) string { return fmt.Sprintf(format, i) }
}

func pushedJSON(text string) hostileRequest {
	return hostileRequest{path: "/loki/api/v1/push", contentType: "application/json", body: []byte(text)}
}

// askFor returns a query over the last ten minutes. params are names and values.
func askFor(path string, params ...string) hostileRequest {
	now := time.Now()
	form := url.Values{"start": {strconv.FormatInt(now.Add(-10*time.Minute).UnixNano(), 10)}, "end": {strconv.FormatInt(now.UnixNano(), 10)}}
	for i := 0; i < len(params); i += 2 {
		form.Add(params[i], params[i+1])
	}
	return hostileRequest{path: "/loki/api/v1/" + path, contentType: "application/x-www-form-urlencoded", body: []byte(form.Encode())}
}

func streamOf(labels, values string) string {
	return `{"streams":[{"stream":{` + labels + `},"values":[` + values + `]}]}`
}

// nestedLine returns a push of a JSON object with n levels, each of which has a field.
func nestedLine(n int) hostileRequest {
	line := strconv.Quote(strings.Repeat(`{"a":1,"b":`, n) + "1" + strings.Repeat("}", n))
	return pushedJSON(streamOf(`"app":"nested"`, `["`+nanosNow()+`",`+line+`]`))
}

// manyStreams returns a push of n streams of one line each, with n in the label app.
func manyStreams(n int) hostileRequest {
	return pushedJSON(`{"streams":[` + times(n, ",", func(i int) string {
		return fmt.Sprintf(`{"stream":{"app":"many%d","n":"%d"},"values":[["%s","x"]]}`, n, i, nanosNow())
	}) + `]}`)
}

func nanosNow() string { return strconv.FormatInt(time.Now().UnixNano(), 10) }

// blanks returns a push whose decompressed body is n MB of spaces.
func blanks(n int) hostileRequest {
	var one bytes.Buffer
	z := gzip.NewWriter(&one)
	_, _ = z.Write(bytes.Repeat([]byte(" "), 1<<20))
	_ = z.Close()
	return hostileRequest{path: "/loki/api/v1/push", contentType: "application/json", encoding: "gzip", body: bytes.Repeat(one.Bytes(), n)}
}

// doors returns all kinds of input. All requests are well-formed.
func doors() []door {
	now := nanosNow
	query := func(name string, usual int, text func(n int) string) door {
		return door{name: name, usual: usual, request: func(n int) hostileRequest { return askFor("query_range", "query", text(n), "step", "60") }}
	}
	return []door{
		{name: "labels of a stream", usual: 1000, request: func(n int) hostileRequest {
			return pushedJSON(streamOf(times(n, ",", numbered(`"l%d":"v"`)), `["`+now()+`","x"]`))
		}},
		{name: "streams of a push", usual: 300, request: manyStreams},
		{name: "streams that are counted", usual: 300, request: func(n int) hostileRequest {
			return askFor("query", "query", fmt.Sprintf(`sum(count_over_time({app="many%d"}[10m]))`, n))
		}},
		{name: "streams that are listed", usual: 300, request: func(n int) hostileRequest { return askFor("series", "match[]", fmt.Sprintf(`{app="many%d"}`, n)) }},
		{name: "streams in statistics", usual: 300, request: func(n int) hostileRequest { return askFor("index/stats", "query", fmt.Sprintf(`{app="many%d"}`, n)) }},
		{name: "entries of a stream", usual: 5000, request: func(n int) hostileRequest {
			return pushedJSON(streamOf(`"app":"entries"`, times(n, ",", func(int) string { return `["` + now() + `","x"]` })))
		}},
		{name: "metadata of an entry", usual: 1000, request: func(n int) hostileRequest {
			return pushedJSON(streamOf(`"app":"a"`, `["`+now()+`","x",{`+times(n, ",", numbered(`"m%d":"v"`))+`}]`))
		}},
		{name: "attributes of an OTLP resource with many records", usual: 50, request: func(n int) hostileRequest {
			return hostileRequest{path: "/otlp/v1/logs", contentType: "application/json", body: []byte(`{"resourceLogs":[{"resource":{"attributes":[` +
				times(n, ",", numbered(`{"key":"k%d","value":{"stringValue":"v"}}`)) + `]},"scopeLogs":[{"logRecords":[` +
				times(n, ",", func(int) string { return `{"timeUnixNano":"` + now() + `","body":{"stringValue":"x"}}` }) + `]}]}]}`)}
		}},
		{name: "megabytes that a body expands to", usual: 5, request: blanks},
		{name: "levels of a line, parsed", usual: 100, before: nestedLine, request: func(int) hostileRequest { return askFor("query_range", "query", `{app="nested"} | json`) }},
		{name: "levels of a line, detected", usual: 100, before: nestedLine, request: func(int) hostileRequest { return askFor("detected_fields", "query", `{app="nested"}`) }},
		query("operands", 50, func(n int) string { return times(n, "+", func(int) string { return `rate({app="a"}[1m])` }) }),
		query("parentheses", 100, func(n int) string {
			return strings.Repeat("(", n) + `rate({app="a"}[1m])` + strings.Repeat(")", n)
		}),
		query("matchers", 50, func(n int) string { return `{app="a",` + times(n, ",", numbered(`l%d!="x"`)) + `}` }),
		query("alternatives of a regular expression", 100, func(n int) string { return `{app=~"` + times(n, "|", numbered("a%d")) + `"}` }),
		query("line filters", 50, func(n int) string { return `{app="a"}` + times(n, "", numbered(` != "x%d"`)) }),
		query("label filters", 50, func(n int) string { return `{app="a"} | logfmt` + times(n, "", numbered(` | n != %d`)) }),
		{name: "doublings of a line", usual: 1, request: func(n int) hostileRequest {
			return askFor("query_range", "query", `{app="a"}`+strings.Repeat(` | line_format "{{__line__}}{{__line__}}"`, n), "limit", "5")
		}},
		{name: "operands to be formatted", usual: 50, request: func(n int) hostileRequest {
			return askFor("format_query", "query", times(n, "+", func(int) string { return `rate({app="a"}[1m])` }))
		}},
		{name: "selectors of series", usual: 50, request: func(n int) hostileRequest {
			var params []string
			for i := range n {
				params = append(params, "match[]", fmt.Sprintf(`{app="a",n="%d"}`, i))
			}
			return askFor("series", params...)
		}},
		{name: "steps of volumes", usual: 100, request: func(n int) hostileRequest {
			return askFor("index/volume_range", "query", `{app=~".+"}`, "targetLabels", "n", "step", fmt.Sprintf("%.3f", 600/float64(n)))
		}},
		{name: "rules of a group", usual: 10, request: func(n int) hostileRequest {
			return hostileRequest{path: "/loki/api/v1/rules/hostile", contentType: "application/yaml", body: []byte("name: g\ninterval: 1h\nrules:\n" +
				times(n, "", numbered("- {record: 'r%d', expr: 'sum(rate({app=\"a\"}[1m]))'}\n")))}
		}},
	}
}

// inGroup limits the memory of the process: with a cgroup if one can be created, else with GOMEMLIMIT. In either case
// the test checks the peak memory that the kernel reports.
func inGroup(t *testing.T, p *harness.Process, megabytes int) {
	for _, g := range []struct{ root, limit string }{{"/sys/fs/cgroup/memory", "memory.limit_in_bytes"}, {"/sys/fs/cgroup", "memory.max"}} {
		dir := filepath.Join(g.root, fmt.Sprintf("logstore-test-%d-%d", os.Getpid(), megabytes))
		if os.Mkdir(dir, 0o755) != nil {
			continue
		}
		if os.WriteFile(filepath.Join(dir, g.limit), []byte(strconv.Itoa(megabytes<<20)), 0o644) == nil {
			t.Cleanup(func() {
				p.Kill()
				require.Eventually(t, func() bool { return os.Remove(dir) == nil }, time.Minute, 10*time.Millisecond)
			})
			p.Through = []string{"sh", "-c", `echo $$ > "$0"/cgroup.procs && exec "$@"`, dir}
			return
		}
		_ = os.Remove(dir)
	}
	p.Env = append(p.Env, "GOMEMLIMIT="+strconv.Itoa(megabytes)+"MiB")
}

// others sends small pushes and queries continuously. stop returns the longest delay: the response time minus that of
// an idle server at the same moment, scaled down by the share of time in which the store waited for a processor that
// other programs used.
func others(t *testing.T, p *harness.Process) (stop func() time.Duration) {
	idle := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	var wg sync.WaitGroup
	done, worst := make(chan struct{}), time.Duration(0)
	client := &http.Client{Timeout: 10 * time.Minute}
	ask := func(url string, r hostileRequest) (took time.Duration, status int) {
		begin := time.Now()
		if resp, err := client.Post(url+r.path, r.contentType, bytes.NewReader(r.body)); err == nil {
			_, _ = io.Copy(io.Discard, resp.Body)
			_ = resp.Body.Close()
			status = resp.StatusCode
		}
		return time.Since(begin), status
	}
	wg.Go(func() {
		ran, queued := p.Scheduled()
		for i := 0; ; i++ {
			select {
			case <-done:
				return
			case <-time.After(50 * time.Millisecond):
			}
			small := usualPush()
			if i%2 == 1 {
				small = askFor("query_range", "query", `{app="a"}`)
			}
			var other time.Duration
			var both sync.WaitGroup
			both.Go(func() { other, _ = ask(idle.URL, small) })
			took, status := ask(p.URL, small)
			both.Wait()
			if status/100 != 2 {
				t.Errorf("%s of somebody else is answered with status %d", small.path, status)
			}
			ranNow, queuedNow := p.Scheduled()
			if wanted := ranNow - ran + queuedNow - queued; wanted > 0 {
				took = time.Duration(float64(took) * float64(ranNow-ran) / float64(wanted))
			}
			ran, queued = ranNow, queuedNow
			worst = max(worst, took-other)
		}
	})
	return func() time.Duration {
		close(done)
		wg.Wait()
		idle.Close()
		return worst
	}
}

func usualPush() hostileRequest {
	return pushedJSON(streamOf(`"app":"a"`, `["`+nanosNow()+`","n=7 hello"]`))
}

const hostileConfig = `
auth_enabled: false
common: {path_prefix: "{{DIR}}"}
limits_config: {ingestion_rate_mb: 1000, ingestion_burst_size_mb: 1000, max_line_size: 0, max_global_streams_per_user: 0}
ruler: {enable_api: true}
`

// TestHostileSizes sends well-formed requests of one, ten and a hundred times the usual size to a store with little
// memory. It checks that none crashes the store or fails other requests, and that ten times the size allocates about
// ten times the bytes, not a hundred times. make soak also bounds the CPU time, and the delay of other requests.
// It runs alone, because the peak of memory depends on the CPU time that the garbage collector gets.
func TestHostileSizes(t *testing.T) {
	sizes := []int{512}
	if harness.Soak() {
		sizes = append(sizes, 2048)
	}
	for _, megabytes := range sizes {
		t.Run(fmt.Sprint(megabytes, " MB"), func(t *testing.T) { hostileSizes(t, megabytes) })
	}
}

func hostileSizes(t *testing.T, megabytes int) {
	dir := t.TempDir()
	p := harness.NewProcess(t, dir, "-config.file="+harness.WriteConfig(t, dir, hostileConfig, "{{DIR}}", dir))
	inGroup(t, p, megabytes)
	p.Start()
	client := &http.Client{Timeout: 10 * time.Minute}
	send := func(r hostileRequest) int {
		req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, p.URL+r.path, bytes.NewReader(r.body))
		require.NoError(t, err)
		req.Header.Set("Content-Type", r.contentType)
		if r.encoding != "" {
			req.Header.Set("Content-Encoding", r.encoding)
		}
		resp, err := client.Do(req)
		require.NoError(t, err, "the store is gone:\n%s", p.Log())
		defer resp.Body.Close()
		_, err = io.Copy(io.Discard, resp.Body)
		require.NoError(t, err)
		return resp.StatusCode
	}
	require.Equal(t, http.StatusNoContent, send(usualPush()))
	for _, d := range doors() {
		var cost [3]time.Duration
		var status [3]int
		var allocatedMB [3]int
		stop := others(t, p)
		for i, factor := range []int{1, 10, 100} {
			n := d.usual * factor
			if d.before != nil {
				require.Equal(t, http.StatusNoContent, send(d.before(n)))
			}
			request := d.request(n)
			bytesBefore := p.Metric("go_memstats_alloc_bytes_total")
			before := p.CPU()
			status[i] = send(request)
			cost[i] = p.CPU() - before
			allocatedMB[i] = int(p.Metric("go_memstats_alloc_bytes_total")-bytesBefore) >> 20
		}
		waited := stop()
		t.Logf("%s: %v in %v with %v MB, others waited %s, %d MB", d.name, status, cost, allocatedMB, waited.Round(time.Millisecond), p.PeakMemory()>>20)
		require.Less(t, p.PeakMemory(), int64(megabytes)<<20, d.name)
		for i := 1; i < 3; i++ {
			// Pooled buffers, the other requests and background work hide smaller amounts.
			noiseMB := megabytes / 16
			require.Less(t, allocatedMB[i], 30*max(allocatedMB[i-1], noiseMB), "%s allocates %v MB", d.name, allocatedMB)
		}
		if !harness.Soak() {
			continue
		}
		require.Less(t, waited, time.Second, "%s held up others", d.name)
		for i := 1; i < 3; i++ {
			// Smaller amounts cannot be distinguished from garbage collection and background work. CPU time is measured
			// in steps of 10 ms, and a busy processor may need twice as long for the same work.
			const noise = 100 * time.Millisecond
			most := 30 * max(cost[i-1], noise)
			if status[i] == http.StatusRequestEntityTooLarge {
				// It was rejected after it had used an eighth of the memory, which takes time to fill.
				most = max(most, time.Duration(megabytes/8)*10*time.Millisecond)
			}
			require.Less(t, cost[i], most, "%s: ten times the size costs far more than ten times as much: %v", d.name, cost)
		}
	}
	hostileTogether(t, p, send)
	require.Less(t, p.PeakMemory(), int64(megabytes)<<20)
}

// hostileTogether sends large requests concurrently. Some may be rejected, but small requests must succeed all the
// time.
func hostileTogether(t *testing.T, p *harness.Process, send func(hostileRequest) int) {
	body, query := blanks(20), askFor("query_range", "query", "{app=\"entries\"} | line_format `{{ repeat 5000 __line__ }}`", "limit", "5000")
	volumes := askFor("index/volume_range", "query", `{app=~".+"}`, "targetLabels", "n", "step", "0.1")
	var wg sync.WaitGroup
	var mu sync.Mutex
	answers := map[int]int{}
	stop := others(t, p)
	for i := range 24 {
		wg.Go(func() {
			status := send([]hostileRequest{body, query, volumes}[i%3])
			mu.Lock()
			defer mu.Unlock()
			answers[status]++
		})
	}
	wg.Wait()
	waited := stop()
	t.Logf("together: %v, others waited %s, %d MB", answers, waited.Round(time.Millisecond), p.PeakMemory()>>20)
	// Two dozen requests that use all processors still leave a small one its share.
	if harness.Soak() {
		require.Less(t, waited, 3*time.Second)
	}
	for status := range answers {
		require.Contains(t, []int{200, 400, 413, 429, 503}, status)
	}
}
