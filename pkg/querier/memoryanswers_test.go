package querier_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/logql"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/model"
	"logstore/pkg/querier"
)

// silentStore records whether a request may continue without the bucket, as the store does if that does not respond.
type silentStore struct {
	*enginetest.Queryable
	answers, asked atomic.Bool
}

func (s *silentStore) Select(ctx context.Context, sel logql.Selection) ([]logql.Stream, error) {
	s.answers.Store(logql.MemoryAnswers(ctx))
	s.asked.Store(true)
	return s.Queryable.Select(ctx, sel)
}

func (s *silentStore) Series(ctx context.Context, sel logql.Selection) ([]labels.Labels, error) {
	s.answers.Store(logql.MemoryAnswers(ctx))
	s.asked.Store(true)
	return s.Queryable.Series(ctx, sel)
}

// TestMemoryAnswers checks that requests continue without the bucket if the ingesters have matching streams in any part
// of the interval, or would have them because all of it is recent.
func TestMemoryAnswers(t *testing.T) {
	memory, store := enginetest.New(enginetest.Options{}), &silentStore{Queryable: enginetest.New(enginetest.Options{})}
	now := time.Now()
	at := func(ago time.Duration) int64 { return now.Add(-ago).UnixNano() }
	memory.Add(labels.FromStrings("app", "a"), model.Entry{Timestamp: at(time.Hour), Line: "x"})
	both := newQuerier(t, nil, memory, store)
	alone := newQuerier(t, nil, store)
	f := func(q *querier.Querier, query string, from, to time.Duration, want bool) {
		t.Helper()
		store.asked.Store(false)
		_, err := q.Query(ofTenant(t), params(t, query, at(from), at(to)).Request())
		require.NoError(t, err)
		require.True(t, store.asked.Load())
		require.Equal(t, want, store.answers.Load())
	}
	f(both, `{app="a"}`, 9*time.Hour, 0, true)
	f(both, `sum(count_over_time({app="a"}[10m]))`, 9*time.Hour, 0, true)
	f(both, `{app="a"}`, 9*time.Hour, 4*time.Hour, false)
	f(both, `{app="b"}`, 9*time.Hour, 0, false)
	f(both, `{app="b"}`, 5*time.Minute, 0, true)
	f(both, `sum(count_over_time({app="b"}[1h]))`, 5*time.Minute, 0, false)
	f(alone, `{app="a"}`, 5*time.Minute, 0, false)
	_, err := both.Series(ofTenant(t), [][]*labels.Matcher{selector(t, `{app="b"}`)}, model.Interval{Start: at(9 * time.Hour), End: at(0)})
	require.NoError(t, err)
	require.False(t, store.answers.Load())
}
