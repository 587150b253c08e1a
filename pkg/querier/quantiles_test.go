package querier_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/membudget"
	"logstore/internal/shortcut"
	"logstore/internal/testshort"
	"logstore/pkg/limits"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/querier"
)

func joinedQuantiles() int { return shortcut.Counts()["members: quantile joined from samples"] }

// TestQuantilesOfShares compares quantiles from the samples of members with those of the bare engine.
func TestQuantilesOfShares(t *testing.T) {
	w := newWorld(t, 2, func(l *limits.Limits, _ *querier.Config, d *querier.Deps) {
		l.MaxQuerySeries = 0
		alwaysInShares(d)
	})
	end := w.now.UnixNano()
	begin := end - int64(time.Hour)
	w.spreadData(rand.New(rand.NewPCG(2, 1)), "t", begin, end, 1500)
	for _, text := range []string{
		`quantile_over_time(0.9, {app=~".+"} | logfmt | unwrap n [5m]) by (app)`,
		`quantile_over_time(0.5, {app=~".+"} | logfmt n | unwrap n [7m] offset 90s)`,
		`quantile_over_time(0.25, {app=~".+"} | logfmt n | drop pod | unwrap n [20s])`,
		`quantile_over_time(0.7, {app=~".+"} | label_format n="3" | unwrap n [1m]) without (pod)`,
		`topk(2, quantile_over_time(1, {app=~".+"} | logfmt | unwrap i [10m]) by (trace, level))`,
		`quantile_over_time(0.99, {app="a"} | logfmt | unwrap n [5m]) by () / sum(rate({app="a"} [5m]))`,
	} {
		expr, err := syntax.Parse(text)
		require.NoError(t, err)
		for _, p := range []difftest.Params{{Start: begin, Step: time.Minute}, {Start: end, Instant: true}} {
			p.Text, p.Expr, p.End = text, expr, end
			before := joinedQuantiles()
			w.compare(t, "t", p)
			require.Greater(t, joinedQuantiles(), before, text)
		}
	}
}

// TestQuantileOfTooManySamples checks that a query whose samples exceed the memory still gets its estimate.
func TestQuantileOfTooManySamples(t *testing.T) {
	testshort.Skip(t)
	const samples, memory = 100_000, 2 << 20
	budget := membudget.New(4*memory, memory)
	w := newWorld(t, 2, func(_ *limits.Limits, _ *querier.Config, d *querier.Deps) {
		alwaysInShares(d)
		d.Memory = budget
	})
	end := w.now.UnixNano()
	for i := range samples {
		e := model.Entry{Timestamp: end - samples + int64(i), Line: fmt.Sprint("n=", 1+i%1000)}
		w.src.Add(labels.FromStrings("app", fmt.Sprint(i%9)), e)
	}
	expr, err := syntax.Parse(`quantile_over_time(0.5, {app=~".+"} | logfmt | unwrap n [5m]) by ()`)
	require.NoError(t, err)
	before := joinedQuantiles()
	res := w.query(t, difftest.Params{Expr: expr, Instant: true, Start: end, End: end})
	require.InEpsilon(t, 500, res.Value.(engine.Vector)[0].Points[0].V, 0.01)
	require.Positive(t, w.crew.total())
	require.Equal(t, before, joinedQuantiles())
	require.Zero(t, budget.Used())
}
