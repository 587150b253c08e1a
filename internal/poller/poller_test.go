package poller

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// remote is a state whose polls take a time, and may fail.
type remote struct {
	*Poller
	polls   atomic.Int64
	latency atomic.Int64
	failing atomic.Bool
	busy    atomic.Bool
}

func startRemote(t *testing.T) *remote {
	t.Helper()
	r := &remote{}
	r.Poller = New(Config{Interval: 10 * time.Second, IdleInterval: 5 * time.Minute, Busy: r.busy.Load})
	r.latency.Store(int64(20 * time.Millisecond))
	go r.Run(t.Context(), func(ctx context.Context) error {
		r.polls.Add(1)
		select {
		case <-time.After(time.Duration(r.latency.Load())):
		case <-ctx.Done():
		}
		if r.failing.Load() {
			return errors.New("no")
		}
		return nil
	})
	time.Sleep(time.Second)
	return r
}

func (r *remote) pollsIn(d time.Duration) int64 {
	before := r.polls.Load()
	time.Sleep(d)
	return r.polls.Load() - before
}

func (r *remote) waitOfUse(warm time.Duration) time.Duration {
	began := time.Now()
	r.Use(warm)
	return time.Since(began)
}

func TestPollsFollowTheUse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := startRemote(t)
		require.EqualValues(t, 12, r.pollsIn(time.Hour))
		time.Sleep(time.Minute)
		require.Equal(t, 20*time.Millisecond, r.waitOfUse(0), "the first use waits for a poll")
		require.Zero(t, r.waitOfUse(0))
		require.Zero(t, r.pollsIn(time.Minute))

		r.Use(time.Minute)
		for range 1000 {
			time.Sleep(1001 * time.Millisecond)
			require.Zero(t, r.waitOfUse(time.Minute), "continued use never waits")
			require.LessOrEqual(t, time.Since(r.Last()), 11*time.Second)
		}
		time.Sleep(time.Minute)
		require.Zero(t, r.pollsIn(time.Minute))
		r.busy.Store(true)
		require.EqualValues(t, 6, r.pollsIn(time.Minute))
	})
}

func TestRemoteThatHangsOrFails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := startRemote(t)
		time.Sleep(time.Minute)
		r.latency.Store(int64(time.Minute))
		r.failing.Store(true)
		require.Equal(t, MaxWait, r.waitOfUse(0))
		for range 200 {
			time.Sleep(time.Second)
			require.Zero(t, r.waitOfUse(0), "only the first callers wait")
		}
		r.latency.Store(0)
		time.Sleep(time.Minute + 500*time.Millisecond)
		require.EqualValues(t, 6, r.pollsIn(time.Minute), "a failed poll is repeated without a use")
	})
}
