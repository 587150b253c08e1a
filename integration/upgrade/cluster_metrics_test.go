package upgrade

import (
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// clusterLabel matches the labels whose values depend neither on addresses nor on the outcome of a call.
var clusterLabel = regexp.MustCompile(`[{,]((?:route|operation|name|call|kind|type)="[^"]*")`)

// byChance matches the metrics that depend on the system, or on whether two members race for an object.
var byChance = regexp.MustCompile(`^(?:go_|process_|loki_objstore_bucket_operation_failures_total)`)

// TestReleasedClusterMetrics checks the metrics and label values of three members with two replicas. One process has
// no calls between members, so TestReleasedRoutes cannot see their series.
func TestReleasedClusterMetrics(t *testing.T) {
	t.Parallel()
	const file = "cluster-metrics.txt"
	c := harness.NewCluster(t, 3)

	if *update {
		lastRelease.record(t, file, exportedAfterReads(t, c))
	}
	gone := lastRelease.listed(t, file)
	require.NotEmpty(t, gone)
	for end := time.Now().Add(time.Minute); len(gone) > 0 && time.Now().Before(end); {
		gone = missing(gone, exportedAfterReads(t, c))
	}
	require.Empty(t, gone, "metrics or label values that disappeared")
}

// exportedAfterReads pushes lines, asks each member about them, flushes, and returns what the members export.
func exportedAfterReads(t *testing.T, c *harness.Cluster) (list []string) {
	t.Helper()
	for pod := range 12 {
		push := fmt.Sprintf(`{"streams":[{"stream":{"app":"shop","pod":"%d"},"values":[["%d","order %[1]d"]]}]}`,
			pod, time.Now().UnixNano())
		harness.Send(t, c.Members[pod%len(c.Members)].URL+"/loki/api/v1/push", "application/json", push)
	}
	selector := url.QueryEscape(`{app="shop"}`)
	for _, p := range c.Members {
		for _, path := range []string{
			"query_range?query=" + selector,
			"query?query=" + url.QueryEscape(`sum(count_over_time({app="shop"} |~ "[1-5]" [1h]))`),
			"labels",
			"label/app/values",
			"series?match[]=" + selector,
			"index/volume?query=" + selector,
		} {
			harness.Request(t, p, "GET", "/loki/api/v1/"+path, "", 200)
		}
	}
	c.FlushWait(t)
	for _, p := range c.Members {
		text := harness.Request(t, p, "GET", "/metrics", "", 200)
		list = append(list, slices.Concat(exportedIn(text, clusterLabel))...)
	}
	return slices.DeleteFunc(list, byChance.MatchString)
}
