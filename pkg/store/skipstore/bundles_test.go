package skipstore_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/compress"
	"logstore/pkg/format/schema"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
	"logstore/pkg/store/skipstore"
)

// metric returns a counter of the current store, of one label value if one is given.
func (d *described) metric(name string, value ...string) (sum float64) {
	d.t.Helper()
	families, err := d.reg.Gather()
	require.NoError(d.t, err)
	for _, f := range families {
		if f.GetName() != name {
			continue
		}
		for _, m := range f.GetMetric() {
			if len(value) == 0 || m.GetLabel()[0].GetValue() == value[0] {
				sum += m.GetCounter().GetValue()
			}
		}
		return sum
	}
	return 0
}

// bundleRequests returns the number of requests for bundles, by the part that was read.
func (d *described) bundleRequests(part string) float64 {
	return d.metric("logstore_store_skipindex_bundle_requests_total", part)
}

func (d *described) results(result string) float64 {
	return d.metric("logstore_store_skipindex_cache_misses_total", result)
}

// skipIndexes has the results of skipIndex, by configuration and chunk. Most tests have the same chunks.
var skipIndexes sync.Map

// skipIndex returns the encoded skip index of a stored chunk.
func (d *described) skipIndex(ref model.ChunkRef) []byte {
	d.t.Helper()
	key := [2]any{d.cfg, ref}
	if known, ok := skipIndexes.Load(key); ok {
		return known.([]byte)
	}
	object, err := d.Bucket.Get(d.ctx, schema.ChunkName{ChunkRef: ref, Layout: schema.Nested}.Key())
	require.NoError(d.t, err)
	o, err := d.cfg.Describe(object, ref, nil)
	require.NoError(d.t, err)
	encoded := o.Append(nil)
	skipIndexes.Store(key, encoded)
	return encoded
}

// bundle stores the skip indexes of chunks in a bundle and returns its name. part is its number.
func (d *described) bundle(part int, refs ...model.ChunkRef) skipstore.BundleName {
	d.t.Helper()
	refs = skipstore.SortRefs(slices.Clone(refs))
	w := &skipindex.BundleWriter{Tenant: "acme"}
	for _, ref := range refs {
		w.Add(ref, d.skipIndex(ref))
	}
	data, layout := w.Bytes()
	n := skipstore.BundleName{Tenant: "acme", Table: skipstore.TableOf(refs[0]), State: "feed", Part: part, First: w.First(), Last: w.Last(), BundleLayout: layout}
	require.NoError(d.t, d.Put(d.ctx, n.Key(), data))
	return n
}

// answers returns the results of the queries, each from a store with nothing in memory.
func (d *described) answers() (out []string) {
	d.t.Helper()
	for _, q := range queries {
		d.open()
		out = append(out, d.run(q, 5000))
	}
	return out
}

// TestPackOfSmallChunks checks that small chunks without the search text are not read.
func TestPackOfSmallChunks(t *testing.T) {
	d := newDescribed(t)
	d.cache = nil
	d.cfg.MinChunk = 1 << 20
	d.open()
	want := d.run(queries[0], 10)
	require.Positive(t, d.ChunkBytes)
	d.bundle(0, d.refs...)
	d.open()
	require.Equal(t, want, d.run(queries[0], 10))
	require.Zero(t, d.Whole)
	require.Equal(t, 1.0, d.metric("logstore_store_fetched_blocks_total"))
	require.Equal(t, float64(len(d.refs)), d.results("packed"))
}

// TestShareOfSmallChunks checks that the skip indexes of small chunks are limited by the chunks' size, and still have filters.
func TestShareOfSmallChunks(t *testing.T) {
	d := newDescribed(t)
	d.cfg.MinChunk, d.cfg.MaxShare = 1<<20, 0.12
	d.open()
	rnd := rand.New(rand.NewPCG(1, 1))
	kept, filters := 0, 0
	for lines := 1; lines < 300; lines += lines/2 + 1 {
		b := chunk.NewBuilder(chunk.Version4)
		for i := range lines {
			line := fmt.Sprintf("level=info id=%016x took=%d", rnd.Uint64(), rnd.IntN(1000))
			require.NoError(t, b.Append(midnight+int64(i)*1e9, []byte(line), nil))
		}
		lbls := labels.FromStrings("app", "small", "lines", fmt.Sprint(lines))
		c := b.Chunk()
		c.Labels, c.Tenant, c.Fingerprint = lbls, "acme", schema.Fingerprint(lbls)
		object, ref, err := chunk.Marshal(c, chunk.Options{Encoding: compress.Snappy, Version4: true, BlockSize: 32 << 10})
		require.NoError(t, err)
		o, err := d.cfg.Describe(object, ref, nil)
		require.NoError(t, err)
		w := skipindex.BundleWriter{Tenant: "acme"}
		w.Add(ref, o.Append(nil))
		bundle, _ := w.Bytes()
		const head = 20 // of the bundle itself
		require.LessOrEqual(t, float64(len(bundle)-head), 0.25*float64(len(object))+200, "%d lines", lines)
		kept++
		if !o.Blocks[0].MayContain([]skipindex.Predicate{{skipindex.Text("quetzalcoatlus", false)}}) {
			filters++
		}
	}
	require.Greater(t, kept, 4)
	require.Positive(t, filters)
}

// TestSpoiledPacks damages bundles in every way: no result changes, one failure is counted, and chunks are read.
func TestSpoiledPacks(t *testing.T) {
	testshort.Skip(t)
	d := newDescribed(t)
	d.cache = nil
	want := d.answers()
	name := d.bundle(0, d.refs...)
	sound, err := d.Bucket.Get(d.ctx, name.Key())
	require.NoError(t, err)
	var other skipindex.BundleWriter
	foreign, _ := other.Bytes()
	f := func(what string, spoil func(b []byte) []byte, failures float64) {
		t.Helper()
		require.NoError(t, d.Put(d.ctx, name.Key(), spoil(slices.Clone(sound))))
		for i, q := range queries {
			d.open()
			require.Equal(t, want[i], d.run(q, 5000), "%s: %s", what, q)
			require.Equal(t, failures, d.metric("logstore_store_skipindex_bundle_failures_total"), "%s: %s", what, q)
			require.Positive(t, d.results("missing"), "%s: %s", what, q)
		}
	}
	middle := name.Middle
	f("empty", func([]byte) []byte { return nil }, 0) // The offsets in its key are beyond its end.
	f("foreign", func(b []byte) []byte { copy(b[middle.From:], foreign); return b }, 1)
	f("another version", func(b []byte) []byte { b[middle.From+4]++; return b }, 1)
	f("longer", func(b []byte) []byte { return append(b, "behind"...) }, 1)
	f("without columns", func(b []byte) []byte { return append(b[middle.From:], b[:middle.From]...) }, 1)
	f("the middle alone", func(b []byte) []byte { return b[middle.From:middle.To] }, 0)
	f("without filters", func(b []byte) []byte { return b[:middle.To] }, 0) // The ID table in its key has no room.
	f("without the ID table", func(b []byte) []byte { return b[:len(b)-name.IDs.Size()] }, 1)
	f("cut off", func(b []byte) []byte { return b[:len(b)-1] }, 1)
	f("a bit of the directory", func(b []byte) []byte { b[middle.From+20] ^= 4; return b }, 1)
	// A bundle whose key has another middle counts as damaged.
	wrong := name
	wrong.Middle.To++
	require.NoError(t, d.Delete(d.ctx, name.Key()))
	require.NoError(t, d.Put(d.ctx, wrong.Key(), sound))
	for i, q := range queries {
		d.open()
		require.Equal(t, want[i], d.run(q, 5000), q)
		require.Equal(t, 1.0, d.metric("logstore_store_skipindex_bundle_failures_total"), q)
	}
	require.NoError(t, d.Delete(d.ctx, wrong.Key()))
	// A damaged skip index only affects its own chunk.
	d.open()
	p, err := skipindex.OpenBundle(sound[middle.From:], "acme")
	require.NoError(t, err)
	for _, ref := range []model.ChunkRef{d.refs[0], d.refs[5]} {
		at, ok := p.Find(ref)
		require.True(t, ok)
		var zones []skipindex.ByteRange
		for z := range skipindex.Zones {
			zones = append(zones, at.Zone(z))
		}
		for part, extents := range [][]skipindex.ByteRange{{at.Head}, {at.Columns}, zones} {
			spoiled := slices.Clone(sound)
			for _, e := range extents {
				spoiled[e.From+e.Len()/3] ^= 1
			}
			require.NoError(t, d.Put(d.ctx, name.Key(), spoiled))
			for i, q := range queries {
				d.open()
				require.Equal(t, want[i], d.run(q, 5000), q)
				if reads := map[int]int{0: 2, 3: 1}[i]; reads > 0 {
					missing := 0.0
					if part == 0 || part == reads {
						missing = 1
					}
					require.Equal(t, missing, d.results("missing"), "the others are sound")
					require.Equal(t, missing, d.metric("logstore_store_skipindex_bundle_failures_total"))
				}
			}
		}
	}
	require.NoError(t, d.Delete(d.ctx, name.Key()))
	d.open()
	require.Equal(t, want[0], d.run(queries[0], 5000))
	require.Equal(t, float64(len(d.refs)), d.results("missing"))
}

// TestPackThatWentMissing has a bundle that is listed, and removed before it is read.
func TestPackThatWentMissing(t *testing.T) {
	d := newDescribed(t)
	d.cache = nil
	d.open()
	want := d.run(queries[0], 10)
	name := d.bundle(0, d.refs...)
	d.open()
	require.NoError(t, d.store.SkipIndexes().ListPacks(d.ctx, d.refs[0]))
	require.NoError(t, d.Delete(d.ctx, name.Key()))
	require.Equal(t, want, d.run(queries[0], 10))
	require.Equal(t, float64(len(d.refs)), d.results("missing"))
	require.Equal(t, 1.0, d.metric("logstore_store_skipindex_bundle_failures_total"))
	require.Equal(t, 1.0, d.bundleRequests("sidecars"), "it is not asked again")
}

// TestChunksBesidePacks reads chunks that are in no bundle, and checks that their skip indexes are only looked for now and then.
func TestChunksBesidePacks(t *testing.T) {
	d := newDescribed(t)
	d.cache = nil
	d.open()
	want := d.run(queries[0], 10)
	require.Equal(t, []int{2, 0}, []int{d.Lists, d.Ranges}, "no bundle is asked for where there is none")
	d.bundle(0, d.refs[:5]...)
	d.open()
	now := time.Now()
	d.store.SkipIndexes().SetNow(func() time.Time { return now })
	d.store.SkipIndexes().DescribeNothing()
	missing := float64(len(d.refs) - 5)
	for i := range 2 {
		for range 2 {
			require.Equal(t, want, d.run(queries[0], 10))
			require.Equal(t, float64(i+1)*missing, d.results("missing"))
		}
		require.Equal(t, 1.0, d.bundleRequests("sidecars"))
		require.Equal(t, 2*(i+1), d.Lists, "the bundles and the shared objects")
		now = now.Add(skipstore.NegativeFor + time.Second)
	}
}

// TestPackLists checks that bundles are only listed now and then, whatever there is.
func TestPackLists(t *testing.T) {
	d := newDescribed(t)
	d.cache = nil
	d.open()
	now := time.Now()
	d.store.SkipIndexes().SetNow(func() time.Time { return now })
	d.store.SkipIndexes().DescribeNothing()
	want := d.run(queries[0], 10)
	require.Equal(t, 2, d.Lists, "the bundles and the shared objects")
	found := d.results("packed")
	// ask runs the query with nothing in memory.
	ask := func(lists int, finds bool) {
		t.Helper()
		for _, ref := range d.refs {
			d.store.SkipIndexes().Forget(ref)
		}
		d.Reset()
		require.Equal(t, want, d.run(queries[0], 10))
		require.Equal(t, lists, d.Lists)
		require.Equal(t, finds, d.results("packed") > found)
		found = d.results("packed")
	}
	name := d.bundle(0, d.refs...)
	ask(0, false)
	now = now.Add(skipstore.NegativeFor + time.Second)
	ask(1, true)
	// While listings fail, the last successful one is used, and listing is retried before long.
	bucket := d.Bucket
	d.Requests.Bucket = failingLists{bucket}
	now = now.Add(skipstore.NegativeFor + time.Second)
	ask(1, true)
	ask(0, true)
	d.Requests.Bucket = bucket
	now = now.Add(skipstore.FailedFor + time.Second)
	ask(1, true)
	// The same applies if a bundle cannot be read, since others may have replaced it.
	data, err := d.Get(d.ctx, name.Key())
	require.NoError(t, err)
	require.NoError(t, d.Delete(d.ctx, name.Key()))
	ask(1, false) // The shared objects are listed.
	name.State = "beef"
	require.NoError(t, d.Put(d.ctx, name.Key(), data))
	now = now.Add(skipstore.FailedFor + time.Second)
	ask(1, true)
}

type failingLists struct{ objstore.Bucket }

func (failingLists) List(context.Context, string, func(objstore.ObjectInfo) error, ...objstore.ListOption) error {
	return fmt.Errorf("no list today")
}

// TestHalvesOfPacks runs a count and a search in either order: each reads its half with one request, and no half is used in
// place of the other.
func TestHalvesOfPacks(t *testing.T) {
	d := newDescribed(t)
	d.cache = nil
	d.open()
	needle, count, both := queries[0], queries[3], `sum(count_over_time({app=~".+"} | user="user-7" [5m]))`
	want := map[string]string{}
	for _, q := range []string{needle, count, both} {
		want[q] = d.run(q, 5000)
	}
	n := d.bundle(0, d.refs...)
	info, err := d.Bucket.Stat(d.ctx, n.Key())
	require.NoError(t, err)
	require.Positive(t, n.Fields, "the chunks have vocabularies, which none of these queries reads")
	filtersEnd := int(info.Size) - n.IDs.Size()
	size := map[string]int{needle: filtersEnd - n.Middle.From, count: n.Middle.To - n.Fields, both: filtersEnd - n.Fields}
	for _, order := range [][]string{{needle, count, both}, {count, needle, both}} {
		d.open()
		read := 0
		for i, q := range order {
			d.Reset()
			require.Equal(t, want[q], d.run(q, 5000), q)
			if q != both {
				read += size[q]
			}
			require.Equal(t, float64(min(i+1, 2)), d.bundleRequests("sidecars"), q)
			require.Equal(t, float64(read), d.metric("logstore_store_skipindex_bundle_bytes_total"), q)
			if q != needle {
				require.Zero(t, d.Whole, "columns answer it: %s", q)
			}
		}
	}
	for _, q := range []string{needle, count} {
		d.open()
		require.Equal(t, want[q], d.run(q, 5000), q)
		d.Reset()
		require.Equal(t, want[both], d.run(both, 5000), q)
		require.Zero(t, d.Whole)
		require.Equal(t, float64(size[needle]+size[count]), d.metric("logstore_store_skipindex_bundle_bytes_total"), "only the other half is read after %s", q)
	}
	d.open()
	require.Equal(t, want[both], d.run(both, 5000))
	require.Equal(t, float64(size[both]), d.metric("logstore_store_skipindex_bundle_bytes_total"))
	require.Equal(t, 1.0, d.bundleRequests("sidecars"))
}

// TestPacksAtOnce runs concurrent queries that need the same bundles, some of which are cancelled.
func TestPacksAtOnce(t *testing.T) {
	d := newDescribed(t)
	d.cache = nil
	d.bundle(0, d.refs[:5]...)
	d.bundle(1, d.refs[4:]...)
	d.open()
	selected := func(ctx context.Context) []logql.Stream {
		streams, err := d.store.Select(ctx, logql.Selection{Interval: model.Interval{Start: midnight, End: at(describedLines)}})
		require.NoError(t, err)
		return streams
	}
	require.Len(t, selected(d.ctx), 2)
	var wg sync.WaitGroup
	for i := range 8 {
		streams := selected(d.ctx)
		ctx, cancel := context.WithCancel(d.ctx)
		for _, s := range streams {
			for _, p := range s.Chunks {
				wg.Go(func() {
					o, err := p.BlockIndex(ctx, nil, skipindex.Whole)
					if i%4 > 0 && (err != nil || o == nil) {
						t.Errorf("%v, %v", o, err)
					}
				})
			}
		}
		if i%4 == 0 {
			cancel()
		}
		defer cancel()
	}
	wg.Wait()
	require.LessOrEqual(t, d.bundleRequests("list"), 3.0, "those that are called off may have begun one")
}
