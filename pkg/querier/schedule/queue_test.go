package schedule

import (
	"context"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"logstore/internal/membudget"
)

// TestQueueServesTheOneThatUsedLeast checks that a tenant with few requests does not wait for one with many.
func TestQueueServesTheOneThatUsedLeast(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newQueue(2, 0, prometheus.NewRegistry())
		var mu sync.Mutex
		var order []string
		ask := func(tenant string, takes time.Duration) {
			go func() {
				release, err := q.Acquire(t.Context(), tenant, 0)
				if err != nil {
					return
				}
				mu.Lock()
				order = append(order, tenant)
				mu.Unlock()
				time.Sleep(takes)
				release(takes)
			}()
			synctest.Wait()
		}
		for range 20 {
			ask("greedy", 90*time.Millisecond)
		}
		time.Sleep(135 * time.Millisecond)
		for range 3 {
			ask("modest", time.Millisecond)
		}
		time.Sleep(time.Minute)
		synctest.Wait()
		require.Len(t, order, 23)
		// The last of them begins at the same time as one of the others.
		slices.Sort(order[6:8])
		require.Equal(t, []string{"modest", "modest", "greedy", "modest"}, order[4:8], "what waited longer has used more")
		require.Empty(t, q.running)
		require.Empty(t, q.tenants)
	})
}

// TestQueueLetsOthersPassLongRuns fills the slots with runs that do not end.
func TestQueueLetsOthersPassLongRuns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newQueue(2, 0, prometheus.NewRegistry())
		ask := func(tenant string) (release func(time.Duration), waited time.Duration) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			began := time.Now()
			release, _ = q.Acquire(ctx, tenant, 0) // An error shows as a wait of a minute.
			return release, time.Since(began)
		}
		ask("slow")
		ask("slow")
		for _, want := range []time.Duration{longRun, 0, 0} {
			release, waited := ask("quick")
			require.Equal(t, want, waited)
			release(0)
		}
		for _, next := range []struct {
			tenant string
			waits  time.Duration
		}{{"slow", time.Minute}, {"second", 0}, {"second", time.Minute}, {"third", 0}, {"fourth", time.Minute}} {
			_, waited := ask(next.tenant)
			require.Equal(t, next.waits, waited, next.tenant)
		}
	})
}

// TestQueueChargesOnlyComputing lets one tenant wait for the bucket, while another one computes for less time.
func TestQueueChargesOnlyComputing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newQueue(4, 0, prometheus.NewRegistry())
		ask := func(tenant string) func(time.Duration) {
			release, err := q.Acquire(t.Context(), tenant, 0)
			require.NoError(t, err)
			return release
		}
		waits, computes := ask("waits"), ask("computes")
		ask("waits")
		ask("computes")
		time.Sleep(time.Second)
		computes(time.Second)
		time.Sleep(time.Minute)
		waits(time.Millisecond)
		require.Less(t, q.tenants["waits"].used, q.tenants["computes"].used)
	})
}

func TestQueueSlotsFollowMemory(t *testing.T) {
	for _, tc := range []struct {
		maxConcurrent int
		memory        int64
		want          int
	}{{4, 4 << 30, 32}, {4, 128 << 20, 8}, {4, 16 << 20, 4}, {64, 128 << 20, 64}} {
		require.Equal(t, tc.want, queueSlots(tc.maxConcurrent, membudget.New(tc.memory, tc.memory)))
	}
}

func TestQueueWaitsAndGivesUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newQueue(1, 2, prometheus.NewRegistry())
		release, err := q.Acquire(t.Context(), "a", 0)
		require.NoError(t, err)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		failed := make(chan error, 2)
		for range 2 {
			go func() {
				_, err := q.Acquire(ctx, "a", 0)
				failed <- err
			}()
		}
		synctest.Wait()
		_, err = q.Acquire(t.Context(), "a", 0)
		require.ErrorIs(t, err, ErrOutstanding)
		for range 2 {
			err := <-failed
			require.ErrorIs(t, err, ErrWaited)
			require.ErrorIs(t, err, context.DeadlineExceeded)
		}
		release(0)
		release, err = q.Acquire(t.Context(), "b", 0)
		require.NoError(t, err, "those who gave up hold nothing")
		release(0)
		require.Empty(t, q.tenants)
	})
}
