package querier_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/limits"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/refeval"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/querier"
)

// smallWorld has a tenant with lines in 16 streams, one per second from begin on, and two other members that run parts.
func smallWorld(t *testing.T, lines int) (w *world, entries []refeval.Entry, begin int64) {
	w = newWorld(t, 2, func(l *limits.Limits, _ *querier.Config, _ *querier.Deps) { l.TSDBMaxBytesPerShard = 1 })
	begin = w.now.Add(-3 * time.Hour).UnixNano()
	for i := range lines {
		e := refeval.Entry{Stream: labels.FromStrings("app", "a", "n", fmt.Sprint(i%16)), Entry: model.Entry{Timestamp: begin + int64(i)*1e9, Line: fmt.Sprint("i=", i)}}
		entries = append(entries, e)
		w.logs["t"].Add(e.Stream, e.Entry)
	}
	w.log.RecordWrite("t", begin, begin+int64(lines)*1e9)
	return w, entries, begin
}

// againstPlain requires the result of the reference evaluator, and returns the number of shards of the query.
func (w *world) againstPlain(t *testing.T, entries []refeval.Entry, p difftest.Params) (shards int64) {
	t.Helper()
	var err error
	p.Expr, err = syntax.Parse(p.Text)
	require.NoError(t, err)
	require.False(t, w.aligned(&p))
	diff := difftest.Diff(entries, p, func(p difftest.Params) (engine.Value, error) {
		res, err := w.q.Query(tenant.Inject(t.Context(), "t"), p.Request())
		shards = res.Stats.Shards
		return res.Value, err
	})
	require.Empty(t, diff, "%s from %d to %d step %s", p.Text, p.Start, p.End, p.Step)
	return shards
}

// TestShardsAgainstPlain queries series that combine streams of different shards: not every aggregation can be computed
// from the results of the shards.
func TestShardsAgainstPlain(t *testing.T) {
	w, entries, begin := smallWorld(t, 160)
	end := begin + int64(time.Hour)
	for _, query := range []string{
		"count(avg_over_time({app=`a`} | unwrap n [1h]))",
		"max(avg_over_time({app=`a`} | unwrap n [1h]) by (app))",
		"topk(1, quantile_over_time(0.5, {app=`a`} | unwrap n [1h]) by (app))",
		"count(count_over_time({app=`a`} | drop n [1h]))",
		"max(count_over_time({app=`a`} | keep app [1h]))",
		"min(rate({app=`a`} | label_format n=`1` [1h]))",
		"max(bytes_over_time({app=`a`} | label_format m=n | drop m [1h]))",
		"count(absent_over_time({app=`a`} |= `i=33` [1h]))",
	} {
		w.againstPlain(t, entries, difftest.Params{Text: query, Start: end, End: end, Instant: true})
	}
	shards := w.againstPlain(t, entries, difftest.Params{Text: "max(count_over_time({app=`a`} [1h]))", Start: end, End: end, Instant: true})
	require.Greater(t, shards, int64(1))
}

// TestShardsKeepOrigins requests the origins of entries, by which a caller orders those of one timestamp.
func TestShardsKeepOrigins(t *testing.T) {
	w, entries, begin := smallWorld(t, 160)
	expr, err := syntax.Parse("{app=`a`} |= `i=7` | drop n")
	require.NoError(t, err)
	p := engine.LogRequest{Limit: 100, Origins: true}
	p.Query = engine.Query{Expr: expr, Start: begin, End: begin + int64(time.Hour)}
	res, err := w.q.Query(tenant.Inject(t.Context(), "t"), p)
	require.NoError(t, err)
	require.Greater(t, res.Stats.Shards, int64(1))
	found := res.Value.(engine.Streams)[0].Entries
	require.Len(t, found, 11)
	for _, e := range found {
		require.True(t, labels.Equal(entries[(e.Timestamp-begin)/1e9].Stream, e.Origin.Stream), e.Origin.Stream)
	}
}

// TestKeptAnswersAgainstPlain runs similar queries one after the other: a result that was cached for one must not be
// used for another.
func TestKeptAnswersAgainstPlain(t *testing.T) {
	w, entries, begin := smallWorld(t, 600)
	for _, p := range []difftest.Params{
		{Text: "count_over_time({app=`a`} [1m])", Step: time.Minute},
		{Text: "count_over_time({app=`a`} [1m])", Step: 2 * time.Minute},
		{Text: "count_over_time({app=`a`} [2m])", Step: time.Minute},
		{Text: "count_over_time({app=`a`} [1m] offset 30s)", Step: time.Minute},
		{Text: "bytes_over_time({app=`a`} [1m])", Step: time.Minute},
	} {
		p.Start += begin
		p.End = p.Start + int64(20*time.Minute)
		w.againstPlain(t, entries, p)
	}
}
