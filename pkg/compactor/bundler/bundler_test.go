package bundler_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"logstore/integration/loki/lokibuckets"
	"logstore/internal/testshort"
	"logstore/pkg/compactor/bundler"
	"logstore/pkg/config"
	"logstore/pkg/config/bucketset"
	"logstore/pkg/format/schema"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
	"logstore/pkg/store"
	"logstore/pkg/store/fsck"
	"logstore/pkg/store/skipstore"
)

// counting counts the reads from a bucket.
type counting struct {
	hooked
	gets, peeks, lists atomic.Int64
}

// hooked is a bucket that reports changes. on is called before and after each change, one call at a time; the change returns
// its error.
type hooked struct {
	objstore.Bucket
	on *func(op, key string, done bool) error
	// now is the clock for the modification times of objects.
	now   *time.Time
	dates *sync.Map
}

// telling serializes the calls of on.
var telling sync.Mutex

func (h *hooked) tell(op, key string, done bool) error {
	telling.Lock()
	defer telling.Unlock()
	if *h.on == nil {
		return nil
	}
	return (*h.on)(op, key, done)
}

func (h *hooked) change(op, key string, do func() error) error {
	if err := h.tell(op, key, false); err != nil {
		return err
	}
	if err := do(); err != nil {
		return err
	}
	return h.tell(op, key, true)
}

func (h *hooked) Put(ctx context.Context, key string, body []byte, opts ...objstore.WriteOption) error {
	return h.change("put", key, func() error {
		h.dates.Store(key, *h.now)
		return h.Bucket.Put(ctx, key, body, opts...)
	})
}

func (h *hooked) List(
	ctx context.Context, prefix string, fn func(objstore.ObjectInfo) error, opts ...objstore.ListOption,
) error {
	return h.Bucket.List(ctx, prefix, func(o objstore.ObjectInfo) error {
		if at, ok := h.dates.Load(o.Key); ok {
			o.ModTime = at.(time.Time)
		}
		return fn(o)
	}, opts...)
}

func (h *hooked) Delete(ctx context.Context, key string, opts ...objstore.WriteOption) error {
	return h.change("delete", key, func() error { return h.Bucket.Delete(ctx, key, opts...) })
}

func (c *counting) GetRange(ctx context.Context, key string, offset, length int64) ([]byte, error) {
	c.peeks.Add(1)
	return c.Bucket.GetRange(ctx, key, offset, length)
}

func (c *counting) Get(ctx context.Context, key string) ([]byte, error) {
	c.gets.Add(1)
	return c.Bucket.Get(ctx, key)
}

func (c *counting) List(
	ctx context.Context, prefix string, fn func(objstore.ObjectInfo) error, opts ...objstore.ListOption,
) error {
	c.lists.Add(1)
	return c.hooked.List(ctx, prefix, fn, opts...)
}

// world is a recorded bucket in which skip indexes are built.
type world struct {
	*counting
	// changed is the function that hooked calls.
	changed func(op, key string, done bool) error
	deps    store.Deps
	store   *store.Store
	bucket  *fsck.Bucket
	builder *bundler.Bundler
	reg     *prometheus.Registry
	now     time.Time
}

func newWorld(t *testing.T, name string, perPass int) *world {
	t.Helper()
	c := lokibuckets.Open(t, name)
	env := map[string]string{"DATA_DIR": filepath.Dir(c.Config), "HTTP_PORT": "1", "GRPC_PORT": "2"}
	setup, err := config.Load([]string{"-config.file=" + c.Config, "-config.expand-env"}, func(k string) (string, bool) { v, ok := env[k]; return v, ok })
	require.NoError(t, err)
	bs, err := bucketset.New(setup.Config, slog.New(slog.DiscardHandler), prometheus.NewRegistry())
	require.NoError(t, err)
	chunks, err := bs.Chunks()
	require.NoError(t, err)
	index, err := bs.Index()
	require.NoError(t, err)
	w := &world{counting: &counting{}, now: time.Now()}
	w.counting.on, w.counting.now, w.counting.dates = &w.changed, &w.now, new(sync.Map)
	for name, o := range chunks {
		w.Bucket, o.Bucket = o.Bucket, w.counting
		chunks[name] = o
	}
	same := map[objstore.Bucket]objstore.Bucket{}
	for i, b := range index {
		if same[b] == nil {
			same[b] = &hooked{b, &w.changed, &w.now, new(sync.Map)}
		}
		index[i] = same[b]
	}
	w.deps = store.Deps{Periods: bs.Periods, Stores: chunks, SkipIndexes: skipstore.DefaultConfig}
	w.bucket = &fsck.Bucket{Periods: bs.Periods, Index: index, Chunks: chunks, Dir: filepath.Join(t.TempDir(), "work")}
	require.NoError(t, os.MkdirAll(w.bucket.Dir, 0o777))
	w.restart(t, perPass)
	return w
}

// open returns a store that has nothing in memory.
func (w *world) open(t *testing.T) *store.Store {
	t.Helper()
	w.deps.Registerer = prometheus.NewRegistry()
	s, err := store.New(w.deps)
	require.NoError(t, err)
	return s
}

// pass runs a pass.
func (w *world) pass(t *testing.T) error {
	t.Helper()
	return w.builder.Pass(t.Context())
}

// restart begins with only what is in the bucket.
func (w *world) restart(t *testing.T, perPass int) {
	t.Helper()
	w.store, w.reg = w.open(t), prometheus.NewRegistry()
	w.builder = &bundler.Bundler{
		Bucket:  w.bucket,
		Build:   w.store.RebuildSkipIndex,
		Write:   w.store.SkipIndexes().WriteRebuilt,
		PerPass: perPass,
		Now:     func() time.Time { return w.now },
	}
	w.builder.Register(w.reg)
}

func (w *world) report(t *testing.T) *fsck.Report {
	t.Helper()
	require.NoError(t, os.MkdirAll(w.bucket.Dir, 0o777))
	r, err := fsck.Check(t.Context(), w.bucket, fsck.Options{Days: fsck.AllDays, Quick: true})
	require.NoError(t, err)
	return r
}

// metric returns the sum of a metric.
func (w *world) metric(t *testing.T, name string) (sum float64) {
	t.Helper()
	families, err := w.reg.Gather()
	require.NoError(t, err)
	for _, f := range families {
		if f.GetName() != name {
			continue
		}
		for _, m := range f.GetMetric() {
			sum += m.GetCounter().GetValue() + m.GetGauge().GetValue()
		}
	}
	return sum
}

// left returns how many tables are not finished.
func (w *world) left(t *testing.T) float64 {
	t.Helper()
	return w.metric(t, "logstore_compactor_skipindex_pending_tables")
}

// finish runs passes until no table is left.
func (w *world) finish(t *testing.T) {
	t.Helper()
	for range 100 {
		require.NoError(t, w.pass(t))
		if w.left(t) == 0 {
			return
		}
	}
	t.Fatal("tables are left")
}

// ripen repeatedly lets the grace period pass, and runs passes until nothing is left to change.
func (w *world) ripen(t *testing.T) {
	t.Helper()
	for all := 1; all > 0; {
		w.now = w.now.Add(time.Hour + time.Minute)
		all = 0
		for i, changes := 0, 1; changes > 0; i++ {
			require.Less(t, i, 1000)
			changes = 0
			w.changed = func(string, string, bool) error { changes++; return nil }
			require.NoError(t, w.pass(t))
			all += changes
		}
	}
	w.changed = nil
}

// bundles returns the bundles in the bucket by name, opened.
func (w *world) bundles(t *testing.T) map[skipstore.BundleName]*skipindex.Bundle {
	t.Helper()
	out := map[skipstore.BundleName]*skipindex.Bundle{}
	require.NoError(t, w.Bucket.List(t.Context(), skipstore.BundlePrefix, func(o objstore.ObjectInfo) error {
		n, ok := skipstore.ParseBundleKey(o.Key)
		require.True(t, ok, o.Key)
		data, err := w.Bucket.GetRange(t.Context(), o.Key, int64(n.Middle.From), int64(n.Middle.Len()))
		require.NoError(t, err)
		out[n], err = skipindex.OpenBundle(data, n.Tenant)
		require.NoError(t, err)
		require.Equal(t, int64(out[n].Size()), o.Size)
		return nil
	}))
	return out
}

// names returns the keys of bundles, sorted.
func names(bundles map[skipstore.BundleName]*skipindex.Bundle) (out []string) {
	for n := range bundles {
		out = append(out, n.Key())
	}
	slices.Sort(out)
	return out
}

// count returns how many skip indexes the bundles have.
func count(bundles map[skipstore.BundleName]*skipindex.Bundle) (n int) {
	for _, p := range bundles {
		n += p.Len()
	}
	return n
}

// chunks returns the chunks that are in the table of the day on which they begin.
func (w *world) chunks(t *testing.T) (out []model.ChunkRef) {
	t.Helper()
	tables, err := w.bucket.Tables(t.Context(), fsck.AllDays)
	require.NoError(t, err)
	seen := map[model.ChunkRef]bool{}
	for i := range tables {
		for k := range tables[i].Files {
			require.NoError(t, w.bucket.Scan(t.Context(), &tables[i], &tables[i].Files[k], fsck.Visitor{Chunk: func(n fsck.Referenced) error {
				if !seen[n.ChunkRef] && w.bucket.OwnTable(n.ChunkRef) == tables[i].TableDay() {
					seen[n.ChunkRef] = true
					out = append(out, n.ChunkRef)
				}
				return nil
			}}))
		}
	}
	return out
}

// described returns the chunks that have a skip index.
func (w *world) described(t *testing.T) map[model.ChunkRef]bool {
	t.Helper()
	out, bundles := map[model.ChunkRef]bool{}, w.bundles(t)
	for _, ref := range w.chunks(t) {
		for _, p := range bundles {
			if _, ok := p.Find(ref); ok {
				out[ref] = true
			}
		}
	}
	return out
}

// sound checks that the bundles have exactly one skip index of each chunk, within the bounds in their names.
func (w *world) sound(t *testing.T) {
	t.Helper()
	seen, chunks := map[model.ChunkRef]bool{}, w.chunks(t)
	for n, p := range w.bundles(t) {
		data, err := w.Bucket.Get(t.Context(), n.Key())
		require.NoError(t, err)
		found := 0
		for _, ref := range chunks {
			object := p.Object(data, ref)
			if object == nil {
				continue
			}
			found++
			_, _, err := skipindex.Open(object, ref)
			require.NoError(t, err)
			require.False(t, seen[ref], "it is in two bundles")
			seen[ref] = true
			require.GreaterOrEqual(t, ref.From, n.First)
			require.LessOrEqual(t, ref.From, n.Last)
		}
		require.Equal(t, p.Len(), found)
	}
	require.Len(t, seen, len(chunks))
	require.Equal(t, len(chunks), w.report(t).Described)
}

// reader returns a store that keeps no skip index in memory, like that of a query which starts now; it has the list of
// bundles.
func (w *world) reader(t *testing.T) *store.Store {
	t.Helper()
	before := w.deps.SkipIndexes.CacheBytes
	w.deps.SkipIndexes.CacheBytes = 0
	s := w.open(t)
	w.deps.SkipIndexes.CacheBytes = before
	w.reads(t, s, w.described(t))
	return s
}

// reads requires that a store finds the skip indexes of chunks.
func (w *world) reads(t *testing.T, s *store.Store, refs map[model.ChunkRef]bool) {
	t.Helper()
	for ref := range refs {
		o, err := s.Chunk(ref).BlockIndex(t.Context(), nil, skipindex.Filters)
		require.NoError(t, err)
		require.NotNil(t, o, "%+v", ref)
	}
}

// hideFile removes a file of the table that has most, and returns a function that restores it.
func (w *world) hideFile(t *testing.T) (restore func()) {
	t.Helper()
	tables, err := w.bucket.Tables(t.Context(), fsck.AllDays)
	require.NoError(t, err)
	table := slices.MaxFunc(tables, func(x, y fsck.Table) int { return len(x.Files) - len(y.Files) })
	require.Greater(t, len(table.Files), 1)
	b, key := w.bucket.Index[table.Period], table.Files[0].Key
	body, err := b.Get(t.Context(), key)
	require.NoError(t, err)
	require.NoError(t, b.Delete(t.Context(), key))
	return func() { require.NoError(t, b.Put(t.Context(), key, body)) }
}

// touchTables renames the index files.
func (w *world) touchTables(t *testing.T) {
	t.Helper()
	w.eachFile(t, func(b objstore.Bucket, f fsck.File) {
		body, err := b.Get(t.Context(), f.Key)
		require.NoError(t, err)
		dir, name := path.Split(f.Key)
		require.NoError(t, b.Put(t.Context(), dir+"moved-"+name, body))
		require.NoError(t, b.Delete(t.Context(), f.Key))
	})
}

// eachFile calls fn with all index files and their buckets.
func (w *world) eachFile(t *testing.T, fn func(b objstore.Bucket, f fsck.File)) {
	t.Helper()
	tables, err := w.bucket.Tables(t.Context(), fsck.AllDays)
	require.NoError(t, err)
	for i := range tables {
		for _, f := range tables[i].Files {
			fn(w.bucket.Index[tables[i].Period], f)
		}
	}
}

// TestRecordedBuckets builds the skip indexes of buckets that Loki wrote, some chunks in each pass and each chunk once,
// merges them by the day on which the chunk begins, and checks that a finished bucket is not changed.
func TestRecordedBuckets(t *testing.T) {
	testshort.Skip(t)
	for _, name := range []string{"l29-v12-tenant-compacted", "l29-periods", "l37-tsdb-raw"} {
		t.Run(name, func(t *testing.T) {
			const perPass = 7
			w := newWorld(t, name, perPass)
			before := w.report(t)
			require.Zero(t, before.Described)
			require.Greater(t, before.Chunks, perPass)
			passes, built := 0, 0.0
			for ; passes == 0 || w.left(t) > 0; passes++ {
				require.Less(t, passes, before.Chunks)
				require.NoError(t, w.pass(t))
				now := w.metric(t, "logstore_compactor_skipindex_chunks_total")
				require.LessOrEqual(t, now-built, float64(perPass))
				built = now
			}
			require.GreaterOrEqual(t, passes, before.Chunks/perPass)
			require.Equal(t, float64(len(w.chunks(t))), built, "each chunk is read once")
			w.ripen(t)
			w.sound(t)
			after := w.report(t)
			require.Positive(t, after.Own, "what says that tables are done")
			require.Equal(t, before.Others, after.Others)
			require.Equal(t, before.Problems, after.Problems)
			bundles := w.bundles(t)
			require.LessOrEqual(t, w.metric(t, "logstore_compactor_skipindex_bundles_total"), float64(len(bundles)))

			w.restart(t, perPass)
			w.gets.Store(0)
			w.peeks.Store(0)
			w.changed = func(op, key string, _ bool) error { return fmt.Errorf("%s %s", op, key) }
			require.NoError(t, w.pass(t))
			require.Zero(t, w.left(t))
			require.Zero(t, w.gets.Load()+w.peeks.Load())
			w.lists.Store(0)
			require.NoError(t, w.pass(t), "an idle pass")
			require.Zero(t, w.lists.Load())

			w.changed = nil
			w.touchTables(t)
			w.restart(t, perPass)
			w.finish(t)
			require.Zero(t, w.metric(t, "logstore_compactor_skipindex_chunks_total"), "no chunk is read again")
			w.ripen(t)
			w.sound(t)
			require.Equal(t, names(bundles), names(w.bundles(t)), "new files with the same chunks change no bundle")
		})
	}
}

// TestUnreadableChunks checks that chunks that cannot be read are skipped, and do not delay the others.
func TestUnreadableChunks(t *testing.T) {
	testshort.Skip(t)
	w := newWorld(t, "l29-v12-raw", 3)
	var keys []string
	require.NoError(t, w.Bucket.List(t.Context(), "", func(o objstore.ObjectInfo) error {
		if _, err := schema.ParseChunkPath(o.Key); err == nil {
			keys = append(keys, o.Key)
		}
		return nil
	}))
	for i, key := range keys[:8] {
		if i%2 == 0 {
			require.NoError(t, w.Put(t.Context(), key, []byte("no chunk")))
		} else {
			require.NoError(t, w.Delete(t.Context(), key))
		}
	}
	w.finish(t)
	require.Len(t, w.described(t), len(w.chunks(t))-8)
	require.Equal(t, float64(len(w.chunks(t))), w.metric(t, "logstore_compactor_skipindex_chunks_total"), "each chunk is read once")
}

// TestLateChunks checks that only the chunks that are indexed late are read, and that the old bundles of their day are removed
// when every reader has listed the new ones.
func TestLateChunks(t *testing.T) {
	w := newWorld(t, "l29-v12-raw", 1000)
	restore := w.hideFile(t)
	w.finish(t)
	w.ripen(t)
	before, old := w.described(t), w.bundles(t)
	reader := w.reader(t)
	restore()
	late := w.chunks(t)
	require.Greater(t, len(late), len(before))
	w.restart(t, 1000)
	w.finish(t)
	require.Equal(t, float64(len(late)-len(before)), w.metric(t, "logstore_compactor_skipindex_chunks_total"))
	w.now = w.now.Add(skipstore.BundleGrace - time.Second)
	require.NoError(t, w.pass(t))
	require.Subset(t, names(w.bundles(t)), names(old), "the new ones are younger than this")
	w.reads(t, reader, before)
	reader = w.reader(t)
	w.ripen(t)
	require.NotSubset(t, names(w.bundles(t)), names(old))
	w.sound(t)
	w.reads(t, reader, w.described(t))
}

// TestDamagedBundles checks that skip indexes are built again if their bundles were lost or are damaged.
func TestDamagedBundles(t *testing.T) {
	testshort.Skip(t)
	for what, spoil := range map[string]func(n skipstore.BundleName, data []byte) []byte{
		"lost":  func(skipstore.BundleName, []byte) []byte { return nil },
		"short": func(n skipstore.BundleName, data []byte) []byte { return data[:n.Middle.To+10] },
		"directory": func(n skipstore.BundleName, data []byte) []byte {
			data[n.Middle.From+20] ^= 1
			return data
		},
		"filters": func(n skipstore.BundleName, data []byte) []byte {
			clear(data[n.Middle.To:])
			return data
		},
	} {
		t.Run(what, func(t *testing.T) {
			w := newWorld(t, "l29-v12-tenant-compacted", 1000)
			w.finish(t)
			w.ripen(t)
			bundles := w.bundles(t)
			n, _ := skipstore.ParseBundleKey(names(bundles)[0])
			data, err := w.Bucket.Get(t.Context(), n.Key())
			require.NoError(t, err)
			if data = spoil(n, data); data == nil {
				require.NoError(t, w.Delete(t.Context(), n.Key()))
			} else {
				// A bundle under another table is merged, and so is read whole.
				require.NoError(t, w.Delete(t.Context(), n.Key()))
				moved := n
				moved.Table = "elsewhere"
				require.NoError(t, w.Put(t.Context(), moved.Key(), data))
				w.touchTables(t) // The damage is detected when the table is read again.
			}
			w.restart(t, 1000)
			w.finish(t)
			require.Equal(t, float64(bundles[n].Len()), w.metric(t, "logstore_compactor_skipindex_chunks_total"), "the others are not read")
			w.ripen(t)
			w.sound(t)
			require.Len(t, w.bundles(t), len(bundles))
		})
	}
}

// TestBundlesGoWithTheirTables checks that bundles of removed tables, and objects that are no bundles, are removed, also if no
// skip indexes are built any more.
func TestBundlesGoWithTheirTables(t *testing.T) {
	w := newWorld(t, "l29-v12-raw", 1000)
	w.finish(t)
	w.ripen(t)
	bundles := w.bundles(t)
	gone := slices.Collect(maps.Keys(bundles))[0]
	gone.First, gone.Last = 0, 1
	require.NoError(t, w.Put(t.Context(), gone.Key(), []byte("of a table that is no more")))
	require.NoError(t, w.Put(t.Context(), skipstore.BundlePrefix+"what is this", nil))
	keys := func() (n int) {
		require.NoError(t, w.Bucket.List(t.Context(), skipstore.BundlePrefix, func(objstore.ObjectInfo) error { n++; return nil }))
		return n
	}
	w.restart(t, 0)
	require.NoError(t, w.pass(t))
	require.Equal(t, len(bundles)+2, keys(), "a new bundle may be there before its table")
	w.ripen(t)
	require.Equal(t, names(bundles), names(w.bundles(t)))

	w.touchTables(t)
	w.restart(t, 0)
	w.ripen(t)
	require.Equal(t, names(bundles), names(w.bundles(t)), "they are the only place of what they hold")
	w.eachFile(t, func(b objstore.Bucket, f fsck.File) { require.NoError(t, b.Delete(t.Context(), f.Key)) })
	w.restart(t, 0)
	w.ripen(t)
	require.Zero(t, keys())
}

// TestOldVersions checks that bundles of several days, which old versions made, are split by day without reading a chunk, and
// are then removed. Skip indexes of another version or outside of bundles are removed, too, and built again.
func TestOldVersions(t *testing.T) {
	testshort.Skip(t)
	w := newWorld(t, "l29-v12-raw", 1000)
	w.finish(t)
	w.ripen(t)
	want, days := w.described(t), w.bundles(t)
	byTenant := map[string][]model.ChunkRef{}
	objects := map[model.ChunkRef][]byte{}
	for n, p := range days {
		data, err := w.Bucket.Get(t.Context(), n.Key())
		require.NoError(t, err)
		for _, ref := range p.Refs() {
			byTenant[n.Tenant] = append(byTenant[n.Tenant], ref)
			objects[ref] = p.Object(data, ref)
		}
		require.NoError(t, w.Delete(t.Context(), n.Key()))
	}
	for tenant, refs := range byTenant {
		slices.SortFunc(refs, skipindex.CompareBundled)
		joined := skipindex.BundleWriter{Tenant: tenant}
		for _, ref := range refs {
			joined.Add(ref, objects[ref])
		}
		data, layout := joined.Bytes()
		n := skipstore.BundleName{Tenant: tenant, Table: "index_20000x8", State: skipstore.BundleVersions + "feed", First: joined.First(), Last: joined.Last(), BundleLayout: layout}
		require.NoError(t, w.Put(t.Context(), n.Key(), data))
	}
	single := skipstore.SinglePrefix + "fake/fedc/1a2438-1a243a-27c581c2"
	require.NoError(t, w.Put(t.Context(), single, []byte("a skip index")))
	w.restart(t, 1000)
	w.finish(t)
	w.reads(t, w.reader(t), want)
	w.ripen(t)
	require.Zero(t, w.metric(t, "logstore_compactor_skipindex_chunks_total"), "no chunk is read")
	require.Len(t, w.bundles(t), len(days))
	w.sound(t)
	_, err := w.Bucket.Stat(t.Context(), single)
	require.ErrorIs(t, err, objstore.ErrNotFound)

	first := names(w.bundles(t))[0]
	n, _ := skipstore.ParseBundleKey(first)
	data, err := w.Bucket.Get(t.Context(), first)
	require.NoError(t, err)
	require.NoError(t, w.Delete(t.Context(), first))
	n.State = "0101" + n.State[4:]
	require.NoError(t, w.Put(t.Context(), n.Key(), data))
	w.restart(t, 1000)
	w.finish(t)
	w.ripen(t)
	require.Len(t, w.bundles(t), len(days))
	w.sound(t)
	require.Positive(t, w.metric(t, "logstore_compactor_skipindex_chunks_total"))
}

// TestLargeBundles checks that another bundle is begun before one becomes too large.
func TestLargeBundles(t *testing.T) {
	testshort.Skip(t)
	w := newWorld(t, "l29-v12-raw", 1000)
	in := skipindex.Input{Ts: []int64{1}, Start: []uint32{0}}
	for i := range 560_000 {
		in.Buf = fmt.Appendf(in.Buf, "id%xabc ", i*2654435761)
	}
	in.End = []uint32{uint32(len(in.Buf))}
	block := skipindex.Build(in, skipindex.Options{BitsPerKey: 32, MaxBytes: 6 << 20})
	require.Greater(t, block.Bytes(), 3<<20)
	var count atomic.Int64
	w.builder.Build = func(_ context.Context, name schema.ChunkName) ([]byte, error) {
		o := &skipindex.ChunkIndex{Ref: name.ChunkRef, Size: 100, Metas: make([]skipindex.BlockMeta, 1), Blocks: make([]skipindex.Block, 1)}
		built := count.Add(1)
		if built <= 12 {
			o.Blocks[0] = block
		}
		return o.Append(nil), nil
	}
	w.finish(t)
	w.ripen(t)
	w.sound(t)
	last := 0
	for n, p := range w.bundles(t) {
		require.Less(t, p.Size(), 17<<20)
		last = max(last, n.Part)
	}
	require.Positive(t, last)
}

var errKilled = errors.New("killed")

// TestKilledPasses ends a pass before and after each change that it makes to the bucket, at first and after the tables have
// changed: no chunk ever loses its skip index, for readers with the current list of bundles and with an old one, and in the
// end the bundles are the same as without interruptions.
func TestKilledPasses(t *testing.T) {
	testshort.Skip(t)
	w := newWorld(t, "l29-v12-raw", 1000)
	restore := w.hideFile(t)
	had, died := map[model.ChunkRef]bool{}, map[string]int{}
	kill := func() {
		seen := map[string]bool{}
		w.changed = func(op, key string, done bool) error {
			// Objects that a member writes have another name each time.
			step := fmt.Sprint(op, regexp.MustCompile(`/[0-9a-f]{36}`).ReplaceAllString(key, ""), done)
			if seen[step] {
				return nil
			}
			seen[step] = true
			died[op+" "+strings.Join(strings.SplitN(key, "/", 3)[:2], "/")]++
			return errKilled
		}
	}
	live := func(stale *store.Store) {
		t.Helper()
		for i := 0; ; i++ {
			require.Less(t, i, 5000)
			w.restart(t, 1000)
			var err error
			for again := true; again && err == nil; {
				err = w.pass(t)
				again = err == nil && w.left(t) > 0
			}
			changed := w.changed
			w.changed = nil
			has := w.described(t)
			for ref := range had {
				require.True(t, has[ref], "%+v lost its skip index", ref)
			}
			had = has
			if i%20 == 0 || err == nil {
				w.reads(t, w.reader(t), has)
				if stale != nil {
					w.reads(t, stale, has)
				}
			}
			w.changed = changed
			if err == nil {
				return
			}
			require.ErrorIs(t, err, errKilled)
		}
	}
	for round := range 3 {
		if round == 1 {
			restore()
		} else if round == 2 {
			w.touchTables(t)
		}
		kill()
		live(nil)
		w.changed = nil
		for range 2 { // Replaced bundles are removed.
			stale := w.reader(t)
			w.now = w.now.Add(time.Hour + time.Minute)
			kill()
			live(stale)
			w.changed = nil
		}
	}
	w.restart(t, 1000)
	w.ripen(t)
	t.Log(died)
	for _, step := range []string{"put logstore/sidecar-packs", "put __logstore__/sidecars", "delete logstore/sidecar-packs", "delete __logstore__/sidecars"} {
		require.Positive(t, died[step], step)
	}
	w.sound(t)
	whole := newWorld(t, "l29-v12-raw", 1000)
	whole.finish(t)
	whole.ripen(t)
	require.Len(t, w.bundles(t), len(whole.bundles(t)))
}
