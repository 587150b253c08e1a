package querier_test

import (
	"context"
	"fmt"
	"log/slog"
	"math"
	"math/rand/v2"
	"os"
	"reflect"
	"slices"
	"sort"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/testseed"
	"logstore/internal/testshort"
	"logstore/pkg/cache"
	"logstore/pkg/cache/dataversion"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/limits"
	"logstore/pkg/logql"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/querier"
)

// front is a querier with caches over a source that grows, and with a clock of its own.
type front struct {
	q       *querier.Querier
	src     *enginetest.Queryable
	log     *dataversion.WriteCounters
	now     time.Time
	results *cache.Local
	limits  *limits.Overrides
	reg     *prometheus.Registry
}

var discard = slog.New(slog.DiscardHandler)

// halfDescribed mixes chunks with and without skip indexes.
var halfDescribed = enginetest.Options{BlockEntries: 50, ChunkEntries: 150, Bare: 2, Described: &skipindex.Options{BitsPerKey: 8, MaxBytes: 1 << 20, FieldBytes: 1 << 20}}

// bare hides the skip indexes of chunks, so that all of them are read.
type bare struct{ logql.Queryable }

// Select implements logql.Queryable.
func (b bare) Select(ctx context.Context, sel logql.Selection) ([]logql.Stream, error) {
	streams, err := b.Queryable.Select(ctx, sel)
	for i := range streams {
		for k, p := range streams[i].Chunks {
			streams[i].Chunks[k] = enginetest.WithoutIndex(p)
		}
	}
	return streams, err
}

func newFront(t testing.TB, change func(*limits.Limits, *querier.Config, *querier.Deps)) *front {
	t.Helper()
	f := &front{src: enginetest.New(halfDescribed), log: dataversion.NewWriteCounters()}
	f.now = time.Unix(1_800_000_000, 0).UTC()
	f.use(t, change, f.src)
	return f
}

// use creates the querier over a source.
func (f *front) use(t testing.TB, change func(*limits.Limits, *querier.Config, *querier.Deps), src logql.Queryable) {
	t.Helper()
	f.reg = prometheus.NewRegistry()
	f.results = cache.NewLocal("results", cache.LocalConfig{MaxBytes: 64 << 20}, cache.Deps{Registerer: f.reg})
	lim := limits.DefaultLimits()
	lim.MaxQueryLength, lim.VolumeEnabled = 0, true
	cfg := querier.DefaultConfig
	deps := querier.Deps{
		Sources: []logql.Queryable{src}, Logger: discard, Registerer: f.reg,
		Now: func() time.Time { return f.now },
		Changes: func(_ context.Context, id string, span model.Interval) ([]dataversion.State, error) {
			return []dataversion.State{f.log.State(id, span)}, nil
		},
		Caches: querier.Caches{Results: f.results, Instant: f.results, Stats: f.results, Volume: f.results, Series: f.results, Labels: f.results},
	}
	if change != nil {
		change(&lim, &cfg, &deps)
	}
	var err error
	f.limits, err = limits.New(lim)
	require.NoError(t, err)
	deps.Limits = f.limits
	f.q, err = querier.New(cfg, deps)
	require.NoError(t, err)
}

// add stores an entry and counts the write.
func (f *front) add(app string, ts int64, line string) {
	f.src.Add(labels.FromStrings("app", app), model.Entry{Timestamp: ts, Line: line})
	f.log.RecordWrite("t", ts, ts)
}

func ofTenant(t testing.TB) context.Context { return tenant.Inject(t.Context(), "t") }

// plain evaluates the query with the engine alone, which reads all chunks.
func (f *front) plain(t testing.TB, p difftest.Params) engine.Value {
	t.Helper()
	res, err := new(engine.Engine).Run(ofTenant(t), bare{f.src}, p.Request(), engine.Limits{})
	require.NoError(t, err)
	return res.Value
}

func (f *front) query(t testing.TB, p difftest.Params) engine.Result {
	t.Helper()
	res, err := f.q.Query(ofTenant(t), p.Request())
	require.NoError(t, err)
	return res
}

// sameValue returns the difference between results; sums may differ in their last digits.
func sameValue(want, got engine.Value) string {
	if reflect.DeepEqual(want, got) {
		return "" // cmp.Diff takes longer than the query.
	}
	return cmp.Diff(want, got, cmpopts.EquateEmpty(), cmp.Comparer(labels.Equal), cmp.Comparer(func(a, b float64) bool {
		return a == b || math.IsNaN(a) && math.IsNaN(b) || math.Abs(a-b) <= 1e-9*max(math.Abs(a), math.Abs(b))
	}))
}

var frontQueries = []string{
	`{app=~".+"}`, `{app="a"}`, `{app="a"} |= "n=7"`, `{app=~"a|b"} | logfmt | n > 100`, `{app="none"}`, `{app="rare"} |= "x"`,
	`{app=~".+"} | logfmt | line_format "{{.n}}"`,
	`count_over_time({app=~".+"}[5m])`, `sum by (app) (rate({app=~"a|b|rare"}[10m]))`, `sum(count_over_time({app=~".+"} |= "7" [1m]))`,
	`topk(1, sum by (app) (count_over_time({app=~".+"}[3m])))`, `max_over_time({app="a"} | logfmt | unwrap n [7m]) by (app)`,
	`count_over_time({app="a"}[5m] offset 10m)`, `sum(count_over_time({app="b"}[5m] offset -7m))`,
	`absent_over_time({app="rare"}[5m])`, `sum(count_over_time({app="a"}[2m])) / sum(count_over_time({app=~".+"}[2m]))`,
	`quantile_over_time(0.9, {app="b"} | logfmt | unwrap n [10m]) by (app)`, `vector(3)`, `sum(count_over_time({app="a"}[2m])) > 3 or vector(0)`,
	`sum by (app) (bytes_over_time({app=~".+"}[90m]))`, `sum(rate({app=~".+"} |= "1" [4h]))`, `topk(1, rate({app=~"a|b"}[3h] offset 30m))`,
	`max by (app) (max_over_time({app=~".+"} | logfmt | unwrap n [3h]))`, `sum(count_over_time({app="a"}[3h])) / sum(count_over_time({app=~".+"}[5h]))`, `avg_over_time({app="a"} | logfmt | unwrap n [1m])`,
}

// TestFrontAgreesWithTheEngine compares a querier with caches to one without: random queries of one or two tenants
// under random settings, while time passes, entries arrive in time and late, delete requests are added and canceled,
// and a member joins and leaves.
func TestFrontAgreesWithTheEngine(t *testing.T) {
	rounds := testshort.Rounds(25)
	if os.Getenv("LOGSTORE_SOAK") != "" {
		rounds = 2000
	}
	rnd := rand.New(rand.NewPCG(testseed.Of(t), 1))
	for range rounds {
		metamorph(t, rnd)
		if t.Failed() {
			return
		}
	}
}

func metamorph(t *testing.T, rnd *rand.Rand) {
	intervals := []time.Duration{0, 7 * time.Minute, 15 * time.Minute, 30 * time.Minute, time.Hour, 24 * time.Hour}
	split := intervals[rnd.IntN(len(intervals))]
	w := newWorld(t, 0, func(l *limits.Limits, c *querier.Config, _ *querier.Deps) {
		l.SplitQueriesByInterval = split
		l.SplitInstantMetricQueriesByInterval = intervals[rnd.IntN(len(intervals))]
		l.MaxCacheFreshnessPerQuery = time.Duration(rnd.IntN(20)) * time.Minute
		c.AlignStep = rnd.IntN(2) == 0
	})
	begin := w.now.Add(-6 * time.Hour).UnixNano()
	n := 0
	add := func(from, to int64, count int) {
		for range count {
			app := []string{"a", "a", "b", "b", "b", "rare"}[rnd.IntN(6)]
			if app == "rare" && rnd.IntN(10) > 0 {
				app = "a"
			}
			n++
			w.write(rnd, []string{"t", "t", "u"}[rnd.IntN(3)], app, from+rnd.Int64N(to-from), fmt.Sprintf("level=info n=%d", n))
		}
	}
	add(begin, w.now.UnixNano(), 2000)
	var asked []difftest.Params
	for range 50 {
		switch rnd.IntN(8) {
		case 0: // time passes, and entries arrive
			later := w.now.Add(time.Duration(1+rnd.IntN(300)) * time.Second)
			add(w.now.UnixNano(), later.UnixNano(), rnd.IntN(20))
			w.now = later
		case 1: // late entries
			at := begin + rnd.Int64N(w.now.UnixNano()-begin)
			add(at, at+1+rnd.Int64N(int64(time.Minute)), 1+rnd.IntN(3))
		case 2, 3:
			w.turn(t, rnd, begin)
		}
		var p difftest.Params
		if len(asked) > 0 && rnd.IntN(3) > 0 {
			p = asked[rnd.IntN(len(asked))]
			if d := int64(rnd.IntN(5)) * int64(p.Step); rnd.IntN(2) == 0 {
				p.Start, p.End = p.Start+d, p.End+d
			}
		} else {
			p = randomParams(t, rnd, begin, w.now.UnixNano())
		}
		asked = append(asked, p)
		w.compare(t, anyTenants(rnd), p)
	}
}

// TestAligned checks that the points of a metric query are at multiples of the step, so that they do not move with the
// window.
func TestAligned(t *testing.T) {
	const minute = int64(time.Minute)
	at := time.Date(2026, 1, 20, 12, 0, 0, 0, time.UTC).UnixNano()
	for _, endDown := range []bool{false, true} {
		f := newFront(t, func(_ *limits.Limits, c *querier.Config, _ *querier.Deps) { c.AlignStep = endDown })
		ask := func(text string, start, end int64) (points []int64) {
			t.Helper()
			e, err := syntax.Parse(text)
			require.NoError(t, err)
			res := f.query(t, difftest.Params{Text: text, Expr: e, Start: at + start, End: at + end, Step: time.Minute})
			for _, p := range res.Value.(engine.Matrix)[0].Points {
				points = append(points, (p.T*int64(time.Millisecond)-at)/minute)
			}
			return points
		}
		within := []int64{0, 1, 2}
		if endDown {
			within = within[:2]
		}
		for _, text := range []string{`vector(1)`, `count_over_time({app="a"}[1h]) or vector(1)`} {
			require.Equal(t, []int64{0, 1, 2}, ask(text, 0, 2*minute))
			require.Equal(t, within, ask(text, 1, minute+1))
			require.Equal(t, []int64{-1, 0}, ask(text, -1, 0))
		}
		// No point is a day ahead.
		e, err := syntax.Parse(`vector(1)`)
		require.NoError(t, err)
		res := f.query(t, difftest.Params{Text: e.String(), Expr: e, Start: at - 72*60*minute, End: at, Step: 24 * time.Hour})
		require.Len(t, res.Value.(engine.Matrix)[0].Points, 4)
	}
}

// TestStartBetweenMilliseconds splits and caches a query whose start has a fraction of a millisecond.
func TestStartBetweenMilliseconds(t *testing.T) {
	f := newFront(t, func(l *limits.Limits, _ *querier.Config, _ *querier.Deps) { l.SplitQueriesByInterval = time.Hour })
	begin := f.now.Add(-6*time.Hour).UnixNano() + 12_345
	for i := range int64(300) {
		f.add("a", begin+i*60e9, "n=1")
	}
	e, err := syntax.Parse(`count_over_time({app="a"}[5m])`)
	require.NoError(t, err)
	p := difftest.Params{Text: e.String(), Expr: e, Start: begin, End: begin + 5*3600e9, Step: time.Minute}
	aligned := p
	require.False(t, f.aligned(&aligned))
	want := f.plain(t, aligned)
	first, again := f.query(t, p), f.query(t, p)
	require.Empty(t, sameValue(want, first.Value))
	require.Empty(t, sameValue(want, again.Value))
	require.GreaterOrEqual(t, first.Stats.Splits, int64(5))
	require.Positive(t, first.Stats.LinesProcessed)
	require.Zero(t, again.Stats.LinesProcessed)
}

// exact is a source whose labels are those of the entries in the interval, to the nanosecond.
type exact struct{ *enginetest.Queryable }

// Series implements logql.Queryable.
func (e exact) Series(ctx context.Context, sel logql.Selection) ([]labels.Labels, error) {
	p := difftest.Params{Expr: &syntax.LogQuery{Matchers: sel.Matchers}, Start: sel.Interval.Start, End: sel.Interval.End}
	res, err := new(engine.Engine).Run(ctx, e.Queryable, p.Request(), engine.Limits{})
	if err != nil {
		return nil, err
	}
	var out []labels.Labels
	for _, s := range res.Value.(engine.Streams) {
		out = append(out, s.Labels)
	}
	return out, nil
}

// LabelNames implements logql.Queryable.
func (e exact) LabelNames(ctx context.Context, sel logql.Selection) ([]string, error) {
	series, err := e.Series(ctx, sel)
	if len(series) == 0 {
		return nil, err
	}
	return []string{"app"}, err
}

// LabelValues implements logql.Queryable.
func (e exact) LabelValues(ctx context.Context, name string, sel logql.Selection) ([]string, error) {
	series, err := e.Series(ctx, sel)
	var out []string
	for _, s := range series {
		out = append(out, s.Get(name))
	}
	slices.Sort(out)
	return slices.Compact(out), err
}

// TestKeptLabelsAndSizes requests labels, series and sizes of past days while late entries arrive, and compares them
// with those of a querier without caches.
func TestKeptLabelsAndSizes(t *testing.T) {
	rnd := rand.New(rand.NewPCG(testseed.Of(t), 2))
	relax := func(l *limits.Limits, _ *querier.Config, _ *querier.Deps) {
		l.MaxMetadataCacheFreshness, l.MaxStatsCacheFreshness, l.MaxCacheFreshnessPerQuery = 0, 0, 0
		l.SplitMetadataQueriesByInterval = []time.Duration{time.Hour, 6 * time.Hour, 24 * time.Hour}[rnd.IntN(3)]
		l.SplitRecentMetadataQueriesByInterval = []time.Duration{0, time.Hour, 5 * time.Hour}[rnd.IntN(3)]
		l.RecentMetadataQueryWindow = []time.Duration{0, 36 * time.Hour, 300 * time.Hour}[rnd.IntN(3)]
	}
	f := newFront(t, relax)
	f.src = enginetest.New(enginetest.Options{BlockEntries: 50, ChunkEntries: 1})
	f.use(t, relax, exact{f.src})
	bare := newFront(t, func(l *limits.Limits, c *querier.Config, d *querier.Deps) {
		relax(l, c, d)
		d.Sources, d.Changes = []logql.Queryable{exact{f.src}}, nil
	})
	const hour = int64(time.Hour)
	begin := f.now.UnixNano() - 90*hour
	for i := range 600 {
		f.add(fmt.Sprint("app-", rnd.IntN(9)), begin+rnd.Int64N(90*hour), fmt.Sprintf("line %d", i))
	}
	all := labels.MustNewMatcher(labels.MatchRegexp, "app", ".+")
	ctx := ofTenant(t)
	for i := range testshort.Rounds(300) {
		if rnd.IntN(4) == 0 {
			f.add(fmt.Sprint("late-", i), begin+rnd.Int64N(90*hour), "late")
		}
		from := begin + rnd.Int64N(20)*4*hour
		span := model.Interval{Start: from, End: from + (1+rnd.Int64N(8))*6*hour}
		r := querier.LabelRequest{Matchers: []*labels.Matcher{all}, Interval: span}
		v := querier.VolumeRequest{Matchers: r.Matchers, Interval: span, Step: []int64{0, hour}[rnd.IntN(2)], Limit: 100}
		for name, ask := range map[string]func(*querier.Querier) (any, error){
			"names":  func(q *querier.Querier) (any, error) { return q.LabelNames(ctx, r) },
			"values": func(q *querier.Querier) (any, error) { return q.LabelValues(ctx, "app", r) },
			"series": func(q *querier.Querier) (any, error) { return q.Series(ctx, [][]*labels.Matcher{r.Matchers}, span) },
			"stats":  func(q *querier.Querier) (any, error) { return q.IndexStats(ctx, r.Matchers, span) },
			"volume": func(q *querier.Querier) (any, error) { return q.Volume(ctx, v) },
		} {
			want, err := ask(bare.q)
			require.NoError(t, err)
			got, err := ask(f.q)
			require.NoError(t, err)
			if diff := cmp.Diff(want, got, cmpopts.EquateEmpty(), cmp.Comparer(labels.Equal)); diff != "" {
				t.Fatalf("%s of %v: %s", name, span, diff)
			}
		}
	}
	if testing.Short() {
		return // A few rounds need not reach what is counted.
	}
	require.Positive(t, f.hits(t), "nothing came from the cache")
}

// spans records the intervals of requests for label names.
type spans struct {
	logql.Queryable
	mu    sync.Mutex
	asked []model.Interval
}

// LabelNames implements logql.Queryable.
func (s *spans) LabelNames(_ context.Context, sel logql.Selection) ([]string, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.asked = append(s.asked, sel.Interval)
	sort.Slice(s.asked, func(i, k int) bool { return s.asked[i].Start < s.asked[k].Start })
	return nil, nil
}

// TestRecentMetadataSplits checks that requests for labels have other splits in the recent window than before it.
func TestRecentMetadataSplits(t *testing.T) {
	for _, window := range []time.Duration{0, 48 * time.Hour} {
		f := newFront(t, nil)
		src := &spans{Queryable: f.src}
		f.use(t, func(l *limits.Limits, _ *querier.Config, _ *querier.Deps) {
			l.SplitMetadataQueriesByInterval, l.SplitRecentMetadataQueriesByInterval = 24*time.Hour, 6*time.Hour
			l.RecentMetadataQueryWindow = window
		}, src)
		today := f.now.Truncate(24 * time.Hour)
		span := model.Interval{Start: today.Add(-96 * time.Hour).UnixNano(), End: today.UnixNano()}
		_, err := f.q.LabelNames(ofTenant(t), querier.LabelRequest{Interval: span})
		require.NoError(t, err)
		lengths := map[time.Duration]int{}
		at := span.Start
		for _, s := range src.asked {
			require.Equal(t, at, s.Start)
			at = s.End
			lengths[time.Duration(s.End-s.Start)]++
		}
		require.Equal(t, span.End, at)
		if window == 0 {
			require.Equal(t, map[time.Duration]int{24 * time.Hour: 4}, lengths)
			continue
		}
		// The window begins at six on the third day. The fourth day is too recent to be cached, so it is requested at
		// once.
		require.Equal(t, map[time.Duration]int{24 * time.Hour: 3, 6 * time.Hour: 4}, lengths)
	}
}

// hits returns the number of cache hits.
func (f *front) hits(t *testing.T) float64 {
	t.Helper()
	families, err := f.reg.Gather()
	require.NoError(t, err)
	n := 0.0
	for _, family := range families {
		if family.GetName() == "loki_cache_hits" {
			for _, m := range family.GetMetric() {
				n += m.GetCounter().GetValue()
			}
		}
	}
	return n
}

// aligned aligns the parameters as the querier is configured to; it reports whether the interval is then empty.
func (f *front) aligned(p *difftest.Params) bool {
	if _, metric := p.Expr.(syntax.SampleExpr); metric && !p.Instant {
		step := int64(p.Step)
		if !f.q.Config().AlignStep && p.Step < 24*time.Hour {
			p.End += step - 1
		}
		p.Start -= p.Start % step
		p.End -= p.End % step
	}
	return p.End < p.Start
}

func randomParams(t *testing.T, rnd *rand.Rand, begin, now int64) difftest.Params {
	text := frontQueries[rnd.IntN(len(frontQueries))]
	e, err := syntax.Parse(text)
	require.NoError(t, err)
	p := difftest.Params{Text: text, Expr: e, Limit: []int{1, 10, 100, 5000}[rnd.IntN(4)]}
	grain := []int64{1, int64(time.Millisecond), int64(time.Second), int64(time.Minute)}[rnd.IntN(4)]
	p.Start = (begin + rnd.Int64N(now-begin)) / grain * grain
	p.End = (p.Start + 1 + rnd.Int64N(now-p.Start+int64(time.Minute))) / grain * grain
	p.End = max(p.End, p.Start)
	p.Step = []time.Duration{time.Second * 15, time.Minute, 5 * time.Minute, 7 * time.Second * 10}[rnd.IntN(4)]
	if rnd.IntN(2) == 0 {
		p.Direction = model.Forward
	}
	if _, metric := e.(syntax.SampleExpr); metric {
		p.Instant = rnd.IntN(3) == 0
	} else if rnd.IntN(5) == 0 {
		p.Interval = time.Minute
	}
	if p.Instant {
		p.Start = p.End
	}
	return p
}
