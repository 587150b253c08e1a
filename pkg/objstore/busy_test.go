package objstore_test

import (
	"context"
	"log/slog"
	"net/http"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/objstore"
)

// busy is a bucket that returns errors for some time.
type busy struct {
	objstore.Bucket
	until  time.Time
	err    error
	others int // every n-th request succeeds all the same; 0: none
	calls  atomic.Int32
}

func (b *busy) refuse() error {
	n := int(b.calls.Add(1))
	if time.Now().Before(b.until) && (b.others == 0 || n%b.others != 0) {
		return b.err
	}
	return nil
}

func (b *busy) Get(ctx context.Context, key string) ([]byte, error) {
	if err := b.refuse(); err != nil {
		return nil, err
	}
	return b.Bucket.Get(ctx, key)
}

func (b *busy) Stat(ctx context.Context, key string) (objstore.ObjectInfo, error) {
	if err := b.refuse(); err != nil {
		return objstore.ObjectInfo{}, err
	}
	return b.Bucket.Stat(ctx, key)
}

func withBusy(t *testing.T, err error, test func(t *testing.T, inner *busy, b objstore.Bucket)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		inner := &busy{Bucket: directory(t), err: err}
		require.NoError(t, inner.Put(t.Context(), "a", []byte("body")))
		defer time.Sleep(time.Minute)
		test(t, inner, objstore.FailWhenUnavailable(objstore.Retried(inner, objstore.DefaultBackoffConfig(), slog.New(slog.DiscardHandler), nil)))
	})
}

// TestBusyIsNotSilent has a store throttle, or fail, for longer than callers wait for an unresponsive one: a query retries
// until its deadline.
func TestBusyIsNotSilent(t *testing.T) {
	for _, err := range []error{
		&objstore.RequestError{Status: http.StatusServiceUnavailable, Code: "SlowDown", Throttled: true, Temporary: true},
		&objstore.RequestError{Status: http.StatusTooManyRequests, Throttled: true},
		&objstore.RequestError{Status: http.StatusInternalServerError, Temporary: true},
	} {
		withBusy(t, err, func(t *testing.T, inner *busy, b objstore.Bucket) {
			ctx := objstore.RetryUntilDone(objstore.WithUnavailableTimeout(t.Context(), objstore.ShortUnavailableTimeout))
			inner.until = time.Now().Add(30 * time.Second)
			begin := time.Now()
			body, got := b.Get(ctx, "a")
			require.NoError(t, got)
			require.Equal(t, "body", string(body))
			require.LessOrEqual(t, time.Since(begin), 30*time.Second+objstore.MaxQueryPause, "it is asked again soon after it has recovered")
			require.Less(t, inner.calls.Load(), int32(100))
			require.False(t, objstore.Unavailable(b))

			inner.until = time.Now().Add(time.Hour)
			late, cancel := context.WithTimeout(ctx, time.Minute)
			defer cancel()
			_, got = b.Get(late, "a")
			require.ErrorIs(t, got, context.DeadlineExceeded)
			require.ErrorContains(t, got, err.Error(), "it says why it took so long")
			require.True(t, objstore.IsBusy(got))

			begin = time.Now()
			_, got = b.Get(t.Context(), "a")
			require.ErrorIs(t, got, objstore.ErrGaveUp, "who asks for no query has pauses of his own")
			require.True(t, objstore.IsBusy(got))
			require.Less(t, time.Since(begin), 10*time.Second)
		})
	}
}

// TestBusyNowAndThen has a store throttle half of the requests, and checks that this hardly delays many reads.
func TestBusyNowAndThen(t *testing.T) {
	withBusy(t, &objstore.RequestError{Status: http.StatusServiceUnavailable, Throttled: true}, func(t *testing.T, inner *busy, b objstore.Bucket) {
		inner.others, inner.until = 2, time.Now().Add(time.Hour)
		begin := time.Now()
		for range 100 {
			_, err := b.Get(objstore.RetryUntilDone(t.Context()), "a")
			require.NoError(t, err)
		}
		require.Less(t, time.Since(begin), 30*time.Second)
	})
}

// TestDamageIsNotBusy gives up an object that arrives damaged each time after the usual retries, and not at the query's end.
func TestDamageIsNotBusy(t *testing.T) {
	withBusy(t, objstore.ErrCorrupt, func(t *testing.T, inner *busy, b objstore.Bucket) {
		inner.until = time.Now().Add(time.Hour)
		_, err := b.Get(objstore.RetryUntilDone(t.Context()), "a")
		require.ErrorIs(t, err, objstore.ErrGaveUp)
		require.EqualValues(t, 1+objstore.DefaultBackoffConfig().MaxRetries, inner.calls.Load())
	})
}

// hangingReads is a bucket that lists objects, but hangs when they are read.
type hangingReads struct {
	objstore.Bucket
	hang atomic.Bool
}

func (b *hangingReads) Get(ctx context.Context, key string) ([]byte, error) {
	if b.hang.Load() {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	return b.Bucket.Get(ctx, key)
}

// TestReadsHang checks that reads that hang are given up while listings work, and that listings continue.
func TestReadsHang(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		inner := &hangingReads{Bucket: directory(t)}
		require.NoError(t, inner.Put(t.Context(), "a", []byte("body")))
		b := objstore.FailWhenUnavailable(objstore.Retried(inner, objstore.DefaultBackoffConfig(), slog.New(slog.DiscardHandler), nil))
		defer time.Sleep(time.Minute)
		ctx := objstore.RetryUntilDone(objstore.WithUnavailableTimeout(t.Context(), objstore.ShortUnavailableTimeout))
		inner.hang.Store(true)
		list := func() error { return b.List(ctx, "", func(objstore.ObjectInfo) error { return nil }) }
		go func() {
			for range 20 {
				_ = list()
				time.Sleep(100 * time.Millisecond)
			}
		}()
		begin := time.Now()
		_, err := b.Get(ctx, "a")
		require.ErrorIs(t, err, objstore.ErrUnavailable)
		require.Less(t, time.Since(begin), 2*time.Second)
		require.True(t, objstore.Unavailable(b))
		require.NoError(t, list())
		writing, done := objstore.WhileAnswering(t.Context(), b, objstore.ShortUnavailableTimeout)
		defer done()
		time.Sleep(10 * time.Second)
		require.NoError(t, writing.Err(), "who writes is not concerned")
		inner.hang.Store(false)
		time.Sleep(3 * time.Second)
		_, err = b.Get(ctx, "a")
		require.NoError(t, err)
	})
}
