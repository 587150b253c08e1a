package querier_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/membudget"
	"logstore/pkg/limits"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/querier"
)

// TestJoinedGroupsCountOnce gives a query in shards the memory that its groups would take as series.
func TestJoinedGroupsCountOnce(t *testing.T) {
	const users, valueBytes, seriesBytes = 8000, 100, 110
	w := newWorld(t, 2, func(l *limits.Limits, _ *querier.Config, d *querier.Deps) {
		l.TSDBMaxBytesPerShard, l.MaxQuerySeries, l.SplitInstantMetricQueriesByInterval = 1, 0, 0
		d.Caches = querier.Caches{}
	})
	end := w.now.Add(-time.Hour).UnixNano()
	for i := range users {
		entry := model.Entry{Timestamp: end - int64(i), Line: fmt.Sprintf("user=%0*d", valueBytes, i)}
		w.logs["t"].Add(labels.FromStrings("app", "api", "pod", fmt.Sprint(i%32)), entry)
	}
	run := func(text string, bytesEach int64) (value engine.Value, held int64, err error) {
		expr, err := syntax.Parse(text)
		require.NoError(t, err)
		req := difftest.Params{Text: text, Expr: expr, End: end, Instant: true}.Metric()
		req.Groups = true
		memory := membudget.New(users*bytesEach, users*bytesEach).Open()
		res, err := w.q.Query(membudget.With(ofTenant(t), memory), req)
		if err == nil {
			require.Greater(t, res.Stats.Shards, int64(1))
		}
		return res.Value, memory.Held(), err
	}

	const byUser = `sum by (user) (count_over_time({app="api"} | logfmt [1m]))`
	value, _, err := run("count("+byUser+" > 0)", valueBytes+seriesBytes)
	require.NoError(t, err)
	require.EqualValues(t, users, value.(engine.Vector)[0].Points[0].V)
	_, _, err = run("count("+byUser+" > 0)", valueBytes+seriesBytes/2)
	require.ErrorIs(t, err, engine.ErrMaxMemory)

	value, held, err := run(byUser, valueBytes+seriesBytes)
	require.NoError(t, err)
	require.Less(t, held, value.(*engine.Groups).Bytes()/2, "the caller counts the result, as without shards")
}
