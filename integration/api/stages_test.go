package api

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/coder/websocket"
	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/pkg/push/wire"
)

// passingLines are pipelines whose stages depend on each other, with their input lines. They keep the first lines, as
// many as keeps.
var passingLines = []struct {
	stages string
	keeps  int
	lines  []string
}{
	{`| logfmt | env=~"prod.*"`, 1, []string{"env=prod", "env=nonprod", "env=test"}},
	{`| logfmt | env!~"prod.*"`, 1, []string{"env=nonprod", "env=prod"}},
	{`|= ip("10.0.0.0/8") or "DROP" or ip("::1")`, 3, []string{"from 10.1.2.3", "DROP", "from ::1", "from 192.168.0.9"}},
	{`!= ip("10.0.0.0/8") or "DROP"`, 1, []string{"from 192.168.0.9", "DROP", "from 10.1.2.3"}},
	{`|~ "three" or ""`, 2, []string{"one", "two"}},
	{"| decolorize |= `took=3`", 1, []string{"\x1b[36mtook=\x1b[0m3.6", "took=9"}},
	{"| logfmt | label_format level=`{{ToUpper .level}}` | level=`WARN`", 1, []string{"level=warn", "level=info"}},
	{"| trace=`` | json", 1, []string{`{"trace":"x1"}`}},
	{"| json | drop level | line_format `{{.log}}` | logfmt | level=`error`", 1, []string{`{"level":"warn","log":"level=error"}`, `{"level":"error","log":"level=warn"}`}},
	{"| json | label_format outer=level | line_format `{{.log}}` | logfmt | level=`error`", 1, []string{`{"level":"warn","log":"level=error"}`, `{"level":"error","log":"n=1"}`}},
	{"| json | ip=ip(`10.0.0.0/8`)", 1, []string{`{"ip":"10.1.2.3"}`, "no json"}},
	{"| logfmt | size = 3MiB", 1, []string{"size=3MiB", "size=3.1MB"}},
}

// TestStagesSeeWhatTheOneBeforeLeft checks that log queries, metric queries and tails return the same lines, and that
// delete requests remove exactly these.
func TestStagesSeeWhatTheOneBeforeLeft(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	p := harness.NewProcess(t, dir, "-config.file="+harness.WriteFile(t, dir, "loki.yaml", "auth_enabled: true\ncompactor: {retention_enabled: true, delete_request_store: filesystem}\n"+
		"limits_config: {deletion_mode: filter-and-delete, max_concurrent_tail_requests: 20}\n"))
	p.Start()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	client := &http.Client{Transport: harness.WithTenant("answers")}
	query := func(i int) string { return fmt.Sprintf(`{case="%d"} %s`, i, passingLines[i].stages) }
	tails := make([]*websocket.Conn, len(passingLines))
	for i := range passingLines {
		tails[i] = harness.DialTail(ctx, t, p, "answers", url.Values{"query": {query(i)}})
		defer tails[i].CloseNow()
	}
	start := time.Now().Add(-2 * time.Second) // the range of a delete request ends in the past
	var streams []wire.PushStream
	for i, a := range passingLines {
		s := wire.PushStream{Labels: fmt.Sprintf(`{case="%d"}`, i)}
		for k, line := range a.lines {
			s.Entries = append(s.Entries, wire.PushEntry{Timestamp: start.UnixNano() + int64(k), Line: []byte(line)})
		}
		streams = append(streams, s)
	}
	require.NoError(t, harness.PushProto(ctx, client, p.URL, streams))
	end := start.Add(time.Minute)
	for i, a := range passingLines {
		// line_format changes lines, so they are identified by their timestamps.
		var want []string
		for k := range a.lines[:a.keeps] {
			want = append(want, strconv.FormatInt(start.UnixNano()+int64(k), 10))
		}
		require.Equal(t, want, timesOf(ctx, t, p, query(i)), "query %s", query(i))

		_, body, err := harness.QueryAs(ctx, p, "answers", "query", url.Values{"query": {"sum(count_over_time(" + query(i) + " [5m]))"}, "time": {fmt.Sprint(end.Unix())}})
		require.NoError(t, err)
		require.Contains(t, body, fmt.Sprintf(`"%d"]`, a.keeps), "count of %s", query(i))

		var tailed []string
		for len(tailed) < a.keeps {
			_, text, err := tails[i].Read(ctx)
			require.NoError(t, err, "tail %s has %s", query(i), tailed)
			var frame tailFrameJSON
			require.NoError(t, json.Unmarshal(text, &frame))
			for _, s := range frame.Streams {
				for _, v := range s.Values {
					tailed = append(tailed, v[0])
				}
			}
		}
		slices.Sort(tailed)
		require.Equal(t, want, tailed, "tail %s", query(i))

		req, err := http.NewRequestWithContext(ctx, http.MethodPost, p.URL+"/loki/api/v1/delete?"+url.Values{
			"query": {query(i)}, "start": {fmt.Sprint(start.Unix() - 60)}, "end": {fmt.Sprint(time.Now().Unix())},
		}.Encode(), nil)
		require.NoError(t, err)
		resp, err := client.Do(req)
		require.NoError(t, err)
		require.NoError(t, resp.Body.Close())
		require.Equal(t, http.StatusNoContent, resp.StatusCode)
	}
	for i, a := range passingLines {
		var want []string
		for k := range a.lines[a.keeps:] {
			want = append(want, strconv.FormatInt(start.UnixNano()+int64(a.keeps+k), 10))
		}
		require.Eventually(t, func() bool { return slices.Equal(want, timesOf(ctx, t, p, fmt.Sprintf(`{case="%d"}`, i))) },
			time.Minute, 100*time.Millisecond, "%s is deleted: want %s", query(i), want)
	}
}

// timesOf returns the timestamps of the lines that a query returns, in order.
func timesOf(ctx context.Context, t *testing.T, p *harness.Process, query string) []string {
	t.Helper()
	status, body, err := harness.QueryAs(ctx, p, "answers", "query_range", url.Values{"query": {query}})
	require.NoError(t, err)
	require.Equal(t, http.StatusOK, status, body)
	var answer struct {
		Data struct {
			Result []struct{ Values [][2]string }
		}
	}
	require.NoError(t, json.Unmarshal([]byte(body), &answer), body)
	var times []string
	for _, s := range answer.Data.Result {
		for _, v := range s.Values {
			times = append(times, v[0])
		}
	}
	slices.Sort(times)
	return times
}
