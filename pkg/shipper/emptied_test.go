package shipper

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/schema"
	"logstore/pkg/logql"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/objstoretest"
)

// TestEmptiedBucket empties the bucket, like a volume that is not mounted, while the process runs and before it starts.
// Queries report that, also for long intervals, until the bucket is back. One that never had anything causes no warning.
func TestEmptiedBucket(t *testing.T) { inBothStores(t, testEmptiedBucket) }

func testEmptiedBucket(t *testing.T, store string) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorldIn(t, store)
		cfg := w.config()
		s, log := w.openLogged(cfg)
		month := model.Interval{Start: wholeDay.Start - 30*int64(24*time.Hour), End: wholeDay.End}
		ask := func(s *Shipper, in model.Interval) (lines int, lost []string) {
			f := &logql.FetchStats{}
			found, err := trySelect(logql.WithFetchStats(t.Context(), f), s, "acme", in)
			require.NoError(t, err)
			lost, _ = f.Lost()
			require.Equal(t, len(lost) > 0, f.Missing.Load() > 0)
			return len(found), lost
		}
		_, lost := ask(s, wholeDay)
		require.Empty(t, lost)
		put(t, s, chunkOf("acme", 1, stream(1)))
		require.NoError(t, s.Flush(t.Context()))
		require.NoError(t, s.local.dropAllUploaded())
		full := w.bucket.Bucket

		for range 2 {
			w.bucket.Bucket = objstoretest.NewMemory()
			time.Sleep(time.Hour)
			for _, in := range []model.Interval{wholeDay, month} {
				lines, lost := ask(s, in)
				require.Zero(t, lines)
				require.Equal(t, []string{emptiedWarning}, lost)
			}
			w.bucket.Bucket = full
			time.Sleep(2 * time.Second)
			ask(s, wholeDay) // it detects that all is there again
			for _, in := range []model.Interval{wholeDay, month} {
				lines, lost := ask(s, in)
				require.Equal(t, 1, lines)
				require.Empty(t, lost)
			}
			require.Equal(t, 1, strings.Count(log.String(), "object store is empty"), log)
			require.NoError(t, s.pool.close())
			s, log = w.openLogged(cfg)
		}
	})
}

// TestFindUncovered has buckets with tables that no period covers.
func TestFindUncovered(t *testing.T) {
	b := objstoretest.NewMemory()
	today := schema.Day(time.Now().UnixMilli())
	p := schema.DefaultPeriod
	put := func(keys ...string) {
		for _, key := range keys {
			require.NoError(t, b.Put(t.Context(), key, nil))
		}
	}
	find := func() (out []string) {
		found, err := FindUncovered(t.Context(), schema.Periods{p}, func(int) objstore.Bucket { return b })
		require.NoError(t, err)
		for _, u := range found {
			first, last := u.Ends()
			require.Contains(t, u.String(), first)
			out = append(out, fmt.Sprintf("%d: %s to %s", u.Tables, first, last))
		}
		return out
	}
	put(p.TableKey(p.Table(today))+"a.gz", "acme/a1b2c3d4e5f20454/x", "acme/20454/x", "index/delete_requests/delete_requests.gz", "__logstore__/uploads/x.json")
	require.Empty(t, find())
	other := schema.DefaultPeriod
	other.IndexPrefix = "loki_index_"
	put(other.TableKey(other.Table(today-3))+"a.gz", other.TableKey(other.Table(today-1))+"a.gz")
	other.PathPrefix = "logs/"
	put(other.TableKey(other.Table(today)) + "a.gz")
	require.Equal(t, []string{
		fmt.Sprintf("2: index/loki_index_%d to index/loki_index_%d", today-3, today-1), fmt.Sprintf("1: logs/loki_index_%d to logs/loki_index_%d", today, today),
	}, find())
}
