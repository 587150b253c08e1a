package skipstore

import (
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"logstore/internal/testshort"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/model"
)

// largePack stores a bundle that is too large to be read whole, and returns its name, its bytes and its chunks.
func (r *rig) largePack() (BundleName, []byte, []model.ChunkRef) {
	r.t.Helper()
	b := largeBundle()
	require.NoError(r.t, r.Put(r.t.Context(), b.name.Key(), b.data))
	return b.name, b.data, slices.Clone(b.refs)
}

// builtBundle is a bundle with its chunks. Tests share it, and must not change its bytes.
type builtBundle struct {
	name BundleName
	data []byte
	refs []model.ChunkRef
}

// largeBundle builds the bundle of largePack once for all tests.
var largeBundle = sync.OnceValue(func() builtBundle {
	day := Midnight / int64(time.Millisecond)
	var refs []model.ChunkRef
	in := skipindex.Input{Buf: make([]byte, 0, 1<<14)}
	for i := range 400 {
		in.Ts, in.Start = append(in.Ts, Midnight+int64(i)*int64(i)*1e9), append(in.Start, uint32(len(in.Buf)))
		in.Buf = fmt.Appendf(in.Buf, "line%d id=%x ", i*i, i*1e9)
		in.End = append(in.End, uint32(len(in.Buf)))
	}
	b := skipindex.Build(in, skipindex.Options{BitsPerKey: 24, MaxBytes: 1 << 20})
	w := &skipindex.BundleWriter{Tenant: "acme"}
	for i := range 2400 {
		ref := model.ChunkRef{Tenant: "acme", Fingerprint: uint64(i), From: day + int64(i)*30_000, Through: day + int64(i+1)*30_000, Checksum: 7}
		refs = append(refs, ref)
		o := &skipindex.ChunkIndex{Ref: ref, Size: 1 << 20, Metas: make([]skipindex.BlockMeta, 4), Blocks: []skipindex.Block{b, b, b, b}}
		w.Add(ref, o.Append(nil))
	}
	data, layout := w.Bytes()
	n := BundleName{Tenant: "acme", Table: TableOf(refs[0]), State: "feed", First: w.First(), Last: w.Last(), BundleLayout: layout}
	return builtBundle{name: n, data: data, refs: refs}
})

// asker reads skip indexes of a large bundle in goroutines.
type asker struct {
	*rig
	refs   []model.ChunkRef
	atOnce int
	// none is set if nothing has to be found.
	none bool
}

// again reads parts of the skip indexes of chunks from the store.
func (a *asker) again(parts skipindex.Parts, want ...int) {
	a.t.Helper()
	family := NewQueryBatch(func(yield func(model.ChunkRef) bool) {
		for _, i := range want {
			if !yield(a.refs[i]) {
				return
			}
		}
	})
	var g errgroup.Group
	g.SetLimit(a.atOnce)
	for _, i := range want {
		g.Go(func() error {
			o, err := a.store.Read(a.t.Context(), nil, a.refs[i], parts, family)
			if err != nil || !a.none && (o == nil || o.Ref != a.refs[i]) {
				return fmt.Errorf("chunk %d: %w", i, err)
			}
			if !a.none && !sound(o, parts) {
				return fmt.Errorf("chunk %d lacks parts", i)
			}
			return nil
		})
	}
	require.NoError(a.t, g.Wait())
}

// sound reports whether a skip index has the parts.
func sound(o *skipindex.ChunkIndex, parts skipindex.Parts) bool {
	for i := range o.Blocks {
		absent := []skipindex.Predicate{{skipindex.Text("quetzalcoatlus", false)}}
		if parts.Has(skipindex.Columns) && !o.Blocks[i].HasTimes() || parts.Has(skipindex.Filters) && o.Blocks[i].MayContain(absent) {
			return false
		}
	}
	return true
}

// TestPackParts checks that the middle of a large bundle, and only the requested skip indexes, are read in runs.
func TestPackParts(t *testing.T) {
	testshort.Skip(t)
	d := newRig(t, Config{Enabled: true, FilterBits: 10, MaxShare: 1, MinChunk: 1, CacheBytes: 64 << 20})
	n, data, refs := d.largePack()
	require.Greater(t, n.Middle.From, maxWhole)
	require.Greater(t, len(data)-n.Middle.To, maxWhole)
	require.Less(t, n.Middle.Len(), maxRun)
	a := &asker{rig: d, refs: refs, atOnce: len(refs)}
	ask := func(cache int64, parts skipindex.Parts, want ...int) {
		t.Helper()
		d.cfg.CacheBytes = cache
		d.open()
		a.again(parts, want...)
	}
	all := make([]int, len(refs))
	for i := range all {
		all[i] = i
	}
	filterBytes := len(data) - n.Middle.To
	// requests returns the number of requests for so many bytes, in parts that are not adjacent.
	requests := func(bytes, parts int) float64 {
		each := maxRun*(1+parts)/2/(bytes/len(refs)) + 1
		return float64(parts * ((len(refs) + each - 1) / each))
	}
	columns, filters := requests(n.Middle.From, 1), requests(filterBytes, skipindex.Zones)
	some := skipindex.Zone(2) | skipindex.Zone(5) | skipindex.Zone(9) | skipindex.Zone(14)
	ask(64<<20, some, all...)
	require.Equal(t, 1.0, d.bundleRequests("directory"))
	require.Equal(t, requests(filterBytes/skipindex.Zones*4, 4), d.bundleRequests("sidecars"))
	require.Equal(t, float64(len(refs)), d.results("packed"))
	require.Equal(t, float64(n.Middle.Len()+filterBytes/skipindex.Zones*4), testutil.ToFloat64(d.store.metrics.bundleBytes))
	ask(64<<20, skipindex.Filters, all...)
	require.Equal(t, 1.0, d.bundleRequests("directory"))
	require.Equal(t, filters, d.bundleRequests("sidecars"))
	require.Equal(t, float64(len(refs)), d.results("packed"))
	require.Equal(t, float64(len(data)-n.Middle.From), testutil.ToFloat64(d.store.metrics.bundleBytes))
	a.again(skipindex.Columns, all...)
	require.Equal(t, 1.0, d.bundleRequests("directory"), "the heads take no round trip of their own")
	both := d.bundleRequests("sidecars")
	require.LessOrEqual(t, both, 2*columns+filters, "the other half, each run with its heads")
	require.Less(t, testutil.ToFloat64(d.store.metrics.bundleBytes), float64(len(data)+n.Middle.Len()))
	a.again(skipindex.Whole, all...)
	require.Equal(t, both, d.bundleRequests("sidecars"), "both are in memory")
	ask(64<<20, skipindex.Columns, all...)
	require.Equal(t, columns, d.bundleRequests("sidecars"))
	a.again(skipindex.Whole, all...)
	require.LessOrEqual(t, d.bundleRequests("sidecars"), columns+filters+filters/skipindex.Zones, "filters and heads")
	ask(64<<20, skipindex.Whole, all...)
	require.Equal(t, requests(n.Middle.From+filterBytes, 1+skipindex.Zones), d.bundleRequests("sidecars"))
	ask(64<<20, 0, all...)
	require.Zero(t, d.bundleRequests("directory"))
	require.Equal(t, 1.0, d.bundleRequests("sidecars"), "the middle")
	require.Equal(t, float64(n.Middle.Len()), testutil.ToFloat64(d.store.metrics.bundleBytes))
	ask(0, skipindex.Filters, all...)
	require.LessOrEqual(t, d.bundleRequests("sidecars"), filters+float64(skipindex.Zones*len(refs)), "nothing stays in memory: who comes late reads one alone")
	require.Zero(t, d.store.cache.places.count())

	spoiled := slices.Clone(data)
	clear(spoiled[n.Middle.To:])
	require.NoError(t, d.Put(d.t.Context(), n.Key(), spoiled))
	a.atOnce, a.none = 1, true
	ask(1, skipindex.Filters, all...)
	require.Equal(t, 1.0, testutil.ToFloat64(d.store.metrics.bundlesFailed), "it is damaged once")
	require.Less(t, d.bundleRequests("sidecars"), filters, "and not asked any more")
	require.Zero(t, d.results("packed"))
	require.NoError(t, d.Put(d.t.Context(), n.Key(), data))
	a.none = false

	gap := maxGap/(filterBytes/len(refs)) + 2
	ask(64<<20, skipindex.Filters, 10, 11, 12, 12+gap, 13+gap)
	require.Equal(t, 1.0, d.bundleRequests("directory"))
	require.Equal(t, 2.0*skipindex.Zones, d.bundleRequests("sidecars"), "two places")
	require.Less(t, testutil.ToFloat64(d.store.metrics.bundleBytes), float64(n.Middle.Len()+len(data)/10))
	require.Equal(t, 5.0, d.results("packed"))
	require.Equal(t, 5, d.store.cache.places.count(), "only what was wanted is in memory")
	read := testutil.ToFloat64(d.store.metrics.bundleBytes)
	a.again(skipindex.Filters, 100, 101, 102, 103)
	require.Less(t, testutil.ToFloat64(d.store.metrics.bundleBytes)-read, float64(10*len(data)/len(refs)), "the directory is in memory, and few heads are wanted")
}

// TestSecondNeedle reads some zones of filters for a first search, and all others for a second one if they can stay in
// memory.
func TestSecondNeedle(t *testing.T) {
	testshort.Skip(t)
	for cache, zones := range map[int64]int{256 << 20: skipindex.Zones, 48 << 20: 4} {
		d := newRig(t, Config{Enabled: true, FilterBits: 10, MaxShare: 1, MinChunk: 1, CacheBytes: cache})
		n, data, refs := d.largePack()
		d.open()
		a := &asker{rig: d, refs: refs, atOnce: 8}
		all := make([]int, len(refs))
		for i := range all {
			all[i] = i
		}
		zone := func(z int) skipindex.Parts { return skipindex.Zone(z) | skipindex.Zone(z+1) }
		read := func() int {
			heads := int(d.bundleRequests("directory")) * n.Middle.Len()
			return int(testutil.ToFloat64(d.store.metrics.bundleBytes)) - heads
		}
		step := (len(data) - n.Middle.To) / skipindex.Zones
		a.again(zone(3), all...)
		require.InDelta(t, 2*step, read(), float64(n.Middle.Len()))
		a.again(zone(8), all...)
		require.InDelta(t, zones*step, read(), float64(2*n.Middle.Len()))
		before := read()
		a.again(zone(12), all...)
		require.Equal(t, zones == skipindex.Zones, read() == before)
	}
}

// TestPackDirectoriesAreBounded checks that directories are removed from memory before there are too many.
func TestPackDirectoriesAreBounded(t *testing.T) {
	testshort.Skip(t)
	var p bundleCache
	w := &skipindex.BundleWriter{Tenant: "acme"}
	for i := range maxDirectoryRows() / 4 {
		w.Add(model.ChunkRef{Tenant: "acme", From: int64(i)}, nil)
	}
	data, layout := w.Bytes()
	d, err := skipindex.OpenBundle(data[layout.Middle.From:], "acme")
	require.NoError(t, err)
	for i := range 20 {
		p.keepDirectory(fmt.Sprint(i), d)
		require.NotNil(t, p.directory(fmt.Sprint(i)))
		require.LessOrEqual(t, p.rows, maxDirectoryRows())
		require.LessOrEqual(t, len(p.directories), 4)
	}
	for i := range 3 * maxBundleLists {
		p.listOf(bundleGroup{table: fmt.Sprint(i)}, time.Unix(1, 0))
		require.LessOrEqual(t, len(p.lists), maxBundleLists)
	}
}

// TestBundleAmongManyChunks reads a bundle for a batch most of whose chunks are in other bundles.
func TestBundleAmongManyChunks(t *testing.T) {
	d := newRig(t, DefaultConfig)
	_, _, refs := d.largePack()
	d.open()
	all := slices.Clone(refs[:100])
	for i := range manyChunks {
		other := refs[i%len(refs)]
		other.Fingerprint = uint64(len(refs) + i)
		all = append(all, other)
	}

	batch := NewQueryBatch(slices.Values(all))
	for _, ref := range refs[:100] {
		o, err := d.store.Read(t.Context(), nil, ref, skipindex.Zone(3), batch)
		require.NoError(t, err)
		require.True(t, sound(o, skipindex.Zone(3)))
	}
	require.EqualValues(t, 1, d.bundleRequests("directory"))
	require.EqualValues(t, 1, d.bundleRequests("sidecars"))
	require.True(t, d.store.Unread(&refs[100]))
}

// TestSmallFiltersAreReadOnce checks that the first search over very many small chunks serves the later ones.
func TestSmallFiltersAreReadOnce(t *testing.T) {
	testshort.Skip(t)
	r := newRig(t, DefaultConfig)
	r.reopen()
	refs := make([]model.ChunkRef, manyChunks+1)
	for i := range refs {
		r.keep(i)
		refs[i] = freshRef(i)
	}
	require.NoError(t, r.store.FlushBuffer(t.Context()))
	r.reopen()

	for _, z := range []int{3, 9} {
		o, err := r.store.Read(t.Context(), nil, refs[7], skipindex.Zone(z), NewQueryBatch(slices.Values(refs)))
		require.NoError(t, err)
		require.NotNil(t, o)
		require.EqualValues(t, 1, r.bundleRequests("sidecars"))
	}
}
