package engine_test

import (
	"context"
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/membudget"
	"logstore/internal/testshort"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// TestRefusedInTime runs queries that expand small data, and measures what they allocate until they are refused.
func TestRefusedInTime(t *testing.T) {
	testshort.SkipMeasurement(t)
	src := enginetest.New(enginetest.Options{BlockEntries: 5000, ChunkEntries: 50_000})
	const n, bound = 20_000, 4 << 20
	for i := range n {
		src.Add(labels.FromStrings("app", "a"), model.Entry{Timestamp: int64(i + 1), Line: fmt.Sprintf("line %d", i)})
	}
	f := func(query string, instant bool, lim engine.Limits, want error) {
		t.Helper()
		expr, err := syntax.Parse(query)
		require.NoError(t, err)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err = new(engine.Engine).Run(context.Background(), src, difftest.Params{Expr: expr, End: n + 1, Instant: instant, Categorize: true}.Request(), lim)
		runtime.ReadMemStats(&after)
		require.ErrorIs(t, err, want, query)
		require.Less(t, after.TotalAlloc-before.TotalAlloc, uint64(20*bound), query)
	}
	for _, query := range []string{"{app=\"a\"} | line_format `{{ repeat 2000 __line__ }}`", "{app=\"a\"} | label_format x=`{{ repeat 2000 __line__ }}`"} {
		a := holding(bound)
		f(query, false, engine.Limits{Memory: a}, engine.ErrMaxMemory)
		require.Zero(t, a.Held(), "a query that failed holds nothing")
	}
	f("sum by (x) (count_over_time({app=\"a\"} | label_format x=`{{ repeat 2000 __line__ }}` [1h]))", true, engine.Limits{Memory: holding(bound)}, engine.ErrMaxMemory)
	doubled := strings.Repeat("label_replace(", 30) + `sum by (app) (count_over_time({app="a"}[1h]))` + strings.Repeat(`, "app", "$1$1", "app", "(.*)")`, 30)
	f(doubled, true, engine.Limits{Memory: holding(bound)}, engine.ErrMaxMemory)
}

// holding returns the memory account of a query that may hold a number of bytes.
func holding(bytes int64) *membudget.Account { return membudget.New(bytes, bytes).Open() }
