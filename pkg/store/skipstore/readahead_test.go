package skipstore

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"

	"logstore/internal/membudget"
	"logstore/pkg/format/schema"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/model"
	"logstore/pkg/objstore/objstoretest"
)

const aheadDays = 30

// newAhead returns a store with a bundle of four skip indexes for each of several days, and the chunks of each day.
func newAhead(t *testing.T, cacheBytes int64) (*rig, [aheadDays][]model.ChunkRef) {
	t.Helper()
	cfg := DefaultConfig
	cfg.CacheBytes = cacheBytes
	d := newRig(t, cfg)
	d.store.SetNow(func() time.Time { return time.Unix(0, Midnight).AddDate(0, 0, 2*aheadDays) })
	var days [aheadDays][]model.ChunkRef
	for day := range days {
		w := &skipindex.BundleWriter{Tenant: "acme"}
		for i := range 4 {
			ref := model.ChunkRef{Tenant: "acme", Fingerprint: uint64(i), From: Midnight/1e6 + int64(day)*schema.MillisPerDay, Checksum: 7}
			ref.Through = ref.From + 1000
			days[day] = append(days[day], ref)
			w.Add(ref, (&skipindex.ChunkIndex{Ref: ref, Size: 1 << 20}).Append(nil))
		}
		data, layout := w.Bytes()
		n := BundleName{Tenant: "acme", Table: TableOf(days[day][0]), State: "feed", First: w.First(), Last: w.Last(), BundleLayout: layout}
		require.NoError(t, d.Put(t.Context(), n.Key(), data))
	}
	return d, days
}

// slow makes each read of the rig's bucket take a round trip.
func (r *rig) slow() *objstoretest.Slow {
	bucket := &objstoretest.Slow{Bucket: r.Requests.Bucket}
	r.Requests.Bucket = bucket
	return bucket
}

// readEach reads the skip indexes of chunks one after the other, and returns the round trips that this took.
func (r *rig) readEach(ctx context.Context, refs []model.ChunkRef, want skipindex.Parts, batch *QueryBatch) int {
	r.t.Helper()
	return objstoretest.RoundTrips(func() {
		for _, ref := range refs {
			o, err := r.store.Read(ctx, nil, ref, want, batch)
			require.NoError(r.t, err)
			require.NotNil(r.t, o)
			require.Equal(r.t, ref, o.Ref)
		}
	})
}

// TestReadAhead reads the chunks of a month one after the other. That takes one round trip for the lists and one for
// the bundles, unless the cache or the memory budget has no room.
func TestReadAhead(t *testing.T) {
	for name, c := range map[string]struct {
		backward bool
		cache    int64
		budget   int64
		want     int
	}{
		"forward":       {cache: 64 << 20, budget: 1 << 30, want: 2},
		"backward":      {backward: true, cache: 64 << 20, budget: 1 << 30, want: 2},
		"little cache":  {cache: 16 << 20, budget: 1 << 30, want: 1 + aheadDays},
		"little memory": {cache: 64 << 20, budget: 1, want: 1 + aheadDays},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				d, days := newAhead(t, c.cache)
				d.slow()
				refs := slices.Concat(days[:]...)
				if c.backward {
					slices.Reverse(refs)
				}
				ctx, account, leave := membudget.New(c.budget, c.budget).Enter(t.Context())
				defer leave()

				require.Equal(t, c.want, d.readEach(ctx, refs, skipindex.Filters, NewQueryBatch(slices.Values(refs))))
				require.Equal(t, float64(aheadDays), d.bundleRequests("sidecars"), "each once")
				require.Equal(t, float64(singleDays+1), d.bundleRequests("list"), "two days, and then all")
				synctest.Wait()
				require.Zero(t, account.Held())
			})
		})
	}
}

// TestListAhead checks that the bundles are listed while the index is looked up.
func TestListAhead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d, days := newAhead(t, 64<<20)
		bucket := d.slow()
		refs := slices.Concat(days[:]...)
		d.store.ListAhead(t.Context(), "acme", model.Interval{Start: Midnight, End: refs[len(refs)-1].From*1e6 + 1})
		require.NoError(t, bucket.ListDirs(t.Context(), "index/", func(string) error { return nil }))
		require.Equal(t, 1, d.readEach(t.Context(), refs, 0, NewQueryBatch(slices.Values(refs))))
	})
}

// TestFurtherPartsAreReadAhead reads the heads of a month and then its columns. The columns of all days come together,
// and no byte is read twice.
func TestFurtherPartsAreReadAhead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d, _ := newAhead(t, 64<<20)
		var refs []model.ChunkRef
		for day := range int64(aheadDays) {
			for i := range 8 {
				ref := freshRef(i)
				ref.Tenant, ref.From = "other", ref.From+day*schema.MillisPerDay
				d.buffer(ref)
				refs = append(refs, ref)
			}
		}
		require.NoError(t, d.store.FlushBuffer(t.Context()))
		bucket, batch := d.slow(), NewQueryBatch(slices.Values(refs))
		require.Equal(t, 2, d.readEach(t.Context(), refs, 0, batch))
		require.Equal(t, maxExtra+1, d.readEach(t.Context(), refs, skipindex.Columns, batch))
		require.Less(t, float64(bucket.Bytes.Load()), testutil.ToFloat64(d.store.metrics.storedBytes))
	})
}

// TestShardsReadABundleOnce reads a large bundle in eight shards. Together they read hardly more than one query does.
func TestShardsReadABundleOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newRig(t, Config{Enabled: true, FilterBits: 10, MaxShare: 1, MinChunk: 1, CacheBytes: 256 << 20})
		_, data, refs := d.largePack()
		bucket := d.slow()
		const shards = 8
		for shard := range uint64(shards) {
			others := func(ref model.ChunkRef) bool { return ref.Fingerprint%shards != shard }
			own := slices.DeleteFunc(slices.Clone(refs), others)
			batch := NewQueryBatch(slices.Values(own))
			batch.Shard = true
			d.readEach(t.Context(), own, skipindex.Whole, batch)
		}
		require.Less(t, bucket.Bytes.Load(), int64(len(data))*5/4)
	})
}

// TestReplacedBundlesAreNotRead reads a day whose bundles were merged but not removed yet. A bundle with a chunk that
// the merged one lacks is still found.
func TestReplacedBundlesAreNotRead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d, _ := newAhead(t, 64<<20)
		const late = 7
		merged := &skipindex.BundleWriter{Tenant: "other"}
		var refs []model.ChunkRef
		for i := range 20 {
			ref := freshRef(i)
			ref.Tenant = "other"
			d.buffer(ref)
			require.NoError(t, d.store.FlushBuffer(t.Context()))
			if refs = append(refs, ref); i != late {
				merged.Add(ref, (&skipindex.ChunkIndex{Ref: ref}).Append(nil))
			}
		}
		data, layout := merged.Bytes()
		name := BundleName{Tenant: "other", Table: TableOf(refs[0]), State: BundleVersions + "g1h0", BundleLayout: layout}
		name.First, name.Last = merged.First(), merged.Last()
		require.NoError(t, d.Put(t.Context(), name.Key(), data))

		d.open()
		d.readEach(t.Context(), refs, 0, NewQueryBatch(slices.Values(refs)))
		require.Equal(t, 2, d.Ranges)
	})
}
