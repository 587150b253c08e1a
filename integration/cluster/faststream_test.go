package cluster

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/testservers"
	"logstore/pkg/push/wire"
	"logstore/pkg/tools/client"
)

// TestSplitStream pushes one stream whose rate is far above the limit of a stream without shard_streams, and too high
// for two members. It checks that nothing is rejected, that all three members get the same share, and that queries
// return one stream.
func TestSplitStream(t *testing.T) {
	t.Parallel()
	prom := testservers.StartPrometheus(t)
	c := harness.NewCluster(t, 3, "-ruler.remote-write.enabled=true", "-ruler.tenant-remote-write.url="+prom.RemoteWriteURL(), "-ruler.poll-interval=1s", "-ingester.per-stream-rate-limit=20KB", "-ingester.per-stream-rate-limit-burst=20KB", "-shard-streams.desired-rate=20KB",
		"-logstore.split-streams-from=20KB", "-compactor.retention-enabled=true")
	ctx := t.Context()
	begin, lines := time.Now(), 0
	push := func() {
		t.Helper()
		s := wire.PushStream{Labels: `{job="fast"}`}
		for range 10 {
			s.Entries = append(s.Entries, wire.PushEntry{Timestamp: time.Now().UnixNano(), Line: fmt.Appendf(nil, "%d %s", lines, strings.Repeat("x", 1000))})
			lines++
		}
		require.NoError(t, harness.PushProto(ctx, http.DefaultClient, c.Members[0].URL, []wire.PushStream{s}))
	}
	for c.Metric("loki_stream_sharding_count") == 0 {
		require.Less(t, time.Since(begin), time.Minute, "the stream is never split")
		push()
	}

	asked, err := client.New(client.Config{Address: c.Members[1].URL})
	require.NoError(t, err)
	tail, err := asked.Tail(ctx, client.TailRequest{Query: `{job="fast"}`, Start: time.Now(), Limit: 1})
	require.NoError(t, err)
	defer tail.Close()

	const stored = "logstore_ingester_entries_appended_total"
	var before []float64
	for _, p := range c.Members {
		before = append(before, p.Metric(stored))
	}
	const pushes = 200
	for range pushes {
		push()
	}
	for i, p := range c.Members {
		require.InDelta(t, 2.0/3, (p.Metric(stored)-before[i])/(10*pushes), 0.14, "share of loki-%d", i+1)
	}
	frame, err := tail.Next(ctx)
	require.NoError(t, err)
	for _, s := range frame.Streams {
		require.NotContains(t, s.Labels, "__stream_shard__")
	}

	look := func(where string) {
		t.Helper()
		for i, p := range c.Members {
			ask := func(path string, params url.Values) string {
				params.Set("start", strconv.FormatInt(begin.UnixNano(), 10))
				params.Set("end", strconv.FormatInt(time.Now().UnixNano(), 10))
				status, body, err := p.Get("/loki/api/v1/" + path + "?" + params.Encode())
				require.NoError(t, err)
				require.Equal(t, http.StatusOK, status, body)
				require.NotContains(t, body, "__stream_shard__", "%s, %s at loki-%d", path, where, i+1)
				return body
			}
			var counted struct {
				Data struct{ Result []struct{ Value [2]any } }
			}
			require.NoError(t, json.Unmarshal([]byte(ask("query", url.Values{"query": {`count_over_time({job="fast"}[10m])`}})), &counted))
			require.Len(t, counted.Data.Result, 1)
			require.Equal(t, strconv.Itoa(lines), counted.Data.Result[0].Value[1], "%s at loki-%d", where, i+1)
			var series struct{ Data []map[string]string }
			require.NoError(t, json.Unmarshal([]byte(ask("series", url.Values{"match[]": {`{job="fast"}`}})), &series))
			require.Len(t, series.Data, 1)
			for _, path := range []string{"labels", "label/__stream_shard__/values", "detected_labels", "patterns"} {
				ask(path, url.Values{"query": {`{job="fast"}`}})
			}
			require.Contains(t, ask("detected_fields", url.Values{"query": {`{job="fast"} | regexp "^(?P<n>[0-9]+) "`}}), `"label":"n"`)
			for range 2 { // the second response may come from the cache
				sums := url.Values{"query": {`count(count_over_time({job="fast"}[10m]))`}, "step": {"60"}}
				require.Regexp(t, `"values":\[(\[\d+,"1"\],?)+\]`, ask("query_range", sums))
			}
			require.Equal(t, 1, strings.Count(ask("index/volume", url.Values{"query": {`{job="fast"}`}}), `"metric"`))
			require.Equal(t, 1, strings.Count(ask("query_range", url.Values{"query": {`{job="fast"}`}, "limit": {"1000"}}), `"stream":`))
		}
	}
	look("in memory")
	rulesOfSplit(c, prom, lines, begin)
	hidden := deleteOfSplit(c, lines, begin)
	for _, p := range c.Members {
		resp, err := http.Post(p.URL+"/flush", "", nil)
		require.NoError(t, err)
		resp.Body.Close()
	}
	require.Eventually(t, func() bool { return c.Metric("loki_ingester_chunks_flushed_total") > 0 }, time.Minute, 50*time.Millisecond)
	lines -= hidden
	look("in the bucket")
}

// rulesOfSplit evaluates rules without an aggregation on the sharded stream, and checks that they get one stream with
// the original labels.
func rulesOfSplit(c *harness.Cluster, prom *testservers.Prometheus, lines int, begin time.Time) {
	t := c.T.(*testing.T)
	t.Helper()
	harness.Request(t, c.Members[0], http.MethodPost, "/loki/api/v1/rules/ns", `name: split
interval: 1s
rules:
- {alert: Fast, expr: 'count_over_time({job="fast"}[10m]) > 0'}
- {alert: Gone, expr: 'absent_over_time({job="fast"}[10m])'}
- {record: "job:lines:count", expr: 'count_over_time({job="fast"}[10m])'}
`, http.StatusAccepted)
	var samples map[string][]testservers.PromSample
	harness.Eventually(t, time.Minute, "samples arrive", func() bool {
		samples = prom.Samples(t, "job:lines:count", time.Since(begin))
		return len(samples) > 0
	})
	require.Len(t, samples, 1)
	recorded := samples[`{"__name__":"job:lines:count","job":"fast","service_name":"fast"}`]
	require.NotEmpty(t, recorded, "%v", samples)
	require.Equal(t, strconv.Itoa(lines), recorded[0].Value)
	alerts := harness.AlertsOf(t, c.Members[1])
	require.Len(t, alerts, 1)
	require.Equal(t, map[string]string{"alertname": "Fast", "job": "fast", "service_name": "fast"}, alerts[0].Labels)
}

// deleteOfSplit sends a delete request for some lines of the sharded stream to one member, and checks that no member
// returns them. It returns their number.
func deleteOfSplit(c *harness.Cluster, lines int, begin time.Time) (hidden int) {
	c.T.Helper()
	wanted := 0
	for i := range lines {
		if strings.HasPrefix(strconv.Itoa(i), "7") {
			wanted++
		}
	}
	query := `{job="fast"} |~ "^7"`
	count := func(p *harness.Process) string {
		status, body, err := p.Get("/loki/api/v1/query?" + url.Values{"query": {`sum(count_over_time(` + query + `[10m])) or vector(0)`}}.Encode())
		require.NoError(c.T, err)
		require.Equal(c.T, http.StatusOK, status, body)
		var answer struct {
			Data struct{ Result []struct{ Value [2]any } }
		}
		require.NoError(c.T, json.Unmarshal([]byte(body), &answer))
		return answer.Data.Result[0].Value[1].(string)
	}
	require.Equal(c.T, strconv.Itoa(wanted), count(c.Members[0]))
	time.Sleep(time.Until(time.Now().Truncate(time.Second).Add(time.Second))) // the end of a delete request is a whole second in the past
	params := url.Values{"query": {query}, "start": {strconv.FormatInt(begin.Unix()-1, 10)}, "end": {strconv.FormatInt(time.Now().Unix(), 10)}}
	resp, err := http.Post(c.Members[1].URL+"/loki/api/v1/delete?"+params.Encode(), "", nil)
	require.NoError(c.T, err)
	resp.Body.Close()
	require.Equal(c.T, http.StatusNoContent, resp.StatusCode)
	for i, p := range c.Members {
		require.Equal(c.T, "0", count(p), "at loki-%d", i+1)
	}
	return wanted
}
