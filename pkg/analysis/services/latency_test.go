package services

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/pipeline"
)

// TestLatencyField describes each field by its name, one of its values, and the number of its values.
func TestLatencyField(t *testing.T) {
	for text, want := range map[string]string{
		"db_duration_ms 1.5 100, duration_ms 1 60, status 1 50":               "duration_ms",
		"elapsed 1s 2, http_latency_seconds 1.5 50":                           "http_latency_seconds",
		"responseTime 1 50, time 1 50":                                        "responseTime",
		"duration 1 50, http_server_request_duration 0.5 50":                  "http_server_request_duration",
		"db_duration 1 50, http_response_time 1 50":                           "http_response_time",
		"latency 1 50, latency_human 1s 50":                                   "latency_human",
		"elapsed_ms 1 50, duration 1 50":                                      "duration",
		"took 1 300, elapsed_ms 1 50":                                         "took",
		"duration 1 300, elapsed_ms 1 50":                                     "duration",
		"timeout 1s 50, cost 1s 50":                                           "cost",
		"spec_leaseDurationSeconds 1 2, period 1s 50, wait 1s 1":              "",
		"timestamp_ms 1 50, max_duration 1 50, retry_in 1s 50, duration x 50": "",
	} {
		var fields []engine.CatalogueField
		for field := range strings.SplitSeq(text, ", ") {
			var f engine.CatalogueField
			var value string
			_, err := fmt.Sscan(field, &f.Name, &value, &f.Values)
			require.NoError(t, err)
			f.Kind = pipeline.KindOf(value)
			fields = append(fields, f)
		}
		got, _ := latencyField(fields)
		require.Equal(t, want, got.Name, text)
	}
}
