package shipper

import (
	"context"
	"fmt"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"

	"logstore/pkg/format/schema"
	"logstore/pkg/logql"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
)

// rested sets the clock of a shipper forward, so that it sends requests to the bucket again after a failure.
func rested(s *Shipper) {
	s.remote.copies.now = func() time.Time { return time.Now().Add(outageRest) }
	s.remote.tsdb.now = s.remote.copies.now
}

// day returns the whole day that was the given number of days ago.
func day(ago int64) model.Interval {
	today := schema.Day(time.Now().UnixMilli())
	return model.Interval{Start: (today - ago) * schema.MillisPerDay * 1e6, End: (today - ago + 1) * schema.MillisPerDay * 1e6}
}

// lookAt returns the result of a lookup and its statistics.
func lookAt(t *testing.T, s *Shipper, span model.Interval) ([]string, *logql.FetchStats, error) {
	t.Helper()
	fetches := &logql.FetchStats{}
	found, err := trySelect(logql.WithFetchStats(t.Context(), fetches), s, "acme", span)
	return found, fetches, err
}

// TestBucketAwayFromTheStart has no listing at all: for today and yesterday, lookups return what is here, and report that
// there may be more; for older days they fail. The bucket gets one request, and another one after a while.
func TestBucketAwayFromTheStart(t *testing.T) { inBothStores(t, testBucketAwayFromTheStart) }

func testBucketAwayFromTheStart(t *testing.T, store string) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Hour)
		w := newWorldIn(t, store)
		s := w.open(w.config())
		e := chunkOf("acme", 1, stream(1))
		e.Ref.From = time.Now().UnixMilli()
		e.Ref.Through = e.Ref.From + 1
		put(t, s, e)
		w.bucket.failList.Store(true)
		for range 5 {
			found, fetches, err := lookAt(t, s, day(0))
			require.NoError(t, err)
			require.Equal(t, []string{"1 1"}, found)
			require.True(t, fetches.Unread.Load())
			require.Positive(t, fetches.Missing.Load(), "it is not kept")
		}
		require.EqualValues(t, 1, w.bucket.lists.Load())
		require.InDelta(t, 5, testutil.ToFloat64(s.remote.copies.metrics.incomplete)+testutil.ToFloat64(s.remote.tsdb.metrics.incomplete), 0)
		time.Sleep(outageRest)
		_, _, err := lookAt(t, s, day(0))
		require.NoError(t, err)
		require.EqualValues(t, 2, w.bucket.lists.Load())
		found, fetches, err := lookAt(t, s, day(1))
		require.NoError(t, err)
		require.Empty(t, found)
		require.True(t, fetches.Unread.Load())

		w.bucket.lists.Store(0)
		_, _, err = lookAt(t, s, day(2))
		require.ErrorIs(t, err, errBroken)
		require.EqualValues(t, 1, w.bucket.lists.Load(), "one lookup asks once")

		own, err := s.Own().Select(logql.WithFetchStats(t.Context(), fetches), "acme", logql.Selection{Interval: day(0)}, s.periods.DayRangesOf(day(0)))
		require.NoError(t, err)
		require.Len(t, own, 1)

		w.bucket.failList.Store(false)
		require.NoError(t, s.Flush(t.Context()), "the bucket takes something, so it is asked again at once")
		found, fetches, err = lookAt(t, s, day(0))
		require.NoError(t, err)
		require.Equal(t, []string{"1 1"}, found)
		require.Zero(t, fetches.Missing.Load())
		require.False(t, fetches.Unread.Load())
	})
}

// shutBucket lists objects that cannot be read.
type shutBucket struct {
	objstore.Bucket
	shut  bool
	reads int
}

func (b *shutBucket) GetRange(ctx context.Context, key string, offset, length int64) ([]byte, error) {
	if b.reads++; b.shut {
		return nil, fmt.Errorf("no answer: %w", io.ErrUnexpectedEOF)
	}
	return b.Bucket.GetRange(ctx, key, offset, length)
}

// TestBucketAwayAfterTheListing makes the bucket unavailable between the listing of a table and the download of a file of
// another member.
func TestBucketAwayAfterTheListing(t *testing.T) { inBothStores(t, testBucketAwayAfterTheListing) }

func testBucketAwayAfterTheListing(t *testing.T, store string) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(72 * time.Hour)
		w := newWorldIn(t, store)
		writer := w.open(w.config())
		for ago := range 3 {
			e := chunkOf("acme", ago+1, stream(1))
			e.Ref.From = time.Now().Add(-time.Duration(ago) * 24 * time.Hour).UnixMilli()
			e.Ref.Through = e.Ref.From + 1
			put(t, writer, e)
		}
		require.NoError(t, writer.Flush(t.Context()))
		b := &shutBucket{Bucket: w.bucket, shut: true}
		s, err := New(w.forStore(w.config()), Deps{Periods: w.periods, Bucket: func(int) objstore.Bucket { return b }})
		require.NoError(t, err)
		defer s.pool.close()
		for range 3 {
			found, fetches, err := lookAt(t, s, day(0))
			require.NoError(t, err)
			require.Empty(t, found)
			require.True(t, fetches.Unread.Load())
		}
		require.Equal(t, 1, b.reads)
		_, _, err = lookAt(t, s, day(2))
		require.ErrorIs(t, err, errUnavailable)
		b.shut = false
		time.Sleep(outageRest)
		found, fetches, err := lookAt(t, s, day(0))
		require.NoError(t, err)
		require.Equal(t, []string{"1 1"}, found)
		require.False(t, fetches.Unread.Load())
	})
}

// TestOnlyTheBucketAnswers checks that a lookup of today's table fails if the memory of the ingesters cannot be queried.
func TestOnlyTheBucketAnswers(t *testing.T) { inBothStores(t, testOnlyTheBucketAnswers) }

func testOnlyTheBucketAnswers(t *testing.T, store string) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Hour)
		w := newWorldIn(t, store)
		s := w.open(w.config())
		w.bucket.failList.Store(true)
		answers := false
		look := func() error {
			_, err := trySelect(logql.WithMemoryAnswers(t.Context(), func() bool { return answers }), s, "acme", day(0))
			return err
		}
		require.ErrorIs(t, look(), errBroken)
		answers = true
		require.NoError(t, look())
		w.bucket.failList.Store(false)
		time.Sleep(outageRest)
		answers = false
		require.NoError(t, look())
		w.bucket.failList.Store(true)
		time.Sleep(2 * s.cfg.ResyncInterval)
		require.NoError(t, look(), "the listing is good for a while")
		time.Sleep(2 * s.cfg.ResyncInterval)
		require.ErrorIs(t, look(), errBroken)
	})
}
