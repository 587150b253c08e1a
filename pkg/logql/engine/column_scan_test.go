package engine_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
	"logstore/pkg/logql/columns"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/logqltest/fieldgen"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// rareQueries are queries that the random ones rarely include.
var rareQueries = []string{
	`sum by (app) (sum_over_time({app="a"} | took = "" | logfmt | took =~ "[0-9.]+" | unwrap took [2m]))`,
	`sum by (app) (sum_over_time({app="a"} | logfmt | took =~ "[0-9.]+" | label_format took="5" | unwrap took [2m]))`,
	`sum by (app) (sum_over_time({app="a"} | logfmt | took =~ "[0-9.]+" | drop took="200" | unwrap took [2m]))`,
	`sum by (app) (sum_over_time({app="a"} | logfmt | took =~ "[0-9.]+" | unwrap took [2m]))`,
	`last_over_time({app="a"} | logfmt | took =~ "[0-9.]+" | unwrap took [2m]) by (app)`,
	`sum by (x) (count_over_time({app="a"} | logfmt | took =~ "[0-9.]+" | label_format x="{{.took}}" [2m]))`,
	`avg_over_time({app="a"} | logfmt | unwrap took | __error__="" [1h]) by (app)`,
	`sum by (took) (sum_over_time({app="a"} | logfmt | took =~ "[0-9.]+" | unwrap took [2m]))`,
	`sum by (status) (sum_over_time({app="a"} | logfmt | status =~ "[0-9.]+" | unwrap status [1h]))`,
	`sum by (status) (count_over_time({app="a"} | logfmt | took > 5 | __error__="" [1h]))`,
	`sum by (__error__, __error_details__) (count_over_time({app="a"} | logfmt | took > 5 [1h]))`,
}

// TestColumnsAgainstLines compares queries that read columns with the same queries over lines. COLUMN_SEED repeats a
// round; LOGSTORE_SOAK sets the duration.
func TestColumnsAgainstLines(t *testing.T) {
	const begin = int64(1_700_000_000e9)
	rounds, failed, queries, answers, columnar := 0, 0, 0, 0, int64(0)
	for seed := range difftest.Seeds(t, "COLUMN_SEED", 30) {
		if rounds++; failed >= 10 {
			break
		}
		r := fieldgen.Random{Rand: rand.New(rand.NewPCG(seed, 0))}
		src := enginetest.New(enginetest.Options{BlockEntries: 5 + r.IntN(40), ChunkEntries: 60, Described: &skipindex.Options{BitsPerKey: 8, MaxBytes: 1 << 20, FieldBytes: r.IntN(3) * 500}})
		unit := []int64{1, 1e6}[r.IntN(2)] // of timestamps, which skip indexes round to milliseconds
		gap := []int64{1e9, 1e9, 1e5}[r.IntN(3)]
		for i := range 150 {
			stream := labels.FromStrings("app", "a", "pod", r.Of("p1", "p2"))
			if r.IntN(3) == 0 {
				stream = labels.FromStrings("app", "a", "level", "info")
			}
			e := model.Entry{Timestamp: begin + int64(i)*gap + r.Int64N(gap)/unit*unit, Line: r.Line()}
			if r.IntN(3) == 0 {
				e.Metadata = []model.Pair{{Name: r.Of("status", "user", "took"), Value: r.Of("7", "x")}}
			}
			src.Add(stream, e)
		}
		cached := engine.Engine{Columns: columns.New(columns.Config{MemoryBytes: 8 << 20, QueueBytes: 64 << 20}, nil)}
		for i := range 40 {
			text := r.Query()
			if i < len(rareQueries) {
				text = rareQueries[i]
			}
			expr, err := syntax.Parse(text)
			if err != nil {
				continue
			}
			p := difftest.Params{Text: text, Expr: expr, Start: begin, End: begin + 150e9, Step: 30 * time.Second}
			_, logs := expr.(*syntax.LogQuery)
			if p.Instant = !logs && r.IntN(2) == 0; r.IntN(2) == 0 {
				p.End = begin + 3600e9
			}
			if r.IntN(2) == 0 { // between milliseconds, and within the span of the lines
				p.Start, p.End = p.Start+gap/3, begin+r.Int64N(150*gap)
			}
			if logs {
				p.Limit, p.Direction = r.IntN(20), []model.Direction{model.Forward, model.Backward}[r.IntN(2)]
			}
			queries++
			want, wantErr := new(engine.Engine).Run(t.Context(), src, p.Request(), engine.Limits{})
			if wantErr == nil && resultSize(want.Value) > 0 {
				answers++
			}
			for k := range 3 {
				got, err := cached.Run(logql.WithFetchStats(t.Context(), &logql.FetchStats{}), src, p.Request(), engine.Limits{})
				cached.Columns.Wait()
				columnar += got.Stats.BlocksColumnar
				if diff := diffValues(want.Value, got.Value, wantErr, err); diff != "" {
					t.Errorf("COLUMN_SEED=%d, run %d: %s\n%s", seed, k, text, diff)
					failed++
					break
				}
			}
		}
	}
	require.True(t, columnar > int64(queries) || rounds < 20, "hardly any block was answered by columns")
	t.Logf("%d queries, %d with an answer, %d blocks answered by columns", queries, answers, columnar)
}

func resultSize(v engine.Value) int {
	switch v := v.(type) {
	case engine.Matrix:
		return len(v)
	case engine.Vector:
		return len(v)
	case engine.Streams:
		return len(v)
	}
	return 0
}

// diffValues returns the difference between two results, or reports that only one run failed.
func diffValues(want, got engine.Value, wantErr, err error) string {
	if (wantErr == nil) != (err == nil) {
		return fmt.Sprintf("want error %v\n got error %v", wantErr, err)
	}
	if err != nil {
		return ""
	}
	if streams, ok := want.(engine.Streams); ok {
		if w, g := fmt.Sprint(streams), fmt.Sprint(got); w != g {
			return fmt.Sprintf("want %.900s\n got %.900s", w, g)
		}
		return ""
	}
	series := func(v engine.Value) map[string]float64 {
		out := map[string]float64{}
		var all []engine.Series
		switch v := v.(type) {
		case engine.Matrix:
			all = v
		case engine.Vector:
			all = v
		}
		for _, s := range all {
			for _, p := range s.Points {
				out[fmt.Sprint(s.Labels, p.T)] = p.V
			}
		}
		return out
	}
	w, g := series(want), series(got)
	for key, v := range w {
		if o, ok := g[key]; !ok || math.Abs(o-v) > 1e-9*math.Max(1, math.Abs(v)) || math.IsNaN(o) != math.IsNaN(v) {
			return fmt.Sprintf("%s: want %v, got %v %v\nwant %.900s\n got %.900s", key, v, o, ok, fmt.Sprint(w), fmt.Sprint(g))
		}
	}
	if len(g) != len(w) {
		return fmt.Sprintf("want %.900s\n got %.900s", fmt.Sprint(w), fmt.Sprint(g))
	}
	return ""
}

// TestLastOfAMillisecond checks that last_over_time returns the later of two samples within a millisecond, to which
// skip indexes round.
func TestLastOfAMillisecond(t *testing.T) {
	const begin = int64(1_700_000_000e9)
	src := enginetest.New(enginetest.Options{Described: &skipindex.Options{BitsPerKey: 8, MaxBytes: 1 << 20}})
	for i := range 20 {
		for k := range 2 {
			at := begin + 200_000 + int64((i+k)%2)*500_000
			src.Add(labels.FromStrings("app", fmt.Sprint(i), "pod", fmt.Sprint(k)), model.Entry{Timestamp: at, Line: fmt.Sprintf("n=%d", (i+k)%2)})
		}
	}
	expr, err := syntax.Parse("last_over_time({app=~`.+`} | logfmt | unwrap n [1m]) by (app)")
	require.NoError(t, err)
	cached := engine.Engine{Columns: columns.New(columns.Config{MemoryBytes: 1 << 20, QueueBytes: 1 << 20}, nil)}
	for range 3 {
		res, err := cached.Run(t.Context(), src, engine.MetricRequest{
			Query:   engine.Query{Expr: expr, End: begin + 1e9},
			Instant: true,
		}, engine.Limits{})
		require.NoError(t, err)
		cached.Columns.Wait()
		require.Len(t, res.Value, 20)
		for _, s := range res.Value.(engine.Vector) {
			require.Equal(t, 1.0, s.Points[0].V, s.Labels)
		}
	}
}
