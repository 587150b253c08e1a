package querier_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/limits"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/querier"
)

// TestDrilldownGetsTheFirstSeries queries more series than max_query_series: Logs Drilldown gets the first ones,
// complete and with a warning, other clients an error.
func TestDrilldownGetsTheFirstSeries(t *testing.T) {
	const limit = 5
	for _, members := range []int{0, 3} {
		f := newFront(t, nil)
		f.use(t, func(l *limits.Limits, _ *querier.Config, d *querier.Deps) {
			l.MaxQuerySeries, l.SplitQueriesByInterval, l.SplitInstantMetricQueriesByInterval = limit, 10*time.Minute, 10*time.Minute
			if members > 0 {
				l.TSDBMaxBytesPerShard = 1
				d.Peers = newCrew(t, members, f.src).peers(f.src)
			}
		}, f.src)
		for i := range 2000 { // the values of a field are spread over streams and time
			at := f.now.UnixNano() - int64(i)*int64(2*time.Second)
			f.add(fmt.Sprint("a", i%7), at, fmt.Sprintf("n=%02d", i*i%31))
		}
		for _, text := range testshort.Cases([]string{
			`sum by (n) (count_over_time({app=~".+"} | logfmt [5m]))`, `sum by (n) (rate({app=~".+"} | logfmt [40m]))`,
			`max by (n) (max_over_time({app=~".+"} | logfmt | unwrap n [40m]) by (n))`, `count_over_time({app=~".+"}[5m])`,
			`topk(9, sum by (n) (count_over_time({app=~".+"} | logfmt [5m])))`, `sum by (n) (count_over_time({app=~".+"} | logfmt [5m])) * 2`,
			`sort_desc(sum by (n) (count_over_time({app=~".+"} | logfmt [40m])))`,
		}) {
			for _, instant := range []bool{false, true} {
				expr, err := syntax.Parse(text)
				require.NoError(t, err)
				p := difftest.Params{Text: text, Expr: expr, Instant: instant, Step: time.Minute, Start: f.now.Add(-time.Hour).UnixNano(), End: f.now.UnixNano()}
				if instant {
					p.Start = p.End
				}
				ctx := querier.WithSource(ofTenant(t), "grafana-lokiexplore-app")
				for range 2 { // the second time, parts may come from the cache
					res, err := f.q.Query(ctx, p.Request())
					require.NoError(t, err, text)
					require.Equal(t, []string{engine.SeriesWarning(limit)}, res.Warnings, text)
					require.Empty(t, sameValue(firstSeries(f.plain(t, p), limit), res.Value), "%d members, instant %v: %s", members, instant, text)
				}
				_, err = f.q.Query(ofTenant(t), p.Request())
				require.ErrorIs(t, err, engine.ErrMaxSeries, text)
			}
		}
	}
}

// firstSeries returns the first series of a result.
func firstSeries(v engine.Value, n int) engine.Value {
	switch v := v.(type) {
	case engine.Matrix:
		return v[:n]
	case engine.Vector:
		return v[:n]
	}
	return v
}

// TestDrilldownWithFewSeries checks that there is no warning if the result has all series.
func TestDrilldownWithFewSeries(t *testing.T) {
	f := newFront(t, nil)
	f.src.Add(labels.FromStrings("app", "a"), model.Entry{Timestamp: f.now.UnixNano() - 1, Line: "x"})
	text := `sum by (app) (count_over_time({app="a"}[5m]))`
	expr, err := syntax.Parse(text)
	require.NoError(t, err)
	res, err := f.q.Query(querier.WithSource(ofTenant(t), "grafana-lokiexplore-app"), engine.MetricRequest{
		Query:   engine.Query{Text: text, Expr: expr, End: f.now.UnixNano()},
		Instant: true,
	})
	require.NoError(t, err)
	require.Len(t, res.Value, 1)
	require.Empty(t, res.Warnings)
}
