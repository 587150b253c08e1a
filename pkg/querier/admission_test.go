package querier_test

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/limits"
	"logstore/pkg/logql"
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
