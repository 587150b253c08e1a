package skipstore_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/mapped"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/compress"
	"logstore/pkg/format/schema"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/filesystem"
	"logstore/pkg/store/skipstore"
)

// tracedEntry has the IDs of an entry: two in its line, and one in its metadata.
type tracedEntry struct {
	uuid, order, trace string
	// chunks are all chunks that are stored.
	chunks []model.ChunkRef
}

// newTraced stores 80 chunks of entries with IDs, whose skip indexes are in two bundles that overlap in time.
// It returns the IDs of one entry.
func newTraced(t *testing.T) (d *described, wanted tracedEntry, bundles []skipstore.BundleName) {
	d = newPacked(t)
	d.cfg = skipstore.DefaultConfig
	d.cfg.FieldShare = 0
	rnd := rand.New(rand.NewPCG(2, 2))
	hex := func() string { return fmt.Sprintf("a%015x%016x", rnd.Uint64()>>4, rnd.Uint64()) }

	var refs [2][]model.ChunkRef
	var all []model.ChunkRef
	for n := range 80 {
		b := chunk.NewBuilder(chunk.Version4)
		for i := range 400 {
			x := hex()
			uuid := x[:8] + "-" + x[8:12] + "-" + x[12:16] + "-" + x[16:20] + "-" + x[20:]
			e := tracedEntry{uuid: uuid, order: hex(), trace: hex()}
			if n == 57 && i == 200 {
				wanted = e
			}
			line := fmt.Sprintf(`{"request":%q,"order":%q,"msg":"handed to the carrier"}`, e.uuid, e.order)
			require.NoError(t, b.Append(at(n+i), []byte(line), []model.Pair{{Name: "trace_id", Value: e.trace}}))
		}
		stream := labels.FromStrings("app", "traced", "pod", fmt.Sprint(n))
		c := b.Chunk()
		c.Labels, c.Tenant, c.Fingerprint = stream, "acme", schema.Fingerprint(stream)
		object, ref, err := chunk.Marshal(c, chunk.Options{Encoding: compress.Snappy, Version4: true})
		require.NoError(t, err)
		require.NoError(t, d.store.PutChunk(d.ctx, ref, object, stream))
		refs[n%2], all = append(refs[n%2], ref), append(all, ref)
	}
	wanted.chunks = all
	// A bundle without these chunks would only be read ahead, or not if the query ends first.
	require.NoError(t, d.List(d.ctx, skipstore.BundlePrefix, func(o objstore.ObjectInfo) error {
		return d.Delete(d.ctx, o.Key)
	}))
	bundles = append(bundles, d.bundle(1, refs[0]...), d.bundle(2, refs[1]...))
	d.open()
	return d, wanted, bundles
}

// asDirectory is a bucket that objstore.IsDirectory takes for a directory.
type asDirectory struct {
	objstore.Bucket
	directory objstore.Bucket
}

func (b asDirectory) Unwrap() objstore.Bucket { return b.directory }

func TestSearchForAnIDSiftsBundles(t *testing.T) { synctest.Test(t, searchForAnIDSiftsBundles) }

func searchForAnIDSiftsBundles(t *testing.T) {
	const bytesRead = "logstore_store_skipindex_bundle_bytes_total"
	d, wanted, bundles := newTraced(t)
	// Reads ahead may still run when a query returns.
	run := func(query string) string {
		defer synctest.Wait()
		return d.run(query, 100)
	}
	searches := []string{
		`{app="traced"} |= "` + wanted.uuid + `"`,
		`{app="traced"} |= "` + wanted.order + `"`,
		`{app="traced"} | json | request="` + wanted.uuid + `"`,
		`{app="traced"} | trace_id="` + wanted.trace + `"`,
	}
	open := func() {
		d.open()
		d.store.SkipIndexes().SiftFrom(16 << 10)
	}
	for _, q := range searches {
		open()
		require.Contains(t, run(q), wanted.order, q)
		require.Positive(t, d.bundleRequests("ids"), q)
		require.Less(t, d.metric(bytesRead), 80e3, q)
		require.LessOrEqual(t, d.results("packed"), 3.0, "skip indexes that were read for %s", q)

		before := d.metric(bytesRead)
		require.Contains(t, run(q), wanted.order, q)
		require.Equal(t, before, d.metric(bytesRead), "the lookups of %s are cached", q)
	}

	// Bundles of this size are not worth the round trip.
	d.open()
	require.Contains(t, run(searches[3]), wanted.order)
	require.Zero(t, d.bundleRequests("ids"))

	// In a directory a round trip costs little.
	directory, err := filesystem.New(filesystem.Config{Directory: t.TempDir()})
	require.NoError(t, err)
	memory := d.Bucket
	d.Bucket = asDirectory{Bucket: memory, directory: directory}
	d.open()
	require.Contains(t, run(searches[3]), wanted.order)
	require.Positive(t, d.bundleRequests("ids"))
	d.Bucket = memory

	// A part of an ID may be in any chunk, so all filters are read.
	open()
	require.Contains(t, run(`{app="traced"} |= "`+wanted.order[5:25]+`"`), wanted.order)
	require.GreaterOrEqual(t, d.results("packed"), 80.0)

	// The filters also answer if the pages of the tables are damaged.
	for _, name := range bundles {
		data, err := d.Bucket.Get(d.ctx, name.Key())
		require.NoError(t, err)
		clear(data[len(data)-name.IDs.Size():])
		require.NoError(t, d.Put(d.ctx, name.Key(), data))
	}
	open()
	require.Contains(t, run(searches[0]), wanted.order)
	require.Equal(t, 2.0, d.metric("logstore_store_skipindex_bundle_failures_total"))
	require.LessOrEqual(t, d.Whole, 3, "chunks that were read")
}

// preempted is a context that holds up its goroutine whenever that asks for the error, as a busy machine may.
type preempted struct{ context.Context }

func (c preempted) Err() error {
	time.Sleep(time.Second)
	return c.Context.Err()
}

// However far the sifting of its bundle has come, a chunk that is left must not be read with the whole bundle.
func TestChunkThatIsLeftWaitsForItsBundle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const member = 57
		d, wanted, _ := newTraced(t)
		search := skipindex.SeekIDs([]skipindex.Predicate{{skipindex.Pair("trace_id", wanted.trace)}})
		for wait := time.Second / 2; wait < 15*time.Second; wait += time.Second {
			d.open()
			s, batch := d.store.SkipIndexes(), skipstore.NewQueryBatch(slices.Values(wanted.chunks))
			s.SiftFrom(16 << 10)
			go s.Sift(preempted{d.ctx}, wanted.chunks[1], 1, search, skipindex.Filters, batch)
			time.Sleep(wait)

			_, isRuledOut := s.Sift(d.ctx, wanted.chunks[member], member, search, skipindex.Filters, batch)
			require.False(t, isRuledOut)
			var pins mapped.Pins
			index, err := s.Read(d.ctx, &pins, wanted.chunks[member], skipindex.Filters, batch)
			require.NoError(t, err)
			require.NotNil(t, index)
			pins.Release()
			synctest.Sleep(time.Hour)
			require.Less(t, d.metric("logstore_store_skipindex_bundle_bytes_total"), 80e3, wait)
		}
	})
}

// TestKeyOfABundleWithIDs also requires that the key has no further dash, which earlier releases would not parse.
func TestKeyOfABundleWithIDs(t *testing.T) {
	name := skipstore.BundleName{Tenant: "acme", Table: "index_1", State: "0604g1h00ff"}
	name.Middle = skipindex.ByteRange{From: 1, To: 1001}
	name.IDs = skipindex.IDLayout{Directory: 300, PageBits: 7, PageSize: 9000}
	require.Equal(t, skipstore.BundlePrefix+"acme/index_1/0604g1h00ffi12cn7s2328-0-0-0-1-3e8", name.Key())
	parsed, ok := skipstore.ParseBundleKey(name.Key())
	require.True(t, ok)
	require.Equal(t, name, parsed)
}
