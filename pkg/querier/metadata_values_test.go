package querier_test

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/cluster/completeness"
	"logstore/pkg/limits"
	"logstore/pkg/logql"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/querier"
)

// selectionCounter is a source that counts the selections of queries, and notes how far back they reach.
type selectionCounter struct {
	*enginetest.Queryable
	selections atomic.Int64
	lastStart  atomic.Int64
}

func (c *selectionCounter) Select(ctx context.Context, sel logql.Selection) ([]logql.Stream, error) {
	c.selections.Add(1)
	c.lastStart.Store(sel.Interval.Start)
	return c.Queryable.Select(ctx, sel)
}

// addWithMetadata adds a line to the stream of an app. pairs has names and values in turn.
func (c *selectionCounter) addWithMetadata(app string, at int64, pairs ...string) {
	e := model.Entry{Timestamp: at, Line: fmt.Sprint("pod=parsed field=", c.selections.Add(1))}
	for i := 0; i < len(pairs); i += 2 {
		e.Metadata = append(e.Metadata, model.Pair{Name: pairs[i], Value: pairs[i+1]})
	}
	c.Add(labels.FromStrings("app", app), e)
}

// valuesOf asks for the values of a name in [start, end). The selector may be empty.
func valuesOf(t *testing.T, q *querier.Querier, name, selector string, start, end int64) (values, warnings []string) {
	t.Helper()
	r := querier.LabelRequest{Interval: model.Interval{Start: start, End: end}}
	if selector != "" {
		var err error
		r.Matchers, err = syntax.ParseSelector(selector)
		require.NoError(t, err)
	}
	ctx, gathered := querier.WithWarnings(tenant.Inject(t.Context(), "x"))
	values, err := q.LabelOrMetadataValues(ctx, name, r)
	require.NoError(t, err, name)
	return values, gathered.List()
}

func TestValuesOfMetadata(t *testing.T) {
	src := &selectionCounter{Queryable: enginetest.New(halfDescribed)}
	src.addWithMetadata("a", 9*second, "pod", "early")
	src.addWithMetadata("a", 10*second, "pod", "first")
	src.addWithMetadata("a", 500*second, "pod", "once")
	for i := range int64(3000) {
		src.addWithMetadata("a", (11+i)*second, "pod", fmt.Sprint("p", i%2))
	}
	src.addWithMetadata("a", 4000*second, "pod", "late")
	src.addWithMetadata("b", 20*second, "pod", "other")
	src.Add(labels.FromStrings("app", "c", "pod", "label"), model.Entry{Timestamp: 20 * second, Line: "x"})

	// The limits on the form of queries and on the size of their results do not bind a lookup of labels.
	q := newQuerier(t, func(l *limits.Limits) {
		l.MaxQuerySeries, l.MaxEntriesLimitPerQuery, l.RequiredLabels = 1, 1, []string{"team"}
	}, src)
	for _, c := range []struct {
		name     string
		selector string
		want     []string
	}{
		{"pod", `{app="a"}`, []string{"first", "once", "p0", "p1"}},
		{"pod", `{app="b"}`, []string{"other"}},
		{"pod", `{app=~"b|c"}`, []string{"label"}},
		{"pod", "", []string{"label"}},
		{"pod", `{app="none"}`, nil},
		{"field", `{app="a"}`, nil},
		{"drop", `{app="a"}`, nil},
		{`pod!="" | pod`, `{app="a"}`, nil},
	} {
		values, warnings := valuesOf(t, q, c.name, c.selector, 10*second, 4000*second)
		require.Equal(t, c.want, values, "%s of %s", c.name, c.selector)
		require.Empty(t, warnings)
	}

	before := src.selections.Load()
	valuesOf(t, q, "__stream_shard__", `{app="a"}`, 0, 4000*second)
	require.Equal(t, before, src.selections.Load(), "a reserved name starts no query")
}

// TestValuesOfMetadataAtOneTime has more lines of one timestamp than the search reads at first, and names that are
// keywords of LogQL.
func TestValuesOfMetadataAtOneTime(t *testing.T) {
	names := []string{"by", "count", "duration", "ip", "offset", "user"}
	src := &selectionCounter{Queryable: enginetest.New(halfDescribed)}
	for i := range 1100 {
		var pairs []string
		for _, name := range names {
			pairs = append(pairs, name, fmt.Sprint(i))
		}
		src.addWithMetadata("a", second, pairs...)
	}
	q := newQuerier(t, nil, src)
	for _, name := range names {
		values, warnings := valuesOf(t, q, name, "", 0, 2*second)
		require.Equal(t, 1100, len(values), name)
		require.Empty(t, warnings)
	}
}

func TestValuesOfMetadataAreBounded(t *testing.T) {
	const lines, step = 20_000, second / 10
	src := &selectionCounter{Queryable: enginetest.New(halfDescribed)}
	for i := range int64(lines) {
		src.addWithMetadata("a", i*step, "trace_id", fmt.Sprint(i))
	}

	values, warnings := valuesOf(t, newQuerier(t, nil, src), "trace_id", "", 0, lines*step)
	require.Len(t, values, 10_000)
	require.Contains(t, values, fmt.Sprint(lines-1))
	require.Len(t, warnings, 1)
	require.Contains(t, warnings[0], "more than 10000 values")
	require.Greater(t, src.lastStart.Load(), lines*step/3, "the oldest lines were counted")

	q := newQuerier(t, func(l *limits.Limits) { l.MaxQueryBytesRead = 100 }, src)
	_, warnings = valuesOf(t, q, "trace_id", "", 0, lines*step)
	require.Len(t, warnings, 1)
	require.Contains(t, warnings[0], "the limit on bytes read")
}

// TestNoSearchWhereNoMetadataCanExist has a period of v13 from second 100 on.
func TestNoSearchWhereNoMetadataCanExist(t *testing.T) {
	for _, allowed := range []bool{false, true} {
		src := &selectionCounter{Queryable: enginetest.New(halfDescribed)}
		src.addWithMetadata("a", 50*second)
		src.addWithMetadata("a", 150*second, "pod", "p")
		f := newFront(t, nil)
		f.use(t, func(l *limits.Limits, c *querier.Config, _ *querier.Deps) {
			l.AllowStructuredMetadata, c.BeforeV13 = allowed, model.Intervals{{End: 100 * second}}
		}, src)

		before := src.selections.Load()
		valuesOf(t, f.q, "pod", `{app="a"}`, 0, 100*second)
		require.Equal(t, allowed, src.selections.Load() > before)

		values, _ := valuesOf(t, f.q, "pod", `{app="a"}`, 0, 200*second)
		require.Equal(t, []string{"p"}, values)
		if !allowed {
			require.Equal(t, 100*second, src.lastStart.Load())
		}
	}
}

// labelOfTheDay is an index with a value of a stream at noon.
type labelOfTheDay struct{ logql.Queryable }

func (labelOfTheDay) LabelValues(_ context.Context, name string, sel logql.Selection) ([]string, error) {
	if name == "pod" && (sel.WholeDays || sel.Interval.Contains(12*3600*second)) {
		return []string{"noon"}, nil
	}
	return nil, nil
}

// TestValuesOfALabelFetchNoChunksOfLoki has a chunk without a skip index, and a later one with metadata.
func TestValuesOfALabelFetchNoChunksOfLoki(t *testing.T) {
	always := model.Intervals{{End: 1000 * second}}
	for name, test := range map[string]struct {
		beforeV13 model.Intervals
		onBoltDB  model.Intervals
		ofLabel   []string
	}{
		"boltdb-shipper v11": {always, always, []string{"noon"}},
		"boltdb-shipper v13": {nil, always, []string{"noon"}},
		"tsdb v12":           {always, nil, nil},
		"tsdb v13":           {nil, nil, nil},
	} {
		t.Run(name, func(t *testing.T) {
			layout := enginetest.Options{ChunkEntries: 1, Described: halfDescribed.Described, Bare: 2}
			src := &selectionCounter{Queryable: enginetest.New(layout)}
			src.addWithMetadata("a", 50*second, "user", "u")
			src.addWithMetadata("a", 150*second, "pod", "p")
			f := newFront(t, nil)
			f.use(t, func(_ *limits.Limits, c *querier.Config, d *querier.Deps) {
				c.BeforeV13, c.OnBoltDB, d.Stored, d.Caches = test.beforeV13, test.onBoltDB, src, querier.Caches{}
			}, labelOfTheDay{src})

			values, warnings := valuesOf(t, f.q, "pod", `{app="a"}`, 0, 100*second)
			require.Zero(t, src.Opened.Load())
			require.Equal(t, test.ofLabel, values)
			require.Len(t, warnings, 1)
			require.Contains(t, warnings[0], "before 1970-01-01T00:00:50Z was not searched")
			require.False(t, completeness.MissesLines(warnings[0]), "logcli would get an error")

			values, warnings = valuesOf(t, f.q, "pod", `{app="a"}`, 0, 200*second)
			require.Equal(t, []string{"p"}, values)
			require.Len(t, warnings, 1)

			values, warnings = valuesOf(t, f.q, "pod", `{app="a"}`, 100*second, 200*second)
			require.Equal(t, []string{"p"}, values)
			require.Empty(t, warnings)

			values, warnings = valuesOf(t, f.q, "user", `{app="a"}`, 0, 200*second)
			require.Equal(t, []string{"u"}, values, "a name that is no label is searched in all chunks")
			require.Empty(t, warnings)
		})
	}
}

func TestValuesOfALabelReadNoLinesWithoutIt(t *testing.T) {
	src := &selectionCounter{Queryable: enginetest.New(enginetest.Options{Described: halfDescribed.Described})}
	for i := range int64(100) {
		src.addWithMetadata("a", i*second+i*1001, "user", "u")
	}
	const at = 50*second + 7
	src.addWithMetadata("b", at, "pod", "p")
	f := newFront(t, nil)
	f.use(t, func(_ *limits.Limits, _ *querier.Config, d *querier.Deps) {
		d.Stored, d.Caches = src, querier.Caches{}
	}, labelOfTheDay{src})

	values, warnings := valuesOf(t, f.q, "pod", `{app="a"}`, 10*second+5, 90*second)
	require.Empty(t, values)
	require.Empty(t, warnings)
	require.Zero(t, src.Opened.Load()+src.Read.Load())

	for start, want := range map[int64][]string{at - 1: nil, at: {"p"}, at + 1: nil} {
		values, _ = valuesOf(t, f.q, "pod", `{app="b"}`, start, start+1)
		require.Equal(t, want, values)
	}
}
