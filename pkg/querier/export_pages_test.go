package querier_test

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

	"logstore/internal/membudget"
	"logstore/internal/shortcut"
	"logstore/pkg/cluster/completeness"
	"logstore/pkg/deletes"
	"logstore/pkg/format/compress"
	"logstore/pkg/limits"
	"logstore/pkg/logql"
	"logstore/pkg/logql/columns"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/logqltest/refeval"
	"logstore/pkg/model"
	"logstore/pkg/querier"
)

// referenced gives each chunk a reference, as if it were in the bucket.
type referenced struct {
	logql.Queryable
	mu   sync.Mutex
	refs map[logql.LazyChunk]uint32
}

func withRefs(src logql.Queryable) logql.Queryable {
	return &referenced{Queryable: src, refs: map[logql.LazyChunk]uint32{}}
}

func (r *referenced) Select(ctx context.Context, sel logql.Selection) ([]logql.Stream, error) {
	streams, err := r.Queryable.Select(ctx, sel)
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, s := range streams {
		for i, c := range s.Chunks {
			if r.refs[c] == 0 {
				r.refs[c] = uint32(len(r.refs) + 1)
			}
			s.Chunks[i] = referencedChunk{c, r.refs[c]}
		}
	}
	return streams, err
}

type referencedChunk struct {
	logql.LazyChunk
	checksum uint32
}

func (c referencedChunk) Identity() logql.Identity {
	return logql.StoredIdentity(&model.ChunkRef{Checksum: c.checksum}, "")
}

func exportRow(e querier.ExportEntry) string {
	return fmt.Sprint(e.Timestamp, e.Labels, e.Metadata, e.Parsed, e.Line)
}

func exportedRows(ctx context.Context, q *querier.Querier, p engine.LogRequest) (rows []string, err error) {
	_, err = q.Export(ctx, p, func(_ context.Context, page *querier.ExportPage) error {
		for _, e := range page.Entries {
			rows = append(rows, exportRow(e))
		}
		return nil
	})
	return rows, err
}

// queriedRows returns the entries of one query in their order, and the last timestamp.
func queriedRows(t *testing.T, q *querier.Querier, p engine.LogRequest) (rows []string, last int64) {
	t.Helper()
	p.Origins = true
	res, err := q.Scan(ofTenant(t), p)
	require.NoError(t, err, p.Text)
	var entries []querier.ExportEntry
	for _, s := range res.Value.(engine.Streams) {
		for i := range s.Entries {
			entries = append(entries, querier.ExportEntry{LogEntry: &s.Entries[i], Labels: s.Labels})
		}
	}
	slices.SortFunc(entries, func(a, b querier.ExportEntry) int { return a.Compare(b.LogEntry, p.Direction) })
	for _, e := range entries {
		rows, last = append(rows, exportRow(e)), e.Timestamp
	}
	return rows, last
}

// TestExportsAndPagesAgainstPlain compares exports and pages, entry by entry, with single queries that use neither
// caches nor skip indexes. TestAgainstPlain compares those with the reference evaluator, which does not order ties.
func TestExportsAndPagesAgainstPlain(t *testing.T) {
	before, rounds := shortcut.Counts(), 0
	for seed := range difftest.Seeds(t, "PLAIN_SEED", 30) {
		rounds++
		exportsAgainstPlain(t, seed)
	}
	for name, n := range shortcut.Counts() {
		if strings.Contains(name, "block cache") && rounds >= 30 {
			require.Greater(t, n, before[name]+100, name)
		}
	}
}

func exportsAgainstPlain(t *testing.T, seed uint64) {
	r := refeval.NewRandom(seed).WithSearches()
	w := newWorld(t, 0, nil)
	span := []time.Duration{10 * time.Minute, 3 * time.Hour}[r.IntN(2)]
	begin := w.now.Add(-span).UnixNano()
	layout := halfDescribed
	layout.BlockEntries, layout.ChunkEntries = 5+r.IntN(80), 20+r.IntN(300)
	layout.Replicas, layout.Live, layout.Bare = 1+r.IntN(4)/3, r.IntN(4) == 0, r.IntN(3)
	logs := enginetest.New(layout)
	entries := r.Entries(200+r.IntN(400), begin, span)
	r.StoreLevels(entries)
	if r.IntN(4) == 0 {
		r.Shuffle(len(entries), func(i, j int) { entries[i], entries[j] = entries[j], entries[i] })
	}
	precision := int64([]time.Duration{1, 1, span / 100, span / 5}[r.IntN(4)])
	for _, e := range entries {
		e.Timestamp -= (e.Timestamp - begin) % precision
		for range 1 + r.IntN(8)/7 {
			logs.Add(e.Stream, e.Entry)
		}
	}

	var src logql.Queryable = logs
	if r.IntN(3) > 0 {
		src = withRefs(src)
	}
	src = deletes.QueryFilter(src, w.here.Filters)
	beforeV13 := []model.Intervals{nil, {{End: begin + int64(span)/2}}}[r.IntN(2)]
	plain := newFront(t, nil)
	plain.use(t, func(_ *limits.Limits, c *querier.Config, d *querier.Deps) {
		c.BeforeV13, d.Changes = beforeV13, nil
	}, bare{src})
	plain.q.DisableBlockCache()
	w.use(t, func(l *limits.Limits, c *querier.Config, d *querier.Deps) {
		c.BeforeV13, d.Generation, l.MaxEntriesLimitPerQuery = beforeV13, w.here.Generation, 1+r.IntN(12)
		c.Columns = columns.Config{Directory: t.TempDir(), DiskBytes: 16 << 10 << r.IntN(10), MemoryBytes: 1 << 20}
		if r.IntN(3) == 0 && beforeV13 == nil {
			crew := newCrewThat(t, 2, src, func(d *querier.Deps) { d.Generation = w.here.Generation })
			d.Peers = crew.peers(src)
			d.Peers.Shares = sharesOver(src)
		}
	}, src)
	defer w.q.ClearCaches()

	texts := []string{`{app=~".+"}`, r.Selector(), r.LogQuery(), r.LogQuery()}
	for range 10 {
		if r.IntN(5) == 0 {
			hidden := fmt.Sprintf(`{app=~".+"} |= "%d"`, r.IntN(10))
			_, err := w.here.Add(t.Context(), "t", deletes.Params{Query: hidden, Start: begin, End: w.now.UnixNano()})
			require.NoError(t, err)
		}
		p := engine.LogRequest{
			Query:      engine.Query{Text: texts[r.IntN(len(texts))], Start: begin, End: w.now.UnixNano()},
			Direction:  []model.Direction{model.Forward, model.Backward}[r.IntN(2)],
			Limit:      r.IntN(2) * r.IntN(100),
			Categorize: r.IntN(2) == 0,
		}
		p.Start += r.Int64N(2) * r.Int64N(int64(span)/2)
		require.NoError(t, p.Parse())
		want, _ := queriedRows(t, plain.q, p)
		got, err := exportedRows(ofTenant(t), w.q, p)
		require.NoError(t, err)
		require.Equal(t, want, got, "PLAIN_SEED=%d: export %+v", seed, p)

		for page := 0; page < 6 && len(want) > 0; page++ {
			var last int64
			p.Limit = 1 + r.IntN(40)
			want, last = queriedRows(t, plain.q, p)
			got, _ = queriedRows(t, w.q, p)
			require.Equal(t, want, got, "PLAIN_SEED=%d: page %+v", seed, p)
			if p.Direction == model.Forward {
				p.Start = last
			} else {
				p.End = last + 1
			}
		}
	}
}

// The pods of the tests below have two blocks each, and all together ten times what a page has.
const (
	exportPods   = 30
	exportLines  = 12_000
	exportBlocks = 2 * exportPods
	exportBytes  = 200 * exportLines
)

// beforeSelect calls a function before each selection.
type beforeSelect struct {
	logql.Queryable
	do func(context.Context, logql.Selection) error
}

func (b *beforeSelect) Select(ctx context.Context, sel logql.Selection) ([]logql.Stream, error) {
	if b.do != nil {
		if err := b.do(ctx, sel); err != nil {
			return nil, err
		}
	}
	return b.Queryable.Select(ctx, sel)
}

// podsToExport is a querier with little memory, and a query for all its lines.
type podsToExport struct {
	*front
	source beforeSelect
	memory *membudget.Budget
	all    engine.LogRequest
}

func newPodsToExport(t *testing.T, spacing time.Duration, maxBytes int) *podsToExport {
	t.Helper()
	f := &podsToExport{front: newFront(t, nil), memory: membudget.New(4<<20, 2<<20)}
	layout := enginetest.Options{BlockEntries: exportLines / exportBlocks, Encoding: compress.Snappy}
	layout.Described = halfDescribed.Described
	f.src = enginetest.New(layout)
	f.all.Query = engine.Query{Text: `{app=~".+"}`, Start: f.now.Add(-time.Hour).UnixNano(), End: f.now.UnixNano()}
	require.NoError(t, f.all.Parse())
	for i := range exportLines {
		entry := model.Entry{Timestamp: f.all.Start + int64(i)*int64(spacing), Line: fmt.Sprintf("%200d", i)}
		f.src.Add(labels.FromStrings("app", fmt.Sprint(i%exportPods)), entry)
	}
	f.source.Queryable = withRefs(f.src)
	f.use(t, func(l *limits.Limits, c *querier.Config, d *querier.Deps) {
		l.MaxQueryBytesRead, c.MaxConcurrent, d.Memory = maxBytes, 1, f.memory
	}, &f.source)
	return f
}

func TestExportReadsEachBlockOnce(t *testing.T) {
	for _, direction := range []model.Direction{model.Forward, model.Backward} {
		// The limit shows that pages do not count a block again.
		f := newPodsToExport(t, time.Second/4, exportBytes*3/2)
		f.all.Direction = direction
		rows, err := exportedRows(ofTenant(t), f.q, f.all)
		require.NoError(t, err)
		require.Len(t, rows, exportLines)
		// The first page reads some blocks before it knows where it ends.
		require.LessOrEqual(t, f.src.Read.Load(), int64(exportBlocks*3/2))
		require.Zero(t, f.memory.Used())
	}
}

func TestPagesReadEachBlockAFewTimes(t *testing.T) {
	f := newPodsToExport(t, time.Second/4, 0)
	p := f.all
	p.Limit, p.Direction = 100, model.Forward
	for range exportLines / p.Limit {
		rows, last := queriedRows(t, f.q, p)
		require.Len(t, rows, p.Limit)
		p.Start = last + 1
	}
	require.LessOrEqual(t, f.src.Read.Load(), int64(4*exportBlocks))
}

func TestRepeatedQueryCachesNoBlock(t *testing.T) {
	f := newPodsToExport(t, time.Second/4, 0)
	p := f.all
	p.Limit, p.Direction, p.Start = 100, model.Forward, p.Start+int64(time.Minute)
	for range 4 {
		queriedRows(t, f.q, p)
		require.GreaterOrEqual(t, f.src.Read.Swap(0), int64(exportPods))
	}
}

func TestExportOfOneTimestampExceedsTheMemory(t *testing.T) {
	f := newPodsToExport(t, 0, 0)
	rows, err := exportedRows(ofTenant(t), f.q, f.all)
	require.NoError(t, err)
	require.Len(t, rows, exportLines)
	require.Len(t, slices.Compact(slices.Sorted(slices.Values(rows))), exportLines)

	for i := range exportLines {
		f.add("0", f.all.Start, fmt.Sprintf("%201d", i))
	}
	_, err = exportedRows(ofTenant(t), f.q, f.all)
	require.ErrorContains(t, err, "lines of one stream have the same timestamp")
}

func TestLimitOfBytesCoversTheWholeExport(t *testing.T) {
	f := newPodsToExport(t, time.Second/4, exportBytes*9/10)
	for range 3 { // The cache does not get it past the limit.
		rows, err := exportedRows(ofTenant(t), f.q, f.all)
		require.ErrorIs(t, err, engine.ErrMaxBytesRead)
		require.NotEmpty(t, rows)
	}
}

func TestLimitOfBytesCountsAnUncachedBlockOnce(t *testing.T) {
	f := newPodsToExport(t, time.Second/4, exportBytes*3/2)
	f.q.DisableBlockCache()
	rows, err := exportedRows(ofTenant(t), f.q, f.all)
	require.NoError(t, err)
	require.Len(t, rows, exportLines)
}

func TestExportOutlastsQueryTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newPodsToExport(t, time.Second/4, 0)
		timeout := f.limits.For("t").QueryTimeout
		delay, began := timeout/2, time.Now()
		f.source.do = func(ctx context.Context, _ logql.Selection) error {
			time.Sleep(delay)
			return ctx.Err()
		}
		rows, err := exportedRows(ofTenant(t), f.q, f.all)
		require.NoError(t, err)
		require.Len(t, rows, exportLines)
		require.Greater(t, time.Since(began), 2*timeout)

		delay = 2 * timeout
		_, err = exportedRows(ofTenant(t), f.q, f.all)
		require.ErrorIs(t, err, querier.ErrTimeout)
	})
}

func TestStalledExportHoldsLittleAndCanBeStopped(t *testing.T) {
	f := newPodsToExport(t, time.Second/4, 0)
	_, err := f.q.Export(ofTenant(t), f.all, func(ctx context.Context, _ *querier.ExportPage) error {
		require.Less(t, f.memory.Used(), int64(1<<20))
		rows, err := exportedRows(ofTenant(t), f.q, f.all)
		require.NoError(t, err)
		require.Len(t, rows, exportLines)

		running, err := f.q.Running(ofTenant(t))
		require.NoError(t, err)
		require.Len(t, running, 1)
		_, err = f.q.Stop(ofTenant(t), running[0].ID)
		require.NoError(t, err)
		<-ctx.Done()
		return errors.New("the write has timed out")
	})
	require.ErrorIs(t, err, querier.ErrStopped)
}

func TestExportReportsTheWarningOfALaterPage(t *testing.T) {
	f := newPodsToExport(t, time.Second/4, 0)
	f.all.Direction = model.Forward
	f.source.do = func(ctx context.Context, sel logql.Selection) error {
		if sel.Interval.Start > f.all.Start {
			logql.FetchStatsOf(ctx).Lose("a chunk")
		}
		return nil
	}
	var warnings []string
	res, err := f.q.Export(ofTenant(t), f.all, func(_ context.Context, page *querier.ExportPage) error {
		warnings = append(warnings, page.Warnings...)
		return nil
	})
	require.NoError(t, err)
	require.Equal(t, []string{completeness.WarnLost + "a chunk"}, warnings)
	require.Equal(t, warnings, res.Warnings)

	rows, err := exportedRows(completeness.WithStrictReads(ofTenant(t), "strict"), f.q, f.all)
	require.ErrorIs(t, err, completeness.ErrIncomplete)
	require.NotEmpty(t, rows)
}

func TestExportOverALimitLeavesOutNoStream(t *testing.T) {
	f := newPodsToExport(t, time.Second/4, exportBytes/2)
	for i := range exportLines {
		line := fmt.Sprintf("service=web n=%0200d", i)
		entry := model.Entry{Timestamp: f.all.Start + int64(i)*int64(time.Second/4), Line: line}
		f.src.Add(labels.FromStrings("service_name", []string{"web", "a", "b", "c"}[i%4]), entry)
	}
	f.all.Text, f.all.Expr = `{service_name=~".+"} | __search__=~"? service=web"`, nil
	require.NoError(t, f.all.Parse())
	rows, err := exportedRows(ofTenant(t), f.q, f.all)
	require.ErrorIs(t, err, engine.ErrMaxBytesRead)
	require.NotEmpty(t, rows)
}

func TestPeersCountTheBlocksOfAnExportOnce(t *testing.T) {
	for _, cached := range []bool{true, false} {
		for _, maxBytes := range []int{exportBytes * 3 / 2, exportBytes * 9 / 10} {
			f := newPodsToExport(t, time.Second/4, 0)
			peers := newCrew(t, 1, &f.source)
			if !cached {
				peers.members["member-0"].DisableBlockCache()
			}
			f.use(t, func(l *limits.Limits, _ *querier.Config, d *querier.Deps) {
				l.MaxQueryBytesRead, d.Memory, d.Peers = maxBytes, f.memory, peers.peers(&f.source)
				d.Peers.Excused = func() bool { return true }
				giveOwnMemory(&d.Peers)
			}, &f.source)
			f.all.Text, f.all.Expr = `{app=~".+"} != "x"`, nil
			require.NoError(t, f.all.Parse())

			rows, err := exportedRows(ofTenant(t), f.q, f.all)
			require.Greater(t, peers.total(), 1)
			if maxBytes < exportBytes {
				require.ErrorContains(t, err, fmt.Sprintf("limit: %d bytes", maxBytes))
				continue
			}
			require.NoError(t, err)
			require.Len(t, rows, exportLines)
			if cached { // A page may read a block before it knows that the next one needs it.
				require.LessOrEqual(t, f.src.Read.Load(), int64(2*exportBlocks))
			}
		}
	}
}

func TestExportCountsEachStreamOnce(t *testing.T) {
	f := newPodsToExport(t, time.Second/4, 0)
	res, err := f.q.Export(ofTenant(t), f.all, func(context.Context, *querier.ExportPage) error { return nil })
	require.NoError(t, err)
	require.EqualValues(t, exportPods, res.Stats.Parts[0].Streams)
}

func TestExportIsNotInTheLatencyOfQueries(t *testing.T) {
	const latency = "loki_logql_querystats_latency_seconds"
	f := newPodsToExport(t, time.Second/4, 0)
	_, err := exportedRows(ofTenant(t), f.q, f.all)
	require.NoError(t, err)
	require.Zero(t, testutil.CollectAndCount(f.reg, latency))

	f.all.Limit = 1
	queriedRows(t, f.q, f.all)
	require.Equal(t, 1, testutil.CollectAndCount(f.reg, latency))
}
