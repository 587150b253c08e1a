package series

import (
	"fmt"
	"path/filepath"
	"slices"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/format/boltindex"
	"logstore/pkg/format/schema"
	"logstore/pkg/format/tsdb"
)

const (
	testDay  = 20464
	dayStart = testDay * schema.MillisPerDay
)

// testFiles has the same streams of two tenants as a bbolt file and as a TSDB file.
type testFiles struct {
	periods schema.Periods
	bolt    *boltindex.File
	index   *tsdb.Index
	// streams are those of tenant acme, ascending by id.
	streams []schema.Series
}

// newTestFiles writes 40 streams. Each has a chunk in each of the first three seconds of the day.
func newTestFiles(t *testing.T) *testFiles {
	period := schema.DefaultPeriod
	period.Store = schema.StoreTSDB
	f := &testFiles{periods: schema.Periods{period}}
	var rows schema.RowBuffer
	for n := range 40 {
		tenant := []string{"acme", "other"}[n%2]
		s := schema.Series{Labels: labels.FromStrings("app", fmt.Sprint("app-", n%3), tenant, fmt.Sprint(n))}
		s.ID = schema.SeriesIDOf(s.Labels)
		period.AppendSeries(&rows, tenant, testDay, s.ID, s.Labels)
		for second := range int64(3) {
			from := dayStart + 1000*second
			name := schema.ChunkName{Layout: f.periods.LayoutOf(from), Sized: true, KB: 1, Entries: 1}
			name.Tenant, name.Fingerprint = tenant, schema.Fingerprint(s.Labels)
			name.From, name.Through = from, from+999
			period.AppendChunk(&rows, f.periods.DayRanges(from, name.Through)[0], s.ID, name)
			s.Chunks = append(s.Chunks, name)
		}
		if tenant == "acme" {
			f.streams = append(f.streams, s)
		}
	}
	slices.SortFunc(f.streams, func(a, b schema.Series) int { return a.ID.Compare(&b.ID) })

	path := filepath.Join(t.TempDir(), "index")
	require.NoError(t, boltindex.Build(path, map[string][]schema.Row{boltindex.SharedBucket: rows.Rows}))
	var err error
	f.bolt, err = boltindex.Open(path)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, f.bolt.Close()) })

	converted := tsdb.NewRows(&period)
	sources := []boltindex.FileBucket{{File: f.bolt, Bucket: boltindex.SharedBucket}}
	require.NoError(t, boltindex.MergeRows(sources, converted.Add))
	b, err := converted.Index(true)
	require.NoError(t, err)
	f.index, err = tsdb.Open(b)
	require.NoError(t, err)
	return f
}

func TestAllWaysFindTheSameChunks(t *testing.T) {
	f := newTestFiles(t)
	q := Query{Matchers: []*labels.Matcher{labels.MustNewMatcher(labels.MatchNotEqual, "app", "app-1")}}
	const from, through = dayStart + 1999, dayStart + 2000
	var want []schema.Series
	for _, s := range f.streams {
		if s.Labels.Get("app") != "app-1" {
			want = append(want, schema.Series{ID: s.ID, Labels: s.Labels, Chunks: s.Chunks[1:]})
		}
	}

	set, err := DecodeSet(f.bolt, &f.periods[0], "acme", testDay)
	require.NoError(t, err)
	matched, err := set.Match(q)
	require.NoError(t, err)
	got := set.At(matched)
	require.NoError(t, LookupChunks(f.bolt, "acme", testDay, from, through, got))
	require.Equal(t, want, got, "sought in the file")

	rows, err := ReadChunkRows(f.bolt, "acme", testDay)
	require.NoError(t, err)
	got = set.At(matched)
	rows.AddTo(got, from, through)
	require.Equal(t, want, got, "from the rows in memory")

	got = set.At(matched)
	SetChunks(got, []*ChunkRows{rows, rows}, from, through)
	require.Equal(t, want, schema.MergeSeries(got), "from the rows of two files")
	require.True(t, rows.Overlaps(0, dayStart) && rows.Overlaps(dayStart+2999, dayStart+3000))
	require.False(t, rows.Overlaps(0, dayStart-1) || rows.Overlaps(dayStart+3000, dayStart+3000))

	var cached *TSDBStreams
	for _, decodes := range []int{len(want), 0} {
		var decoded TSDBStreams
		reader := NewTSDBReader(f.index, "acme", true, cached)
		got, err = reader.Select(t.Context(), q, from, through, f.periods, &decoded)
		require.NoError(t, err)
		require.Equal(t, want, got, "from the TSDB file")
		require.Equal(t, decodes, decoded.Len())
		cached = cached.Union(&decoded)
	}
}

func TestLabelsAreThoseOfTheTenant(t *testing.T) {
	f := newTestFiles(t)
	want := map[string]struct{}{"acme": {}, "app": {}}

	set, err := DecodeSet(f.bolt, &f.periods[0], "acme", testDay)
	require.NoError(t, err)
	got := map[string]struct{}{}
	require.NoError(t, set.AddLabels(Query{}, "", got))
	require.Equal(t, want, got)

	clear(got)
	reader := NewTSDBReader(f.index, "acme", true, nil)
	require.NoError(t, reader.AddLabels(Query{}, "", dayStart+3000, dayStart+4000, got))
	require.Empty(t, got, "the file ends before that time")
	require.NoError(t, reader.AddLabels(Query{}, "", dayStart, dayStart, got))
	require.Equal(t, want, got)
}
