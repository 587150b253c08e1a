package upgrade

import (
	"fmt"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/pkg/push/wire"
)

// TestTimestampsBesideOldMembers asks a new member for timestamps and functions while the two others run $LOGSTORE_OLD.
// An old member gets each query first, so that its empty results are in Redis.
func TestTimestampsBesideOldMembers(t *testing.T) {
	old := os.Getenv("LOGSTORE_OLD")
	if old == "" {
		t.Skip("make soak runs it: LOGSTORE_OLD must name the program of an older version")
	}
	c := &harness.Cluster{T: t, Size: 3, File: harness.ClusterFile, Net: harness.LoopbackNet(), Bin: old}
	c.Args = []string{
		"-ruler.poll-interval=1s", "-ruler.evaluation-interval=1s", "-querier.cache-instant-metric-results",
	}
	c.InBucket()
	upgraded := c.Members[2]
	require.NoError(t, upgraded.Stop())
	upgraded.Bin = ""
	upgraded.Start()
	c.WaitRing(3)

	const jobs = 24
	last := time.Now().Truncate(time.Hour).Add(-3 * time.Hour)
	for i := range jobs {
		require.NoError(t, harness.PushProto(t.Context(), http.DefaultClient, c.Members[i%3].URL, []wire.PushStream{{
			Labels:  fmt.Sprintf(`{job="j%d"}`, i),
			Entries: []wire.PushEntry{{Timestamp: last.UnixNano(), Line: []byte("done")}},
		}}))
	}

	const newest = `max_over_time({job=~".+"} | unwrap __timestamp__ [2h]) by (job)`
	at := strconv.FormatInt(last.Add(time.Hour).Unix(), 10)
	for _, flushed := range []bool{false, true} {
		if flushed {
			c.FlushWait(t)
		}
		for query, want := range map[string]int64{
			newest: last.Unix(),
			strings.Replace(newest, "max", "last", 1):    last.Unix(),
			"time() - " + newest:                         3600,
			`abs(0 - count_over_time({job=~".+"} [2h]))`: 1,
		} {
			params := url.Values{"query": {query}, "time": {at}, "end": {at}, "step": {"600"}}
			params.Set("start", fmt.Sprint(last.Unix()))
			for _, path := range []string{"query", "query_range"} {
				for _, p := range []*harness.Process{c.Members[0], upgraded, c.Members[1], upgraded} {
					status, body, err := p.Get("/loki/api/v1/" + path + "?" + params.Encode())
					require.NoError(t, err)
					if p == upgraded {
						require.Equal(t, http.StatusOK, status, body)
						point := fmt.Sprintf(`[%s,"%d"]`, at, want)
						require.Equal(t, jobs, strings.Count(body, point), "%s: %s\n%s", path, query, body)
					}
				}
			}
		}
	}

	// Old members own most of these groups. They refuse the first rule, and find nothing for the second.
	const groups, week = 6, `max_over_time({job="j0"} | unwrap __timestamp__ [7d]) by (job) > 60`
	for n, expr := range []string{"time() - " + week, week} {
		namespace := fmt.Sprint("/loki/api/v1/rules/ns", n)
		for i := range groups {
			group := fmt.Sprintf("name: g%d\nrules:\n- {alert: Kind%d, expr: '%s', labels: {n: '%[1]d'}}\n", i, n, expr)
			harness.Request(t, upgraded, http.MethodPost, namespace, group, http.StatusAccepted)
		}
		allFire := func() bool {
			_, body, err := upgraded.Get("/prometheus/api/v1/alerts")
			require.NoError(t, err)
			return strings.Count(body, fmt.Sprintf(`"alertname":"Kind%d"`, n)) == groups
		}
		harness.Eventually(t, 30*time.Second, "each alert fires: "+expr, allFire)
		for range 10 {
			time.Sleep(300 * time.Millisecond)
			require.True(t, allFire(), "the evaluation of an old member hides an alert")
		}
		harness.Request(t, upgraded, http.MethodDelete, namespace, "", http.StatusAccepted)
		harness.Eventually(t, time.Minute, "the members agree on their rules again", func() bool {
			return c.Metric("logstore_ruler_divergent_tenants") == 0
		})
	}
}
