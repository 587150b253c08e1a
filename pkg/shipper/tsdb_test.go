package shipper

import (
	"bytes"
	"compress/gzip"
	"io"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/integration/loki/lokibuckets"
	"logstore/pkg/format/schema"
	"logstore/pkg/format/tsdb"
	"logstore/pkg/logql"
	"logstore/pkg/model"
)

// tsdbWorld returns a world with the index files of a recorded bucket.
func tsdbWorld(t *testing.T, name string) (*world, *Shipper, Config) {
	t.Helper()
	c := lokibuckets.Open(t, name)
	w := newWorld(t)
	w.periods[0].Store = schema.StoreTSDB
	root := filepath.Join(c.Bucket, "index")
	require.NoError(t, filepath.WalkDir(root, func(path string, e os.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		body, err := os.ReadFile(path)
		require.NoError(t, err)
		rel, err := filepath.Rel(c.Bucket, path)
		require.NoError(t, err)
		return w.bucket.Put(t.Context(), filepath.ToSlash(rel), body)
	}))
	cfg := w.config()
	return w, w.open(cfg), cfg
}

func selectTSDB(t *testing.T, x *Shipper, sel logql.Selection) []schema.Series {
	t.Helper()
	sel.Interval = wholeDay
	series, err := x.Select(t.Context(), "acme", sel, x.periods.DayRangesOf(wholeDay))
	require.NoError(t, err)
	return series
}

// TestTSDBShards checks that every stream is in exactly one shard.
func TestTSDBShards(t *testing.T) {
	_, x, _ := tsdbWorld(t, "l37-tsdb-raw")
	all := selectTSDB(t, x, logql.Selection{})
	require.NotEmpty(t, all)
	var parts [][]schema.Series
	for i := range uint64(5) {
		parts = append(parts, selectTSDB(t, x, logql.Selection{ShardIndex: i, ShardCount: 5}))
		require.Less(t, len(parts[i]), len(all))
	}
	require.Equal(t, all, schema.MergeSeries(parts...))
}

// TestTSDBTorn damages downloads and local copies: they are downloaded again, and a result is complete or an error that names
// the object.
func TestTSDBTorn(t *testing.T) {
	w, x, cfg := tsdbWorld(t, "l37-tsdb-compacted")
	w.bucket.tear.Store(1)
	want := selectTSDB(t, x, logql.Selection{})
	require.NotEmpty(t, want)
	copies, err := filepath.Glob(filepath.Join(cfg.CacheLocation, "index_20464", "acme", "*.tsdb"))
	require.NoError(t, err)
	require.Len(t, copies, 1)
	good, err := os.ReadFile(copies[0])
	require.NoError(t, err)
	for _, bad := range [][]byte{nil, good[:len(good)/2], append(bytes.Clone(good), 1), bytes.Repeat([]byte{7}, len(good))} {
		require.NoError(t, x.remote.tsdb.pool.close())
		require.NoError(t, os.WriteFile(copies[0], bad, 0o666))
		x = w.open(cfg)
		require.Equal(t, want, selectTSDB(t, x, logql.Selection{}))
	}
	asides, err := filepath.Glob(copies[0] + corruptSuffix)
	require.NoError(t, err)
	require.Len(t, asides, 1)

	// An object that is no index file, though its gzip is valid.
	var buf bytes.Buffer
	zw := gzip.NewWriter(&buf)
	_, err = io.WriteString(zw, "not an index")
	require.NoError(t, err)
	require.NoError(t, zw.Close())
	key := "index/index_20464/acme/" + filepath.Base(copies[0]) + ".gz"
	require.NoError(t, w.bucket.Put(t.Context(), key, buf.Bytes()))
	cfg.CacheLocation = t.TempDir()
	_, err = w.open(cfg).Select(t.Context(), "acme", logql.Selection{Interval: wholeDay}, w.periods.DayRangesOf(wholeDay))
	require.ErrorIs(t, err, tsdb.ErrCorrupt)
	require.ErrorContains(t, err, key)
}

// TestChangeOfStore has adjacent periods with different stores: a chunk across their boundary is in the tables of both.
func TestChangeOfStore(t *testing.T) {
	inBothStores(t, func(t *testing.T, store string) {
		w := newWorldIn(t, store)
		late := w.periods[0]
		late.Store, late.From = schema.StoreTSDB, time.UnixMilli((testDay+1)*schema.MillisPerDay).UTC()
		if store == late.Store {
			late.Store = schema.StoreBoltDB
		}
		w.periods = append(w.periods, late)
		cfg := w.config()
		s := w.open(cfg)
		over := chunkOf("acme", 2, stream(2))
		over.Ref.From, over.Ref.Through = late.From.UnixMilli()-5, late.From.UnixMilli()+5
		put(t, s, chunkOf("acme", 1, stream(1)), over)
		next := model.Interval{Start: wholeDay.End, End: wholeDay.End + 1e9}
		check := func(s *Shipper) {
			t.Helper()
			require.Equal(t, []string{"1 1", "2 2"}, find(t, s, "acme", wholeDay))
			require.Equal(t, []string{"2 2"}, find(t, s, "acme", next))
			require.Equal(t, []string{"1 1", "2 2"}, find(t, s, "acme", model.Interval{Start: wholeDay.Start, End: next.End}))
		}
		check(s)
		require.NoError(t, s.pool.close())
		s = w.open(cfg) // after a crash
		check(s)
		require.NoError(t, s.Flush(t.Context()))
		keys := w.keys()
		require.Len(t, keys, 2)
		require.NotEqual(t, tsdb.IsFile(keys[0]), tsdb.IsFile(keys[1]))
		check(w.open(w.config()))
	})
}

// TestStoreOfOldDays changes the store of days that have logs: they are found in the existing files.
func TestStoreOfOldDays(t *testing.T) {
	inBothStores(t, func(t *testing.T, store string) {
		w := newWorldIn(t, store)
		writer := w.open(w.config())
		put(t, writer, chunkOf("acme", 1, stream(1)))
		require.NoError(t, writer.Flush(t.Context()))
		w.periods[0].Store = schema.StoreTSDB
		if store == schema.StoreTSDB {
			w.periods[0].Store = schema.StoreBoltDB
		}
		s := w.open(w.config())
		require.Equal(t, []string{"1 1"}, find(t, s, "acme", wholeDay))
		put(t, s, chunkOf("acme", 2, stream(2)))
		require.NoError(t, s.Flush(t.Context()))
		s = w.open(w.config())
		require.Equal(t, []string{"1 1", "2 2"}, find(t, s, "acme", wholeDay))
		sel := logql.Selection{Interval: wholeDay, Matchers: []*labels.Matcher{labels.MustNewMatcher(labels.MatchEqual, "app", "a")}}
		values, err := s.LabelValues(t.Context(), "acme", "n", sel, s.periods.DayRangesOf(wholeDay))
		require.NoError(t, err)
		require.Equal(t, []string{"1", "2"}, values)
	})
}

// TestSizes checks that the size of a chunk is in the files of store tsdb, and in rows that are not uploaded yet.
func TestSizes(t *testing.T) {
	w := newWorldIn(t, schema.StoreTSDB)
	s := w.open(w.config())
	e := chunkOf("acme", 1, stream(1))
	e.KB, e.Entries = 70, 1<<20
	unknown := chunkOf("acme", 2, stream(1))
	put(t, s, e, unknown)
	check := func(s *Shipper) {
		t.Helper()
		chunks := selectTSDB(t, s, logql.Selection{})[0].Chunks
		require.Len(t, chunks, 2)
		require.Equal(t, []any{true, uint32(70), uint32(1 << 20)}, []any{chunks[0].Sized, chunks[0].KB, chunks[0].Entries})
		require.False(t, chunks[1].Sized)
	}
	check(s)
	require.NoError(t, s.Flush(t.Context()))
	check(w.open(w.config()))
}
