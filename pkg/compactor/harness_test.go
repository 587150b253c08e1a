package compactor

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sort"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/deletes"
	"logstore/pkg/format/boltindex"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/compress"
	"logstore/pkg/format/schema"
	"logstore/pkg/limits"
	"logstore/pkg/logql"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/objstoretest"
	"logstore/pkg/shipper"
	"logstore/pkg/store"
)

// world is a store of one member, with a bucket in memory. It runs in a synctest bubble, whose clock only advances while
// all goroutines wait.
type world struct {
	t       testing.TB
	periods schema.Periods
	bucket  objstore.Bucket
	// older is the bucket of the periods of olderStore.
	older   objstore.Bucket
	limits  *limits.Overrides
	ship    *shipper.Shipper
	store   *store.Store
	deletes *deletes.Store
	comp    *Compactor
	cfg     Config
	deps    Deps
}

// The prefixes of keys in FORMAT.md.
const (
	lockPrefix     = "__logstore__/compactor/lock/"
	noticePrefix   = "__logstore__/compactor/notices/"
	allMarksPrefix = "__logstore__/compactor/marks"
	marksPrefix    = allMarksPrefix + "/"
	recordPrefix   = allMarksPrefix + "-expired/"
	keptPrefix     = allMarksPrefix + "-kept/"
)

// testResync is the resync interval of the test's shippers. The grace period is derived from it.
const testResync = time.Minute

func newWorld(t testing.TB, change func(cfg *Config, l *limits.Limits)) *world {
	t.Helper()
	return newWorldOn(t, objstoretest.NewMemory(), schema.Periods{schema.DefaultPeriod}, change)
}

// newWorldIn is newWorld with the given index store.
func newWorldIn(t testing.TB, store string, change func(cfg *Config, l *limits.Limits)) *world {
	t.Helper()
	p := schema.DefaultPeriod
	p.Store = store
	return newWorldOn(t, objstoretest.NewMemory(), schema.Periods{p}, change)
}

// inBothStores runs a test for each index store. With -short, the name of the test chooses one of them.
func inBothStores(t *testing.T, test func(t *testing.T, store string)) {
	stores := []string{schema.StoreBoltDB, schema.StoreTSDB}
	for i, store := range stores {
		t.Run(store, func(t *testing.T) {
			if top, _, _ := strings.Cut(t.Name(), "/"); len(top)%len(stores) != i {
				testshort.Skip(t)
			}
			test(t, store)
		})
	}
}

func newWorldOn(t testing.TB, b objstore.Bucket, periods schema.Periods, change func(cfg *Config, l *limits.Limits)) *world {
	t.Helper()
	w := &world{t: t, bucket: b, periods: periods}
	w.start(change)
	return w
}

// olderStore names the object store of a world's second bucket.
const olderStore = "older"

func (w *world) bucketOf(period int) objstore.Bucket {
	if w.periods[period].ObjectStore == olderStore {
		return w.older
	}
	return w.bucket
}

// start creates the components of a process.
func (w *world) start(change func(cfg *Config, l *limits.Limits)) {
	t := w.t
	w.cfg = DefaultConfig
	w.cfg.Directory, w.cfg.Grace, w.cfg.Staleness, w.cfg.MergeAfter = t.TempDir(), 2*testResync, 3*testResync, 0
	w.cfg.ShortenAfter = 0
	// zstd coders are pooled, but belong to the synctest bubble that created them.
	w.cfg.ChunkEncoding = compress.Snappy
	l := limits.DefaultLimits()
	if change != nil {
		change(&w.cfg, &l)
	}
	var err error
	w.limits, err = limits.New(l)
	require.NoError(t, err)
	w.openReaders()
	dc := deletes.DefaultConfig
	dc.Directory, dc.Linger = t.TempDir(), 4*testResync
	w.deletes, err = deletes.New(dc, deletes.Deps{Bucket: w.bucket, Limits: w.limits})
	require.NoError(t, err)
	w.deps = Deps{
		Periods: w.periods, Bucket: w.bucketOf, Chunks: w.store, Limits: w.limits, Deletes: w.deletes,
	}
	w.restart()
}

// openReaders creates a shipper and a store without local copies.
func (w *world) openReaders() { w.openReadersWith(map[string]store.ObjectStore{}) }

// openReadersWith is openReaders with further stores of chunks.
func (w *world) openReadersWith(stores map[string]store.ObjectStore) {
	stores[schema.Filesystem] = store.ObjectStore{Bucket: w.bucket, Filesystem: true}
	if w.older != nil {
		stores[olderStore] = store.ObjectStore{Bucket: w.older, Filesystem: true}
	}
	cfg := shipper.DefaultConfig
	cfg.ActiveIndexDirectory, cfg.CacheLocation = w.t.TempDir(), w.t.TempDir()
	cfg.ResyncInterval, cfg.IndexCacheValidity = testResync, 5*time.Minute
	cfg.TSDB.CacheLocation, cfg.TSDB.ResyncInterval = w.t.TempDir(), testResync
	var err error
	w.ship, err = shipper.New(cfg, shipper.Deps{Periods: w.periods, Bucket: w.bucketOf})
	require.NoError(w.t, err)
	w.store, err = store.New(store.Deps{
		Periods: w.periods, Stores: stores,
		Index: w.ship,
	})
	require.NoError(w.t, err)
}

// restart creates a new compactor, whose only state is in the bucket.
func (w *world) restart() {
	var err error
	w.comp, err = New(w.cfg, w.deps)
	require.NoError(w.t, err)
}

func (w *world) run() {
	w.t.Helper()
	require.NoError(w.t, w.comp.RunOnce(w.t.Context()))
}

// settle runs the compactor until nothing is due any more, for at most a day of the bubble's clock.
func (w *world) settle() {
	w.t.Helper()
	for end := time.Now().Add(maxRestore + 24*time.Hour); time.Now().Before(end); {
		w.run()
		if w.comp.next.at.IsZero() {
			return
		}
		time.Sleep(max(time.Until(w.comp.next.at), time.Second))
	}
	w.t.Fatal("the compactor does not come to rest")
}

// put stores a chunk with the entries.
func (w *world) put(id string, lbls labels.Labels, entries ...model.Entry) model.ChunkRef {
	w.t.Helper()
	b := chunk.NewBuilder(chunk.Version4)
	for _, e := range entries {
		require.NoError(w.t, b.Append(e.Timestamp, []byte(e.Line), e.Metadata))
	}
	c := b.Chunk()
	c.Tenant, c.Labels, c.Fingerprint = id, lbls, schema.Fingerprint(lbls)
	object, ref, err := chunk.Marshal(c, chunk.Options{Encoding: compress.Snappy})
	require.NoError(w.t, err)
	require.NoError(w.t, w.store.PutChunk(w.t.Context(), ref, object, lbls))
	return ref
}

func (w *world) flush() {
	w.t.Helper()
	require.NoError(w.t, w.ship.Flush(w.t.Context()))
}

// lines returns what a query over all time finds for a tenant, as "labels ts line", sorted. Lines that are still duplicates
// after streams are deduplicated occur several times.
func (w *world) lines(id string) []string {
	w.t.Helper()
	return linesOf(w.t, deletes.QueryFilter(w.store, w.deletes.Filters), id)
}

func linesOf(t testing.TB, src logql.Queryable, id string) []string {
	t.Helper()
	out := []string{}
	ctx := tenant.Inject(context.Background(), id)
	now := time.Now()
	streams, err := src.Select(ctx, logql.Selection{Interval: model.Interval{Start: now.Add(-400 * 24 * time.Hour).UnixNano(), End: now.Add(24 * time.Hour).UnixNano()}})
	require.NoError(t, err)
	for _, s := range streams {
		var chunks []*chunk.Chunk
		for _, p := range s.Chunks {
			c, err := p.Open(ctx)
			require.NoError(t, err)
			chunks = append(chunks, c)
		}
		it := chunk.Iterate(chunks...)
		for it.Next() {
			out = append(out, fmt.Sprintf("%s %d %s", s.Labels, it.Timestamp(), it.Line()))
		}
		require.NoError(t, it.Err())
	}
	sort.Strings(out)
	return out
}

// keys returns the keys in the bucket with a prefix.
func (w *world) keys(prefix string) []string {
	w.t.Helper()
	out := []string{}
	require.NoError(w.t, w.bucket.List(context.Background(), prefix, func(o objstore.ObjectInfo) error {
		out = append(out, o.Key)
		return nil
	}))
	return out
}

// allTenants returns the tenants that have files of their own in a table.
func allTenants(tb *table) map[string]bool {
	tenants := map[string]bool{}
	for _, f := range tb.files {
		tenants[f.Tenant] = true
	}
	return tenants
}

// chunkKeys returns the keys of all chunk objects.
func (w *world) chunkKeys() []string {
	return slices.DeleteFunc(w.keys(""), func(key string) bool {
		return strings.HasPrefix(key, "index/") || strings.HasPrefix(key, "__logstore__/")
	})
}

// rows returns all rows of a table as "bucket key=value", from all of its files.
func (w *world) rows(day int64) []string {
	w.t.Helper()
	all := map[string]bool{}
	p := &w.periods[0]
	tb := &table{day: day, name: p.Table(day), p: p, bucket: w.bucket}
	require.NoError(w.t, tb.list(context.Background(), nil))
	o, err := w.comp.tables.open(context.Background(), tb, allTenants(tb))
	require.NoError(w.t, err)
	defer o.close()
	for _, c := range o.copies {
		require.NoError(w.t, c.file.ViewBuckets(func(bucket string, cur *boltindex.Cursor) error {
			for k, v := cur.First(); k != nil; k, v = cur.Next() {
				if of, ok := strings.CutPrefix(bucket, tenantMark); ok {
					c.tenant, bucket = of, boltindex.SharedBucket // as the tenant's own file has them
				}
				all[fmt.Sprintf("%s/%s %q=%q", c.tenant, bucket, k, v)] = true
			}
			return nil
		}))
	}
	return slices.Sorted(maps.Keys(all))
}

// check requires that index rows and chunk objects match: each row has its object and each object a row.
func (w *world) check() {
	w.t.Helper()
	named := map[string]bool{}
	objects := map[string]bool{}
	for _, key := range w.chunkKeys() {
		objects[key] = true
	}
	p := &w.periods[0]
	require.NoError(w.t, w.bucket.ListDirs(context.Background(), p.PathPrefix, func(dir string) error {
		day, ok := p.ParseTable(strings.TrimSuffix(strings.TrimPrefix(dir, p.PathPrefix), "/"))
		if !ok {
			return nil
		}
		tb := &table{day: day, name: p.Table(day), p: p, bucket: w.bucket}
		require.NoError(w.t, tb.list(context.Background(), nil))
		o, err := w.comp.tables.open(context.Background(), tb, allTenants(tb))
		require.NoError(w.t, err)
		defer o.close()
		for _, c := range o.copies {
			require.NoError(w.t, c.file.ViewBuckets(func(_ string, cur *boltindex.Cursor) error {
				series, streams := map[string]bool{}, map[string]bool{}
				for k, v := cur.First(); k != nil; k, v = cur.Next() {
					r, err := p.ParseRow(k, v)
					require.NoError(w.t, err)
					id := string(r.Tenant) + "/" + r.Series.String()
					switch r.Kind {
					case schema.KindChunk:
						name, err := schema.ParseChunkKey(string(r.Chunk))
						require.NoError(w.t, err)
						named[schema.ChunkPath(name.ChunkRef, name.Layout)] = true
						streams[id] = true
					case schema.KindSeries, schema.KindLabel:
						series[id] = true
					}
				}
				require.Equal(w.t, streams, series, "streams with chunks and streams with labels in %s", tb.name)
				return nil
			}))
		}
		return nil
	}))
	require.Equal(w.t, objects, named, "chunk objects and rows")
}

func line(at time.Time, text string) model.Entry {
	return model.Entry{Timestamp: at.UnixNano(), Line: text}
}
