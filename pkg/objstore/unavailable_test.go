package objstore_test

import (
	"cmp"
	"context"
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/internal/backoff"
	"logstore/pkg/objstore"
)

// moody is a bucket that accepts requests and does not respond while it is mute. Gets are slow in any case.
type moody struct {
	objstore.Bucket
	unanswered atomic.Bool
	stats      atomic.Int32
}

func (b *moody) wait(ctx context.Context) error {
	for b.unanswered.Load() {
		if err := backoff.Sleep(ctx, 10*time.Millisecond); err != nil {
			return err
		}
	}
	return nil
}

func (b *moody) Stat(ctx context.Context, key string) (objstore.ObjectInfo, error) {
	b.stats.Add(1)
	if err := b.wait(ctx); err != nil {
		return objstore.ObjectInfo{}, err
	}
	return b.Bucket.Stat(ctx, key)
}

func (b *moody) Get(ctx context.Context, key string) ([]byte, error) {
	long := time.Minute
	if key == objstore.AskKey {
		long = 0
	}
	if err := cmp.Or(backoff.Sleep(ctx, long), b.wait(ctx)); err != nil {
		return nil, err
	}
	return b.Bucket.Get(ctx, key)
}

// withMoody runs a test in a synctest bubble, and ends when the bucket gets no more requests.
func withMoody(t *testing.T, test func(t *testing.T, inner *moody, b objstore.Bucket)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		inner := &moody{Bucket: directory(t)}
		require.NoError(t, inner.Put(t.Context(), "a", []byte("body")))
		defer time.Sleep(time.Minute)
		defer inner.unanswered.Store(false)
		test(t, inner, objstore.FailWhenUnavailable(objstore.Retried(inner, objstore.DefaultBackoffConfig(), slog.New(slog.DiscardHandler), nil)))
	})
}

// TestUnavailableTimeout checks that callers wait for a slow store, and give up one that hangs. Later callers then fail at once, until it
// responds again.
func TestUnavailableTimeout(t *testing.T) {
	withMoody(t, func(t *testing.T, inner *moody, b objstore.Bucket) {
		short, long := objstore.WithUnavailableTimeout(t.Context(), objstore.ShortUnavailableTimeout), objstore.WithUnavailableTimeout(t.Context(), objstore.UnavailableTimeout)
		get := func(ctx context.Context) (time.Duration, error) {
			begin := time.Now()
			_, err := b.Get(ctx, "a")
			return time.Since(begin), err
		}
		took, err := get(short)
		require.NoError(t, err)
		require.Equal(t, time.Minute, took)
		require.Less(t, inner.stats.Load(), int32(100), "it is asked about once a second")

		inner.unanswered.Store(true)
		for _, c := range []struct {
			ctx         context.Context
			least, most time.Duration
		}{{short, objstore.ShortUnavailableTimeout, 2 * time.Second}, {short, 0, 0}, {long, 3 * time.Second, 4 * time.Second}, {long, 0, 0}} {
			took, err = get(c.ctx)
			require.ErrorIs(t, err, objstore.ErrUnavailable)
			require.ErrorIs(t, err, objstore.ErrGaveUp)
			require.NotContains(t, err.Error(), "not found", "that was the answer to an earlier probe")
			require.True(t, objstore.IsTemporary(err))
			require.GreaterOrEqual(t, took, c.least)
			require.LessOrEqual(t, took, c.most)
		}
		require.ErrorContains(t, err, "the object store does not answer: no response from "+b.Name()+" for 5")

		inner.unanswered.Store(false)
		time.Sleep(time.Second)
		_, err = get(short)
		require.NoError(t, err)

		inner.unanswered.Store(true)
		ctx, cancel := context.WithTimeout(long, time.Second)
		defer cancel()
		_, err = get(ctx)
		require.ErrorIs(t, err, context.DeadlineExceeded, "the client left first")
		time.Sleep(10 * time.Minute)
		asked := inner.stats.Load()
		time.Sleep(10 * time.Minute)
		require.Equal(t, asked, inner.stats.Load(), "nobody wants anything")
		took, err = get(long)
		require.ErrorIs(t, err, objstore.ErrUnavailable)
		require.GreaterOrEqual(t, took, 5*time.Second, "that was long ago")
	})
}

// TestUnavailableTimeoutSharesProbes has many callers wait for a slow store: it gets as many probes as for one.
func TestUnavailableTimeoutSharesProbes(t *testing.T) {
	withMoody(t, func(t *testing.T, inner *moody, b objstore.Bucket) {
		errs := make(chan error)
		for range 100 {
			go func() {
				_, err := b.Get(objstore.WithUnavailableTimeout(t.Context(), objstore.ShortUnavailableTimeout), "a")
				errs <- err
			}()
		}
		for range 100 {
			require.NoError(t, <-errs)
		}
		require.Less(t, inner.stats.Load(), int32(100))
	})
}

// TestWhileAnswering checks that the context of a caller that waits for the requests of others ends when the store hangs.
func TestWhileAnswering(t *testing.T) {
	withMoody(t, func(t *testing.T, inner *moody, b objstore.Bucket) {
		ctx, done := objstore.WhileAnswering(t.Context(), objstore.Prefixed(b, "p/"), objstore.UnavailableTimeout)
		time.Sleep(10 * time.Minute)
		require.NoError(t, ctx.Err())
		inner.unanswered.Store(true)
		begin := time.Now()
		<-ctx.Done()
		require.ErrorIs(t, context.Cause(ctx), objstore.ErrUnavailable)
		require.InDelta(t, 5, time.Since(begin).Seconds(), 1)
		done()
		ctx, done = objstore.WhileAnswering(t.Context(), directory(t), time.Second)
		defer done()
		time.Sleep(10 * time.Minute)
		require.NoError(t, ctx.Err(), "nothing is known of it")
	})
}

// TestUnavailableTimeoutWithDirectories has the file server of a directory hang, where requests cannot be interrupted.
func TestUnavailableTimeoutWithDirectories(t *testing.T) {
	withMoody(t, func(t *testing.T, inner *moody, _ objstore.Bucket) {
		b := objstore.FailWhenUnavailable(deaf{inner})
		inner.unanswered.Store(true)
		begin := time.Now()
		_, err := b.Get(objstore.WithUnavailableTimeout(t.Context(), objstore.ShortUnavailableTimeout), "a")
		require.ErrorIs(t, err, objstore.ErrUnavailable)
		require.LessOrEqual(t, time.Since(begin), 2*time.Second)
	})
}

// deaf is a directory that ignores its context.
type deaf struct{ objstore.Bucket }

func (deaf) IsDirectory() bool { return true }

func (b deaf) Get(ctx context.Context, key string) ([]byte, error) {
	return b.Bucket.Get(context.WithoutCancel(ctx), key)
}
