package querier_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/testseed"
	"logstore/internal/testshort"
	"logstore/pkg/cache"
	"logstore/pkg/cache/dataversion"
	"logstore/pkg/limits"
	"logstore/pkg/logql"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/querier"
)

// crew is a set of members that run parts of queries over one source. They are called as through RPC, and may fail.
type crew struct {
	members map[string]*querier.Querier
	// fails is called before and after a member runs a part; its error is the call's. Nil: no call fails.
	fails func(member string) error
	// sees names the members that these query for recent logs, others those that their caller queries.
	sees, others string

	mu    sync.Mutex
	calls map[string]int
}

func newCrew(t testing.TB, n int, src logql.Queryable) *crew { return newCrewThat(t, n, src, nil) }

// newCrewThat returns a crew whose members have changed dependencies.
func newCrewThat(t testing.TB, n int, src logql.Queryable, change func(*querier.Deps)) *crew {
	c := &crew{members: map[string]*querier.Querier{}, calls: map[string]int{}}
	lim, err := limits.New(limits.DefaultLimits())
	require.NoError(t, err)
	cfg := querier.DefaultConfig
	cfg.MultiTenantQueries = true
	for i := range n {
		deps := querier.Deps{
			Sources: []logql.Queryable{src}, Limits: lim, Logger: discard, Registerer: prometheus.NewRegistry(),
			Changes: func(context.Context, string, model.Interval) ([]dataversion.State, error) { return nil, nil },
			Peers:   querier.Peers{Asked: func() string { return c.sees }},
		}
		if change != nil {
			change(&deps)
		}
		q, err := querier.New(cfg, deps)
		require.NoError(t, err)
		c.members[fmt.Sprint("member-", i)] = q
	}
	return c
}

func (c *crew) peers(src logql.Queryable) querier.Peers {
	return querier.Peers{
		List: func() []string {
			var all []string
			for m := range c.members {
				all = append(all, m)
			}
			slices.Sort(all)
			return all
		},
		Call: func(ctx context.Context, member string, req []byte) ([]byte, error) {
			c.mu.Lock()
			c.calls[member]++
			c.mu.Unlock()
			if c.fails != nil {
				if err := c.fails(member); err != nil {
					return nil, err
				}
			}
			answer, err := c.members[member].Serve(ctx, slices.Clone(req))
			if c.fails != nil && err == nil {
				err = c.fails(member)
			}
			return answer, err
		},
		Stored: src, Copies: 1, Asked: func() string { return c.others },
	}
}

func (c *crew) total() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	n := 0
	for _, calls := range c.calls {
		n += calls
	}
	return n
}

// spreadQueries are metric queries of every shape; $ stands for a selector with stages, % for one without.
var spreadQueries = []string{
	`count_over_time($[5m])`, `rate($[7m])`, `sum by (app) (rate($[5m]))`, `sum without (pod) (count_over_time($[3m]))`, `sum(bytes_rate($[5m]))`,
	`bytes_over_time(%[10m])`, `avg(rate($[5m]))`, `avg by (app) (count_over_time($[5m]))`, `min(rate(%[5m]))`, `max by (level) (bytes_over_time(%[5m]))`,
	`count(rate($[5m]))`, `count by (app) (count_over_time(%[2m]) > 3)`, `stddev(count_over_time(%[5m]))`, `stdvar by (app) (rate($[5m]))`,
	`topk(3, rate(%[5m]))`, `bottomk(2, count_over_time(%[5m]))`, `topk by (app) (2, count_over_time($[5m]))`, `topk(2, sum by (pod) (rate($[5m])))`,
	`approx_topk(3, sum by (pod) (count_over_time(%[5m])))`, `sort(sum by (app) (rate(%[5m])))`, `sort_desc(count_over_time(%[5m]))`,
	`topk(3, rate(%[5m]) * 60)`, `sum(rate(%[5m]) * 60 > 1)`, `2 * sum(rate($[5m])) / 3`,
	`sum(rate($[5m])) / sum(rate(%[5m]))`, `sum by (app) (rate($[5m])) / on (app) group_left () sum by (app) (rate(%[5m]))`,
	`sum by (app) (rate($[5m])) or vector(0)`, `sum by (app) (count_over_time(%[5m])) unless sum by (app) (count_over_time($[5m]))`,
	`label_replace(sum by (app) (rate(%[5m])), "x", "<1>", "app", "(.).*")`, `label_replace(rate(%[5m]), "pod", "same", "pod", "none.*")`,
	`absent_over_time($[5m])`, `absent_over_time({app="none"}[5m])`, `sum(absent_over_time({app="none"}[5m]))`,
	`sum_over_time(% | logfmt | unwrap n [5m])`, `sum by (app) (sum_over_time(% | logfmt | unwrap n [5m]))`, `rate(% | logfmt | unwrap n [5m])`,
	`avg_over_time(% | logfmt | unwrap n [5m]) by (app)`, `min_over_time(% | logfmt | unwrap n [5m]) by (app)`, `max_over_time(% | logfmt | unwrap n [5m])`,
	`max by (app) (max_over_time(% | logfmt | unwrap n [5m]))`, `stddev_over_time(% | logfmt | unwrap n [5m]) by (level)`,
	`quantile_over_time(0.9, % | logfmt | unwrap n [5m]) by (app)`, `first_over_time(% | logfmt | unwrap n [5m])`, `last_over_time(% | logfmt | unwrap n [5m]) by (app)`,
	`count_over_time(% | logfmt [5m])`, `sum by (n) (count_over_time(% | logfmt | n < 20 [5m]))`, `count(count_over_time(% | logfmt [5m]))`,
	`count_over_time(% | drop pod [5m])`, `topk(2, count_over_time(% | drop pod [5m]))`, `max(count_over_time(% | keep app [5m]))`,
	`topk(2, rate(% | label_format pod=app [5m]))`, `count_over_time($[5m] offset 10m)`, `sum by (app) (rate($[5m] offset -3m))`, `sum by (trace) (count_over_time(% [5m]))`,
	`vector(1)`, `sum(count_over_time({app="none"}[5m]))`, `topk(3, max by (pod) (count_over_time(%[5m])))`, `sum by (app) (sum by (app, pod) (rate(%[5m])))`,
	`sum by (app) (rate($[70m]))`, `count_over_time($[50m] offset 5m)`, `min by (app) (min_over_time(% | logfmt | unwrap n [1h]))`,
	`rate_counter(% | logfmt | unwrap n [5m])`, `count(rate_counter(% | logfmt | unwrap n [5m])) by (app)`,
}

var spreadSelectors = []string{
	`{app=~".+"} |= "7"`, `{app="a"} |= "n="`, `{app=~"a|b"} != "3" | trace != "t1"`, `{pod=~".*[0-4]"} |~ "n=.*5"`, `{level="warn"} | line_format "x"`, `{app=~".+"}`,
}

var spreadLogs = []string{
	`$`, `% | logfmt`, `% | logfmt | n > 50`, `$ | label_format pod=app`, `% | drop pod`, `$ | line_format "{{.app}}"`,
}

// TestSpreadAgreesWithTheEngine compares a querier with the bare engine: random queries, repeated, under random
// settings, with members that run parts of them, fail at random and learn of delete requests at different times.
func TestSpreadAgreesWithTheEngine(t *testing.T) {
	rounds := testshort.Rounds(3)
	if os.Getenv("LOGSTORE_SOAK") != "" {
		rounds = 400
	}
	rnd := rand.New(rand.NewPCG(testseed.Of(t), 3))
	calls := 0
	for i := 0; i < rounds || calls == 0 && i < 20*rounds; i++ { // some settings distribute nothing
		calls += spreadRound(t, rnd)
		if t.Failed() {
			return
		}
	}
	require.Positive(t, calls, "no member ran a part")
}

// spreadData adds entries of many streams: some with the same timestamp, some twice, some with metadata.
func (w *world) spreadData(rnd *rand.Rand, id string, begin, end int64, n int) {
	for i := range n {
		ts := begin + rnd.Int64N(end-begin)
		if rnd.IntN(2) == 0 {
			ts -= ts % int64(20*time.Second)
		}
		l := labels.FromStrings("app", []string{"a", "b", "c"}[rnd.IntN(3)], "pod", fmt.Sprint("p", rnd.IntN(12)), "level", []string{"info", "warn"}[rnd.IntN(2)])
		e := model.Entry{Timestamp: ts, Line: fmt.Sprintf("n=%d i=%d", rnd.IntN(200), i)}
		if rnd.IntN(3) == 0 {
			e.Metadata = []model.Pair{{Name: "trace", Value: fmt.Sprint("t", rnd.IntN(4))}}
		}
		if i%8 == 0 { // The entry has another stream, but the same series.
			e.Metadata = slices.Insert(e.Metadata, 0, model.Pair{Name: "pod", Value: l.Get("pod")})
			l = labels.NewBuilder(l).Del("pod").Labels()
		}
		for range 1 + rnd.IntN(2) {
			w.logs[id].Add(l, e)
		}
	}
	w.taker(rnd).RecordWrite(id, begin, end)
}

func spreadRound(t *testing.T, rnd *rand.Rand) int {
	pick := func(list ...int) int { return list[rnd.IntN(len(list))] }
	w := newWorld(t, pick(1, 2, 4), func(l *limits.Limits, cfg *querier.Config, d *querier.Deps) {
		l.SplitQueriesByInterval = time.Duration(pick(0, 15, 60)) * time.Minute
		l.SplitInstantMetricQueriesByInterval = time.Duration(pick(0, 2, 60)) * time.Minute
		l.TSDBMaxBytesPerShard = pick(1000, 1<<20, 1<<26, 1<<30)
		l.MaxQueryParallelism, l.MaxQuerySeries = pick(2, 3, 32), 0
		cfg.MaxConcurrent = pick(1, 2, 4)
		cfg.Shards = rnd.IntN(5) > 0
		cfg.AlignStep = false
		inTopology(d, rnd.Uint64())
		if rnd.IntN(3) == 0 {
			d.Caches = querier.Caches{}
		}
	})
	if rnd.IntN(2) == 0 {
		var mu sync.Mutex
		w.crew.fails = func(string) error {
			mu.Lock()
			defer mu.Unlock()
			if rnd.IntN(12) == 0 {
				return errors.New("the member has gone")
			}
			return nil
		}
	}
	begin, end := w.now.Add(-3*time.Hour).UnixNano(), w.now.UnixNano()
	w.spreadData(rnd, "t", begin, end, 3000)
	w.spreadData(rnd, "u", begin, end, 500)
	var asked []difftest.Params
	for range 40 {
		if rnd.IntN(4) == 0 {
			w.turn(t, rnd, begin)
		}
		if rnd.IntN(8) == 0 { // late entries
			at := begin + rnd.Int64N(end-begin-int64(time.Minute))
			w.spreadData(rnd, []string{"t", "u"}[rnd.IntN(2)], at, at+int64(time.Minute), 2)
		}
		if len(asked) == 0 || rnd.IntN(3) == 0 {
			asked = append(asked, spreadParams(t, rnd, begin, end))
		}
		w.compare(t, anyTenants(rnd), asked[rnd.IntN(len(asked))])
	}
	return w.crew.total()
}

func spreadParams(t *testing.T, rnd *rand.Rand, begin, end int64) difftest.Params {
	shapes := spreadQueries
	if rnd.IntN(4) == 0 {
		shapes = spreadLogs
	}
	text := ""
	for _, r := range shapes[rnd.IntN(len(shapes))] {
		switch r {
		case '$':
			text += spreadSelectors[rnd.IntN(len(spreadSelectors)-1)]
		case '%':
			text += []string{`{app=~".+"}`, `{app="a"}`, `{app=~"a|c", level="warn"}`}[rnd.IntN(3)]
		default:
			text += string(r)
		}
	}
	text = strings.ReplaceAll(text, "<1>", "$1")
	e, err := syntax.Parse(text)
	require.NoError(t, err, text)
	p := difftest.Params{Text: text, Expr: e, Limit: []int{1, 7, 100, 5000}[rnd.IntN(4)], Categorize: rnd.IntN(3) == 0, Direction: model.Backward}
	p.Start = (begin + rnd.Int64N(end-begin)) / 1e6 * 1e6
	p.End = p.Start + rnd.Int64N(end-p.Start+int64(time.Minute))
	p.Step = []time.Duration{15 * time.Second, time.Minute, 5 * time.Minute}[rnd.IntN(3)]
	if rnd.IntN(2) == 0 {
		p.Direction = model.Forward
	}
	if _, metric := e.(syntax.SampleExpr); metric {
		p.Instant = rnd.IntN(3) == 0
	} else if rnd.IntN(6) == 0 {
		p.Interval = time.Minute
	}
	if p.Instant {
		p.Start = p.End
	}
	return p
}

// TestSpreadOfSeveralTenants queries two tenants that have equal streams in one shard.
func TestSpreadOfSeveralTenants(t *testing.T) {
	f := newFront(t, nil)
	c := newCrew(t, 2, f.src)
	f.use(t, func(l *limits.Limits, cfg *querier.Config, d *querier.Deps) {
		cfg.MultiTenantQueries, l.TSDBMaxBytesPerShard = true, 1
		d.Peers = c.peers(f.src)
	}, f.src)
	for i := range 200 {
		f.src.Add(labels.FromStrings("app", fmt.Sprint("a", i%9)), model.Entry{Timestamp: f.now.UnixNano() - int64(i), Line: fmt.Sprint("line ", i)})
	}
	ctx := tenant.Inject(t.Context(), "t|u")
	for _, text := range []string{`{app=~".+"} |= "1"`, `count_over_time({app=~".+"}[5m])`, `topk(3, rate({app=~".+"}[5m]))`, `sum by (__tenant_id__) (rate({app=~".+"}[5m]))`} {
		e, err := syntax.Parse(text)
		require.NoError(t, err)
		p := difftest.Params{Text: text, Expr: e, Start: f.now.Add(-time.Hour).UnixNano(), End: f.now.UnixNano() + 1e6, Step: time.Minute, Limit: 30}
		bare := newFront(t, func(l *limits.Limits, cfg *querier.Config, d *querier.Deps) {
			cfg.MultiTenantQueries = true
			d.Sources = []logql.Queryable{f.src}
		})
		want, err := bare.q.Query(ctx, p.Request())
		require.NoError(t, err)
		got, err := f.q.Query(ctx, p.Request())
		require.NoError(t, err)
		require.Empty(t, sameValue(want.Value, got.Value), text)
		require.Greater(t, got.Stats.Shards, int64(1), text)
	}
	require.Positive(t, c.total())
}

// lackingSource reports what the sources report while peers are down: as many as there are replicas to spare, or more.
type lackingSource struct {
	logql.Queryable
	spare bool
}

func (s lackingSource) lack(ctx context.Context) {
	logql.FetchStatsOf(ctx).Missing.Add(1)
	logql.FetchStatsOf(ctx).Incomplete.Store(!s.spare)
}

func (s lackingSource) Select(ctx context.Context, sel logql.Selection) ([]logql.Stream, error) {
	s.lack(ctx)
	return s.Queryable.Select(ctx, sel)
}

func (s lackingSource) LabelNames(ctx context.Context, sel logql.Selection) ([]string, error) {
	s.lack(ctx)
	return s.Queryable.LabelNames(ctx, sel)
}

func (s lackingSource) LabelValues(ctx context.Context, name string, sel logql.Selection) ([]string, error) {
	s.lack(ctx)
	return s.Queryable.LabelValues(ctx, name, sel)
}

func (s lackingSource) Series(ctx context.Context, sel logql.Selection) ([]labels.Labels, error) {
	s.lack(ctx)
	return s.Queryable.Series(ctx, sel)
}

// TestIncompleteResultsSaySo checks that each kind of query returns exactly one warning, with and without parts.
func TestIncompleteResultsSaySo(t *testing.T) {
	for _, parts := range []bool{false, true} {
		f := newFront(t, nil)
		src := lackingSource{Queryable: f.src}
		c := newCrew(t, 2, src)
		f.use(t, func(l *limits.Limits, _ *querier.Config, d *querier.Deps) {
			if parts {
				l.TSDBMaxBytesPerShard, l.SplitQueriesByInterval, l.SplitInstantMetricQueriesByInterval = 1, 10*time.Minute, 10*time.Minute
				d.Peers = c.peers(f.src)
			}
		}, src)
		for i := range 200 {
			f.src.Add(labels.FromStrings("app", fmt.Sprint("a", i%9)), model.Entry{Timestamp: f.now.UnixNano() - int64(i)*1e10, Line: "x"})
		}
		for _, text := range []string{`{app=~".+"} |= "x"`, `sum(count_over_time({app=~".+"} |= "x" [1h]))`} {
			e, err := syntax.Parse(text)
			require.NoError(t, err)
			for _, instant := range []bool{false, true} {
				if _, metric := e.(syntax.SampleExpr); instant && !metric {
					continue
				}
				p := difftest.Params{Text: text, Expr: e, Start: f.now.Add(-time.Hour).UnixNano(), End: f.now.UnixNano(), Step: time.Minute, Limit: 1000, Instant: instant}
				if instant {
					p.Start = p.End
				}
				for range 2 {
					require.Len(t, f.query(t, p).Warnings, 1, "%s, parts %v, instant %v", text, parts, instant)
				}
			}
		}
		require.Equal(t, parts, c.total() > 0)
	}
}

// TestSpreadErrors checks that errors of parts are returned like local ones, and that limits apply to the whole query.
func TestSpreadErrors(t *testing.T) {
	f := newFront(t, nil)
	c := newCrew(t, 2, f.src)
	f.use(t, func(l *limits.Limits, _ *querier.Config, d *querier.Deps) {
		l.TSDBMaxBytesPerShard, l.MaxQuerySeries = 1, 5
		d.Peers = c.peers(f.src)
	}, f.src)
	for i := range 300 {
		f.src.Add(labels.FromStrings("app", fmt.Sprint("a", i%30)), model.Entry{Timestamp: f.now.UnixNano() - int64(i), Line: "{"})
	}
	ask := func(text string) (engine.Result, error) {
		e, err := syntax.Parse(text)
		require.NoError(t, err)
		return f.q.Query(ofTenant(t), engine.MetricRequest{
			Query: engine.Query{
				Text:  text,
				Expr:  e,
				Start: f.now.Add(-time.Hour).UnixNano(),
				End:   f.now.UnixNano() + 1e6,
			},
			Step: time.Minute,
		})
	}
	_, err := ask(`sum by (app) (count_over_time({app=~".+"} | json [5m]))`)
	require.ErrorIs(t, err, engine.ErrPipeline)
	_, err = ask(`count_over_time({app=~".+"} |= "{" [5m])`)
	require.ErrorIs(t, err, engine.ErrMaxSeries)
	res, err := ask(`topk(3, count_over_time({app=~".+"} |= "{" [5m]))`)
	require.NoError(t, err, "the series below topk are no result")
	require.Len(t, res.Value, 3)
	require.EqualValues(t, 300, res.Stats.LinesProcessed, "each line is read once, whoever reads it")
	require.Positive(t, c.total())

	f.use(t, func(l *limits.Limits, _ *querier.Config, d *querier.Deps) {
		l.TSDBMaxBytesPerShard, l.MaxQueryBytesRead = 1, 100
		d.Peers = c.peers(f.src)
	}, f.src)
	_, err = ask(`sum(count_over_time({app=~".+"} |= "{" [5m]))`)
	require.ErrorIs(t, err, engine.ErrMaxBytesRead)
}

// TestSpreadWithoutMembers checks that a query runs locally after all members fail, and that canceling it does not wait
// for a member that hangs.
func TestSpreadWithoutMembers(t *testing.T) {
	f := newFront(t, nil)
	c := newCrew(t, 3, f.src)
	c.fails = func(string) error { return errors.New("gone") }
	f.use(t, func(l *limits.Limits, _ *querier.Config, d *querier.Deps) {
		l.TSDBMaxBytesPerShard = 1
		d.Peers = c.peers(f.src)
	}, f.src)
	for i := range 300 {
		f.src.Add(labels.FromStrings("app", fmt.Sprint("a", i%30)), model.Entry{Timestamp: f.now.UnixNano() - int64(i), Line: "x"})
	}
	e, err := syntax.Parse(`sum(count_over_time({app=~".+"} |= "x" [5m]))`)
	require.NoError(t, err)
	p := difftest.Params{Expr: e, Start: f.now.UnixNano() / 1e6 * 1e6, End: f.now.UnixNano()/1e6*1e6 + 60e9, Step: time.Minute}
	res := f.query(t, p)
	require.InDelta(t, 300, res.Value.(engine.Matrix)[0].Points[0].V, 0)
	require.LessOrEqual(t, c.total(), 3, "a member that failed is not asked again by the query")

	c.fails = nil
	called := make(chan struct{}, 100)
	peers := c.peers(f.src)
	peers.Call = func(ctx context.Context, _ string, _ []byte) ([]byte, error) {
		called <- struct{}{}
		<-ctx.Done()
		return nil, ctx.Err()
	}
	f.use(t, func(l *limits.Limits, _ *querier.Config, d *querier.Deps) {
		l.TSDBMaxBytesPerShard = 1
		d.Peers = peers
	}, f.src)
	ctx, cancel := context.WithCancel(ofTenant(t))
	go func() {
		<-called
		cancel()
	}()
	_, err = f.q.Query(ctx, p.Request())
	require.ErrorIs(t, err, context.Canceled)
}

// TestEstimatesAreKept checks that a repeated query looks up its size in the index only once.
func TestEstimatesAreKept(t *testing.T) {
	f := newFront(t, nil)
	c := newCrew(t, 2, f.src)
	index := &countingSource{Queryable: f.src}
	f.use(t, func(l *limits.Limits, _ *querier.Config, d *querier.Deps) {
		d.Caches = querier.Caches{Index: cache.NewLocal("index", cache.LocalConfig{MaxBytes: 1 << 20}, cache.Deps{})}
		l.TSDBMaxBytesPerShard = 1 << 20
		d.Peers = c.peers(index)
	}, f.src)
	for i := range 3000 {
		f.src.Add(labels.FromStrings("app", fmt.Sprint("a", i%30)), model.Entry{Timestamp: f.now.UnixNano() - int64(i)*1e9, Line: "x"})
	}
	e, err := syntax.Parse(`sum(count_over_time({app=~".+"} |= "x" [5m]))`)
	require.NoError(t, err)
	ask := func() {
		t.Helper()
		p := difftest.Params{Expr: e, Start: f.now.Add(-time.Hour).UnixNano(), End: f.now.UnixNano(), Step: time.Minute}
		res := f.query(t, p)
		require.Empty(t, sameValue(f.plain(t, p), res.Value))
	}
	ask()
	ask()
	require.EqualValues(t, 1, index.asked.Load())
	f.now = f.now.Add(6 * time.Minute)
	ask()
	require.EqualValues(t, 2, index.asked.Load(), "what is recent is asked for anew after a while")
}

// TestYoungEstimatesAreNotKept checks that index lookups are cached only for intervals that are old enough.
func TestYoungEstimatesAreNotKept(t *testing.T) {
	f := newFront(t, nil)
	c := newCrew(t, 2, f.src)
	index := &countingSource{Queryable: f.src}
	f.use(t, func(l *limits.Limits, cfg *querier.Config, d *querier.Deps) {
		cfg.KeepLookupsAfter = 24 * time.Hour
		d.Caches = querier.Caches{Index: cache.NewLocal("index", cache.LocalConfig{MaxBytes: 1 << 20}, cache.Deps{})}
		l.TSDBMaxBytesPerShard = 1 << 20
		d.Peers = c.peers(index)
	}, f.src)
	f.add("a", f.now.UnixNano()-1, "x")
	e, err := syntax.Parse(`sum(count_over_time({app=~".+"} |= "x" [5m]))`)
	require.NoError(t, err)
	for _, age := range []time.Duration{time.Hour, 30 * time.Hour} {
		index.asked.Store(0)
		end := f.now.Add(-age)
		for range 3 {
			f.query(t, difftest.Params{Expr: e, Start: end.Add(-time.Hour).UnixNano(), End: end.UnixNano(), Step: time.Minute})
		}
		want := 3
		if age > 24*time.Hour {
			want = 1
		}
		require.EqualValues(t, want, index.asked.Load(), age)
	}
}

// TestEmptyEstimatesExpire checks that the estimate of a past time without chunks does not outlast a restore.
func TestEmptyEstimatesExpire(t *testing.T) {
	f := newFront(t, nil)
	c := newCrew(t, 2, f.src)
	index := &countingSource{Queryable: f.src}
	f.use(t, func(_ *limits.Limits, _ *querier.Config, d *querier.Deps) {
		d.Caches = querier.Caches{Index: cache.NewLocal("index", cache.LocalConfig{MaxBytes: 1 << 20}, cache.Deps{})}
		d.Peers = c.peers(index)
	}, f.src)
	e, err := syntax.Parse(`sum(count_over_time({app=~".+"} |= "x" [5m]))`)
	require.NoError(t, err)
	end := f.now.Add(-30 * time.Hour)
	lookups := func() int64 {
		f.now = f.now.Add(6 * time.Minute)
		f.query(t, difftest.Params{Expr: e, Start: end.Add(-time.Hour).UnixNano(), End: end.UnixNano(), Step: time.Minute})
		return index.asked.Swap(0)
	}
	require.EqualValues(t, 1, lookups())
	f.add("a", end.UnixNano()-1, "x")
	require.EqualValues(t, 1, lookups())
	require.Zero(t, lookups())
}

// countingSource counts its calls.
type countingSource struct {
	logql.Queryable
	asked atomic.Int64
}

func (s *countingSource) Select(ctx context.Context, sel logql.Selection) ([]logql.Stream, error) {
	s.asked.Add(1)
	return s.Queryable.Select(ctx, sel)
}

// LabelNames implements logql.Queryable.
func (s *countingSource) LabelNames(ctx context.Context, sel logql.Selection) ([]string, error) {
	s.asked.Add(1)
	return s.Queryable.LabelNames(ctx, sel)
}

// LabelValues implements logql.Queryable.
func (s *countingSource) LabelValues(ctx context.Context, name string, sel logql.Selection) ([]string, error) {
	s.asked.Add(1)
	return s.Queryable.LabelValues(ctx, name, sel)
}

// Series implements logql.Queryable.
func (s *countingSource) Series(ctx context.Context, sel logql.Selection) ([]labels.Labels, error) {
	s.asked.Add(1)
	return s.Queryable.Series(ctx, sel)
}
