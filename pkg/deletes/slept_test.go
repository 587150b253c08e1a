package deletes

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/objstore"
	"logstore/pkg/objstore/objstoretest"
)

// slowBucket delays listings.
type slowBucket struct {
	objstore.Bucket
	pause atomic.Int64
}

func (b *slowBucket) List(
	ctx context.Context, prefix string, fn func(objstore.ObjectInfo) error, opts ...objstore.ListOption,
) error {
	time.Sleep(time.Duration(b.pause.Load()))
	return b.Bucket.List(ctx, prefix, fn, opts...)
}

// TestSlept has a member miss its polls, as if the process had been suspended: until the next poll, its results are marked,
// because requests of other members may be missing.
func TestSlept(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := &slowBucket{Bucket: objstoretest.NewMemory()}
		m := newMember(t, b)
		require.False(t, m.Filters("acme").Unread, "without Run nobody looks")
		ctx, stop := context.WithCancel(t.Context())
		done := make(chan error)
		go func() { done <- m.Run(ctx) }()
		time.Sleep(5 * m.cfg.PollInterval / 2)
		require.False(t, m.Filters("acme").Unread)
		b.pause.Store(int64(time.Minute))
		time.Sleep(3 * m.cfg.PollInterval)
		require.True(t, m.Filters("acme").Unread)
		b.pause.Store(0)
		time.Sleep(5 * time.Minute)
		require.False(t, m.Filters("acme").Unread)
		stop()
		require.NoError(t, <-done)
	})
}

// The requests that a member has read at its start grow old, also if its first poll never ends.
func TestFirstPollHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := &slowBucket{Bucket: objstoretest.NewMemory()}
		m := newMember(t, b)
		require.NoError(t, m.Refresh(t.Context()))
		b.pause.Store(int64(time.Hour))
		ctx, stop := context.WithCancel(t.Context())
		done := make(chan error)
		go func() { done <- m.Run(ctx) }()
		time.Sleep(time.Minute)
		unread := m.Filters("acme").Unread
		stop()
		require.NoError(t, <-done)
		require.True(t, unread)
	})
}

// A member that was suspended while a request was processed, and for Config.Linger after that, does not begin to hide
// the lines that are pushed again. If the request was processed only just now, it does.
func TestProcessedWhileSuspended(t *testing.T) {
	for ago, want := range map[time.Duration]int{time.Minute: 1, time.Hour: 0} {
		synctest.Test(t, func(t *testing.T) {
			b := &slowBucket{Bucket: objstoretest.NewMemory()}
			leader, m := newMember(t, b.Bucket), newMember(t, b)
			leader.add(t, `{app="x"}`, -3*time.Hour, -2*time.Hour)
			ctx, stop := context.WithCancel(t.Context())
			done := make(chan error)
			go func() { done <- m.Run(ctx) }()
			synctest.Wait()
			require.Equal(t, 1, m.KnownFilters("acme").Len())

			const suspended = 2 * time.Hour
			b.pause.Store(int64(suspended))
			m.Poll()
			time.Sleep(suspended - ago)
			b.pause.Store(0)
			m.clock = t0.Add(suspended)
			leader.clock = m.clock.Add(-ago)
			require.NoError(t, leader.MergeEvents(t.Context(), leader.Requests("acme")[0].Parts, noFence))
			time.Sleep(ago + time.Minute)
			require.Equal(t, Processed, m.Requests("acme")[0].Status())
			require.Equal(t, want, m.KnownFilters("acme").Len(), "processed %s ago", ago)
			stop()
			require.NoError(t, <-done)
		})
	}
}
