package api

import (
	"context"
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
	"logstore/pkg/push/wire"
)

func TestQueryLimits(t *testing.T) {
	t.Parallel()
	p, proxy := harness.HangingStore(t)
	f := func(tenant, path, query string, status int, text string) {
		t.Helper()
		got, body, err := harness.QueryAs(t.Context(), p, tenant, path, url.Values{"query": {query}, "limit": {"100"}})
		require.NoError(t, err)
		require.Equal(t, status, got, "%s of %s: %s", path, tenant, body)
		require.Contains(t, body, text, "%s of %s", path, tenant)
	}
	// On a busy machine, a healthy query can take longer than the short time-outs of these tenants.
	answers := func(tenant string) {
		t.Helper()
		query := url.Values{"query": {`{app="x"}`}, "limit": {"100"}}
		harness.Eventually(t, time.Minute, "a query ends in time", func() bool {
			status, body, err := harness.QueryAs(t.Context(), p, tenant, "query_range", query)
			require.NoError(t, err)
			if status == http.StatusGatewayTimeout {
				return false
			}
			require.Equal(t, http.StatusOK, status, body)
			require.Contains(t, body, "line 99")
			return true
		})
	}
	f("none", "query_range", `{app="x"}`, 200, "line 99")
	f("entries", "query_range", `{app="x"}`, 400, "max_entries_limit_per_query (100 > 10)")
	f("series", "query", `sum by (s) (count_over_time({app="x"}[1h]))`, 400, "maximum number of series (3) reached for a single query")
	f("bytes", "query_range", `{app="x"}`, 400, "read too many bytes (limit: 1024 bytes)")
	answers("timeout")
	for _, path := range []string{"query_range", "labels", "label/app/values", "series", "index/stats", "index/volume", "patterns", "detected_labels", "detected_fields"} {
		f("hurried", path, `{app="x"}`, 504, "query_timeout")
	}

	// Recent lines are still in memory: a restart makes queries read the bucket.
	require.NoError(t, p.Stop(), p.Log())
	p.Start()
	proxy.Break(faultproxy.Rule{Fault: faultproxy.Hang()})
	begin := time.Now()
	f("hanging", "query_range", `{app="x"}`, 504, "query_timeout")
	require.Less(t, time.Since(begin), 30*time.Second, "the bucket has a minute to answer")
	proxy.Heal()
	answers("hanging")
}

// TestClientGoesAway checks that a query is cancelled when its client disconnects, together with its request to the
// bucket.
func TestClientGoesAway(t *testing.T) {
	t.Parallel()
	p, proxy := harness.HangingStore(t)
	idle := p.Metric("go_goroutines")
	gone := make(chan struct{}, 1000)
	proxy.Break(faultproxy.Rule{Fault: faultproxy.Hang(), Match: func(r *http.Request) bool {
		context.AfterFunc(r.Context(), func() { gone <- struct{}{} })
		return true
	}})
	const clients = 10
	ctx, cancel := context.WithCancel(t.Context())
	left := make(chan error, clients)
	for range clients {
		go func() {
			_, _, err := harness.QueryAs(ctx, p, "none", "query_range", url.Values{"query": {`{app="x"}`}})
			left <- err
		}()
	}
	// The request for metrics is in flight, too.
	require.Eventually(t, func() bool { return p.Metric("loki_inflight_requests") == clients+1 }, time.Minute, 10*time.Millisecond)
	harness.Eventually(t, time.Minute, "a request waits for the bucket", func() bool {
		_, hanging := proxy.Requests()
		return hanging > 0
	})
	cancel()
	for range clients {
		require.ErrorIs(t, <-left, context.Canceled)
	}
	select {
	case <-gone:
	case <-time.After(30 * time.Second): // the time-out of the bucket is a minute
		t.Fatal("the store still waits for the bucket")
	}
	require.Eventually(t, func() bool { return p.Metric("go_goroutines") < idle+15 }, time.Minute, 50*time.Millisecond)
	require.Eventually(t, func() bool { return p.Metric("loki_request_duration_seconds_count", `status_code="499"`) == clients },
		time.Minute, 50*time.Millisecond, "a client that goes away is counted as such")
}

// TestPushLimits checks that a push above a limit gets status 429 with the limit and Retry-After, and that its valid
// part is stored.
func TestPushLimits(t *testing.T) {
	t.Parallel()
	p, _ := harness.HangingStore(t)
	now := time.Now().UnixNano()
	stream := func(name, line string) wire.PushStream {
		return wire.PushStream{Labels: fmt.Sprintf(`{app="y", s=%q}`, name), Entries: []wire.PushEntry{{Timestamp: now, Line: []byte(line)}}}
	}
	f := func(tenant, text string, streams ...wire.PushStream) {
		t.Helper()
		var refused *harness.RefusedError
		require.ErrorAs(t, harness.PushAs(t, p, tenant, streams), &refused)
		require.Equal(t, http.StatusTooManyRequests, refused.Status)
		require.Contains(t, refused.Text, text)
		require.NotEmpty(t, refused.RetryAfter)
	}
	f("rate", "ingestion rate limit exceeded for user rate", stream("a", strings.Repeat("x", 10_000)))
	require.NoError(t, harness.PushAs(t, p, "streams", []wire.PushStream{stream("a", "1")}))
	f("streams", "maximum active stream limit exceeded", stream("b", "2"), stream("c", "3"))
	_, body, err := harness.QueryAs(t.Context(), p, "streams", "series", url.Values{"match[]": {`{app="y"}`}})
	require.NoError(t, err)
	var series struct{ Data []map[string]string }
	require.NoError(t, json.Unmarshal([]byte(body), &series))
	require.Len(t, series.Data, 2, "the first stream of two is kept")
}
