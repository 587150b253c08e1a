package store

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/format/chunk"
	"logstore/pkg/format/compress"
	"logstore/pkg/format/schema"
	"logstore/pkg/logql"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/objstoretest"
	"logstore/pkg/shipper"
)

// mapCache is a cache whose contents a test can damage.
type mapCache map[string][]byte

func (c mapCache) Get(_ context.Context, key string) ([]byte, bool) { b, ok := c[key]; return b, ok }
func (c mapCache) Put(_ context.Context, key string, object []byte) { c[key] = object }

// made is a chunk that a test created.
type made struct {
	ref    model.ChunkRef
	object []byte
	labels labels.Labels
}

// makeChunk returns a chunk with one line per timestamp.
func makeChunk(t *testing.T, tenantID string, lbls labels.Labels, ts ...int64) made {
	t.Helper()
	b := chunk.NewBuilder(chunk.Version3)
	for _, at := range ts {
		require.NoError(t, b.Append(at, []byte(time.Unix(0, at).UTC().Format(time.RFC3339Nano)), nil))
	}
	c := b.Chunk()
	c.Labels, c.Tenant, c.Fingerprint = lbls, tenantID, schema.Fingerprint(lbls)
	object, ref, err := chunk.Marshal(c, chunk.Options{Encoding: compress.Snappy})
	require.NoError(t, err)
	return made{ref, object, lbls}
}

type rig struct {
	store  *Store
	bucket objstore.Bucket
	ship   *shipper.Shipper
	cache  mapCache
	reg    *prometheus.Registry
}

func newRig(t *testing.T, o ObjectStore, periods schema.Periods) *rig {
	t.Helper()
	r := &rig{bucket: objstoretest.NewMemory(), cache: mapCache{}, reg: prometheus.NewRegistry()}
	o.Bucket = r.bucket
	cfg := shipper.DefaultConfig
	cfg.ActiveIndexDirectory, cfg.CacheLocation = t.TempDir(), t.TempDir()
	var err error
	r.ship, err = shipper.New(cfg, shipper.Deps{Periods: periods, Bucket: func(int) objstore.Bucket { return r.bucket }, Registerer: r.reg})
	require.NoError(t, err)
	r.store, err = New(Deps{
		Periods: periods, Stores: map[string]ObjectStore{"s3": o, "filesystem": o},
		Index: r.ship, Cache: r.cache, CacheWritten: true, Registerer: r.reg,
	})
	require.NoError(t, err)
	return r
}

func (r *rig) put(t *testing.T, chunks ...made) {
	t.Helper()
	for _, c := range chunks {
		require.NoError(t, r.store.PutChunk(t.Context(), c.ref, c.object, c.labels))
	}
}

func (r *rig) keys(t *testing.T) []string {
	t.Helper()
	var keys []string
	require.NoError(t, r.bucket.List(t.Context(), "", func(o objstore.ObjectInfo) error {
		keys = append(keys, o.Key)
		return nil
	}))
	return keys
}

const dayNanos = int64(24 * time.Hour)

// midnight is the first nanosecond of 2026-01-11.
const midnight = 20464 * dayNanos

func twoPeriods(early, late schema.Version) schema.Periods {
	ps := schema.Periods{schema.DefaultPeriod, schema.DefaultPeriod}
	ps[0].Schema, ps[1].Schema = early, late
	ps[1].From = time.Unix(0, midnight).UTC()
	return ps
}

// TestPutAndSelect stores chunks around the start of a period and finds them, exact to the nanosecond.
func TestPutAndSelect(t *testing.T) {
	r := newRig(t, ObjectStore{}, twoPeriods(11, 13))
	a, b := labels.FromStrings("app", "a"), labels.FromStrings("app", "b")
	over := makeChunk(t, "acme", a, midnight-5, midnight-1, midnight, midnight+3)
	early := makeChunk(t, "acme", a, midnight-dayNanos, midnight-dayNanos+7)
	late := makeChunk(t, "acme", b, midnight+dayNanos/2)
	foreign := makeChunk(t, "beta", a, midnight)
	r.put(t, over, early, late, foreign)
	require.ElementsMatch(t, []string{
		schema.ChunkKey(early.ref, schema.Flat), schema.ChunkKey(late.ref, schema.Nested), schema.ChunkKey(over.ref, schema.Flat),
		schema.ChunkKey(foreign.ref, schema.Nested),
	}, r.keys(t))

	ctx := tenant.Inject(t.Context(), "acme")
	f := func(from, to int64, want ...int64) {
		t.Helper()
		got := []int64{}
		for _, e := range readAll(t, ctx, r.store, logql.Selection{Interval: model.Interval{Start: from, End: to}}, func([]byte) bool { return true }) {
			got = append(got, e.ts)
		}
		slices.Sort(got)
		require.Equal(t, append([]int64{}, want...), got)
	}
	f(midnight-1, midnight, midnight-1)
	f(midnight, midnight+1, midnight)
	f(midnight-5, midnight+4, midnight-5, midnight-1, midnight, midnight+3)
	f(midnight-dayNanos+7, midnight-4, midnight-dayNanos+7, midnight-5)
	f(midnight+dayNanos/2, midnight+dayNanos/2+1, midnight+dayNanos/2)
	f(midnight+dayNanos/2+1, midnight+dayNanos)
	f(5, 5)

	streams, err := r.store.Select(ctx, logql.Selection{Interval: model.Interval{Start: midnight - 1, End: midnight + 1}})
	require.NoError(t, err)
	require.Len(t, streams, 1)
	require.Len(t, streams[0].Chunks, 1, "a chunk of two days is one piece")
	require.Equal(t, schema.ContentKey(over.ref), streams[0].Chunks[0].Key())
	first, last := streams[0].Chunks[0].Bounds()
	require.LessOrEqual(t, first, midnight-5)
	require.GreaterOrEqual(t, last, midnight+3)

	_, err = r.store.Select(t.Context(), logql.Selection{})
	require.ErrorIs(t, err, tenant.ErrNoOrgID)
	for _, call := range []func() error{
		func() error { _, err := r.store.LabelNames(t.Context(), logql.Selection{}); return err },
		func() error { _, err := r.store.Series(t.Context(), logql.Selection{}); return err },
	} {
		require.ErrorIs(t, call(), tenant.ErrNoOrgID)
	}
}

func TestObjectStores(t *testing.T) {
	lbls := labels.FromStrings("app", "a")
	c := makeChunk(t, "acme", lbls, midnight)
	f := func(o ObjectStore, v schema.Version, want string) {
		t.Helper()
		p := schema.DefaultPeriod
		p.Schema = v
		r := newRig(t, o, schema.Periods{p})
		r.put(t, c)
		require.Equal(t, []string{want}, r.keys(t))
		clear(r.cache)
		got := readAll(t, tenant.Inject(t.Context(), "acme"), r.store,
			logql.Selection{Interval: model.Interval{Start: midnight, End: midnight + 1}}, func([]byte) bool { return true })
		require.Len(t, got, 1)
	}
	f(ObjectStore{}, 11, schema.ChunkKey(c.ref, schema.Flat))
	f(ObjectStore{}, 12, schema.ChunkKey(c.ref, schema.Nested))
	f(ObjectStore{Filesystem: true}, 11, schema.ChunkPath(c.ref, schema.Flat))
	f(ObjectStore{Filesystem: true}, 13, schema.ChunkPath(c.ref, schema.Nested))
	dashed := []byte(schema.ChunkKey(c.ref, schema.Flat))
	for i := range dashed {
		if dashed[i] == ':' {
			dashed[i] = '-'
		}
	}
	f(ObjectStore{ChunkDelimiter: "-"}, 11, string(dashed))
}

// TestCache checks that chunks are read from the cache, and that damaged or wrong objects in it are ignored.
func TestCache(t *testing.T) {
	r := newRig(t, ObjectStore{}, schema.Periods{schema.DefaultPeriod})
	lbls := labels.FromStrings("app", "a")
	c := makeChunk(t, "acme", lbls, midnight)
	r.put(t, c)
	key := schema.ChunkKey(c.ref, schema.Nested)
	ctx := tenant.Inject(t.Context(), "acme")
	sel := logql.Selection{Interval: model.Interval{Start: midnight, End: midnight + 1}}
	read := func() {
		t.Helper()
		require.Len(t, readAll(t, ctx, r.store, sel, func([]byte) bool { return true }), 1)
	}
	from := func(place string) float64 { return testutil.ToFloat64(r.store.metrics.fetched.WithLabelValues(place)) }
	read()
	require.Equal(t, 1.0, from("cache"), "what was written is in the cache")
	for _, bad := range [][]byte{nil, []byte("x"), c.object[:20], append(slices.Clone(c.object), 0), makeChunk(t, "acme", lbls, midnight+1).object} {
		r.cache[key] = bad
		read()
		require.Equal(t, c.object, r.cache[key])
	}
	require.Equal(t, 5.0, from("bucket"))
	require.Equal(t, 5.0, testutil.ToFloat64(r.store.metrics.corruptCached))

	clear(r.cache)
	r.store.deps.CacheWritten = false
	r.put(t, makeChunk(t, "acme", lbls, midnight+2*dayNanos))
	require.Empty(t, r.cache, "only what was asked for is in a cache of this process")
}

// TestBadObjects damages the object in the bucket: the error has its key, and no line is returned.
func TestBadObjects(t *testing.T) {
	r := newRig(t, ObjectStore{}, schema.Periods{schema.DefaultPeriod})
	lbls := labels.FromStrings("app", "a")
	c := makeChunk(t, "acme", lbls, midnight)
	r.put(t, c)
	key := schema.ChunkKey(c.ref, schema.Nested)
	ctx := tenant.Inject(t.Context(), "acme")
	open := func() error {
		clear(r.cache)
		streams, err := r.store.Select(ctx, logql.Selection{Interval: model.Interval{Start: midnight, End: midnight + 1}})
		require.NoError(t, err)
		_, err = streams[0].Chunks[0].Open(ctx)
		return err
	}
	f := func(object []byte) {
		t.Helper()
		require.NoError(t, r.bucket.Put(ctx, key, object))
		err := open()
		require.ErrorIs(t, err, chunk.ErrCorrupt)
		require.ErrorContains(t, err, key)
	}
	require.NoError(t, open())
	f(nil)
	f(c.object[:len(c.object)-1])
	for _, at := range []int{0, 30, len(c.object) / 2, len(c.object) - 1} {
		bad := slices.Clone(c.object)
		bad[at] ^= 1
		f(bad)
	}
	require.NoError(t, r.bucket.Delete(ctx, key))
	err := open()
	require.ErrorIs(t, err, objstore.ErrNotFound)
	require.ErrorContains(t, err, key)

	// A store that tolerates lost chunks returns an empty one, and reports it in the statistics of the query.
	r.store.deps.WithoutLost = true
	streams, err := r.store.Select(ctx, logql.Selection{Interval: model.Interval{Start: midnight, End: midnight + 1}})
	require.NoError(t, err)
	fetches := &logql.FetchStats{}
	empty, err := streams[0].Chunks[0].Open(logql.WithFetchStats(ctx, fetches))
	require.NoError(t, err)
	require.Zero(t, empty.Entries())
	lost, _ := fetches.Lost()
	require.Len(t, lost, 1)
	require.Contains(t, lost[0], key)
	r.store.deps.WithoutLost = false

	// A valid chunk that does not match its key.
	other := makeChunk(t, "beta", lbls, midnight)
	ref := other.ref
	ref.Tenant = "acme"
	require.NoError(t, r.bucket.Put(ctx, schema.ChunkKey(ref, schema.Nested), other.object))
	_, _, err = r.store.open(ctx, schema.ChunkName{ChunkRef: ref, Layout: schema.Nested})
	require.ErrorIs(t, err, chunk.ErrForeign)

	canceled, cancel := context.WithCancel(ctx)
	cancel()
	p := chunkRef{store: r.store, name: &schema.ChunkName{ChunkRef: c.ref, Layout: schema.Nested}}
	_, err = p.Open(canceled)
	require.Equal(t, context.Canceled, err)
}

// TestDamagedBlock damages one block of a chunk: a store that tolerates lost chunks returns the other blocks, and the
// time range of the damaged one; others fail.
func TestDamagedBlock(t *testing.T) {
	r := newRig(t, ObjectStore{}, schema.Periods{schema.DefaultPeriod})
	lbls := labels.FromStrings("app", "a")
	b := chunk.NewBuilder(chunk.Version3)
	const entries = 10
	for i := range int64(entries) {
		require.NoError(t, b.Append(midnight+i*int64(time.Minute), []byte("a line as long as a block"), nil))
		b.Cut()
	}
	c := b.Chunk()
	c.Labels, c.Tenant, c.Fingerprint = lbls, "acme", schema.Fingerprint(lbls)
	object, ref, err := chunk.Marshal(c, chunk.Options{Encoding: compress.Snappy, BlockSize: 20})
	require.NoError(t, err)
	r.put(t, made{ref, object, lbls})
	whole, err := chunk.OpenRef(object, ref)
	require.NoError(t, err)
	require.Len(t, whole.Blocks, entries)
	object = slices.Clone(object)
	object[whole.BlockIndex().Blocks[3].Offset+5] ^= 1
	require.NoError(t, r.bucket.Put(t.Context(), schema.ChunkKey(ref, schema.Nested), object))
	clear(r.cache)

	lc := r.store.Chunk(ref)
	_, err = lc.Open(t.Context())
	require.ErrorIs(t, err, chunk.ErrChecksum)
	r.store.deps.WithoutLost = true
	fetches := &logql.FetchStats{}
	rest, err := lc.Open(logql.WithFetchStats(t.Context(), fetches))
	require.NoError(t, err)
	require.Equal(t, entries-1, rest.Entries())
	lost, _ := fetches.Lost()
	at := timeText(midnight + 3*int64(time.Minute))
	require.Equal(t, []string{"a part of chunk " + schema.ChunkKey(ref, schema.Nested) +
		" cannot be read (it is damaged): it held lines from " + at + " to " + at}, lost)
	require.NotZero(t, fetches.Missing.Load(), "such an answer is not kept")
}

func TestNewRefuses(t *testing.T) {
	_, err := New(Deps{})
	require.ErrorIs(t, err, schema.ErrPeriod)
	_, err = New(Deps{Periods: schema.Periods{schema.DefaultPeriod}})
	require.ErrorContains(t, err, `object_store "filesystem"`)
	_, err = New(Deps{Periods: schema.Periods{schema.DefaultPeriod}, Stores: map[string]ObjectStore{"filesystem": {Bucket: objstoretest.NewMemory(), ChunkDelimiter: "--"}}})
	require.ErrorContains(t, err, "chunk_delimiter")
}

// failingBucket refuses writes.
type failingBucket struct{ objstore.Bucket }

var errBucket = errors.New("the bucket is full")

func (failingBucket) Put(context.Context, string, []byte, ...objstore.WriteOption) error {
	return errBucket
}

// TestObjectBeforeRows checks that a chunk whose object could not be written has no index rows.
func TestObjectBeforeRows(t *testing.T) {
	r := newRig(t, ObjectStore{}, schema.Periods{schema.DefaultPeriod})
	r.store.stores[0].Bucket = failingBucket{r.bucket}
	c := makeChunk(t, "acme", labels.FromStrings("app", "a"), midnight)
	err := r.store.PutChunk(t.Context(), c.ref, c.object, c.labels)
	require.ErrorIs(t, err, errBucket)
	require.ErrorContains(t, err, schema.ChunkKey(c.ref, schema.Nested))
	list, err := r.store.Series(tenant.Inject(t.Context(), "acme"), logql.Selection{Interval: model.Interval{Start: midnight, End: midnight + 1}})
	require.NoError(t, err)
	require.Empty(t, list)
}

// countingBucket counts writes, and returns modification times that are older.
type countingBucket struct {
	objstore.Bucket
	puts int
	age  time.Duration
}

func (b *countingBucket) Stat(ctx context.Context, key string) (objstore.ObjectInfo, error) {
	info, err := b.Bucket.Stat(ctx, key)
	info.ModTime = info.ModTime.Add(-b.age)
	return info, err
}

func (b *countingBucket) Put(ctx context.Context, key string, body []byte, opts ...objstore.WriteOption) error {
	b.puts++
	return b.Bucket.Put(ctx, key, body, opts...)
}

// TestWrittenTwice writes an object that another replica has written, and one that was deleted after that.
func TestWrittenTwice(t *testing.T) {
	r := newRig(t, ObjectStore{}, schema.Periods{schema.DefaultPeriod})
	bucket := &countingBucket{Bucket: r.bucket}
	r.store.stores[0].Bucket = bucket
	r.store.deps.Written = mapCache{}
	ctx := t.Context()
	c := makeChunk(t, "acme", labels.FromStrings("app", "a"), midnight)
	for i := range 3 {
		written, err := r.store.PutObject(ctx, c.ref, c.object)
		require.NoError(t, err)
		require.Equal(t, i == 0, written)
	}
	require.Equal(t, 1, bucket.puts)
	o := r.store.stores[0]
	require.NoError(t, bucket.Delete(ctx, o.ChunkKey(schema.ChunkName{ChunkRef: c.ref, Layout: r.store.deps.Periods.LayoutOf(c.ref.From)})))
	written, err := r.store.PutObject(ctx, c.ref, c.object)
	require.NoError(t, err)
	require.True(t, written)
	require.Equal(t, 2, bucket.puts, "what the cache remembers was deleted since")
	bucket.age = replicaDelay
	written, err = r.store.PutObject(ctx, c.ref, c.object)
	require.NoError(t, err)
	require.True(t, written, "an old object may be about to be removed")
	r.store.deps.ReuseFor = time.Minute
	for age, want := range map[time.Duration]bool{0: false, time.Minute: true} {
		bucket.age = age
		written, err = r.store.PutObject(ctx, c.ref, c.object)
		require.NoError(t, err)
		require.Equal(t, want, written, "with a short delay of deletes, at the age of %s", age)
	}
}

// forgetfulCache is a cache whose server is down.
type forgetfulCache struct{}

func (forgetfulCache) Get(context.Context, string) ([]byte, bool) { return nil, false }
func (forgetfulCache) Put(context.Context, string, []byte)        {}

// TestWrittenByReplicaWithCacheDown checks that a miss in the cache of written objects causes no second upload.
func TestWrittenByReplicaWithCacheDown(t *testing.T) {
	r := newRig(t, ObjectStore{}, schema.Periods{schema.DefaultPeriod})
	bucket := &countingBucket{Bucket: r.bucket}
	r.store.stores[0].Bucket, r.store.deps.Replicated, r.store.deps.Written = bucket, true, forgetfulCache{}
	c := makeChunk(t, "acme", labels.FromStrings("app", "a"), midnight)
	for range 2 {
		_, err := r.store.PutObject(t.Context(), c.ref, c.object)
		require.NoError(t, err)
	}
	require.Equal(t, 1, bucket.puts)
}

// TestWrittenByReplica checks that an object that another replica has written is found in the bucket if no cache has
// it.
func TestWrittenByReplica(t *testing.T) {
	for replicated, puts := range map[bool]int{false: 2, true: 1} {
		r := newRig(t, ObjectStore{}, schema.Periods{schema.DefaultPeriod})
		bucket := &countingBucket{Bucket: r.bucket}
		r.store.stores[0].Bucket, r.store.deps.Replicated = bucket, replicated
		c := makeChunk(t, "acme", labels.FromStrings("app", "a"), midnight)
		for i := range 2 {
			written, err := r.store.PutObject(t.Context(), c.ref, c.object)
			require.NoError(t, err)
			require.Equal(t, i == 0 || !replicated, written)
		}
		require.Equal(t, puts, bucket.puts)
	}
}
