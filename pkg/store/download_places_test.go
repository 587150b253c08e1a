package store

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/internal/membudget"
	"logstore/pkg/model"
)

// TestShortQueryPassesQueuedDownloads starts long queries whose downloads take seconds, as many as the queue of queries
// admits by default.
func TestShortQueryPassesQueuedDownloads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const slow = 3 * time.Second
		s, budget := &Store{downloads: &downloadPlaces{}}, membudget.New(1<<30, 1<<30)
		ctx, cancel := context.WithCancel(t.Context())
		var inFlight atomic.Int64
		var wg sync.WaitGroup
		startLong := func() {
			query := membudget.With(ctx, budget.Open())
			for range 150 {
				wg.Go(func() {
					for query.Err() == nil {
						_ = s.fetch(query, model.ChunkRef{}, func(context.Context) error {
							inFlight.Add(1)
							defer inFlight.Add(-1)
							time.Sleep(slow)
							return nil
						})
					}
				})
			}
			synctest.Wait()
		}
		shortWaits := func() time.Duration {
			began, query := time.Now(), membudget.With(ctx, budget.Open())
			require.NoError(t, s.fetch(query, model.ChunkRef{}, func(context.Context) error { return nil }))
			return time.Since(began)
		}

		startLong()
		require.EqualValues(t, 150, inFlight.Load(), "a query that is alone is not slowed")
		for range 31 {
			startLong()
		}
		require.Zero(t, shortWaits())
		time.Sleep(slow + time.Second)
		require.EqualValues(t, maxDownloads, inFlight.Load())
		require.Zero(t, shortWaits())

		cancel()
		wg.Wait()
		require.Zero(t, s.downloads.held)
		require.Empty(t, s.downloads.queries)
	})
}
