package api

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// TestDrilldown sends the queries of Grafana's Logs Drilldown: for the patterns of a service, for the lines of a
// selected pattern, and for the counts next to the logs. It checks that the patterns are available after a restart,
// too.
func TestDrilldown(t *testing.T) {
	t.Parallel()
	p := harness.NewProcess(t, t.TempDir(), "-pattern-ingester.enabled=true", "-limits.metric-aggregation-enabled=true",
		"-pattern-ingester.metric-aggregation.push-period=200ms", "-pattern-ingester.metric-aggregation.sample-period=1s")
	p.Start()
	const lines = 20
	now := time.Now()
	var values [][2]string
	for i := range lines {
		level := []string{"info", "error"}[i%2]
		line := fmt.Sprintf(`{"level":%q,"id":%d,"msg":"order %d  of\tuser <u> is done"}`, level, i, i)
		values = append(values, [2]string{strconv.FormatInt(now.Add(time.Duration(i-lines)*time.Second).UnixNano(), 10), line})
	}
	body, err := json.Marshal(map[string]any{"streams": []any{map[string]any{"stream": map[string]string{"app": "shop"}, "values": values}}})
	require.NoError(t, err)
	status, text := harness.Asked(t, http.DefaultClient, "POST", p.URL+"/loki/api/v1/push", "", "", string(body))
	require.Equal(t, 204, status, text)

	patterns := func() map[string]int {
		var answer struct {
			Data []struct {
				Pattern string
				Samples [][2]int
			}
		}
		harness.GetJSON(t, p.URL, "/loki/api/v1/patterns", url.Values{"query": {`{service_name="shop"}`}}, &answer)
		found := map[string]int{}
		for _, e := range answer.Data {
			for _, s := range e.Samples {
				found[e.Pattern] += s[1]
			}
		}
		return found
	}
	const want = `<_>"msg":"order <_>  of\tuser <_> is done"<_>`
	require.Equal(t, map[string]int{want: lines}, patterns())

	sums := func(query string) map[string]string {
		var answer struct {
			Data struct {
				Result []struct {
					Metric map[string]string
					Value  [2]any
				}
			}
		}
		harness.GetJSON(t, p.URL, "/loki/api/v1/query", url.Values{"query": {query}}, &answer)
		found := map[string]string{}
		for _, e := range answer.Data.Result {
			found[e.Metric["detected_level"]] = e.Value[1].(string)
		}
		return found
	}
	require.Equal(t, map[string]string{"": strconv.Itoa(lines)}, sums(`sum(count_over_time({app="shop"} |> `+strconv.Quote(want)+` [1h]))`))
	byLevel := map[string]string{"info": "10", "error": "10"}
	require.Equal(t, byLevel, sums(`sum by (detected_level) (count_over_time({app="shop"}[1h]))`))
	require.Eventually(t, func() bool {
		counted := sums("sum by (detected_level) (sum_over_time({__aggregated_metric__=`shop`} | logfmt | drop __error__ | unwrap count [1h]))")
		return counted["info"] == "10" && counted["error"] == "10" && len(counted) == 2
	}, time.Minute, 50*time.Millisecond)
	_, services, err := p.Get("/loki/api/v1/label/service_name/values")
	require.NoError(t, err)
	require.Contains(t, services, `["shop"]`, "counts are of no service themselves")
	_, names, err := p.Get("/loki/api/v1/labels")
	require.NoError(t, err)
	require.NotContains(t, names, "__aggregated_metric__")
	for path, want := range map[string]bool{
		"series": false, "detected_labels": false, "series?match[]=" + url.QueryEscape(`{app="shop"}`): false,
		"series?match[]=" + url.QueryEscape(`{__aggregated_metric__="shop"}`): true,
	} {
		status, body, err := p.Get("/loki/api/v1/" + path)
		require.NoError(t, err)
		require.Equal(t, http.StatusOK, status, body)
		require.Equal(t, want, strings.Contains(body, "__aggregated_metric__"), "%s: %s", path, body)
	}

	require.NoError(t, p.Stop())
	p.Start()
	require.Equal(t, map[string]int{want: lines}, patterns())
}
