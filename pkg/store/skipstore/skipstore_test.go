package skipstore_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/compress"
	"logstore/pkg/format/schema"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/objstoretest"
	"logstore/pkg/shipper"
	"logstore/pkg/store"
	"logstore/pkg/store/skipstore"
)

// sharedCache is a cache that is safe for concurrent use.
type sharedCache struct {
	mu      sync.Mutex
	objects skipstore.MapCache
}

func (c *sharedCache) Get(ctx context.Context, key string) ([]byte, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.objects.Get(ctx, key)
}

func (c *sharedCache) Put(ctx context.Context, key string, object []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.objects.Put(ctx, key, object)
}

// described is a store of chunks with skip indexes.
type described struct {
	*skipstore.Requests
	t     *testing.T
	store *store.Store
	reg   *prometheus.Registry
	ctx   context.Context
	cfg   skipstore.Config
	cache *sharedCache
	ship  *shipper.Shipper
	refs  []model.ChunkRef

	writeThrough bool
	deleted      func(tenant string) store.DeleteHistory
}

const (
	describedLines = 4000
	needleLine     = "a needle 5f0c29aa-11d2-4b6e-9d1c-0a1b2c3d4e5f here"
)

// newPacked is newDescribed with the skip indexes of all chunks in a bundle, and without a cache of chunks.
func newPacked(t *testing.T) *described {
	t.Helper()
	d := newDescribed(t)
	d.cache = nil
	d.bundle(0, d.refs...)
	d.open()
	return d
}

// newDescribed stores chunks of two streams, without skip indexes. Line 1234 of stream 1 is the needle; every line has the
// metadata user.
func newDescribed(t *testing.T) *described {
	t.Helper()
	d := &described{
		Requests: &skipstore.Requests{Bucket: objstoretest.NewMemory()}, t: t, ctx: tenant.Inject(t.Context(), "acme"),
		cfg: skipstore.Config{Enabled: true, FilterBits: 10, MaxShare: 1, MinChunk: 1, CacheBytes: 64 << 20}, cache: &sharedCache{objects: skipstore.MapCache{}},
	}
	cfg := shipper.DefaultConfig
	cfg.ActiveIndexDirectory, cfg.CacheLocation = t.TempDir(), t.TempDir()
	var err error
	p := schema.DefaultPeriod
	p.Schema = 13
	d.ship, err = shipper.New(cfg, shipper.Deps{Periods: schema.Periods{p}, Bucket: func(int) objstore.Bucket { return d.Bucket }})
	require.NoError(t, err)
	d.open()
	chunks, err := describedChunks()
	require.NoError(t, err)
	for _, c := range chunks {
		require.NoError(t, d.store.PutChunk(d.ctx, c.ref, slices.Clone(c.object), c.labels))
		d.refs = append(d.refs, c.ref)
	}
	d.open()
	return d
}

// marshalled is a chunk as it is stored.
type marshalled struct {
	ref    model.ChunkRef
	object []byte
	labels labels.Labels
}

// describedChunks builds the chunks of newDescribed once for all tests.
var describedChunks = sync.OnceValues(func() (chunks []marshalled, _ error) {
	rnd := rand.New(rand.NewPCG(1, 1))
	ballast := make([]byte, 1000)
	for i := range ballast {
		ballast[i] = byte('!' + rnd.IntN(15)) // no words
	}
	for stream := range 2 {
		lbls := labels.FromStrings("app", fmt.Sprint(stream))
		for from := 0; from < describedLines; from += describedLines / 4 {
			b := chunk.NewBuilder(chunk.Version4)
			for i := from; i < from+describedLines/4; i++ {
				line := fmt.Sprintf("level=info id=%016x took=%d %s", rnd.Uint64(), rnd.IntN(1000), ballast[rnd.IntN(len(ballast)/2):])
				if stream == 1 && i == 1234 {
					line = needleLine
				}
				if err := b.Append(at(i), []byte(line), []model.Pair{{Name: "user", Value: fmt.Sprint("user-", i/300)}}); err != nil {
					return nil, err
				}
				if b.HeadSize() > 32<<10 {
					b.Cut()
				}
			}
			c := b.Chunk()
			c.Labels, c.Tenant, c.Fingerprint = lbls, "acme", schema.Fingerprint(lbls)
			object, ref, err := chunk.Marshal(c, chunk.Options{Encoding: compress.Snappy, Version4: true, BlockSize: 32 << 10})
			if err != nil {
				return nil, err
			}
			chunks = append(chunks, marshalled{ref: ref, object: object, labels: lbls})
		}
	}
	return chunks, nil
})

const midnight = skipstore.Midnight

func at(i int) int64 { return midnight + int64(i)*1e9 }

// open creates the store again, with nothing in memory and an empty cache of chunks.
func (d *described) open() {
	d.t.Helper()
	d.reg = prometheus.NewRegistry()
	p := schema.DefaultPeriod
	p.Schema = 13
	deps := store.Deps{
		Periods: schema.Periods{p}, Stores: map[string]store.ObjectStore{"s3": {Bucket: d.Requests}, "filesystem": {Bucket: d.Requests}},
		Index: d.ship, SkipIndexes: d.cfg, Registerer: d.reg, DeleteHistory: d.deleted,
	}
	if d.cache != nil {
		deps.Cache, deps.CacheWritten = d.cache, d.writeThrough
		clear(d.cache.objects)
	}
	var err error
	d.store, err = store.New(deps)
	require.NoError(d.t, err)
	d.Reset()
}

// run runs a query over everything and returns the result as text.
func (d *described) run(query string, limit int) string {
	d.t.Helper()
	expr, err := syntax.Parse(query)
	require.NoError(d.t, err)
	p := difftest.Params{Text: query, Expr: expr, Start: midnight, End: at(describedLines), Step: 5 * time.Minute, Limit: limit, Direction: model.Backward}
	res, err := new(engine.Engine).Run(d.ctx, d.store, p.Request(), engine.Limits{})
	require.NoError(d.t, err)
	d.store.SkipIndexes().AwaitListings() // A query does not wait for the list of a day without chunks.
	return fmt.Sprint(res.Value)
}

// queries has one of each kind that skip indexes answer or speed up.
var queries = []string{
	`{app=~".+"} |= "5f0c29aa-11d2-4b6e-9d1c-0a1b2c3d4e5f"`, `{app=~".+"} |~ "needle .* here"`, `{app=~".+"} | user = "user-7"`,
	`sum(count_over_time({app=~".+"}[5m]))`, `sum by (app) (bytes_over_time({app=~".+"}[5m]))`,
	`sum by (user) (count_over_time({app="1"}[5m]))`, `count_over_time({app=~".+"} |= "needle" [5m])`,
}

// TestSkipIndexesAnswer checks that results are those of the bare chunks, for a fraction of the bytes read.
func TestSkipIndexesAnswer(t *testing.T) {
	d := newPacked(t)
	d.cfg.Enabled = false
	var want []string
	var cost []int64
	for _, q := range queries {
		d.open()
		want = append(want, d.run(q, 5000))
		require.Positive(t, d.ChunkBytes)
		require.Zero(t, d.Lists)
		cost = append(cost, d.ChunkBytes)
	}
	d.cfg.Enabled = true
	for i, q := range queries {
		d.open()
		require.Equal(t, want[i], d.run(q, 5000), q)
		require.Less(t, d.ChunkBytes*3, cost[i], q)
		require.LessOrEqual(t, d.Lists, 2, "the day, and the one into which the first window reaches: %s", q)
		require.Equal(t, 1.0, d.bundleRequests("sidecars"), q)
		require.Equal(t, want[i], d.run(q, 5000), q)
		require.Equal(t, 1.0, d.bundleRequests("sidecars"), "they are in memory: %s", q)
	}
	d.open()
	require.Contains(t, d.run(queries[0], 5000), "needle")
	require.Equal(t, 1.0, d.metric("logstore_store_fetched_blocks_total"))
	d.Reset()
	require.NotContains(t, d.run(`{app=~".+"} |= "5f0c29aa-11d2-4b6e-9d1c-0a1b2c3d4e50"`, 5000), "needle")
	require.LessOrEqual(t, d.Whole+d.Ranges, 1)
	d.Reset()
	d.run(`{app="1"}`, 10)
	require.Less(t, d.ChunkBytes*10, cost[0], "the last lines are in the last block")
}

// TestSpoiledChunkBehindSkipIndex checks that a query that needs a damaged block returns an error with the chunk's key, and no
// lines.
func TestSpoiledChunkBehindSkipIndex(t *testing.T) {
	d := newPacked(t)
	for _, ref := range d.refs {
		key := schema.ChunkName{ChunkRef: ref, Layout: schema.Nested}.Key()
		b, err := d.Bucket.Get(d.ctx, key)
		require.NoError(t, err)
		for i := 200; i < len(b); i += 50 {
			b[i] ^= 1
		}
		require.NoError(t, d.Put(d.ctx, key, b))
	}
	d.open()
	expr, err := syntax.Parse(queries[0])
	require.NoError(t, err)
	p := difftest.Params{Text: queries[0], Expr: expr, Start: midnight, End: at(describedLines), Limit: 10, Direction: model.Backward}
	_, err = new(engine.Engine).Run(d.ctx, d.store, p.Request(), engine.Limits{})
	require.ErrorIs(t, err, chunk.ErrCorrupt)
	require.ErrorContains(t, err, "acme/")
}

// TestBlocksInTheCache reads the needle's block from the bucket once, and again if the cached one is damaged.
func TestBlocksInTheCache(t *testing.T) {
	d := newDescribed(t)
	d.bundle(0, d.refs...)
	fetched := func() (blocks, cached, corrupt float64) {
		return d.metric("logstore_store_fetched_blocks_total"), d.metric("logstore_store_cached_ranges_total"), d.metric("logstore_store_corrupt_cached_chunks_total")
	}
	check := func(fromBucket, fromCache int64, blocks, cached, corrupt float64) {
		t.Helper()
		f := &logql.FetchStats{}
		before := d.ctx
		d.ctx = logql.WithFetchStats(before, f)
		require.Contains(t, d.run(queries[0], 10), "needle")
		d.ctx = before
		b, c, bad := fetched()
		require.Equal(t, []float64{blocks, cached, corrupt}, []float64{b, c, bad})
		require.Equal(t, []int64{fromBucket, fromCache}, []int64{f.FromBucket.Load(), f.FromCache.Load()})
		require.Equal(t, fromBucket > 0, f.BytesFromBucket.Load() > 0)
		require.Equal(t, fromCache > 0, f.BytesFromCache.Load() > 0)
	}
	check(1, 0, 1, 0, 0)
	check(0, 1, 1, 1, 0)
	spoil := func(how func([]byte) []byte) {
		for k, v := range d.cache.objects {
			if strings.Contains(k, "#") {
				d.cache.objects[k] = how(slices.Clone(v))
			}
		}
	}
	spoil(func(b []byte) []byte { b[len(b)/2]++; return b })
	check(1, 0, 2, 1, 1)
	check(0, 1, 2, 2, 1)
	spoil(func(b []byte) []byte { return b[:2] })
	check(1, 0, 3, 2, 2)
}

// TestSmallChunksAreRemembered queries chunks too small for skip indexes twice: the first query builds skip indexes of what it
// reads in memory, so that the second one reads much less.
func TestSmallChunksAreRemembered(t *testing.T) {
	d := newDescribed(t)
	d.cache = nil
	queries := queries[:testshort.Rounds(len(queries))]
	d.cfg.Enabled = false
	d.open()
	var want []string
	for _, q := range queries {
		want = append(want, d.run(q, 5000))
	}
	d.cfg = skipstore.Config{Enabled: true, FilterBits: 10, MaxShare: 0.12, MinChunk: 1 << 20, CacheBytes: 64 << 20}
	for i, q := range queries {
		d.open()
		require.Equal(t, want[i], d.run(q, 5000), q)
		read := d.ChunkBytes
		require.Positive(t, read)
		require.Positive(t, d.metric("logstore_store_skipindex_cache_misses_total", "described"))
		d.Reset()
		require.Equal(t, want[i], d.run(q, 5000), q)
		require.Less(t, d.ChunkBytes*3, read, q)
	}
	d.cfg.MinChunk = 1
	d.open()
	d.run(queries[0], 5000)
	read := d.ChunkBytes
	require.Eventually(t, func() bool {
		return !slices.ContainsFunc(d.refs, func(ref model.ChunkRef) bool { return d.store.SkipIndexes().Known(nil, ref, skipindex.Whole) == nil })
	}, time.Minute, time.Millisecond, "larger ones are described in the background")
	d.Reset()
	require.Equal(t, want[0], d.run(queries[0], 5000))
	require.Less(t, d.ChunkBytes*3, read)
}

// TestTotals checks the totals of chunks whose skip indexes are in memory, and that counts need nothing else.
func TestTotals(t *testing.T) {
	d := newPacked(t)
	lc := func(i int) logql.LazyChunk { return d.store.Chunk(d.refs[i]) }
	require.False(t, lc(0).Sizes(logql.BlockStats).Known(), "nothing was read yet")
	const query = `sum by (app) (count_over_time({app=~".+"}[3h]))`
	want := d.run(query, 0)
	require.Contains(t, want, "4000")
	entries := 0
	for i := range d.refs {
		got := lc(i).Sizes(logql.BlockStats)
		require.True(t, got.Exact())
		require.Equal(t, d.refs[i].From*1e6, got.First)
		require.Equal(t, d.refs[i].Through*1e6, got.Last)
		entries += got.Entries
	}
	require.Equal(t, 2*describedLines, entries)
	d.Reset()
	require.Equal(t, want, d.run(query, 0))
	require.Zero(t, d.Whole+d.Ranges)
	d.store.SkipIndexes().Forget(d.refs[0])
	require.False(t, lc(0).Sizes(logql.BlockStats).Known())
	require.Equal(t, want, d.run(query, 0))
	require.Positive(t, d.Whole+d.Ranges)
}
