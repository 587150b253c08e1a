package querier

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// sampleSubqueries returns a subquery of each kind.
func sampleSubqueries(t testing.TB) []*subquery {
	of := func(text string, req engine.Request) *subquery {
		e, err := syntax.Parse(text)
		require.NoError(t, err)
		return &subquery{
			query:    req.With(engine.Query{Text: e.String(), Expr: e, Start: -5, End: 1 << 60, ShardIndex: 2, ShardCount: 3}),
			limits:   engine.Limits{MaxSeries: 500, PartialSeries: true, MaxBytesRead: 1 << 40},
			cacheKey: "one and two",
			rule:     true,
		}
	}
	lines := engine.LogRequest{Step: time.Minute, Interval: time.Second, Limit: 7, Categorize: true, Origins: true}
	return []*subquery{
		of(`topk(2, rate({app="a"} |= "x" [5m] offset -1m))`, engine.MetricRequest{Step: time.Minute, Instant: true, Rests: true}),
		of(`sum by (x) (rate({app="a"} | json [5m]))`, engine.MetricRequest{Instant: true, Groups: true}),
		of(`avg_over_time({app="a"} | unwrap x [5m])`, engine.MetricRequest{Step: time.Minute, Counts: true}),
		of(`quantile_over_time(0.5, {app="a"} | unwrap x [5m])`, engine.MetricRequest{Step: time.Minute, Samples: true}),
		of(`{app="a"} |= "x"`, lines),
		of(`{app="a"}`, engine.LogRequest{Direction: model.Forward}),
		of(`{app="a"}`, engine.LogRequest{ExportID: 1 << 63, Export: model.Interval{Start: -9, End: 1 << 61}}),
	}
}

func sampleAnswers() []*answer {
	a, b := labels.FromStrings("app", "a"), labels.FromStrings("app", "b", "pod", "p")
	series := []engine.Series{{Labels: a, Points: []engine.Point{{T: 1, V: 0.5}, {T: 61, V: -2}}}, {Labels: b, Points: []engine.Point{}}}
	stats := engine.Stats{Streams: 1, BytesProcessed: 1 << 40, BlocksSkipped: 3, QueueTime: time.Second, Subqueries: 2}
	stats.BucketRequests, stats.BucketBytes, stats.BytesCountedBefore = 7, 7000, 70
	stats.Parts = []engine.PartStats{{Part: 1 << 63}}
	return []*answer{
		{result: engine.Result{Value: engine.Matrix(series), Stats: stats, Warnings: []string{"w"}}},
		{result: engine.Result{Value: engine.Vector(series)}, incomplete: true},
		{result: engine.Result{Value: engine.Matrix{{Labels: a, Points: series[0].Points, Rests: []float64{0, 1e-17}}, series[1]}}},
		{result: engine.Result{Value: engine.Scalar{T: 5, V: 2.5}}},
		{result: engine.Result{Value: engine.Streams{
			{Labels: a, Entries: []engine.LogEntry{
				{Timestamp: 9, Line: "x", Metadata: b, Origin: engine.Origin{Stream: b, Rank: 1}}, {Timestamp: 3, Line: "", Parsed: a},
			}}, {Labels: b, Entries: []engine.LogEntry{}},
		}}},
	}
}

func TestSubqueryMessages(t *testing.T) {
	for _, want := range sampleSubqueries(t) {
		b := appendSubquery(nil, want)
		got, err := decodeSubquery(b)
		require.NoError(t, err)
		query := want.query.Common()
		require.Equal(t, query.Expr.String(), got.query.Common().Expr.String())
		query.Expr = got.query.Common().Expr
		query.SmallRegexps = true // It is not sent, but found by the parser.
		want.query = want.query.With(query)
		require.Equal(t, want, got)
		for n := range b {
			_, err := decodeSubquery(b[:n])
			require.Error(t, err)
		}
	}
	b := appendSubquery(nil, sampleSubqueries(t)[0])
	_, err := decodeSubquery(bytes.Replace(b, []byte("topk"), []byte("tops"), 1))
	require.ErrorIs(t, err, errSubquery)
	require.False(t, engine.IsBadQuery(err), "a query that only this member cannot read is run by another")
	for _, a := range sampleAnswers() {
		b := appendAnswer(nil, a)
		got, err := decodeAnswer(b)
		require.NoError(t, err)
		require.Empty(t, cmp.Diff(a, got, cmp.AllowUnexported(answer{}), cmpopts.EquateEmpty(), cmp.Comparer(labels.Equal)))
		for n := range b {
			_, err := decodeAnswer(b[:n])
			require.ErrorIs(t, err, errAnswer)
		}
	}
	failed, err := decodeAnswer(appendAnswer(nil, &answer{failed: engine.SeriesError(3)}))
	require.NoError(t, err)
	require.ErrorIs(t, failed.failed, engine.ErrMaxSeries)
	require.Equal(t, engine.SeriesError(3).Error(), failed.failed.Error())
}

// A member of another version must take the rejection of a part for a refusal, and run the part elsewhere.
func TestFormatOfRefusals(t *testing.T) {
	for _, version := range []byte{2, 3, subqueryVersion + 1} {
		got, err := new(Querier).Serve(t.Context(), []byte{version, 0})
		require.NoError(t, err)
		require.Equal(t, []byte{1, 0, 0, 0, 5}, got)
		_, err = decodeAnswer(got)
		require.ErrorIs(t, err, errRefused)
	}
}

// A change of these bytes needs a new subqueryVersion.
func TestFormatOfSubqueries(t *testing.T) {
	var b []byte
	for _, q := range sampleSubqueries(t) {
		b = appendSubquery(b, q)
	}
	for _, a := range sampleAnswers() {
		b = appendAnswer(b, a)
	}
	const want = "9220a62a360cc8964078074f5bad74fa3dca7bcfd38ff26e1760190772c7af90"
	require.Equal(t, want, fmt.Sprintf("%x", sha256.Sum256(b)))
}

func FuzzSubquery(f *testing.F) {
	for _, q := range sampleSubqueries(f) {
		f.Add(appendSubquery(nil, q))
	}
	f.Add(appendSubquery(nil, &subquery{volume: &VolumeRequest{Step: 1, TargetLabels: []string{"app"}}}))
	f.Fuzz(func(t *testing.T, b []byte) {
		q, err := decodeSubquery(b)
		if err != nil {
			return
		}
		again, err := decodeSubquery(appendSubquery(nil, q))
		if err != nil || q.volume == nil && again.query.Common().Expr.String() != q.query.Common().Expr.String() {
			t.Fatalf("%q is not read back: %v", q.query.Common().Expr, err)
		}
	})
}

func FuzzAnswer(f *testing.F) {
	for _, a := range sampleAnswers() {
		f.Add(appendAnswer(nil, a))
	}
	f.Add(appendAnswer(nil, &answer{failed: errors.New("x")}))
	f.Add(appendAnswer(nil, &answer{result: engine.Result{Value: twoGroups()}}))
	app := labels.FromStrings("app", "a")
	sums := &tally{groups: map[labels.Labels]*Volume{app: {Labels: app, Bytes: []int64{1, 2}}}}
	f.Add(appendAnswer(nil, &answer{tally: appendTally(nil, sums)}))
	f.Fuzz(func(_ *testing.T, b []byte) {
		if a, err := decodeAnswer(b); err == nil {
			_, _ = decodeTally(a.tally, 2, nil)
		}
	})
}

// An answer without names must not pass for an answer whose list of names is empty.
func TestNamesOfAnAnswer(t *testing.T) {
	for _, names := range []engine.SeriesNames{nil, {}, {1: 1, 1 << 31: 3}} {
		sent := &answer{result: engine.Result{Value: engine.Vector{}, Names: names}}
		got, err := decodeAnswer(appendAnswer(nil, sent))
		require.NoError(t, err)
		require.Equal(t, names, got.result.Names)
	}
}
