package querier_test

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/limits"
	"logstore/pkg/logql"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/model"
	"logstore/pkg/querier"
)

// stallingSource never answers a lookup of app="old", as if it waited for the bucket.
type stallingSource struct {
	*enginetest.Queryable
	stalled atomic.Int64
}

func (s *stallingSource) Select(ctx context.Context, sel logql.Selection) ([]logql.Stream, error) {
	if sel.Matchers[0].Value != "old" {
		return s.Queryable.Select(ctx, sel)
	}
	s.stalled.Add(1)
	<-ctx.Done()
	return nil, ctx.Err()
}

func TestRulesAndShortQueriesPassLongOnes(t *testing.T) {
	const minute, day = 60 * second, 86400 * second
	for name, tc := range map[string]struct {
		searches int
		span     int64
		begun    int64
		// shortWaits is how long a query of five minutes waits.
		shortWaits time.Duration
	}{
		"as many as max_concurrent":   {searches: 4, span: 29 * day, begun: 4},
		"of the same range":           {searches: 20, span: 5 * minute, begun: 20},
		"more than the queue's slots": {searches: 100, span: 29 * day, begun: 32, shortWaits: 100 * time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f, src := newFront(t, nil), &stallingSource{Queryable: enginetest.New(enginetest.Options{})}
				f.use(t, func(_ *limits.Limits, _ *querier.Config, d *querier.Deps) {
					d.Caches = querier.Caches{}
				}, src)
				now := f.now.UnixNano()
				src.Add(labels.FromStrings("app", "web"), model.Entry{Timestamp: now - 1, Line: "panic"})
				ctx, cancel := context.WithCancel(ofTenant(t))
				var wg sync.WaitGroup
				defer wg.Wait()
				defer cancel()
				// A client that calls itself the ruler gets no privilege.
				client := querier.WithSource(ctx, querier.RuleSource)
				search := params(t, `{app="old"}`, now-tc.span, now)
				search.Step = time.Hour
				for range tc.searches {
					wg.Go(func() { _, _ = f.q.Query(client, search.Request()) })
				}
				synctest.Wait()
				require.Equal(t, tc.begun, src.stalled.Load())

				began := time.Now()
				samples, err := f.q.QueryRule(ctx, `count_over_time({app="web"}[29d])`, f.now)
				require.NoError(t, err)
				require.Len(t, samples, 1)
				require.Zero(t, time.Since(began))

				res, err := f.q.Query(ctx, params(t, `{app="web"}`, now-5*minute, now).Request())
				require.NoError(t, err)
				require.EqualValues(t, 1, res.Stats.EntriesReturned)
				require.Equal(t, tc.shortWaits, time.Since(began))
			})
		})
	}
}

func TestOnlyPartsOfRulesPassTheQueueOfAPeer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const day = 86400 * second
		f := newFront(t, nil)
		now := f.now.UnixNano()
		for i := range int64(100) {
			f.add(fmt.Sprint("web", i%20), now-(i+1)*600*second, "panic")
		}
		members := newCrew(t, 1, &stallingSource{Queryable: f.src})
		f.use(t, func(l *limits.Limits, _ *querier.Config, d *querier.Deps) {
			l.TSDBMaxBytesPerShard, l.MaxEntriesLimitPerQuery = 1, 1
			d.Caches, d.Peers = querier.Caches{}, members.peers(bare{f.src})
		}, slowLookups{f.src})

		ctx, cancel := context.WithCancel(ofTenant(t))
		var wg sync.WaitGroup
		defer wg.Wait()
		defer cancel()
		search := params(t, `{app="old"}`, now-29*day, now)
		search.Step = time.Hour
		for range 100 {
			wg.Go(func() { _, _ = members.members["member-0"].Query(ctx, search.Request()) })
		}
		synctest.Wait()

		waits := func(run func() error) bool {
			t.Helper()
			began, calls := time.Now(), members.total()
			require.NoError(t, run())
			require.Greater(t, members.total(), calls, "the peer got no part")
			return time.Since(began) > time.Millisecond
		}
		p := params(t, `{app=~"web.+"} |= "panic"`, now-day, now)
		p.Step = time.Hour
		lines := p.Request().(engine.LogRequest)
		require.False(t, waits(func() error {
			_, err := f.q.QueryRule(ctx, `sum(count_over_time(`+p.Text+` [1d]))`, f.now)
			return err
		}))
		require.False(t, waits(func() error {
			_, err := f.q.QueryRuleLines(ctx, lines)
			return err
		}))
		require.True(t, waits(func() error {
			_, err := f.q.Scan(querier.WithSource(ctx, querier.RuleSource), lines)
			return err
		}))
	})
}

// slowLookups keeps a member from running all parts of a query before its peer has taken one.
type slowLookups struct{ logql.Queryable }

func (s slowLookups) Select(ctx context.Context, sel logql.Selection) ([]logql.Stream, error) {
	time.Sleep(time.Nanosecond)
	return s.Queryable.Select(ctx, sel)
}
