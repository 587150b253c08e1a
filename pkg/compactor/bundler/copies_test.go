package bundler

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/format/chunk"
	"logstore/pkg/format/compress"
	"logstore/pkg/format/copies"
	"logstore/pkg/format/schema"
	"logstore/pkg/model"
	"logstore/pkg/store"
	"logstore/pkg/store/skipstore"
)

// dayOfJobs is a day with tiny chunks of the tenant acme.
type dayOfJobs struct {
	*pastDay
	store *store.Store
	// read counts the chunks that were read for their copies.
	read atomic.Int64
}

func inDayOfJobs(t *testing.T, test func(t *testing.T, d *dayOfJobs)) {
	synctest.Test(t, func(t *testing.T) {
		d := &dayOfJobs{pastDay: newPastDay(t)}
		deps := store.Deps{Periods: d.bundler.Bucket.Periods, Stores: d.bundler.Bucket.Chunks}
		deps.SkipIndexes = skipstore.DefaultConfig
		deps.SkipIndexes.Copies = true
		var err error
		d.store, err = store.New(deps)
		require.NoError(t, err)
		d.restart()
		test(t, d)
	})
}

func (d *dayOfJobs) restart() {
	b, skipIndexes := d.newBundler(), d.store.SkipIndexes()
	b.Build, b.Write, b.Copies, b.PerPass = d.store.RebuildSkipIndex, skipIndexes.WriteRebuilt, skipIndexes, 1000
	b.ReadTiny = func(ctx context.Context, name schema.ChunkName) ([]byte, error) {
		d.read.Add(1)
		return d.store.ReadTinyChunk(ctx, name)
	}
	d.bundler = b
}

// flush stores the chunks of some runs, and uploads their skip indexes and their index.
func (d *dayOfJobs) flush(runs int) {
	ctx := d.t.Context()
	for range runs {
		d.made++
		b, begin := chunk.NewBuilder(chunk.Version3), (d.day*schema.MillisPerDay+int64(d.made)*1000)*1e6
		for i := range 12 {
			line := fmt.Appendf(nil, "level=info msg=done run=%d item=%d", d.made, (i+1)*d.made*7919%10007)
			require.NoError(d.t, b.Append(begin+int64(i), line, nil))
		}
		c := b.Chunk()
		c.Labels, c.Tenant, c.Fingerprint = labels.FromStrings("app", "a"), "acme", 1
		object, ref, err := chunk.Marshal(c, chunk.Options{Encoding: compress.Snappy})
		require.NoError(d.t, err)
		_, err = d.store.PutObject(ctx, ref, object)
		require.NoError(d.t, err)
		require.NoError(d.t, d.store.SkipIndexes().PutDescribed(ctx, ref, object, nil))
		d.refs["acme"] = append(d.refs["acme"], ref)
	}
	require.NoError(d.t, d.store.SkipIndexes().FlushBuffer(ctx))
	d.writeIndex("acme")
}

// copied decodes all bundles of copies, and returns their keys and the chunks that have a copy.
func (d *dayOfJobs) copied() (keys []string, refs []model.ChunkRef) {
	for _, o := range d.list(skipstore.BundlePrefix) {
		if name, _ := skipstore.ParseBundleKey(o.Key); name.HasCopies() {
			b := skipstore.ListedBundle{BundleName: name, Size: o.Size}
			data, directory, err := b.ReadCopies(d.t.Context(), d.Bucket)
			require.NoError(d.t, err)
			require.NoError(d.t, directory.ReadAll(data, func(row int, c copies.Copy) {
				if len(c) > 0 {
					refs = append(refs, directory.Rows[row].ChunkRef)
				}
			}))
			keys = append(keys, o.Key)
		}
	}
	return keys, refs
}

// requireCopied requires that one bundle has exactly the copies of some chunks, and returns its key.
func (d *dayOfJobs) requireCopied(want []model.ChunkRef) string {
	d.t.Helper()
	keys, refs := d.copied()
	require.Len(d.t, keys, 1)
	require.ElementsMatch(d.t, want, refs)
	return keys[0]
}

func TestExpiredCopiesAreErased(t *testing.T) {
	inDayOfJobs(t, func(t *testing.T, d *dayOfJobs) {
		d.flush(40)
		d.flush(40)
		d.passes(1)
		// Retention shortens the day in each pass, so its index is never quiet.
		for range 3 {
			d.requireCopied(d.refs["acme"])
			d.refs["acme"] = d.refs["acme"][10:]
			d.writeIndex("acme")
			d.passes(1)
		}
		require.Zero(t, d.read.Load(), "the members have copied all chunks")

		// The index file of a young bundle may still follow.
		before := slices.Clone(d.refs["acme"])
		d.flush(40)
		d.refs["acme"] = before
		d.writeIndex("acme")
		d.passes(1)
		keys, _ := d.copied()
		require.Len(t, keys, 2)
		d.passes(7)
		d.requireCopied(before)

		d.bundler.PerPass = 0
		d.passes(7)
		d.requireCopied(before)
		d.refs["acme"] = before[10:]
		d.writeIndex("acme")
		d.passes(7)
		d.requireCopied(before[10:])
		d.requests = nil
		d.passes(7)
		require.Empty(t, d.requests)
	})
}

func TestStoredChunksAreCopiedOnce(t *testing.T) {
	inDayOfJobs(t, func(t *testing.T, d *dayOfJobs) {
		// An earlier release has finished the table.
		d.flush(20)
		d.flush(20)
		d.bundler.Copies = nil
		d.passes(10)
		require.NoError(t, d.Put(t.Context(), d.list(notesPrefix)[0].Key, nil))
		require.NoError(t, d.store.DeleteChunk(t.Context(), d.bundler.Bucket.NameOf(d.refs["acme"][0])))
		before := d.list(skipstore.BundlePrefix)[0]

		for round := range int64(2) {
			d.restart()
			d.passes(10)
			key := d.requireCopied(d.refs["acme"][1:])
			require.Equal(t, 40*(round+1), d.read.Load())
			require.Len(t, d.list(skipstore.BundlePrefix), 2)
			require.Contains(t, d.list(skipstore.BundlePrefix), before, "the skip indexes stay as they are")

			d.requests = nil
			d.restart()
			d.passes(2)
			require.Equal(t, []string{"get " + key}, d.requests, "a start only probes the oldest copies")
			require.NoError(t, d.Delete(t.Context(), key)) // as an earlier release does
		}
	})
}

func TestCopiesComeAfterMissingSkipIndexes(t *testing.T) {
	inDayOfJobs(t, func(t *testing.T, d *dayOfJobs) {
		d.day--
		d.flush(30)
		require.NoError(t, d.Delete(t.Context(), d.list(skipstore.BundlePrefix)[0].Key))
		d.day, d.refs["acme"] = d.day+1, nil
		d.flush(20)
		d.bundler.PerPass = 10
		d.passes(1)
		d.requests = nil
		d.passes(2)
		require.Zero(t, d.bundler.Left().Missing)
		require.Zero(t, d.read.Load())
		require.Zero(t, d.count(d.period.Table(d.day)), "a table that waits is not read again")

		d.bundler.PerPass = 50
		d.passes(1)
		_, refs := d.copied()
		require.Len(t, refs, 50)
	})
}

func TestTodaysChunksAreCopied(t *testing.T) {
	inDayOfJobs(t, func(t *testing.T, d *dayOfJobs) {
		d.day = schema.Day(time.Now().UnixMilli())
		for range 30 {
			d.flush(5)
			d.passes(1)
		}
		keys, refs := d.copied()
		require.LessOrEqual(t, len(keys), fewBundles+1)
		require.Greater(t, len(refs), 150-2*minCopied)
		require.Len(t, refs, int(d.read.Load()))
	})
}

func TestReplacedBundlesGoAfterOneGracePeriod(t *testing.T) {
	for _, daysAgo := range []int64{0, 2} {
		inDayOfJobs(t, func(t *testing.T, d *dayOfJobs) {
			d.day = schema.Day(time.Now().UnixMilli()) - daysAgo
			d.upload("acme", 1)
			d.bundler.Copies = nil
			first := d.list(skipstore.BundlePrefix)[0].Key
			var replacedAt time.Time
			for range 20 {
				d.upload("acme", 1)
				d.bundler.Changed(d.day)
				began := time.Now()
				require.NoError(t, d.bundler.Pass(t.Context()))
				if replacedAt.IsZero() && d.count(putBundle) > 0 {
					replacedAt = time.Now()
				}
				due := !replacedAt.IsZero() && began.Sub(replacedAt) > skipstore.BundleGrace
				require.Equal(t, due, len(d.list(first)) == 0, "after %s", began.Sub(replacedAt))
				time.Sleep(time.Minute)
			}
		})
	}
}

func TestUploadsDoNotRewriteTheDay(t *testing.T) {
	inDayOfJobs(t, func(t *testing.T, d *dayOfJobs) {
		d.day = schema.Day(time.Now().UnixMilli())
		sizes := map[string]int64{}
		for range 40 {
			d.flush(minCopied)
			d.passes(1)
			for _, o := range d.list(skipstore.BundlePrefix) {
				sizes[o.Key] = o.Size
			}
		}
		d.passes(2)
		var written, stored int64
		for _, size := range sizes {
			written += size
		}
		for _, o := range d.list(skipstore.BundlePrefix) {
			stored += o.Size
		}
		require.Less(t, written, 4*stored)
	})
}

func TestLargeCopiesAreNotRewrittenForSmallOnes(t *testing.T) {
	inDayOfJobs(t, func(t *testing.T, d *dayOfJobs) {
		d.passes(1) // No probe follows, so the chunks need not exist.
		random, line := rand.NewChaCha8([32]byte{}), make([]byte, skipstore.FullCopies/50)
		for _, chunks := range []int{30, 30, 1} { // The first two bundles do not fit into one.
			d.upload("acme", chunks)
			objects := map[model.ChunkRef][]byte{}
			for _, ref := range d.refs["acme"][d.made-chunks:] {
				_, _ = random.Read(line)
				b := chunk.NewBuilder(chunk.Version3)
				require.NoError(t, b.Append(ref.From*1e6, line, nil))
				c := b.Chunk()
				c.Labels, c.Tenant = labels.FromStrings("app", "a"), "acme"
				object, _, err := chunk.Marshal(c, chunk.Options{Encoding: compress.None})
				require.NoError(t, err)
				objects[ref] = object
			}
			require.NoError(t, d.store.SkipIndexes().CopyStored(t.Context(), objects))
		}
		before, _ := d.copied()
		d.passes(1)
		after, _ := d.copied()
		require.Equal(t, before, after)
	})
}
