package mcp

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestMetricHasTheTimesOfItsPoints asks for a time range that the querier's aligned steps miss.
func TestMetricHasTheTimesOfItsPoints(t *testing.T) {
	s := newStore(t)
	s.add(service("cron"), 60, "info", "done") // at 08:01:00
	for query, want := range map[string]string{
		`time() - max_over_time({service_name="cron"} | unwrap __timestamp__ [1h]) by ()`: "{} 253 553",
		`minute() and on () count_over_time({service_name="cron"} [1h])`:                  "{} 5 10",
		`time() % 3600 * sum(count_over_time({service_name="cron"} [1h]))`:                "{} 313 613",
	} {
		asked := args{"start": "2026-03-14T08:00:13Z", "end": "2026-03-14T08:10:13Z", "points": 2, "query": query}
		require.Equal(t, want, s.call("metric", asked)[2], query)
	}
}

func TestMetricSearchesForACallWithoutASelector(t *testing.T) {
	s := newStore(t)
	s.add(service("cron"), 60, "info", "called time() twice")
	asked := args{"start": "2026-03-14T08:00:00Z", "end": "2026-03-14T08:10:00Z", "query": "time()"}
	require.Contains(t, strings.Join(s.call("metric", asked), "\n"), "total 1")
}
