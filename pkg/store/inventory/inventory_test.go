package inventory

import (
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/schema"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/objstoretest"
	"logstore/pkg/retention"
	"logstore/pkg/shipper"
	"logstore/pkg/store"
	"logstore/pkg/store/fsck"
)

// The clock of synctest begins at midnight on 2000-01-01.

type testBucket struct {
	*fsck.Bucket
	t *testing.T
}

func newTestBucket(t *testing.T, directory bool) testBucket {
	memory, period := objstoretest.NewMemory(), schema.DefaultPeriod
	return testBucket{t: t, Bucket: &fsck.Bucket{
		Periods: schema.Periods{period},
		Index:   []objstore.Bucket{memory},
		Chunks:  map[string]store.ObjectStore{period.ObjectStore: {Bucket: memory, Filesystem: directory}},
	}}
}

func (b testBucket) put(key string, size int) {
	require.NoError(b.t, b.Index[0].Put(b.t.Context(), key, make([]byte, size)))
}

// putChunk stores a chunk that covers a whole day.
func (b testBucket) putChunk(tenant string, daysAgo, size int) {
	from := time.Now().Add(-time.Duration(daysAgo) * oneDay).UnixMilli()
	name := b.NameOf(model.ChunkRef{Tenant: tenant, From: from, Through: from + schema.MillisPerDay})
	b.put(b.StoreOf(name).ChunkKey(name), size)
}

func (b testBucket) take() *Inventory {
	inv, err := Take(b.t.Context(), b.Bucket)
	require.NoError(b.t, err)
	return inv
}

func TestTenantsShareIndexFiles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newTestBucket(t, false)
		b.putChunk("a", 1, 100)
		b.putChunk("b", 1, 200)
		b.putChunk("b", 9, 5)
		b.put("rules/a/team/group", 1000)
		period, today := &b.Periods[0], schema.Day(time.Now().UnixMilli())
		b.put(period.TableKey(period.Table(today-1))+"member.gz", 31)
		b.put(period.TableKey(period.Table(today))+"member.gz", 5)
		b.put(shipper.ShortKey(period.TableKey(period.Table(today))+"member.gz", 5), 2)

		all := b.take().Summarize(func(string) bool { return true })
		require.Equal(t, Sizes{Chunks: 305, Index: 38, Total: 343}, all.Sizes)
		require.Equal(t, "1999-12-23", all.OldestDay)

		own := b.take().Summarize(func(tenant string) bool { return tenant == "a" })
		require.Equal(t, []Day{
			{Day: "2000-01-01", Sizes: Sizes{Index: 2, Total: 2}},
			{Day: "1999-12-31", Sizes: Sizes{Chunks: 100, Index: 10, Total: 110}},
		}, own.Days)
		require.Equal(t, "1999-12-31", own.OldestDay)
	})
}

func TestForecast(t *testing.T) {
	keeping := func(days int64) retention.Policy {
		return retention.Policy{Defaults: retention.Rules{Period: days * schema.MillisPerDay}}
	}
	bounded := func(b retention.Bounds) retention.Policy { return retention.Policy{Bounds: b} }
	const inTenDays = "full in 10 days, on 2000-01-11"
	steady := []int{1, 2, 3, 4}
	for name, c := range map[string]struct {
		daysAgo []int
		policy  retention.Policy
		want    string
	}{
		"steady growth":         {daysAgo: steady, want: inTenDays},
		"a store of one day":    {daysAgo: []int{1}, want: inTenDays},
		"an import of old logs": {daysAgo: []int{40, 41}, want: "no forecast"},
		"retention in time":     {steady, keeping(12), "will not fill: retention"},
		"retention too late":    {steady, keeping(30), inTenDays},
		"max_bytes in time":     {steady, bounded(retention.Bounds{MaxBytes: 900}), "logstore.max_bytes"},
		"max_bytes too large":   {steady, bounded(retention.Bounds{MaxBytes: 9000}), inTenDays},
		"max_disk_percent":      {steady, bounded(retention.Bounds{MaxDiskPercent: 85}), "logstore.max_disk_percent"},
		"other files above it":  {steady, bounded(retention.Bounds{MaxDiskPercent: 50}), inTenDays},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := newTestBucket(t, true)
				for _, days := range c.daysAgo {
					b.putChunk("a", days, 100)
				}
				disk := retention.Disk{Periods: []int{0}, Size: 10_000, Limit: 9000, Used: 8500, Log: 500}
				got := b.take().Forecast(disk, c.policy)
				require.Contains(t, got.Outlook, c.want)
				require.Equal(t, c.want != inTenDays, got.FullAt.IsZero())
			})
		})
	}
}

func TestKeeperListsWhenDue(t *testing.T) {
	for name, directory := range map[string]bool{"directory": true, "object store": false} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := newTestBucket(t, directory)
				for day := range 500 { // These make a rest of ten seconds.
					b.putChunk("a", day, 1)
				}
				var leads atomic.Bool
				k := &Keeper{Bucket: b.Bucket, Leads: leads.Load, Logger: slog.New(slog.DiscardHandler)}
				go k.Run(t.Context())
				listsWithin := func(d time.Duration) bool {
					before, _ := k.Last()
					time.Sleep(d)
					synctest.Wait()
					after, _ := k.Last()
					return after != before
				}

				k.Compacted()
				require.False(t, listsWithin(time.Minute), "another member leads")
				leads.Store(true)
				require.True(t, listsWithin(time.Second))
				k.Compacted()
				require.False(t, listsWithin(9*time.Second), "it rests")
				require.True(t, listsWithin(time.Second))
				require.False(t, listsWithin(time.Minute), "nothing has changed")
				k.Flushed()
				require.Equal(t, directory, listsWithin(time.Minute))
			})
		})
	}
}
