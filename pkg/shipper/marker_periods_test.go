package shipper

import (
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/schema"
	"logstore/pkg/logql"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/objstoretest"
)

type namedBucket struct {
	objstore.Bucket
	name string
}

func (n namedBucket) Name() string { return n.name }

func TestMarkerFollowsThePeriods(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		cfg := w.forStore(w.config())
		// The last period begins so long after now.
		lastBegins := -24 * time.Hour
		open := func(buckets ...objstore.Bucket) *Shipper {
			var periods schema.Periods
			for i := range buckets {
				periods = append(periods, w.periods[0])
				periods[i].From = time.Now().Add(lastBegins - time.Duration(len(buckets)-1-i)*48*time.Hour)
			}
			s, err := New(cfg, Deps{
				Periods: periods,
				Bucket:  func(period int) objstore.Bucket { return buckets[period] },
				Logger:  slog.New(slog.DiscardHandler),
			})
			require.NoError(t, err)
			t.Cleanup(func() { _ = errors.Join(s.pool.close(), s.remote.tsdb.pool.close()) })
			return s
		}
		warns := func(buckets ...objstore.Bucket) bool {
			s, facts := open(buckets...), &logql.FetchStats{}
			s.marker.markOld(t.Context())
			s.marker.warnIfEmptied(logql.WithFetchStats(t.Context(), facts), s.local.now())
			return facts.Missing.Load() > 0
		}
		bucket := func(name string) objstore.Bucket { return namedBucket{objstoretest.NewMemory(), name} }

		first, second, third := bucket("first"), bucket("second"), bucket("third")
		open(first, second).marker.mark(t.Context())
		require.True(t, warns(first, bucket("second")), "the newest bucket was emptied")
		require.True(t, warns(first, bucket("mistyped")), "the newest bucket is another one")
		require.False(t, warns(first), "the period was taken back")
		require.False(t, warns(first, third), "a period was added")
		require.False(t, warns(third), "the first period was removed")

		moved := namedBucket{third, "third, at another path"}
		require.True(t, warns(moved, bucket("fourth")), "the bucket of today is unknown")
		lastBegins = 24 * time.Hour
		require.True(t, warns(bucket("third"), bucket("fourth")), "the bucket of today was emptied")
		require.False(t, warns(moved, bucket("fourth")), "a period was added, and the old bucket has another name")
	})
}
