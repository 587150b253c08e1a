package store

import (
	"fmt"
	"runtime"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/format/schema"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model/tenant"
)

// TestManyStreams counts lines of ten times as many streams: that takes about ten times the memory.
func TestManyStreams(t *testing.T) {
	r := newRig(t, ObjectStore{}, schema.Periods{schema.DefaultPeriod})
	ctx := tenant.Inject(t.Context(), "acme")
	stored := 0
	grow := func(to int) {
		var rows []schema.IndexEntry
		for ; stored < to; stored++ {
			c := makeChunk(t, "acme", labels.FromStrings("app", "a", "host", fmt.Sprint("h", stored%50), "id", fmt.Sprint(stored)), midnight+int64(stored))
			_, err := r.store.PutObject(t.Context(), c.ref, c.object)
			require.NoError(t, err)
			rows = append(rows, schema.IndexEntry{Ref: c.ref, Labels: c.labels})
		}
		require.NoError(t, r.store.PutIndex(t.Context(), rows))
	}
	measure := func() uint64 {
		const text = `sum by (host) (count_over_time({app="a", id=~".+"}[5m]))`
		expr, err := syntax.Parse(text)
		require.NoError(t, err)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		result, err := new(engine.Engine).Run(ctx, r.store, engine.MetricRequest{
			Query:   engine.Query{Text: text, Expr: expr, Start: midnight + 1e9, End: midnight + 1e9},
			Instant: true,
		}, engine.Limits{})
		runtime.ReadMemStats(&after)
		require.NoError(t, err)
		counted := 0.0
		for _, s := range result.Value.(engine.Vector) {
			counted += s.Points[0].V
		}
		require.InDelta(t, float64(stored), counted, 0)
		return after.TotalAlloc - before.TotalAlloc
	}
	grow(800)
	few := measure()
	grow(8000)
	require.Less(t, measure(), 16*few)
}
