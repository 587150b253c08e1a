package querier_test

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/membudget"
	"logstore/pkg/limits"
	"logstore/pkg/logql"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/model"
	"logstore/pkg/querier"
)

// TestStatisticsOfAQuery queries six hours, each with ten lines of five bytes, twice: the statistics have the exact
// number of lines, bytes and splits, and nothing is read the second time.
func TestStatisticsOfAQuery(t *testing.T) {
	f := newFront(t, nil)
	f.use(t, func(l *limits.Limits, _ *querier.Config, _ *querier.Deps) { l.SplitQueriesByInterval = time.Hour }, bare{f.src})
	begin := f.now.Truncate(time.Hour).Add(-12 * time.Hour).UnixNano()
	for i := range int64(60) {
		f.add("a", begin+i*360e9+1e9, fmt.Sprintf("n=%03d", i))
	}
	p := params(t, `count_over_time({app="a"} |= "1" [1m])`, begin, begin+6*3600e9-60e9)
	first := f.query(t, p).Stats
	require.EqualValues(t, 6, first.Splits)
	require.EqualValues(t, 60, first.LinesProcessed)
	require.EqualValues(t, 60*(5+10), first.BytesProcessed, "a line, its length and its time")
	require.EqualValues(t, 15, first.PostFilterLines, "1, 21, 31, 41, 51 and ten to nineteen")
	require.EqualValues(t, 15, first.EntriesReturned, "each is in one step")
	require.EqualValues(t, 1, first.Subqueries)
	require.Equal(t, engine.CacheStats{Requests: 1, Requested: 6, Stored: 6, BytesSent: first.Results.BytesSent}, first.Results)
	require.Positive(t, first.Results.BytesSent)

	again := f.query(t, p).Stats
	require.EqualValues(t, 6, again.Splits)
	require.Equal(t, engine.CacheStats{Requests: 1, Requested: 6, Found: 6, BytesReceived: first.Results.BytesSent}, again.Results)
	require.Equal(t, []int64{0, 0, 0, 15}, []int64{again.LinesProcessed, again.BytesProcessed, again.Subqueries, again.EntriesReturned})
}

// slowSource takes three seconds per call.
type slowSource struct{ logql.Queryable }

func (s slowSource) Select(ctx context.Context, sel logql.Selection) ([]logql.Stream, error) {
	time.Sleep(3 * time.Second)
	return s.Queryable.Select(ctx, sel)
}

// TestQueueTime has a query wait for another that began a second earlier and takes three.
func TestQueueTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFront(t, nil)
		f.use(t, func(_ *limits.Limits, cfg *querier.Config, d *querier.Deps) {
			// So little memory allows no run beyond max_concurrent.
			cfg.MaxConcurrent, d.Caches, d.Memory = 1, querier.Caches{}, membudget.New(16<<20, 16<<20)
		}, slowSource{enginetest.New(enginetest.Options{})})
		e := params(t, `rate({app="a"}[1m])`, 0, f.now.UnixNano())
		e.Start, e.Instant = e.End, true
		stats := make(chan engine.Stats, 2)
		ask := func() {
			res, err := f.q.Query(ofTenant(t), e.Request())
			if err == nil {
				stats <- res.Stats
			}
		}
		go ask()
		time.Sleep(time.Second)
		go ask()
		require.Zero(t, (<-stats).QueueTime)
		require.Equal(t, 2*time.Second, (<-stats).QueueTime)
	})
}

// TestParallelismOfAQuery checks how many members run a large query: at most as many as the strictest limit allows.
func TestParallelismOfAQuery(t *testing.T) {
	for _, tc := range []struct {
		limit, tsdbLimit int
		tsdb             bool
		members          int
	}{
		{limit: 1, tsdbLimit: 9, members: 1},
		{limit: 3, tsdbLimit: 9, members: 3},
		{limit: 32, tsdbLimit: 2, members: 5},
		{limit: 32, tsdbLimit: 2, tsdb: true, members: 2},
		{limit: 0, members: 5},
	} {
		f := newFront(t, nil)
		c := newCrew(t, 4, f.src)
		f.use(t, func(l *limits.Limits, _ *querier.Config, d *querier.Deps) {
			l.MaxQueryParallelism, l.TSDBMaxQueryParallelism, l.TSDBMaxBytesPerShard = tc.limit, tc.tsdbLimit, 1
			d.Peers, d.Caches = c.peers(f.src), querier.Caches{}
			d.Peers.TSDB = func(int64) bool { return tc.tsdb }
		}, f.src)
		for i := range 300 {
			f.src.Add(labels.FromStrings("app", fmt.Sprint("a", i%100)), model.Entry{Timestamp: f.now.UnixNano() - int64(i), Line: "x"})
		}
		p := params(t, `sum(count_over_time({app=~".+"} |= "x" [5m]))`, f.now.UnixNano(), f.now.UnixNano())
		p.Instant = true
		stats := f.query(t, p).Stats
		require.EqualValues(t, 300, stats.LinesProcessed)
		here := min(1, int(stats.Subqueries)-c.total())
		c.mu.Lock()
		require.Equal(t, tc.members, len(c.calls)+here, "%+v", tc)
		c.mu.Unlock()
		if tc.members == 1 {
			require.Zero(t, stats.Shards)
			require.EqualValues(t, 1, stats.Subqueries)
			continue
		}
		require.EqualValues(t, 128, stats.Shards, "the first power of two with one for each stream")
		require.EqualValues(t, 128, stats.Subqueries)
		require.NotEmpty(t, c.calls)
	}
}
