package ingester

import (
	"fmt"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model/tenant"
	"logstore/pkg/push/writeapi"
)

// TestManyStreams counts lines of ten times as many streams, and checks that this takes about ten times the memory.
func TestManyStreams(t *testing.T) {
	testshort.SkipMeasurement(t)
	cfg := testConfig(t.TempDir())
	cfg.MemoryLimit, cfg.HeadLimit = 1<<30, 1<<30
	n := start(t, cfg, newMemStore(), nil)
	defer n.end()
	ctx := tenant.Inject(t.Context(), "acme")
	pushed := 0
	grow := func(to int) {
		var streams []writeapi.Stream
		for ; pushed < to; pushed++ {
			streams = append(streams, labelled(map[string]string{"app": "a", "host": fmt.Sprint("h", pushed%50), "id": fmt.Sprint(pushed)}, at(1e18+int64(pushed), "x")))
		}
		n.push("acme", streams...)
	}
	measure := func(text string) uint64 {
		expr, err := syntax.Parse(text)
		require.NoError(t, err)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		result, err := new(engine.Engine).Run(ctx, n.Ingester, engine.MetricRequest{
			Query:   engine.Query{Text: text, Expr: expr, Start: 1e18 + 1e9, End: 1e18 + 1e9},
			Instant: true,
		}, engine.Limits{})
		runtime.ReadMemStats(&after)
		require.NoError(t, err)
		counted := 0.0
		for _, s := range result.Value.(engine.Vector) {
			counted += s.Points[0].V
		}
		require.InDelta(t, float64(pushed), counted, 0)
		return after.TotalAlloc - before.TotalAlloc
	}
	queries := []string{
		`sum(count_over_time({app="a"}[5m]))`, `count_over_time({app="a", id=~".+"}[5m])`, `sum by (host) (count_over_time({app="a"} |= "x" [5m]))`,
	}
	few := map[string]uint64{}
	grow(1000)
	for _, q := range queries {
		few[q] = measure(q)
	}
	grow(10_000)
	for _, q := range queries {
		require.Less(t, measure(q), 15*few[q], q)
	}
}
