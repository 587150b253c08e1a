package shop

import (
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"testing"

	"github.com/stretchr/testify/require"
)

// Stored returns how many records of each service a store has that pass a LogQL pipeline, which may be empty.
func Stored(t *testing.T, base, pipeline string) map[string]int {
	t.Helper()
	var answer struct {
		Data struct {
			Result []struct {
				Metric map[string]string
				Value  [2]json.Number
			}
		}
	}
	query := `sum by (service_name) (count_over_time({service_namespace="shop"} ` + pipeline + ` [6h]))`
	target := base + "/loki/api/v1/query?query=" + url.QueryEscape(query)
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, target, http.NoBody)
	require.NoError(t, err)
	resp, err := http.DefaultClient.Do(req)
	require.NoError(t, err)
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	require.Equal(t, http.StatusOK, resp.StatusCode, "%s", body)
	require.NoError(t, json.Unmarshal(body, &answer))

	counts := map[string]int{}
	for _, series := range answer.Data.Result {
		n, err := series.Value[1].Int64()
		require.NoError(t, err)
		counts[series.Metric["service_name"]] = int(n)
	}
	return counts
}
