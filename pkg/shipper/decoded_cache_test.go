package shipper

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/testseed"
	"logstore/internal/testshort"
	"logstore/pkg/format/boltindex"
	"logstore/pkg/format/schema"
	"logstore/pkg/logql"
	"logstore/pkg/model"
)

// rowsRead returns how many streams lookups had to read from immutable files.
func rowsRead(s *Shipper) int {
	return int(testutil.ToFloat64(s.metrics.rowStreams.WithLabelValues("read")))
}

// checkRows checks that the cache counts its contents, and is within its limit.
func checkRows[V interface{ Bytes() int64 }](t *testing.T, c *decodedCache[V]) {
	t.Helper()
	c.mu.Lock()
	defer c.mu.Unlock()
	bytes := int64(0)
	for _, rows := range c.values.All() {
		bytes += decodedBytes + rows.value.Bytes()
	}
	require.Equal(t, bytes, c.values.Bytes())
	require.LessOrEqual(t, bytes, c.limit)
	require.EqualValues(t, bytes, testutil.ToFloat64(c.size))
}

// lookups returns the results of random lookups.
func lookups(t *testing.T, s *Shipper, seed uint64, n int) [][]schema.Series {
	t.Helper()
	rng := rand.New(rand.NewPCG(seed, 0))
	var out [][]schema.Series
	for range n {
		const day = schema.MillisPerDay * int64(time.Millisecond)
		start := wholeDay.Start - day/2 + rng.Int64N(3*day)
		sel := logql.Selection{
			Interval: model.Interval{Start: start, End: start + 1 + rng.Int64N(2*day)>>rng.IntN(16)},
			Matchers: []*labels.Matcher{labels.MustNewMatcher(labels.MatchRegexp, "n", fmt.Sprintf("[%d-9]|1.", rng.IntN(10)))},
		}
		tenant := []string{"acme", "other"}[rng.IntN(2)]
		found, err := s.Select(t.Context(), tenant, sel, s.periods.DayRangesOf(sel.Interval))
		require.NoError(t, err)
		for _, x := range found {
			for _, c := range x.Chunks {
				require.Equal(t, tenant, c.Tenant)
			}
		}
		out = append(out, found)
	}
	return out
}

// TestRowCacheAnswersTheSame looks up random intervals of random streams of two tenants in tables of several files, with
// caches of all sizes: the results are those of a shipper without a cache, whatever was looked up before.
func TestRowCacheAnswersTheSame(t *testing.T) {
	testshort.Skip(t)
	seed := testseed.Of(t)
	rng := rand.New(rand.NewPCG(seed, 1))
	w := newWorld(t)
	for range 3 {
		writer := w.open(w.config())
		for n := range 300 {
			e := chunkOf([]string{"acme", "other"}[n%2], n, stream(rng.IntN(20)))
			e.Ref.From = (testDay)*schema.MillisPerDay + rng.Int64N(2*schema.MillisPerDay)
			e.Ref.Through = e.Ref.From + rng.Int64N(schema.MillisPerDay)>>rng.IntN(12)
			put(t, writer, e)
		}
		require.NoError(t, writer.Flush(t.Context()))
	}
	config := func(bytes int64) Config {
		cfg := w.config()
		cfg.RowCacheBytes = bytes
		return cfg
	}
	plain := w.open(config(0))
	want := lookups(t, plain, seed, 200)
	require.Zero(t, plain.decoded.rows.values.Len())
	for _, bytes := range []int64{1, 4000, 30_000, DefaultConfig.RowCacheBytes} {
		s := w.open(config(bytes))
		require.Equal(t, want, lookups(t, s, seed, 200), "with %d bytes", bytes)
		checkRows(t, s.decoded.rows)
		if bytes == DefaultConfig.RowCacheBytes {
			read := rowsRead(s)
			require.Equal(t, want, lookups(t, s, seed, 200))
			require.Equal(t, read, rowsRead(s), "what was read once is not read again")
		}
	}
}

// TestRowCacheTogether runs concurrent lookups through a small cache: they share results, which none of them may change.
func TestRowCacheTogether(t *testing.T) {
	w := newWorld(t)
	writer := w.open(w.config())
	for n := range 200 {
		put(t, writer, chunkOf([]string{"acme", "other"}[n%2], n*400, stream(n%20)))
	}
	require.NoError(t, writer.Flush(t.Context()))
	cfg := w.config()
	cfg.RowCacheBytes = 0
	want := lookups(t, w.open(cfg), 1, 50)
	cfg = w.config()
	cfg.RowCacheBytes = 16_000
	s := w.open(cfg)
	var group sync.WaitGroup
	for range 4 {
		group.Go(func() {
			for range 4 {
				require.Equal(t, want, lookups(t, s, 1, 50))
			}
		})
	}
	group.Go(func() {
		for range 20 {
			for _, table := range s.remote.copies.all() {
				table.mu.Lock()
				for _, file := range table.files {
					s.decoded.rows.forget(file.path)
				}
				table.mu.Unlock()
			}
			time.Sleep(time.Millisecond)
		}
	})
	group.Wait()
	checkRows(t, s.decoded.rows)
}

// replace replaces all index objects by one file with the given chunks.
func (w *world) replace(t *testing.T, name string, entries ...schema.IndexEntry) {
	t.Helper()
	writer := w.open(w.config())
	old := w.keys()
	put(t, writer, entries...)
	path := filepath.Join(t.TempDir(), "one")
	var parts []*segment
	for _, f := range writer.local.of(0, testDay) {
		parts = append(parts, *f.segments.Load()...)
	}
	require.NoError(t, writer.local.dirs.mergeFiles(path, parts))
	object, err := boltindex.Compress(path)
	require.NoError(t, err)
	require.NoError(t, w.bucket.Put(t.Context(), "index/index_20464/"+name+".gz", object))
	for _, key := range old {
		require.NoError(t, w.bucket.Delete(t.Context(), key))
	}
}

// TestRowCacheAfterCompaction replaces files by one with other chunks of the same streams: nothing of the old ones is found
// or kept.
func TestRowCacheAfterCompaction(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		writer := w.open(w.config())
		put(t, writer, chunkOf("acme", 1, stream(1)), chunkOf("acme", 2, stream(1)), chunkOf("acme", 3, stream(2)))
		require.NoError(t, writer.Flush(t.Context()))
		cfg := w.config()
		s := w.open(cfg)
		require.Equal(t, []string{"1 1", "1 2", "2 3"}, find(t, s, "acme", wholeDay))
		require.Equal(t, []string{"1 1", "1 2", "2 3"}, find(t, s, "acme", wholeDay))
		require.Equal(t, 2, rowsRead(s))
		before := s.decoded.rows.values.Bytes()

		w.replace(t, "compactor-1", chunkOf("acme", 2, stream(1)), chunkOf("acme", 4, stream(2)))
		time.Sleep(cfg.ResyncInterval + 1)
		require.Equal(t, []string{"1 2", "2 4"}, find(t, s, "acme", wholeDay))
		require.Less(t, s.decoded.rows.values.Bytes(), before)
		require.Equal(t, 1, s.decoded.rows.values.Len(), "the rows of a file go with it")
		checkRows(t, s.decoded.rows)

		// The rows of a table are removed when it is not used any more.
		time.Sleep(cfg.CacheTTL + time.Minute)
		s.remote.copies.resync(t.Context())
		require.Zero(t, s.decoded.rows.values.Len())
		checkRows(t, s.decoded.rows)
	})
}

// sizedValue is a value of a decodedCache that has so many bytes.
type sizedValue int64

func (v sizedValue) Bytes() int64 { return int64(v) }

// TestDecodedCacheOfManyFiles repeatedly reads more files than there is room for: half of them stay, and are not evicted by
// the others. These replace them once the first are not read any more.
func TestDecodedCacheOfManyFiles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const files, size = 8, 47
		c := newDecodedCache[sizedValue](files/2*(decodedBytes+size), prometheus.NewGauge(prometheus.GaugeOpts{}))
		decodings := func(tenant string) (n int) {
			for i := range files {
				_, err := c.get(fileKey{fmt.Sprint(i), tenant}, func() (sizedValue, error) {
					n++
					return size, nil
				})
				require.NoError(t, err)
			}
			return n
		}
		require.Equal(t, files, decodings("acme"))
		for range 3 {
			time.Sleep(decodedRest - time.Second)
			require.Equal(t, files/2, decodings("acme"))
			require.Equal(t, files, decodings("other"))
		}
		time.Sleep(decodedRest)
		require.Equal(t, files, decodings("other"))
		require.Equal(t, files/2, decodings("other"))
		checkRows(t, c)
	})
}

// TestRowCacheKeepsWhatFilesKnow looks up one and ten times as many streams in ten files each: the cached rows take about ten
// times the memory, and a lookup of all of them makes about ten times the allocations.
func TestRowCacheKeepsWhatFilesKnow(t *testing.T) {
	testshort.SkipMeasurement(t)
	measure := func(streams int) (bytes int64, allocs float64) {
		w := newWorld(t)
		for n := range 10 {
			writer := w.open(w.config())
			entries := make([]schema.IndexEntry, streams/10)
			for i := range entries {
				entries[i] = chunkOf("acme", i, stream(n*len(entries)+i))
			}
			put(t, writer, entries...)
			require.NoError(t, writer.Flush(t.Context()))
		}
		s := w.open(w.config())
		look := func() {
			series, err := s.Select(t.Context(), "acme", logql.Selection{Interval: wholeDay}, s.periods.DayRangesOf(wholeDay))
			require.NoError(t, err)
			require.Len(t, series, streams)
		}
		allocs = testing.AllocsPerRun(1, look)
		read := rowsRead(s)
		look()
		require.Equal(t, read, rowsRead(s), "what was read once is not read again")
		return s.decoded.rows.values.Bytes(), allocs
	}
	bytes, allocs := measure(1000)
	moreBytes, moreAllocs := measure(10_000)
	require.Less(t, float64(moreBytes), 11*float64(bytes))
	require.Less(t, moreAllocs, 12*allocs)
}

// TestOwnRows writes to a file while lookups read it: cached rows are removed with their segments when these are merged.
func TestOwnRows(t *testing.T) {
	w := newWorld(t)
	s := w.open(w.config())
	var want []string
	for n := range 3 * segmentFanIn {
		put(t, s, chunkOf("acme", 100+n, stream(1)))
		want = append(want, fmt.Sprint("1 ", 100+n))
		require.Equal(t, want, find(t, s, "acme", wholeDay))
		segments := 0
		for _, f := range s.local.of(0, testDay) {
			segments += len(*f.segments.Load())
		}
		require.Equal(t, segments, s.decoded.rows.values.Len())
		checkRows(t, s.decoded.rows)
	}
}
