package engine_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/leaktest"
	"logstore/internal/testseed"
	"logstore/internal/testshort"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/compress"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

func TestMain(m *testing.M) { leaktest.Main(m) }

func run(t testing.TB, src logql.Queryable, query string, p difftest.Params) engine.Result {
	t.Helper()
	res, err := tryRun(src, query, p, engine.Limits{})
	require.NoError(t, err, query)
	return res
}

func tryRun(src logql.Queryable, query string, p difftest.Params, lim engine.Limits) (engine.Result, error) {
	expr, err := syntax.Parse(query)
	if err != nil {
		return engine.Result{}, err
	}
	p.Text, p.Expr = query, expr
	return new(engine.Engine).Run(context.Background(), src, p.Request(), lim)
}

// text formats a value canonically.
func text(v engine.Value) string {
	var b strings.Builder
	series := func(list []engine.Series) {
		for _, s := range list {
			fmt.Fprintf(&b, "%s", s.Labels)
			for _, p := range s.Points {
				fmt.Fprintf(&b, " %d:%.9g", p.T, p.V)
			}
			b.WriteByte('\n')
		}
	}
	switch v := v.(type) {
	case engine.Streams:
		for _, s := range v {
			fmt.Fprintf(&b, "%s\n", s.Labels)
			for _, e := range s.Entries {
				fmt.Fprintf(&b, "  %d %q\n", e.Timestamp, e.Line)
			}
		}
	case engine.Matrix:
		series(v)
	case engine.Vector:
		series(v)
	case engine.Scalar:
		fmt.Fprintf(&b, "%d:%g", v.T, v.V)
	}
	return b.String()
}

// randomEntries returns lines of a few streams, with some duplicates, equal timestamps and metadata.
func randomEntries(r *rand.Rand) (entries []model.Entry, streams []labels.Labels) {
	ts := int64(1000)
	for range 3000 {
		ts += r.Int64N(3)
		e := model.Entry{Timestamp: ts, Line: fmt.Sprintf("n=%d word=%s", r.IntN(50), words[r.IntN(4)])}
		l := labels.FromStrings("app", "a", "pod", fmt.Sprint(r.IntN(3)))
		if r.IntN(3) == 0 {
			e.Metadata = []model.Pair{{Name: "trace", Value: fmt.Sprint(r.IntN(5))}}
		}
		for range 1 + r.IntN(2)*r.IntN(2) {
			entries, streams = append(entries, e), append(streams, l)
		}
	}
	return entries, streams
}

// layouts returns sources of the same entries with many sizes of blocks and chunks, stored once, twice and three times.
func layouts(entries []model.Entry, streams []labels.Labels) map[string]*enginetest.Queryable {
	sources := map[string]*enginetest.Queryable{}
	for name, opts := range map[string]enginetest.Options{
		"one block":       {BlockEntries: 1e6, ChunkEntries: 1e6},
		"fine":            {BlockEntries: 3, ChunkEntries: 11},
		"twice":           {BlockEntries: 50, ChunkEntries: 170, Replicas: 2, Encoding: compress.Snappy},
		"thrice":          {BlockEntries: 7, ChunkEntries: 300, Replicas: 3, Live: true},
		"live":            {BlockEntries: 1e6, ChunkEntries: 1e6, Live: true},
		"described":       {BlockEntries: 40, ChunkEntries: 170, Live: true, Described: described},
		"described twice": {BlockEntries: 50, ChunkEntries: 230, Replicas: 2, Described: described},
	} {
		sources[name] = enginetest.New(opts)
		for i, e := range entries {
			sources[name].Add(streams[i], e)
		}
	}
	// Every tenth entry is late.
	sources["late"] = enginetest.New(enginetest.Options{BlockEntries: 40, ChunkEntries: 200, Live: true})
	for _, late := range []bool{false, true} {
		for i, e := range entries {
			if (i%10 == 0) == late {
				sources["late"].Add(streams[i], e)
			}
		}
	}
	return sources
}

var described = &skipindex.Options{BitsPerKey: 6, MaxBytes: 1 << 20}

func newSeed(t *testing.T) *rand.Rand {
	return rand.New(rand.NewPCG(testseed.Of(t), 1))
}

// TestMetricLayoutsAgree runs metric queries over all layouts: the results must be equal.
func TestMetricLayoutsAgree(t *testing.T) {
	r := newSeed(t)
	entries, streams := randomEntries(r)
	sources := layouts(entries, streams)
	last := entries[len(entries)-1].Timestamp
	for _, query := range testshort.Cases([]string{
		`sum(count_over_time({app="a"}[100s]))`,
		`sum by (pod) (count_over_time({app="a"} |= "timeout" [100s]))`,
		`count_over_time({app="a"}[100s])`,
		`sum by (trace) (bytes_over_time({app="a"}[100s]))`,
		`sum by (pod) (bytes_over_time({app="a"}[100s]))`,
		`max_over_time({app="a"} | logfmt | unwrap n [100s]) by (pod)`,
		`quantile_over_time(0.9, {app="a"} | logfmt | unwrap n [100s]) by (word)`,
		`sum by (word) (count_over_time({app="a"} | logfmt | n > 25 [100s]))`,
	}) {
		// The unit of time is a nanosecond here. 100s is far longer than all of the data, so a shorter range is set
		// directly.
		expr, err := syntax.Parse(query)
		require.NoError(t, err)
		syntax.Walk(expr, func(e syntax.Expr) {
			if agg, ok := e.(*syntax.RangeAggregation); ok {
				agg.Range = time.Duration(1 + r.Int64N(400))
			}
		})
		p := difftest.Params{Expr: expr, Start: 900, End: last + 100, Step: time.Duration(1 + r.Int64N(300))}
		want := ""
		for name, src := range sources {
			res, err := new(engine.Engine).Run(context.Background(), src, p.Request(), engine.Limits{})
			require.NoError(t, err)
			got := text(res.Value)
			if want == "" {
				want = got
				require.NotEmpty(t, want)
			}
			require.Equal(t, want, got, "%s, layout %s, range %v", query, name, expr)
		}
	}
}

// TestLogLayoutsAgree does the same with log queries.
func TestLogLayoutsAgree(t *testing.T) {
	testshort.Skip(t)
	r := newSeed(t)
	entries, streams := randomEntries(r)
	sources := layouts(entries, streams)
	last := entries[len(entries)-1].Timestamp
	for _, query := range []string{`{app="a"}`, `{app="a"} |= "timeout"`, `{app="a"} | trace="1"`, `{app="a"} | logfmt | n > 40`} {
		for _, p := range []difftest.Params{
			{Limit: 17}, {Limit: 17, Direction: model.Forward}, {Limit: 100000}, {Limit: 40, Interval: 25}, {Limit: 40, Interval: 25, Direction: model.Forward},
		} {
			p.Start, p.End = 1000+r.Int64N(500), last-r.Int64N(500)
			want := ""
			for name, src := range sources {
				if name == "late" && p.Interval > 0 {
					continue // of lines with equal timestamps, another one may pass the filter first
				}
				got := sortedLines(text(run(t, src, query, p).Value), p)
				if want == "" {
					want = got
				}
				require.Equal(t, want, got, "%s, layout %s, %+v", query, name, p)
			}
		}
	}
}

// sortedLines removes what may differ between layouts: which of several lines with equal timestamps are the last ones
// within the limit.
func sortedLines(text string, p difftest.Params) string {
	lines := strings.Split(text, "\n")
	if p.Limit < 1000 {
		lines = slices.DeleteFunc(lines, func(l string) bool { return !strings.HasPrefix(l, "  ") })
		for i, l := range lines {
			lines[i] = strings.Fields(l)[0]
		}
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

// TestCounts compares counts with what was stored.
func TestCounts(t *testing.T) {
	src := enginetest.New(enginetest.Options{BlockEntries: 10, ChunkEntries: 100, Replicas: 2})
	for i := range 1000 {
		src.Add(labels.FromStrings("app", "a", "pod", fmt.Sprint(i%2)), model.Entry{Timestamp: int64(i) * 1e9, Line: "x"})
	}
	res := run(t, src, `sum by (pod) (count_over_time({app="a"}[100s]))`, difftest.Params{Start: 99e9, End: 999e9, Step: 300 * time.Second})
	require.Equal(t, "{pod=\"0\"} 99000:50 399000:50 699000:50 999000:50\n{pod=\"1\"} 99000:50 399000:50 699000:50 999000:50\n", text(res.Value))
	res = run(t, src, `count_over_time({app="a", pod="1"}[1s])`, difftest.Params{Start: 0, End: 3e9, Step: time.Second})
	require.Equal(t, "{app=\"a\", pod=\"1\"} 1000:1 3000:1\n", text(res.Value))
}

// TestRateIsAQuotient checks that rates are exact to the last digit.
func TestRateIsAQuotient(t *testing.T) {
	src := enginetest.New(enginetest.Options{})
	for i := range int64(60) {
		src.Add(labels.FromStrings("app", "x"), model.Entry{Timestamp: (i + 1) * int64(time.Second), Line: fmt.Sprint("line ", i)})
	}
	res := run(t, src, `rate({app="x"}[1m])`, difftest.Params{Start: int64(time.Second), End: int64(time.Minute), Step: time.Second})
	points := res.Value.(engine.Matrix)[0].Points
	require.Len(t, points, 60)
	for i, p := range points {
		require.Equal(t, float64(i+1)/60, p.V)
	}
}

// TestRepeatsInLiveBlocks checks that an entry that was pushed several times is returned and counted once.
func TestRepeatsInLiveBlocks(t *testing.T) {
	src := enginetest.New(enginetest.Options{Live: true})
	for i := range 10 {
		for range 20 { // so many that they are not compared one by one
			src.Add(labels.FromStrings("app", "a"), model.Entry{Timestamp: int64(i / 2), Line: fmt.Sprint("line ", i)})
		}
	}
	p := difftest.Params{End: 10, Instant: true}
	require.Equal(t, "{} 0:10\n", text(run(t, src, `sum(count_over_time({app="a"}[1h]))`, p).Value))
	require.Equal(t, "{} 0:60\n", text(run(t, src, `sum(bytes_over_time({app="a"}[1h]))`, p).Value))
	require.Equal(t, "{} 0:10\n", text(run(t, src, `sum(count_over_time({app="a"} |= "line" [1h]))`, p).Value))
	require.Equal(t, "{} 0:10\n", text(run(t, src, `count(count_over_time({app="a"} | regexp "(?P<x>.$)" [1h]))`, p).Value))
	res := run(t, src, `{app="a"}`, difftest.Params{End: 10, Limit: 5})
	require.Equal(t, int64(5), res.Stats.EntriesReturned)
}

// TestTailReadsLittle checks that a query with a small limit opens and reads only the newest data of each stream.
func TestTailReadsLittle(t *testing.T) {
	testshort.Skip(t)
	src := enginetest.New(enginetest.Options{BlockEntries: 100, ChunkEntries: 1000})
	const streams, perStream = 50, 5000
	for i := range streams * perStream {
		src.Add(labels.FromStrings("app", "a", "pod", fmt.Sprint(i%streams)), model.Entry{Timestamp: int64(i) * 1e6, Line: fmt.Sprint("line ", i)})
	}
	p := difftest.Params{Start: 0, End: streams * perStream * 1e6, Limit: 100}
	for _, direction := range []model.Direction{model.Backward, model.Forward} {
		p.Direction = direction
		src.Opened.Store(0)
		res := run(t, src, `{app="a"}`, p)
		require.Equal(t, int64(100), res.Stats.EntriesReturned)
		require.LessOrEqual(t, src.Opened.Load(), int64(streams+32), direction)
		require.LessOrEqual(t, res.Stats.BlocksDecompressed, int64(streams+8), direction)
		n := 0
		for _, s := range res.Value.(engine.Streams) {
			for _, e := range s.Entries {
				if direction == model.Backward {
					require.GreaterOrEqual(t, e.Timestamp, p.End-100e6)
				} else {
					require.Less(t, e.Timestamp, int64(100e6))
				}
				n++
			}
		}
		require.Equal(t, 100, n)
	}
	// With a filter that most lines pass, little more is read.
	p.Direction = model.Backward
	res := run(t, src, `{app="a"} |= "line"`, p)
	require.LessOrEqual(t, res.Stats.BlocksDecompressed, int64(3*streams))
}

func TestLogOrder(t *testing.T) {
	src := enginetest.New(enginetest.Options{BlockEntries: 2})
	for _, e := range []model.Entry{{Timestamp: 10, Line: "a"}, {Timestamp: 20, Line: "b"}, {Timestamp: 20, Line: "c"}, {Timestamp: 20, Line: "d"}, {Timestamp: 30, Line: "e"}} {
		src.Add(labels.FromStrings("app", "a"), e)
	}
	f := func(p difftest.Params, want ...string) {
		t.Helper()
		var got []string
		for _, s := range run(t, src, `{app="a"}`, p).Value.(engine.Streams) {
			for _, e := range s.Entries {
				got = append(got, e.Line)
			}
		}
		require.Equal(t, want, got)
	}
	f(difftest.Params{Start: 10, End: 31, Limit: 10}, "e", "d", "c", "b", "a")
	f(difftest.Params{Start: 10, End: 30, Limit: 10, Direction: model.Forward}, "a", "b", "c", "d")
	f(difftest.Params{Start: 11, End: 31, Limit: 2, Direction: model.Forward}, "b", "c")
	f(difftest.Params{Start: 20, End: 20, Limit: 10}, "d", "c", "b")
	f(difftest.Params{Start: 10, End: 31}, "e", "d", "c", "b", "a")
}

func TestInterval(t *testing.T) {
	src := enginetest.New(enginetest.Options{BlockEntries: 5, ChunkEntries: 20})
	hour := int64(time.Hour)
	for i := range 120 {
		src.Add(labels.FromStrings("app", "a", "pod", fmt.Sprint(i%3)), model.Entry{Timestamp: hour + int64(i)*60e9, Line: "x"})
	}
	f := func(d model.Direction, limit int, want ...int64) {
		t.Helper()
		var got []int64
		for _, s := range run(t, src, `{app="a"}`, difftest.Params{Start: hour, End: 3 * hour, Limit: limit, Interval: 25 * time.Minute, Direction: d}).Value.(engine.Streams) {
			for _, e := range s.Entries {
				got = append(got, (e.Timestamp-hour)/60e9)
			}
		}
		slices.Sort(got)
		require.Equal(t, want, got)
	}
	f(model.Forward, 100, 0, 25, 50, 75, 100)
	f(model.Forward, 3, 0, 25, 50)
	f(model.Backward, 100, 19, 44, 69, 94, 119)
	f(model.Backward, 2, 94, 119)
}

func TestLimits(t *testing.T) {
	src := enginetest.New(enginetest.Options{BlockEntries: 100})
	for i := range 5000 {
		src.Add(labels.FromStrings("app", "a", "pod", fmt.Sprint(i%7)), model.Entry{Timestamp: int64(i), Line: fmt.Sprintf("id=%d", i)})
	}
	p := difftest.Params{Start: 0, End: 10000, Instant: true}
	f := func(query string, lim engine.Limits, sentinel error) {
		t.Helper()
		_, err := tryRun(src, query, p, lim)
		if sentinel == nil {
			require.NoError(t, err)
			return
		}
		require.ErrorIs(t, err, sentinel, query)
		require.True(t, engine.IsBadQuery(err))
	}
	f(`count_over_time({app="a"}[1s])`, engine.Limits{MaxSeries: 7}, nil)
	f(`count_over_time({app="a"}[1s])`, engine.Limits{MaxSeries: 6}, engine.ErrMaxSeries)
	f(`sum(count_over_time({app="a"} | logfmt [1s]))`, engine.Limits{MaxSeries: 6}, nil)
	f(`count(count_over_time({app="a"} | logfmt [1s]))`, engine.Limits{MaxSeries: 6}, nil) // only returned series count
	f(`count(count_over_time({app="a"} | logfmt [1s]))`, engine.Limits{Memory: holding(100_000)}, engine.ErrMaxMemory)
	f(`quantile_over_time(0.5, {app="a"} | logfmt | unwrap id [1s]) by ()`, engine.Limits{Memory: holding(1000)}, engine.ErrMaxMemory)
	f(`count_over_time({app="a"} |= "id" [1s])`, engine.Limits{MaxBytesRead: 1000}, engine.ErrMaxBytesRead)
	p.Instant = false
	p.Step = time.Second
	f(`{app="a"}`, engine.Limits{Memory: holding(1000)}, engine.ErrMaxMemory)
	f(`{app="a"} |= "nothing"`, engine.Limits{MaxBytesRead: 1000}, engine.ErrMaxBytesRead)
	p.Instant = true
	_, err := tryRun(src, `count_over_time({app="a"}[1s])`, p, engine.Limits{MaxSeries: 6})
	require.ErrorContains(t, err, "maximum number of series (6) reached for a single query; consider reducing query cardinality")
}

func TestQueryErrors(t *testing.T) {
	src := enginetest.New(enginetest.Options{})
	for i := range 10 {
		src.Add(labels.FromStrings("app", "a", "pod", fmt.Sprint(i%2)), model.Entry{Timestamp: int64(i), Line: "n=x"})
	}
	f := func(query string, sentinel error) {
		t.Helper()
		_, err := tryRun(src, query, difftest.Params{End: 100, Instant: true}, engine.Limits{})
		require.ErrorIs(t, err, sentinel)
		require.True(t, engine.IsBadQuery(err))
	}
	f(`{app="a"}`, engine.ErrInstantLog)
	f(`sum_over_time({app="a"} | logfmt | unwrap n [1s])`, engine.ErrPipeline)
	f(`sum(count_over_time({app="nope"} | pattern "" [1s]))`, engine.ErrPipeline) // even if nothing is read
	f(`count_over_time({app="a"}[1s]) + on (app) count_over_time({app="a"}[1s])`, engine.ErrManyToMany)
	f(`label_replace(count_over_time({app="a"}[1s]), "pod", "", "pod", ".*")`, engine.ErrDuplicateSeries)
	_, err := tryRun(src, `{app="a"} | pattern ""`, difftest.Params{End: 100}, engine.Limits{})
	require.ErrorIs(t, err, engine.ErrPipeline)
}

// TestEmptyLabels checks that a label without a value is missing from every series.
func TestEmptyLabels(t *testing.T) {
	src := enginetest.New(enginetest.Options{})
	src.Add(labels.FromStrings("app", "a"), model.Entry{Timestamp: 5, Line: "n=x"})
	src.Add(labels.FromStrings("app", "a"), model.Entry{Timestamp: 6, Line: "n=x x="})
	const count = `count_over_time({app="a"} | logfmt --keep-empty [1s])`
	const full = `{app="a", n="x"}`
	for query, want := range map[string]string{
		count:                                                   full,
		count + ` / 1`:                                          full,
		`topk(1, ` + count + `)`:                                full,
		`max by (n, x) (` + count + `)`:                         `{n="x"}`,
		`sum by (x) (` + count + `)`:                            `{}`,
		`sum by (x) (` + count + ` > 0)`:                        `{}`,
		`avg by (n, x) (` + count + `)`:                         `{n="x"}`,
		`max without (n) (` + count + `)`:                       `{app="a"}`,
		`sum without () (` + count + `)`:                        full,
		count + ` + on (x) 0 * count_over_time({app="a"} [1s])`: `{}`,
		`label_replace(` + count + `, "y", "", "app", "a")`:     full,
		`count_over_time({app="a"} | json x="y" | drop __error__, __error_details__ [1s])`: `{app="a"}`,
	} {
		require.Equal(t, want+" 0:2\n", text(run(t, src, query, difftest.Params{End: 100, Instant: true}).Value), query)
	}
}

// TestAbsenceOfErrors runs absent_over_time where every entry has an error. Parsers do not run if their labels are not
// used.
func TestAbsenceOfErrors(t *testing.T) {
	src := enginetest.New(enginetest.Options{})
	src.Add(labels.FromStrings("app", "a"), model.Entry{Timestamp: 5, Line: "n=x"})
	for query, fails := range map[string]bool{
		`absent_over_time({app="a"} | app > 1 [1s])`:                          true, // from the metadata alone
		`absent_over_time({app="a"} |= "n" | app > 1 [1s])`:                   true,
		`absent_over_time({app="a"} | json | app="a" [1s])`:                   true,
		`sum(absent_over_time({app="a"} | json b | b="" [1s]))`:               true,
		`absent_over_time({app="a"} | json [1s])`:                             false,
		`absent_over_time({app="a"} | json b | unpack [1s])`:                  false,
		`absent_over_time({app="a"} | logfmt | unwrap n [1s])`:                true,
		`absent_over_time({app="a"} | logfmt | n > 1 or n=` + "``" + ` [1s])`: true,
	} {
		res, err := tryRun(src, query, difftest.Params{End: 100, Instant: true}, engine.Limits{})
		if fails {
			require.ErrorIs(t, err, engine.ErrPipeline, query)
			continue
		}
		require.NoError(t, err, query)
		require.Empty(t, text(res.Value), query)
	}
}

// brokenSource has a chunk that fails to open.
type brokenSource struct {
	*enginetest.Queryable
	open func(ctx context.Context) (*chunk.Chunk, error)
}

type brokenChunk struct {
	logql.LazyChunk
	open func(ctx context.Context) (*chunk.Chunk, error)
}

func (p brokenChunk) Open(ctx context.Context) (*chunk.Chunk, error) { return p.open(ctx) }

func (s brokenSource) Select(ctx context.Context, sel logql.Selection) ([]logql.Stream, error) {
	streams, err := s.Queryable.Select(ctx, sel)
	if len(streams) > 0 {
		last := &streams[len(streams)-1]
		last.Chunks[len(last.Chunks)-1] = brokenChunk{last.Chunks[len(last.Chunks)-1], s.open}
	}
	return streams, err
}

func bigSource() *enginetest.Queryable {
	src := enginetest.New(enginetest.Options{BlockEntries: 10, ChunkEntries: 100})
	for i := range 20000 {
		src.Add(labels.FromStrings("app", "a", "pod", fmt.Sprint(i%20)), model.Entry{Timestamp: int64(i), Line: "line"})
	}
	return src
}

var shapes = []string{`{app="a"} |= "nothing"`, `sum(count_over_time({app="a"} |= "line" [1h]))`, `count_over_time({app="a"}[1h])`}

func TestOpenFails(t *testing.T) {
	broken := errors.New("bucket is gone")
	src := brokenSource{bigSource(), func(context.Context) (*chunk.Chunk, error) { return nil, broken }}
	for _, query := range shapes {
		_, err := tryRun(src, query, difftest.Params{Start: 0, End: 1e6, Step: time.Second, Limit: 10}, engine.Limits{})
		require.ErrorIs(t, err, broken, query)
		require.False(t, engine.IsBadQuery(err))
	}
}

// TestCancel checks that a canceled query soon returns the context's error, and ends all of its goroutines.
func TestCancel(t *testing.T) {
	for _, query := range shapes {
		ctx, cancel := context.WithCancel(context.Background())
		src := brokenSource{bigSource(), func(ctx context.Context) (*chunk.Chunk, error) {
			cancel()
			<-ctx.Done()
			return nil, fmt.Errorf("cannot read: %w", ctx.Err())
		}}
		expr, err := syntax.Parse(query)
		require.NoError(t, err)
		_, err = new(engine.Engine).Run(ctx, src, difftest.Params{Expr: expr, Start: 0, End: 1e6, Step: time.Second, Limit: 10}.Request(), engine.Limits{})
		require.Equal(t, context.Canceled, err, query)
		require.False(t, engine.IsBadQuery(err))
		cancel()
	}
}

func TestTenants(t *testing.T) {
	all := tenants{}
	for _, id := range []string{"x", "y"} {
		all[id] = enginetest.New(enginetest.Options{})
		all[id].Add(labels.FromStrings("app", "a"), model.Entry{Timestamp: 5, Line: "line of " + id})
	}
	p := difftest.Params{End: 100, Instant: true}
	require.Equal(t, "{__tenant_id__=\"x\", app=\"a\"} 0:1\n{__tenant_id__=\"y\", app=\"a\"} 0:1\n", text(run(t, all, `count_over_time({app="a"}[1s])`, p).Value))
	require.Equal(t, "{} 0:2\n", text(run(t, all, `sum(count_over_time({app="a"}[1s]))`, p).Value))
	require.Equal(t, "{__tenant_id__=\"x\"} 0:1\n{__tenant_id__=\"y\"} 0:1\n", text(run(t, all, `sum by (__tenant_id__) (count_over_time({app="a"}[1s]))`, p).Value))
	require.Equal(t, "{app=\"a\"} 0:2\n", text(run(t, all, `sum without (__tenant_id__) (count_over_time({app="a"}[1s]))`, p).Value))
	require.Equal(t, "{__tenant_id__=\"y\", app=\"a\"}\n  5 \"line of y\"\n", text(run(t, all, `{app="a", __tenant_id__="y"}`, difftest.Params{End: 100}).Value))
}

// TestEqualRangesRunOnce checks that a range aggregation that a query has several times is evaluated once.
func TestEqualRangesRunOnce(t *testing.T) {
	src := bigSource()
	run(t, src, `sum(count_over_time({app="a"}[1h]))`, difftest.Params{End: 1e6, Instant: true})
	once := src.Opened.Swap(0)
	res := run(t, src, `sum(count_over_time({app="a"}[1h])) / (sum(count_over_time({app="a"}[1h])) + sum(count_over_time({app="a"}[1h])))`, difftest.Params{End: 1e6, Instant: true})
	require.Equal(t, "{} 1:0.5\n", text(res.Value))
	require.Equal(t, once, src.Opened.Load())
}

// TestCountsNeedNoBlocks checks that counts of whole blocks use their metadata and decompress nothing.
func TestCountsNeedNoBlocks(t *testing.T) {
	src := enginetest.New(enginetest.Options{BlockEntries: 10, ChunkEntries: 100})
	for i := range 20000 {
		src.Add(labels.FromStrings("app", "a", "pod", fmt.Sprint(i%20)), model.Entry{Timestamp: int64(i), Line: "line"})
	}
	res := run(t, src, `sum by (pod) (count_over_time({app="a"}[1h]))`, difftest.Params{End: 1e6, Instant: true})
	require.Zero(t, res.Stats.BlocksDecompressed)
	require.Contains(t, text(res.Value), `{pod="7"} 1:1000`)
	res = run(t, src, `sum by (pod) (bytes_over_time({app="a"}[1h]))`, difftest.Params{End: 1e6, Instant: true})
	require.Zero(t, res.Stats.BlocksDecompressed)
	require.Contains(t, text(res.Value), `{pod="7"} 1:4000`)
}

// TestApproxTopK checks that approx_topk is as exact as topk.
func TestApproxTopK(t *testing.T) {
	r := newSeed(t)
	entries, streams := randomEntries(r)
	src := layouts(entries, streams)["fine"]
	p := difftest.Params{End: entries[len(entries)-1].Timestamp, Instant: true}
	const inner = `sum by (word) (count_over_time({app="a"} | logfmt [1h]))`
	want := text(run(t, src, `topk(3, `+inner+`)`, p).Value)
	require.Equal(t, 3, strings.Count(want, "word="))
	require.Equal(t, want, text(run(t, src, `approx_topk(3, `+inner+`)`, p).Value))
}

// TestQuantileWithinMemory checks that quantiles are exact while the samples fit into the query's memory limit, and
// within one percent if they do not.
func TestQuantileWithinMemory(t *testing.T) {
	testshort.Skip(t)
	src := enginetest.New(enginetest.Options{BlockEntries: 500, ChunkEntries: 5000})
	const n = 60_000
	for i := range n {
		src.Add(labels.FromStrings("app", "a"), model.Entry{Timestamp: int64(i + 1), Line: fmt.Sprintf("v=%d", i)})
	}
	ask := func(memory int64) float64 {
		expr, err := syntax.Parse(`quantile_over_time(0.5, {app="a"} | logfmt | unwrap v [1h]) by (app)`)
		require.NoError(t, err)
		res, err := new(engine.Engine).Run(context.Background(), src, engine.MetricRequest{
			Query:   engine.Query{Expr: expr, End: n},
			Instant: true,
		}, engine.Limits{Memory: holding(memory)})
		require.NoError(t, err)
		require.Equal(t, memory < 1<<20, res.Stats.Parts[0].Estimated > 0)
		return res.Value.(engine.Vector)[0].Points[0].V
	}
	require.Equal(t, (n-1)/2.0, ask(8<<20))
	got := ask(512 << 10)
	require.NotEqual(t, (n-1)/2.0, got)
	require.InEpsilon(t, (n-1)/2.0, got, 0.01)
}
