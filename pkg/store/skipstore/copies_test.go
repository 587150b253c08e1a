package skipstore_test

import (
	"archive/zip"
	"context"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/shortcut"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/compress"
	"logstore/pkg/format/copies"
	"logstore/pkg/format/schema"
	"logstore/pkg/logql/columns"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/refeval"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/objstoretest"
	"logstore/pkg/shipper"
	"logstore/pkg/store/skipstore"
)

// newFlushed flushes a chunk for each list of entries, and returns a store with empty caches.
func newFlushed(t *testing.T, withCopies bool, chunks [][]refeval.Entry) *described {
	t.Helper()
	d := &described{
		Requests: &skipstore.Requests{Bucket: objstoretest.NewMemory()},
		t:        t,
		ctx:      tenant.Inject(t.Context(), "acme"),
		cfg:      skipstore.DefaultConfig,
	}
	d.cfg.Copies = withCopies
	cfg, period := shipper.DefaultConfig, schema.DefaultPeriod
	cfg.ActiveIndexDirectory, cfg.CacheLocation, period.Schema = t.TempDir(), t.TempDir(), 13
	var err error
	d.ship, err = shipper.New(cfg, shipper.Deps{
		Periods: schema.Periods{period},
		Bucket:  func(int) objstore.Bucket { return d.Bucket },
	})
	require.NoError(t, err)
	d.open()

	var rows []schema.IndexEntry
	for _, entries := range chunks {
		b := chunk.NewBuilder(chunk.Version4)
		for _, e := range entries {
			require.NoError(t, b.Append(e.Timestamp, []byte(e.Line), e.Metadata))
		}
		c := b.Chunk()
		c.Labels, c.Tenant, c.Fingerprint = entries[0].Stream, "acme", schema.Fingerprint(entries[0].Stream)
		object, ref, err := chunk.Marshal(c, chunk.Options{Encoding: compress.Zstd})
		require.NoError(t, err)
		_, err = d.store.PutObject(d.ctx, ref, object)
		require.NoError(t, err)
		require.NoError(t, d.store.SkipIndexes().PutDescribed(d.ctx, ref, object, nil))
		row := schema.IndexEntry{Ref: ref, Labels: c.Labels}
		row.KB, row.Entries = c.IndexSize()
		rows, d.refs = append(rows, row), append(d.refs, ref)
	}
	require.NoError(t, d.store.PutIndex(d.ctx, rows))
	require.NoError(t, d.store.SkipIndexes().FlushBuffer(d.ctx))
	d.open()
	return d
}

// runsOf returns the entries of some runs of a job. Each line has so many random IDs of 8 bytes.
func runsOf(app string, runs, lines, ids int) (chunks [][]refeval.Entry) {
	r := rand.New(rand.NewPCG(1, 2))
	for run := range runs {
		entries := make([]refeval.Entry, lines)
		for i := range entries {
			e := &entries[i]
			e.Stream = labels.FromStrings("app", app, "namespace", "jobs", "pod", fmt.Sprint(app, "-", run))
			e.Timestamp = at(10*run) + int64(i)*1e7 + r.Int64N(1e7)
			e.Line = fmt.Sprintf(`level=info caller=reconcile.go:%d controller=deployments msg="step finished" `+
				`run=r%d. object=default/item-%d queue=default ms=%d`, r.IntN(7), run, r.IntN(53), r.IntN(200))
			for range ids {
				e.Line += fmt.Sprintf(" id=%016x", r.Uint64())
			}
		}
		chunks = append(chunks, entries)
	}
	return chunks
}

// stored is what a bucket has besides its index.
type stored struct {
	bundles []skipstore.ListedBundle
	// text has all copies.
	text   []byte
	copied int
}

func (d *described) stored() (s stored) {
	require.NoError(d.t, d.Bucket.List(d.ctx, "", func(o objstore.ObjectInfo) error {
		if name, _ := skipstore.ParseBundleKey(o.Key); name.HasCopies() {
			s.bundles = append(s.bundles, skipstore.ListedBundle{BundleName: name, Size: o.Size})
		}
		return nil
	}))
	for i := range s.bundles {
		data, directory, err := s.bundles[i].ReadCopies(d.ctx, d.Bucket)
		require.NoError(d.t, err)
		require.NoError(d.t, directory.ReadAll(data, func(_ int, c copies.Copy) {
			s.text = append(s.text, c...)
			s.copied += min(1, len(c))
		}))
	}
	return s
}

const countFinished = `sum(count_over_time({app="job"} |= "finished" [5m]))`

func TestCopiesSpareRequests(t *testing.T) {
	chunks := append(runsOf("job", 100, 12, 0), runsOf("large", 6, 600, 8)...)
	plain, d := newFlushed(t, false, chunks), newFlushed(t, true, chunks)
	const unindexed = `sum(count_over_time({app="%s"} | line_format "{{__line__}}." |= "1." [5m]))`
	for _, q := range []string{countFinished, `{app="job"} |= "r7."`, `{app="job"}`, fmt.Sprintf(unindexed, "job")} {
		d.open()
		want := plain.run(q, 5000)
		require.Equal(t, want, d.run(q, 5000), q)
		require.LessOrEqual(t, d.Whole+d.Ranges, 5, q)
		require.Equal(t, 1.0, d.bundleRequests("copies"), q)
		d.Reset()
		require.Equal(t, want, d.run(q, 5000), q)
		require.Zero(t, d.Whole+d.Ranges, q)
	}
	for _, q := range []string{
		`{pod="job-7"}`,
		`{app="large"}`,
		fmt.Sprintf(unindexed, "large"),
		`{app="job"} |= "connection refused by the upstream"`,
		`sum(count_over_time({app="job"} [5m]))`,
	} {
		d.open()
		require.Equal(t, plain.run(q, 5000), d.run(q, 5000), q)
		require.Zero(t, d.bundleRequests("copies"), q)
	}

	d.cfg.CacheBytes = 0
	d.open()
	require.Equal(t, plain.run(countFinished, 0), d.run(countFinished, 0))
	require.Equal(t, 1.0, d.bundleRequests("copies"))
}

func TestCopiedChunksKeepTheirCatalogues(t *testing.T) {
	chunks := runsOf("job", 64, 12, 0)
	expr, err := syntax.Parse(`{app="job"}`)
	require.NoError(t, err)
	request := engine.CatalogueRequest{Query: engine.Query{Expr: expr, Start: at(0), End: at(1000)}}
	var values []engine.Value
	for _, withCopies := range []bool{false, true} {
		d := newFlushed(t, withCopies, chunks)
		require.Equal(t, withCopies, d.stored().copied > 0)
		res, err := (&engine.Engine{}).Run(d.ctx, d.store, request, engine.Limits{})
		require.NoError(t, err)
		require.Zero(t, d.Whole)
		require.Zero(t, d.bundleRequests("copies"))
		values = append(values, res.Value)
	}
	require.NotEmpty(t, values[0])
	require.Equal(t, values[0], values[1])
}

// newTrimmed returns a store of the objects that release 0.10.0 wrote for some chunks. A third of these have copies,
// and skip indexes that lack columns of fields and filters. The others have rows without a copy.
func newTrimmed(t *testing.T) (d *described, chunks [][]refeval.Entry) {
	t.Helper()
	archive, err := zip.OpenReader("testdata/trimmed.zip")
	require.NoError(t, err)
	defer archive.Close()
	d = newFlushed(t, true, nil)
	for _, f := range archive.File {
		object, err := fs.ReadFile(archive, f.Name)
		require.NoError(t, err)
		require.NoError(t, d.Bucket.Put(d.ctx, f.Name, object))
		if name, err := schema.ParseChunkKey(f.Name); err == nil {
			c, err := chunk.Open(object)
			require.NoError(t, err)
			require.NoError(t, d.store.PutIndex(d.ctx, []schema.IndexEntry{{Ref: name.ChunkRef, Labels: c.Labels}}))
		}
	}
	d.open()
	return d, runsOf("job", 64, 12, 1)
}

func TestTrimmedSkipIndexesAnswerExactly(t *testing.T) {
	d, chunks := newTrimmed(t)
	_, id, _ := strings.Cut(chunks[9][3].Line, " id=")
	require.Contains(t, d.run(fmt.Sprintf(`{app="job"} |= %q`, id), 10), id)
	require.LessOrEqual(t, d.Whole, 2)

	plain := newFlushed(t, false, chunks)
	compare := func() {
		for _, q := range []string{
			countFinished,
			`{app="job"} |= "default/item-17"`,
			`{app="job"} |= "quarterly invoices missing"`,
			`{app="job"} | logfmt | ms > 190`,
			`sum by (caller) (sum_over_time({app="job"} | logfmt | unwrap ms [5m]))`,
		} {
			require.Equal(t, plain.run(q, 5000), d.run(q, 5000), q)
		}
	}
	compare()
	require.Equal(t, 1.0, d.bundleRequests("copies"))
	require.NoError(t, d.Delete(d.ctx, d.stored().bundles[0].Key()))
	d.open()
	compare()
}

func TestSizeAloneDecidesOnCopies(t *testing.T) {
	skipIndexBytes := func(d *described) (size int64) {
		require.NoError(t, d.Bucket.List(d.ctx, skipstore.BundlePrefix, func(o objstore.ObjectInfo) error {
			if name, _ := skipstore.ParseBundleKey(o.Key); !name.HasCopies() {
				size += o.Size
			}
			return nil
		}))
		return size
	}
	chunks := slices.Concat(runsOf("ids", 30, 12, 6), runsOf("long", 10, 100, 0), runsOf("large", 1, 300, 0))
	d := newFlushed(t, true, chunks)
	require.Equal(t, 40, d.stored().copied)
	require.Equal(t, skipIndexBytes(newFlushed(t, false, chunks)), skipIndexBytes(d))
}

func TestLostCopiesChangeNoAnswer(t *testing.T) {
	d := newFlushed(t, true, runsOf("job", 40, 12, 0))
	want, bundle := d.run(countFinished, 0), d.stored().bundles[0]
	data, err := d.Get(d.ctx, bundle.Key())
	require.NoError(t, err)
	for _, at := range []int{10, len(data) - 10} {
		damaged := slices.Clone(data)
		damaged[at]++
		require.NoError(t, d.Put(d.ctx, bundle.Key(), damaged))
		d.open()
		require.Equal(t, want, d.run(countFinished, 0))
		require.Equal(t, 40, d.Whole)
		require.Equal(t, 1.0, d.metric("logstore_store_skipindex_bundle_failures_total"))
	}

	// Another member replaces the bundle after this one has listed it.
	require.NoError(t, d.Put(d.ctx, bundle.Key(), data))
	leader := d.store.SkipIndexes()
	d.open()
	require.NoError(t, d.store.SkipIndexes().ListPacks(d.ctx, d.refs[0]))
	_, err = leader.MergeCopies(d.ctx, d.Bucket, d.stored().bundles, func(int, model.ChunkRef) bool { return true })
	require.NoError(t, err)
	require.Equal(t, want, d.run(countFinished, 0))
	require.Equal(t, 2.0, d.bundleRequests("copies"))
	require.Zero(t, d.metric("logstore_store_skipindex_bundle_failures_total"))
}

func TestErasureRemovesCopies(t *testing.T) {
	d := newFlushed(t, true, runsOf("job", 40, 12, 0))
	d.run(countFinished, 0)
	require.Contains(t, string(d.stored().text), "run=r7.")
	require.NoError(t, d.store.EraseSkipIndexes(d.ctx, &skipstore.Erasure{
		Tenants:  []string{"acme"},
		Overlaps: func(string, int64, int64) bool { return true },
		Gone: func(context.Context, []model.ChunkRef) (map[model.ChunkRef]bool, error) {
			return map[model.ChunkRef]bool{d.refs[7]: true}, nil
		},
		Clean: map[string]bool{},
	}))
	after := d.stored()
	require.NotContains(t, string(after.text), "run=r7.")
	require.Equal(t, 39, after.copied)
	require.NotNil(t, d.store.SkipIndexes().CachedCopy(nil, &d.refs[7], nil))
	d.store.SkipIndexes().ClearCache()
	require.Nil(t, d.store.SkipIndexes().CachedCopy(nil, &d.refs[7], nil))

	// Earlier releases erase an object whole if they know its key, and its layout is impossible.
	require.Greater(t, after.bundles[0].Fields, after.bundles[0].Middle.From)
	require.False(t, strings.HasPrefix(after.bundles[0].State, skipstore.BundleVersions))
}

// TestCopiesAgainstPlain compares queries of tiny chunks with the reference evaluator. The chunks of a stream overlap.
func TestCopiesAgainstPlain(t *testing.T) {
	const span = 10 * time.Minute
	before := shortcut.Counts()
	for seed := range difftest.Seeds(t, "PLAIN_SEED", 12) {
		r := refeval.NewRandom(seed).WithSearches()
		entries := r.Entries(200+r.IntN(200), midnight, span)
		for i := range entries {
			switch e := &entries[i]; {
			case i%50 == 0:
				e.Line = `{"state":"f\u0061iled"}`
			case i%50 == 1:
				e.Metadata = []model.Pair{{Name: "state", Value: "failed"}}
			case seed%2 == 0 && i%3 == 0: // Such lines fill the filters.
				e.Line = ""
				for range r.IntN(30) {
					e.Line += fmt.Sprintf("%x ", r.Uint64())
				}
			}
		}
		var chunks [][]refeval.Entry
		open := map[string]int{}
		for _, e := range entries {
			if _, ok := open[e.Stream.String()]; !ok || r.IntN(4) == 0 {
				open[e.Stream.String()], chunks = len(chunks), append(chunks, nil)
			}
			i := open[e.Stream.String()]
			chunks[i] = append(chunks[i], e)
		}
		d := newFlushed(t, true, chunks)
		e := engine.Engine{Columns: columns.New(columns.Config{MemoryBytes: 1 << 20, QueueBytes: 64 << 20}, nil)}
		for i := range 40 {
			p, err := difftest.RandomParams(r, midnight, span)
			if i%2 == 1 {
				p, err = queryOfText(r, entries, span)
			}
			require.NoError(t, err, p.Text)
			for range 1 + i%3 { // The third run has the columns that are built on demand.
				diff := difftest.Diff(entries, p, d.asNewRequest(&e))
				require.Empty(t, diff, "the answer differs from the lines: PLAIN_SEED=%d: %s", seed, p.Text)
			}
			if r.IntN(10) == 0 {
				d.store.SkipIndexes().ClearCache()
			}
		}
	}
	for _, name := range []string{
		"chunk: read from its copy", "chunk: skipped by its copy", "block: read in the cache of copies",
	} {
		require.True(t, testing.Short() || shortcut.Counts()[name] > before[name], name)
	}
}

// queryOfText returns a query for which copies rule out chunks. Few random queries are like that.
func queryOfText(r refeval.Random, entries []refeval.Entry, span time.Duration) (p difftest.Params, err error) {
	line := []rune(entries[r.IntN(len(entries))].Line + " ")
	from := r.IntN(len(line))
	stages := []string{
		fmt.Sprintf("|= %q", string(line[from:min(len(line), from+2+r.IntN(12))])),
		`|~ "(?i)ERR"`,
		`| state="failed"`,
		`| json | state="failed" | __error__=""`,
		`| __search__=~"? failed"`,
		`| __search__=~"? state:failed"`,
	}
	form := []string{"%s", "sum by (app) (count_over_time(%s [1m]))"}[r.IntN(2)]
	p.Text = fmt.Sprintf(form, `{app=~".+"} `+stages[r.IntN(len(stages))])
	p.Start, p.End, p.Step, p.Direction = midnight, midnight+int64(span), time.Minute, model.Backward
	p.Expr, err = syntax.Parse(p.Text)
	return p, err
}
