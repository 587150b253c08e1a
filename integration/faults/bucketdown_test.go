package faults

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/faultproxy"
)

// askLines queries the lines of a time range that ends at end.
func askLines(t *testing.T, p *harness.Process, query string, end time.Time, since time.Duration) (status int, body string) {
	t.Helper()
	params := url.Values{"query": {query}, "end": {fmt.Sprint(end.UnixNano())}, "start": {fmt.Sprint(end.Add(-since).UnixNano())}}
	status, body, err := p.Get("/loki/api/v1/query_range?" + params.Encode())
	require.NoError(t, err)
	return status, body
}

// TestQueriesWithoutS3 makes the bucket unavailable for longer than index listings are cached, and restarts the process
// without it. Lines in memory are found all the time, with a warning that others may be missing. Queries of older days
// fail when the retries of the bucket client are exhausted.
func TestQueriesWithoutS3(t *testing.T) {
	t.Parallel()
	_, proxy, s3 := harness.StartS3(t, 1)
	dir := t.TempDir()
	config := strings.Replace(harness.OnS3, "boltdb_shipper:", "boltdb_shipper:\n    resync_interval: 1s", 1)
	p := harness.NewProcess(t, dir, "-config.file="+harness.WriteConfig(t, dir, config, "{{S3}}", s3))
	p.Start()
	push := func(line string) {
		t.Helper()
		body := fmt.Sprintf(`{"streams":[{"stream":{"app":"fresh"},"values":[["%d","%s"]]}]}`, time.Now().UnixNano(), line)
		resp, err := http.Post(p.URL+"/loki/api/v1/push", "application/json", strings.NewReader(body))
		require.NoError(t, err)
		require.NoError(t, resp.Body.Close())
		require.Equal(t, http.StatusNoContent, resp.StatusCode)
	}
	push("first")
	status, body := askLines(t, p, `{app="fresh"}`, time.Now(), time.Hour)
	require.Equal(t, http.StatusOK, status, body)
	require.NotContains(t, body, "warnings")
	proxy.Break(faultproxy.Rule{Fault: faultproxy.Reset()})
	push("second")
	const warning = `"warnings":["the object store is unavailable: lines that are only there may be missing"]`
	look := func() {
		t.Helper()
		require.Eventually(t, func() bool {
			status, body = askLines(t, p, `{app="fresh"}`, time.Now(), time.Hour)
			require.Equal(t, http.StatusOK, status, body)
			require.Contains(t, body, "first")
			require.Contains(t, body, "second")
			return strings.Contains(body, warning)
		}, time.Minute, 100*time.Millisecond)
	}
	look()
	p.Kill()
	p.Start()
	look()
	require.Positive(t, p.Metric("logstore_index_incomplete_lookups_total"))

	status, body = askLines(t, p, `{app="fresh"}`, time.Now().Add(-96*time.Hour), time.Hour)
	require.Equal(t, http.StatusInternalServerError, status, body)
	require.Contains(t, body, "connection reset by peer")
	require.Contains(t, body, "gave up")
	require.InDelta(t, 0, p.Metric("loki_query_frontend_retries_total"), 0)

	proxy.Heal()
	harness.WaitFlushed(t, p, time.Minute)
	status, body = askLines(t, p, `{app="fresh"}`, time.Now(), time.Hour)
	require.Equal(t, http.StatusOK, status, body)
	require.Contains(t, body, "second")
	require.NotContains(t, body, "warnings")
	require.NoError(t, p.Stop(), p.Log())
}

// TestS3Hangs has the bucket accept connections and never respond. Queries of older days fail within 30 s, the process
// stops within 30 s, and what was not uploaded is there after the next start.
func TestS3Hangs(t *testing.T) {
	t.Parallel()
	_, proxy, s3 := harness.StartS3(t, 1)
	dir := t.TempDir()
	// As by default, the client has no time-out for response headers.
	config := strings.Replace(harness.OnS3, "    http_config: {response_header_timeout: 1s}\n", "", 1)
	p := harness.NewProcess(t, dir, "-config.file="+harness.WriteConfig(t, dir, config, "{{S3}}", s3))
	p.Start()
	w := harness.NewWorkload(1)
	harness.PushFor(w, p.URL, 100*time.Millisecond)
	proxy.Break(faultproxy.Rule{Fault: faultproxy.Hang()})
	begin := time.Now()
	status, body := askLines(t, p, `{app="crash"}`, time.Now().Add(-96*time.Hour), time.Hour)
	require.Equal(t, http.StatusInternalServerError, status, body)
	require.Contains(t, body, "the object store does not answer: no response from s3")
	require.Less(t, time.Since(begin), 30*time.Second)
	begin = time.Now()
	require.NoError(t, p.Stop(), p.Log())
	require.Less(t, time.Since(begin), 30*time.Second)
	require.Contains(t, p.Log(), "the rest stays in the WAL")
	proxy.Heal()
	p.Start()
	w.Check(t, p.URL)
}

// TestStopThroughAnotherMember opens a tail on one member, and lists and stops it through the other.
func TestStopThroughAnotherMember(t *testing.T) {
	t.Parallel()
	c := harness.NewCluster(t, 2)
	conn := harness.DialTail(t.Context(), t, c.Members[0], "fake", url.Values{"query": {`{app="none"}`}})
	defer conn.CloseNow()
	list := func(p *harness.Process) (tails []string) {
		status, body, err := p.Get("/logstore/api/v1/queries")
		require.NoError(t, err)
		require.Equal(t, http.StatusOK, status, body)
		var answer struct{ Queries []struct{ ID, Type string } }
		require.NoError(t, json.Unmarshal([]byte(body), &answer))
		for _, q := range answer.Queries {
			if q.Type == "tail" {
				tails = append(tails, q.ID)
			}
		}
		return tails
	}
	require.Eventually(t, func() bool { return len(list(c.Members[1])) == 1 }, time.Minute, 50*time.Millisecond)
	id := list(c.Members[1])[0]
	require.Equal(t, []string{id}, list(c.Members[0]))
	req, err := http.NewRequestWithContext(t.Context(), http.MethodDelete, c.Members[1].URL+"/logstore/api/v1/queries/"+url.PathEscape(id), nil)
	require.NoError(t, err)
	resp, err := http.DefaultClient.Do(req)
	require.NoError(t, err)
	require.NoError(t, resp.Body.Close())
	require.Equal(t, http.StatusNoContent, resp.StatusCode)
	_, _, err = conn.Read(t.Context())
	require.ErrorContains(t, err, "the query was stopped by a request")
	require.Eventually(t, func() bool { return len(list(c.Members[1])) == 0 }, time.Minute, 50*time.Millisecond)
}
