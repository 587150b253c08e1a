package api_test

import (
	"net/http"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/api"
	"logstore/pkg/auth"
)

// TestClientsMakeNoLabelValues sends requests with a marker wherever a client chooses the text. No metric shows it.
func TestClientsMakeNoLabelValues(t *testing.T) {
	cfg := api.DefaultConfig
	cfg.OpenMetrics = true
	a := withUsers(t, cfg, matrixUsers()...)
	for i, route := range a.Routes() {
		marker := "MARKER" + strconv.Itoa(i)
		path := wildcard.ReplaceAllString(route.Path, marker)
		headers := []string{"User-Agent", marker, "Content-Type", marker, "Content-Encoding", marker}
		for _, method := range []string{marker, http.MethodGet, http.MethodPost} {
			if route.Scope != auth.Open {
				ask(a, method, path, "", marker, headers...)
			}
			ask(a, method, "/"+marker, "", marker, headers...)
		}
	}
	metrics := ask(a, http.MethodGet, "/metrics", "", "").Body.String()
	require.Contains(t, metrics, `loki_request_duration_seconds_count{method="other",route="other",status_code="405"}`)
	require.Contains(t, metrics, `{method="POST",route="loki_api_v1_push",status_code="401"}`)
	require.NotContains(t, metrics, "MARKER")
}
