package bundler

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/format/schema"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/format/tsdb"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/objstoretest"
	"logstore/pkg/store"
	"logstore/pkg/store/fsck"
	"logstore/pkg/store/skipstore"
)

// slowBucket records the reads and writes of objects. Each takes a second.
type slowBucket struct {
	objstore.Bucket
	mu       sync.Mutex
	requests []string
	running  int
	peak     int
	// fail returns the error of a write or of Stat. It may be nil.
	fail func(request string) error
}

func (b *slowBucket) record(request string) {
	b.mu.Lock()
	b.requests, b.running = append(b.requests, request), b.running+1
	b.peak = max(b.peak, b.running)
	b.mu.Unlock()
	time.Sleep(time.Second)
	b.mu.Lock()
	b.running--
	b.mu.Unlock()
}

func (b *slowBucket) GetRange(ctx context.Context, key string, offset, length int64) ([]byte, error) {
	b.record("get " + key)
	return b.Bucket.GetRange(ctx, key, offset, length)
}

func (b *slowBucket) Put(ctx context.Context, key string, body []byte, opts ...objstore.WriteOption) error {
	b.record("put " + key)
	if err := b.failure("put " + key); err != nil {
		return err
	}
	return b.Bucket.Put(ctx, key, body, opts...)
}

func (b *slowBucket) failure(request string) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.fail == nil {
		return nil
	}
	return b.fail(request)
}

func (b *slowBucket) Delete(ctx context.Context, key string, opts ...objstore.WriteOption) error {
	if err := b.failure("delete " + key); err != nil {
		return err
	}
	return b.Bucket.Delete(ctx, key, opts...)
}

func (b *slowBucket) Stat(ctx context.Context, key string) (objstore.ObjectInfo, error) {
	if err := b.failure("stat " + key); err != nil {
		return objstore.ObjectInfo{}, err
	}
	return b.Bucket.Stat(ctx, key)
}

func (b *slowBucket) count(text string) (n int) {
	for _, request := range b.requests {
		if strings.Contains(request, text) {
			n++
		}
	}
	return n
}

// pastDay is a day of index store tsdb whose chunks exist only as index entries and skip indexes.
type pastDay struct {
	*slowBucket
	t       *testing.T
	period  schema.PeriodConfig
	day     int64
	refs    map[string][]model.ChunkRef
	made    int
	bundler *Bundler
}

func newPastDay(t *testing.T) *pastDay {
	t.Helper()
	time.Sleep(time.Until(time.Date(2030, 3, 10, 2, 0, 0, 0, time.UTC)))
	d := &pastDay{
		slowBucket: &slowBucket{Bucket: objstoretest.NewMemory()},
		t:          t,
		period:     schema.DefaultPeriod,
		day:        schema.Day(time.Now().UnixMilli()) - 2,
		refs:       map[string][]model.ChunkRef{},
	}
	d.period.Store = schema.StoreTSDB
	d.bundler = d.newBundler()
	return d
}

func (d *pastDay) newBundler() *Bundler {
	b := &Bundler{
		Bucket: &fsck.Bucket{
			Periods: schema.Periods{d.period},
			Index:   []objstore.Bucket{d.slowBucket},
			Chunks:  map[string]store.ObjectStore{d.period.ObjectStore: {Bucket: d.slowBucket}},
			Dir:     d.t.TempDir(),
		},
		Build: func(context.Context, schema.ChunkName) ([]byte, error) {
			return nil, errors.New("a skip index is missing")
		},
		PerPass: 1,
	}
	b.Register(nil)
	return b
}

// newChunks returns a bundle of new chunks of a tenant, and adds them to its index.
func (d *pastDay) newChunks(tenant string, n int) *skipindex.BundleWriter {
	w := &skipindex.BundleWriter{Tenant: tenant}
	for range n {
		d.made++
		from := d.day*schema.MillisPerDay + int64(d.made)
		ref := model.ChunkRef{Tenant: tenant, Fingerprint: 1, From: from, Through: from + 1, Checksum: 7}
		o := &skipindex.ChunkIndex{
			Ref:    ref,
			Size:   100,
			Metas:  make([]skipindex.BlockMeta, 1),
			Blocks: make([]skipindex.Block, 1),
		}
		w.Add(ref, o.Append(nil))
		d.refs[tenant] = append(d.refs[tenant], ref)
	}
	d.writeIndex(tenant)
	return w
}

func (d *pastDay) put(tenant string, first, last int64, data []byte, layout skipindex.BundleLayout) {
	name := skipstore.BundleName{
		Tenant:       tenant,
		Table:        d.period.Table(d.day),
		State:        fmt.Sprintf("%s%032x", skipstore.BundleVersions, d.made),
		First:        first,
		Last:         last,
		BundleLayout: layout,
	}
	require.NoError(d.t, d.Bucket.Put(d.t.Context(), name.Key(), data))
}

// upload does what a member does with new chunks.
func (d *pastDay) upload(tenant string, chunks int) {
	w := d.newChunks(tenant, chunks)
	data, layout := w.Bytes()
	d.put(tenant, w.First(), w.Last(), data, layout)
}

// writeIndex replaces the index file of a tenant.
func (d *pastDay) writeIndex(tenant string) {
	prefix := d.period.TableKey(d.period.Table(d.day)) + tenant + "/"
	for _, o := range d.list(prefix) {
		require.NoError(d.t, d.Delete(d.t.Context(), o.Key))
	}
	b := tsdb.NewBuilder(tsdb.VersionOf(d.period.Schema))
	for _, ref := range d.refs[tenant] {
		c := tsdb.Chunk{From: ref.From, Through: ref.Through, Checksum: ref.Checksum}
		b.Add("", labels.FromStrings("app", "a"), 1, c)
	}
	file, err := b.Bytes()
	require.NoError(d.t, err)
	name := strings.TrimSuffix(tsdb.CompactedName(time.Now().UnixNano(), file), ".gz")
	require.NoError(d.t, d.Bucket.Put(d.t.Context(), prefix+name, file))
}

func (d *pastDay) list(prefix string) (objects []objstore.ObjectInfo) {
	require.NoError(d.t, d.List(d.t.Context(), prefix, func(o objstore.ObjectInfo) error {
		objects = append(objects, o)
		return nil
	}))
	return objects
}

// passes runs a pass every ten minutes.
func (d *pastDay) passes(n int) {
	for range n {
		d.bundler.Changed(d.day)
		require.NoError(d.t, d.bundler.Pass(d.t.Context()))
		time.Sleep(10 * time.Minute)
	}
}

// requireExact requires that a tenant has a number of bundles, which hold each of its chunks once and nothing else.
func (d *pastDay) requireExact(tenant string, bundles int) {
	d.t.Helper()
	listed := d.list(skipstore.BundlePrefix + tenant + "/")
	require.Len(d.t, listed, bundles)
	var refs []model.ChunkRef
	for _, o := range listed {
		name, _ := skipstore.ParseBundleKey(o.Key)
		_, directory, err := (&skipstore.ListedBundle{BundleName: name, Size: o.Size}).Read(d.t.Context(), d.Bucket)
		require.NoError(d.t, err)
		refs = append(refs, directory.Refs()...)
	}
	slices.SortFunc(refs, skipindex.CompareBundled)
	require.Equal(d.t, d.refs[tenant], refs)
}

const putBundle = "put " + skipstore.BundlePrefix

func TestLateLinesRewriteOnlyLateLines(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newPastDay(t)
		for range 20 {
			d.upload("bystander", 10)
			d.upload("late", 10)
		}
		d.passes(10)
		d.requireExact("late", 1)
		require.GreaterOrEqual(t, d.peak, 16, "requests are parallel")
		require.Equal(t, 2*40, d.count("get "+skipstore.BundlePrefix), "a directory and a bundle are read once")

		large := d.list(skipstore.BundlePrefix + "late/")[0]
		d.bundler, d.requests = d.newBundler(), nil
		for range 5 {
			d.upload("late", 1)
			d.passes(1)
		}
		d.passes(10)
		require.Zero(t, d.count("bystander"))
		require.Contains(t, d.list(skipstore.BundlePrefix), large)
		d.requireExact("late", 2)
		d.requests = nil
		d.passes(1)
		require.Empty(t, d.requests)
	})
}

func TestRemovedChunksLeaveWhenTheDayIsQuiet(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newPastDay(t)
		d.upload("acme", 100)
		for range 30 {
			d.refs["acme"] = d.refs["acme"][1:]
			d.writeIndex("acme")
			d.passes(1)
		}
		require.Zero(t, d.count(putBundle), "retention is at work")
		for range 9 {
			require.NoError(t, d.bundler.Pass(t.Context()))
			time.Sleep(10 * time.Minute)
		}
		require.Equal(t, 1, d.count(putBundle))
		d.requireExact("acme", 1)
	})
}

func TestSharedObjectsAreSplit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newPastDay(t)
		for range 2 {
			a, b := d.newChunks("a", 2), d.newChunks("b", 3)
			data, size := skipindex.EncodeShared([]*skipindex.BundleWriter{a, b})
			contents := skipindex.BundleLayout{Middle: skipindex.ByteRange{To: size}}
			d.put(skipstore.SharedTenant, a.First(), b.Last(), data, contents)
		}
		d.passes(10)
		d.requireExact("a", 1)
		d.requireExact("b", 1)
		require.Empty(t, d.list(skipstore.BundlePrefix+skipstore.SharedTenant))
	})
}

// TestFallingBehind gives a day more bundles than fit into the memory and into one pass.
func TestFallingBehind(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newPastDay(t)
		for range 60 {
			d.upload("acme", 1)
		}
		budget := memoryFor(3 * d.list(skipstore.BundlePrefix)[0].Size)
		helper, oldCalls := d.newBundler(), 0
		helper.Memory, d.bundler.Memory = budget, budget
		d.bundler.PassTime, d.bundler.SpreadAfter = 8*time.Second, time.Minute
		d.bundler.Helpers = func() []Helper {
			old := func(context.Context, *Task) (Result, error) {
				oldCalls++
				return Result{}, errors.New("unknown call")
			}
			return []Helper{{Name: "new", Merge: helper.Merge}, {Name: "old", Merge: old}}
		}
		d.passes(1)
		require.Positive(t, d.count(putBundle))
		require.Zero(t, testutil.ToFloat64(d.bundler.metrics.delegated), "the leader was not behind yet")
		require.Greater(t, d.bundler.backlog.Lag(), 10*time.Minute)

		d.bundler.PassTime = 0
		d.passes(1)
		require.Positive(t, testutil.ToFloat64(d.bundler.metrics.delegated))
		require.Equal(t, 1, oldCalls)
		require.Zero(t, d.bundler.backlog.Lag())
		d.passes(10)
		left := len(d.list(skipstore.BundlePrefix))
		require.GreaterOrEqual(t, left, 15, "a task has only the sources that fit into the budget")
		require.LessOrEqual(t, left, 25)
		d.requireExact("acme", left)
	})
}
