package cluster

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"testing"
	"time"

	prommodel "github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/pkg/logql/logqltest/promref"
	"logstore/pkg/push/wire"
)

// TestFunctionsEqualPrometheus compares random nests of functions with Prometheus' engine, through three members that
// share their results in Redis. The second range of each expression overlaps the first, and goes to another member.
func TestFunctionsEqualPrometheus(t *testing.T) {
	t.Parallel()
	const window, windows, step = time.Hour, 8, 10 * time.Minute
	c := harness.NewCluster(t, 3, "-querier.cache-instant-metric-results=true",
		"-querier.split-instant-metric-queries-by-interval=15m")
	begin := time.Now().Truncate(24 * time.Hour).Add(-28 * time.Hour)
	scene := promref.NewScene(1, begin, window, windows)
	for _, e := range scene.Entries {
		entries := []wire.PushEntry{{Timestamp: e.Timestamp, Line: []byte(e.Line)}}
		streams := []wire.PushStream{{Labels: e.Stream.String(), Entries: entries}}
		require.NoError(t, harness.PushProto(t.Context(), http.DefaultClient, c.Members[0].URL, streams))
	}

	expressions, cached := 200, 0
	if harness.Soak() {
		expressions = 3000
	}
	for n := range expressions {
		if n == expressions/2 {
			c.FlushWait(t)
		}
		e := scene.Draw()
		for i, at := range []promref.Times{
			{Start: begin, End: begin.Add(5 * window), Step: step},
			{Start: begin.Add(window), End: begin.Add(windows * window), Step: step},
			{End: begin.Add(time.Duration(scene.IntN(windows*3600)) * time.Second)},
		} {
			got, hits, err := askMetric(t, c.Members[(n+i)%3], scene.LogQL(e), at)
			require.Empty(t, scene.Diff(t.Context(), e, at, got, err), "%s at %v", e, at)
			cached += min(hits, 1)
		}
	}
	require.Positive(t, cached)
	t.Logf("%d expressions equal Prometheus; %d answers used cached results", expressions, cached)
}

// askMetric returns the values of a query and the number of cached results that it has used, or its refusal.
func askMetric(t *testing.T, p *harness.Process, query string, at promref.Times) (promref.Answer, int, error) {
	path, params := "query", url.Values{"query": {query}, "time": {fmt.Sprint(at.End.Unix())}}
	if at.Step > 0 {
		path = "query_range"
		params.Set("start", fmt.Sprint(at.Start.Unix()))
		params.Set("end", fmt.Sprint(at.End.Unix()))
		params.Set("step", at.Step.String())
	}
	status, body, err := p.Get("/loki/api/v1/" + path + "?" + params.Encode())
	require.NoError(t, err)
	if status == http.StatusBadRequest {
		return nil, 0, errors.New(body)
	}
	require.Equal(t, http.StatusOK, status, body)

	var response struct {
		Data struct {
			ResultType string
			Result     json.RawMessage
			Stats      struct {
				Cache struct{ Result struct{ EntriesFound int } }
			}
		}
	}
	require.NoError(t, json.Unmarshal([]byte(body), &response))
	out, data := promref.Answer{}, response.Data
	if data.ResultType == "scalar" {
		var point prommodel.SamplePair
		require.NoError(t, json.Unmarshal(data.Result, &point))
		return promref.Answer{{Labels: promref.Scalar, Millis: int64(point.Timestamp)}: float64(point.Value)}, 0, nil
	}
	var all []struct {
		Metric labels.Labels
		Value  *prommodel.SamplePair
		Values []prommodel.SamplePair
	}
	require.NoError(t, json.Unmarshal(data.Result, &all))
	for _, series := range all {
		if series.Value != nil {
			series.Values = append(series.Values, *series.Value)
		}
		for _, point := range series.Values {
			out[promref.Key{Labels: series.Metric.String(), Millis: int64(point.Timestamp)}] = float64(point.Value)
		}
	}
	return out, data.Stats.Cache.Result.EntriesFound, nil
}
