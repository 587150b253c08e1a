package mcp

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// TestMetricHasTheTimesOfItsPoints asks for a time range that the querier's aligned steps miss.
func TestMetricHasTheTimesOfItsPoints(t *testing.T) {
	s := newStore(t)
	s.add(service("cron"), 60, "info", "done") // at 08:01:00
	for query, want := range map[string]string{
		`time() - max_over_time({service_name="cron"} | unwrap __timestamp__ [1h]) by ()`: "{} 253 553",
		`minute()`:      "{} 5 10",
		`time() % 3600`: "{} 313 613",
	} {
		asked := args{"start": "2026-03-14T08:00:13Z", "end": "2026-03-14T08:10:13Z", "points": 2, "query": query}
		require.Equal(t, want, s.call("metric", asked)[2], query)
	}
}
