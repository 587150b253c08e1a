package engine_test

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// requestsOfUsers returns an hour of an application's requests in JSON, with stored columns.
func requestsOfUsers(lines int, user func(i int) int) *enginetest.Queryable {
	described := *sharply
	described.FieldBytes = 1 << 20
	src := enginetest.New(enginetest.Options{BlockEntries: 1000, ChunkEntries: 5000, Described: &described})
	for i := range lines {
		at := benchStart + 1 + int64(i)*(benchSpan/int64(lines))
		line := fmt.Sprintf(`{"time":%q,"level":"info","user":"u%07d","method":"GET","path":"/api/orders/%d",`+
			`"status":200,"bytes":%d,"msg":"request handled"}`,
			time.Unix(0, at).UTC().Format(time.RFC3339), user(i), i%5000, 200+i*i%4000)
		src.Add(labels.FromStrings("app", "api", "pod", fmt.Sprint(i%2)), model.Entry{Timestamp: at, Line: line})
	}
	return src
}

func overTheHour(t testing.TB, text string) engine.MetricRequest {
	expr, err := syntax.Parse(text)
	require.NoError(t, err)
	return difftest.Params{Expr: expr, End: benchStart + benchSpan, Instant: true}.Metric()
}

const linesByUser = `sum by (user) (count_over_time({app="api"} | json [1h]))`

// TestOnlySurvivorsGetLabels runs queries whose groups fit into memory only without labels.
func TestOnlySurvivorsGetLabels(t *testing.T) {
	testshort.SkipMeasurement(t)
	const users = 30_000
	src := requestsOfUsers(users, func(i int) int { return i })
	run := func(text string, bytesEach int64) (engine.Result, error) {
		memory := holding(users * bytesEach)
		defer func() { require.Zero(t, memory.Held(), text) }()
		req := overTheHour(t, text)
		req.Groups = true
		return new(engine.Engine).Run(t.Context(), src, req, engine.Limits{Memory: memory})
	}
	for _, text := range []string{"topk(10, " + linesByUser + ")", linesByUser + " * 60 > 100", linesByUser} {
		_, err := run(text, 120)
		require.NoError(t, err, text)
		_, err = run(text, 40)
		require.ErrorIs(t, err, engine.ErrMaxMemory, "keys and cells are counted: %s", text)
	}
	_, err := run("sort("+linesByUser+")", 120)
	require.ErrorIs(t, err, engine.ErrMaxMemory, "labels are counted")

	// The account must not flatter: a result takes no more than it says.
	var before, after runtime.MemStats
	runtime.GC()
	runtime.GC() // This empties the pools.
	runtime.ReadMemStats(&before)
	res, err := run(linesByUser, 120)
	require.NoError(t, err)
	runtime.GC()
	runtime.GC()
	runtime.ReadMemStats(&after)
	require.Less(t, int64(after.HeapAlloc)-int64(before.HeapAlloc), res.Value.(*engine.Groups).Bytes()*5/4)
	runtime.KeepAlive(src)
}

// TestALongKeyCountsOnce gives queries the memory of each key and of a series for it, however often they use the key.
func TestALongKeyCountsOnce(t *testing.T) {
	testshort.SkipMeasurement(t)
	const users, keyBytes, seriesBytes = 2000, 4000, 300
	src := enginetest.New(enginetest.Options{BlockEntries: 50})
	for i := range users {
		line := fmt.Sprintf(`{"user":"%0*d"}`, keyBytes, i)
		src.Add(labels.FromStrings("app", "api"), model.Entry{Timestamp: benchStart + 1 + int64(i), Line: line})
	}
	run := func(text string, bytesEach int64) (value engine.Value, allocated uint64, err error) {
		req := overTheHour(t, strings.ReplaceAll(text, "X", linesByUser))
		// Several workers would copy a varying share of the keys when they are merged.
		lim := engine.Limits{Memory: holding(users * bytesEach), MaxParallelism: 1}
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		res, err := new(engine.Engine).Run(t.Context(), src, req, lim)
		runtime.ReadMemStats(&after)
		return res.Value, after.TotalAlloc - before.TotalAlloc, err
	}
	_, _, err := run("count(X)", keyBytes) // This run seals the chunks.
	require.ErrorIs(t, err, engine.ErrMaxMemory)
	_, once, err := run("count(X)", keyBytes+seriesBytes)
	require.NoError(t, err)
	for text, want := range map[string]float64{
		"count(X > 0)":            users,
		"count(X * 60 > 0 < 100)": users,
		"count(topk(1500, X))":    1500,
		"count(X > 0) + count(X < 5) + count(X * 2) + count(X * 3)": 4 * users,
	} {
		value, allocated, err := run(text, keyBytes+seriesBytes)
		require.NoError(t, err, text)
		require.Equal(t, want, value.(engine.Vector)[0].Points[0].V, text)
		require.Less(t, allocated, once+users*keyBytes, "a further copy of the keys is not counted: %s", text)
		_, _, err = run(text, keyBytes)
		require.ErrorIs(t, err, engine.ErrMaxMemory, text)
	}
}

// BenchmarkManyGroups asks about 100,000 requests of about 60,000 users, from their lines and from columns.
func BenchmarkManyGroups(b *testing.B) {
	random := rand.New(rand.NewPCG(1, 2))
	src := requestsOfUsers(100_000, func(int) int { return int(150_000 * random.Float64() * random.Float64()) })
	const bytes = `{app="api"} | json | unwrap bytes [1h]`
	for _, bench := range []struct{ name, text string }{
		{"top", "topk(10, " + linesByUser + ")"},
		{"comparison", linesByUser + " > 20"},
		{"sums", "topk(10, sum by (user) (sum_over_time(" + bytes + ")))"},
		{"quantiles", "topk(10, quantile_over_time(0.9, " + bytes + ") by (user))"},
		{"count", "count(" + linesByUser + ")"},
		{"one_group", `sum by (method) (sum_over_time(` + bytes + `))`},
	} {
		req := overTheHour(b, bench.text)
		for _, from := range []string{"lines", "columns"} {
			e := &engine.Engine{}
			if from == "columns" {
				e = &newColumnAsker().engine
			}
			b.Run(bench.name+"/"+from, func(b *testing.B) {
				for range 2 { // These runs seal the chunks, and build the columns.
					_, err := e.Run(b.Context(), src, req, engine.Limits{})
					require.NoError(b, err)
				}
				if e.Columns != nil {
					e.Columns.Wait()
				}
				b.ReportAllocs()
				for b.Loop() {
					_, err := e.Run(b.Context(), src, req, engine.Limits{})
					require.NoError(b, err)
				}
			})
		}
	}
}
