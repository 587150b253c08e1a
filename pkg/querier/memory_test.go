package querier_test

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/internal/membudget"
	"logstore/pkg/limits"
	"logstore/pkg/logql"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/model"
	"logstore/pkg/querier"
)

// heavySource leases memory for each lookup and takes a while, as a large index does.
type heavySource struct {
	*enginetest.Queryable
	bytes int64
}

func (s heavySource) lookUp(ctx context.Context) error {
	err := membudget.Lease(ctx, s.bytes)
	time.Sleep(time.Second)
	return err
}

func (s heavySource) Select(ctx context.Context, sel logql.Selection) ([]logql.Stream, error) {
	if err := s.lookUp(ctx); err != nil {
		return nil, err
	}
	return s.Queryable.Select(ctx, sel)
}

func (s heavySource) Series(ctx context.Context, sel logql.Selection) ([]labels.Labels, error) {
	if err := s.lookUp(ctx); err != nil {
		return nil, err
	}
	return s.Queryable.Series(ctx, sel)
}

// heavyFront returns a querier whose requests have 128 MiB, and one of them 64 MiB.
func heavyFront(t *testing.T, lookupBytes int64) (*front, *membudget.Budget) {
	src := heavySource{Queryable: enginetest.New(enginetest.Options{}), bytes: lookupBytes}
	f, budget := newFront(t, nil), membudget.New(128<<20, 64<<20)
	f.use(t, func(l *limits.Limits, _ *querier.Config, d *querier.Deps) {
		l.QueryTimeout, d.Caches, d.Memory = 5*time.Minute, querier.Caches{}, budget
	}, src)
	src.Add(labels.FromStrings("app", "a"), model.Entry{Timestamp: f.now.UnixNano() - 1, Line: "x"})
	return f, budget
}

func TestRequestsWaitForMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, budget := heavyFront(t, 50<<20)
		var requests sync.WaitGroup
		for range 4 {
			for way, ask := range askAll(t, f) {
				requests.Go(func() { assert.NoError(t, ask(), way) })
			}
		}
		synctest.Wait()
		require.EqualValues(t, 1, budget.Used()/(50<<20), "one lookup fits at a time")
		requests.Wait()
		require.Zero(t, budget.Used())
	})
}

func TestQueryThatCannotGetMemory(t *testing.T) {
	t.Run("too large", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			f, _ := heavyFront(t, 65<<20)
			err := askAll(t, f)["lines"]()
			require.ErrorIs(t, err, engine.ErrMaxMemory)
			require.ErrorContains(t, err, "more specific stream selector")
		})
	})
	t.Run("taken until the timeout", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			f, budget := heavyFront(t, 50<<20)
			require.NoError(t, budget.Open().Take(60<<20))
			err := askAll(t, f)["lines"]()
			require.ErrorIs(t, err, querier.ErrQueued)
			require.ErrorContains(t, err, "give the process more memory")
		})
	})
}
