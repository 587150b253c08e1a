package querier_test

import (
	"context"
	"errors"
	"strconv"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/deletes"
	"logstore/pkg/limits"
	"logstore/pkg/logql"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/querier"
)

// paramsOf returns the parameters of a query over an interval before now.
func (f *front) paramsOf(t testing.TB, text string, from, to time.Duration) difftest.Params {
	t.Helper()
	e, err := syntax.Parse(text)
	require.NoError(t, err)
	return difftest.Params{Text: text, Expr: e, Start: f.now.Add(-from).UnixNano(), End: f.now.Add(-to).UnixNano(), Step: time.Minute, Limit: 100}
}

// keptKinds returns requests of every kind whose results are cached, over an interval two days ago.
func (f *front) keptKinds(t testing.TB) map[string]func(context.Context) error {
	t.Helper()
	query := func(text string, instant bool) func(context.Context) error {
		p := f.paramsOf(t, text, 50*time.Hour, 40*time.Hour)
		if p.Instant = instant; instant {
			p.Start = p.End
		}
		return func(ctx context.Context) error {
			_, err := f.q.Query(ctx, p.Request())
			return err
		}
	}
	all := []*labels.Matcher{labels.MustNewMatcher(labels.MatchRegexp, "app", ".+")}
	span := model.Interval{Start: f.now.Add(-50 * time.Hour).UnixNano(), End: f.now.Add(-40 * time.Hour).UnixNano()}
	r := querier.LabelRequest{Matchers: all, Interval: span}
	return map[string]func(context.Context) error{
		"range":   query(`sum(count_over_time({app=~".+"}[5m]))`, false),
		"lines":   query(`{app="none"}`, false),
		"instant": query(`sum(count_over_time({app=~".+"}[10h]))`, true),
		"names":   func(ctx context.Context) error { _, err := f.q.LabelNames(ctx, r); return err },
		"values":  func(ctx context.Context) error { _, err := f.q.LabelValues(ctx, "app", r); return err },
		"series":  func(ctx context.Context) error { _, err := f.q.Series(ctx, [][]*labels.Matcher{all}, span); return err },
		"stats":   func(ctx context.Context) error { _, err := f.q.IndexStats(ctx, all, span); return err },
		"volume": func(ctx context.Context) error {
			_, err := f.q.Volume(ctx, querier.VolumeRequest{Matchers: all, Interval: span, Limit: 10})
			return err
		},
	}
}

// keptFront returns a front that caches everything it may, and its source, which counts calls.
func keptFront(t testing.TB, change func(*limits.Limits, *querier.Config, *querier.Deps)) (*front, *countingSource) {
	t.Helper()
	f := newFront(t, nil)
	src := &countingSource{Queryable: f.src}
	f.use(t, func(l *limits.Limits, c *querier.Config, d *querier.Deps) {
		c.MultiTenantQueries = true
		l.MaxMetadataCacheFreshness, l.MaxStatsCacheFreshness, l.MaxCacheFreshnessPerQuery = 0, 0, 0
		l.SplitInstantMetricQueriesByInterval = time.Hour
		if change != nil {
			change(l, c, d)
		}
	}, src)
	for i := range 50 {
		ts := f.now.Add(-50*time.Hour).UnixNano() + int64(i)*int64(12*time.Minute)
		f.add("a", ts, "n=1")
		f.log.RecordWrite("u", ts, ts) // another tenant writes as much
	}
	return f, src
}

// asks returns how many calls of the source a request makes.
func (s *countingSource) asks(t testing.TB, ctx context.Context, ask func(context.Context) error) int64 {
	t.Helper()
	before := s.asked.Load()
	require.NoError(t, ask(ctx))
	return s.asked.Load() - before
}

// TestWhatKeptAnswersDependOn checks for each kind of request that a cached result is not used once something that it
// depends on has changed.
func TestWhatKeptAnswersDependOn(t *testing.T) {
	const retention = 100 * time.Hour
	for name, change := range map[string]func(f *front, generation *int, l *limits.Limits, ctx context.Context) context.Context{
		"tenant": func(_ *front, _ *int, _ *limits.Limits, ctx context.Context) context.Context {
			return tenant.Inject(ctx, "u")
		},
		"a bypass": func(_ *front, _ *int, _ *limits.Limits, ctx context.Context) context.Context {
			return querier.WithoutResultsCache(ctx)
		},
		"delete requests": func(_ *front, generation *int, _ *limits.Limits, ctx context.Context) context.Context {
			*generation++
			return ctx
		},
		"deletion_mode": func(_ *front, _ *int, l *limits.Limits, ctx context.Context) context.Context {
			l.DeletionMode = limits.DeletionDisabled
			return ctx
		},
		"limits": func(_ *front, _ *int, l *limits.Limits, ctx context.Context) context.Context {
			l.MaxQuerySeries++
			return ctx
		},
		"retention": func(f *front, _ *int, _ *limits.Limits, ctx context.Context) context.Context {
			f.now = f.now.Add(retention)
			return ctx
		},
	} {
		generation := 0
		f, src := keptFront(t, func(l *limits.Limits, _ *querier.Config, d *querier.Deps) {
			l.RetentionPeriod = retention
			d.Generation = func(string) string { return strconv.Itoa(generation) }
		})
		kinds := f.keptKinds(t)
		for kind, ask := range kinds {
			require.Positive(t, src.asks(t, ofTenant(t), ask), kind)
			require.Zero(t, src.asks(t, ofTenant(t), ask), "%s: it is kept", kind)
		}
		l := *f.limits.For("t")
		ctx := change(f, &generation, &l, ofTenant(t))
		require.NoError(t, f.limits.Set("t", l))
		for kind, ask := range kinds {
			require.Positive(t, src.asks(t, ctx, ask), "%s after another %s", kind, name)
		}
	}
}

// TestWhatIsNotKept repeats requests whose results must not be cached.
func TestWhatIsNotKept(t *testing.T) {
	for name, change := range map[string]func(*limits.Limits, *querier.Config, *querier.Deps){
		"a member did not answer": func(_ *limits.Limits, _ *querier.Config, d *querier.Deps) {
			d.Sources = []logql.Queryable{lackingSource{Queryable: d.Sources[0], spare: true}}
		},
		"too many did not": func(_ *limits.Limits, _ *querier.Config, d *querier.Deps) {
			d.Sources = []logql.Queryable{lackingSource{Queryable: d.Sources[0]}}
		},
		"retention may remove it": func(l *limits.Limits, _ *querier.Config, _ *querier.Deps) { l.RetentionPeriod = 30 * time.Hour },
		"it is fresh": func(l *limits.Limits, _ *querier.Config, _ *querier.Deps) {
			l.MaxMetadataCacheFreshness, l.MaxStatsCacheFreshness, l.MaxCacheFreshnessPerQuery = 60*time.Hour, 60*time.Hour, 60*time.Hour
		},
		"nobody tells what was written": func(_ *limits.Limits, _ *querier.Config, d *querier.Deps) { d.Changes = nil },
	} {
		f, src := keptFront(t, change)
		for kind, ask := range f.keptKinds(t) {
			for range 2 {
				require.Positive(t, src.asks(t, ofTenant(t), ask), "%s: %s", kind, name)
			}
		}
	}
}

// TestSeveralTenantsKeepTheLeast adds a second tenant with shorter retention or longer max_cache_freshness: the
// stricter limit applies to both.
func TestSeveralTenantsKeepTheLeast(t *testing.T) {
	for name, change := range map[string]func(*limits.Limits){
		"nothing": func(*limits.Limits) {},
		"period":  func(l *limits.Limits) { l.RetentionPeriod = 30 * time.Hour },
		"stream": func(l *limits.Limits) {
			l.RetentionStream = []limits.StreamRetention{{Period: 30 * time.Hour, Selector: `{app="a"}`}}
		},
		"freshness": func(l *limits.Limits) {
			l.MaxMetadataCacheFreshness, l.MaxStatsCacheFreshness, l.MaxCacheFreshnessPerQuery = 60*time.Hour, 60*time.Hour, 60*time.Hour
		},
	} {
		f, src := keptFront(t, nil)
		l := *f.limits.For("u")
		change(&l)
		require.NoError(t, f.limits.Set("u", l))
		for kind, ask := range f.keptKinds(t) {
			ctx := tenant.Inject(t.Context(), "t|u")
			require.Positive(t, src.asks(t, ctx, ask), kind)
			require.Equal(t, name == "nothing", src.asks(t, ctx, ask) == 0, "%s: %s", kind, name)
		}
	}
}

// TestRetentionCutsWhatIsKept repeats a query while time passes: the part that retention may have removed is read
// again, the rest comes from the cache.
func TestRetentionCutsWhatIsKept(t *testing.T) {
	f, _ := keptFront(t, func(l *limits.Limits, _ *querier.Config, _ *querier.Deps) { l.RetentionPeriod = 52 * time.Hour })
	for i := range int64(2000) {
		f.add("a", f.now.Add(-50*time.Hour).UnixNano()+i*int64(18*time.Second), "n=2")
	}
	p := f.paramsOf(t, `sum(count_over_time({app=~".+"}[5m]))`, 50*time.Hour, 40*time.Hour)
	first := f.query(t, p)
	require.Positive(t, first.Stats.LinesProcessed)
	require.Zero(t, f.query(t, p).Stats.LinesProcessed)
	for range 2 {
		f.now = f.now.Add(2 * time.Hour)
		res := f.query(t, p)
		require.Empty(t, sameValue(first.Value, res.Value))
		require.Positive(t, res.Stats.LinesProcessed)
		require.Less(t, res.Stats.LinesProcessed, first.Stats.LinesProcessed*2/3)
	}
	f.now = f.now.Add(10 * time.Hour)
	require.Equal(t, first.Stats.LinesProcessed, f.query(t, p).Stats.LinesProcessed)
}

// TestQueriesThatKnowTheTime checks that results that depend on the time of the query are not cached.
func TestQueriesThatKnowTheTime(t *testing.T) {
	f, src := keptFront(t, nil)
	for text, kept := range map[string]bool{
		`sum by (m) (count_over_time({app="a"} | label_format m="{{ now | unixEpoch }}" [5m]))`:           false,
		`sum by (m) (count_over_time({app="a"} | label_format m="{{ __timestamp__ | date .app }}" [5m]))`: true,
		`sum(bytes_over_time({app="a"} | line_format "{{ now }}" [5m]))`:                                  false,
		`sum by (m) (count_over_time({app="a"} | label_format m="{{ .known }}" [5m]))`:                    true,
		`sum by (now) (count_over_time({app="a"} | label_format now=app [5m]))`:                           true,
		`{app="a"} | line_format "{{ now }}" |= "x"`:                                                      false,
		`{app="a"} | label_format m="{{ now | unixEpoch }}" | m < 5`:                                      false,
		`{app="a"} |= "x" | line_format "{{ now }}"`:                                                      true,
	} {
		p := f.paramsOf(t, text, 50*time.Hour, 40*time.Hour)
		ask := func(ctx context.Context) error { _, err := f.q.Query(ctx, p.Request()); return err }
		require.Positive(t, src.asks(t, ofTenant(t), ask), text)
		require.Equal(t, kept, src.asks(t, ofTenant(t), ask) == 0, text)
	}
}

// TestSizesObeyLimits checks that limits apply to cached sizes, too: max_query_lookback cuts off more of the interval
// as time passes, and a lower max_query_length refuses it.
func TestSizesObeyLimits(t *testing.T) {
	all := []*labels.Matcher{labels.MustNewMatcher(labels.MatchEqual, "app", "a")}
	for kind, entries := range map[string]func(*querier.Querier, model.Interval) (int64, error){
		"stats": func(q *querier.Querier, span model.Interval) (int64, error) {
			stats, err := q.IndexStats(ofTenant(t), all, span)
			return stats.Entries, err
		},
		"volume": func(q *querier.Querier, span model.Interval) (int64, error) {
			volumes, err := q.Volume(ofTenant(t), querier.VolumeRequest{Matchers: all, Interval: span, Limit: 10})
			if err != nil {
				return 0, err
			}
			return volumes[0].Total() / int64(len("n=1")), nil
		},
	} {
		f, _ := keptFront(t, func(l *limits.Limits, _ *querier.Config, _ *querier.Deps) { l.MaxQueryLookback = 72 * time.Hour })
		f.add("a", f.now.Add(-71*time.Hour).UnixNano(), "n=1")
		span := model.Interval{Start: f.now.Add(-80 * time.Hour).UnixNano(), End: f.now.Add(-30 * time.Hour).UnixNano()}
		for _, want := range []int64{51, 50, 50} {
			got, err := entries(f.q, span)
			require.NoError(t, err, kind)
			require.Equal(t, want, got, kind)
			f.now = f.now.Add(5 * time.Hour)
		}
		l := *f.limits.For("t")
		for _, length := range []time.Duration{0, time.Hour} {
			l.MaxQueryLookback, l.MaxQueryLength = 0, length
			require.NoError(t, f.limits.Set("t", l))
			_, err := entries(f.q, span)
			require.Equal(t, length > 0, errors.Is(err, querier.ErrLimit), kind)
		}
	}
}

// TestPartsOfMembersThatKnowSomethingElse adds and cancels delete requests that the members that run parts learn of
// later or earlier than the querier, and checks that no result of the time between is cached.
func TestPartsOfMembersThatKnowSomethingElse(t *testing.T) {
	for _, text := range []string{`{app="a"} |= "secret"`, `sum(count_over_time({app=~".+"}[1m]))`} {
		w := newWorld(t, 2, func(l *limits.Limits, _ *querier.Config, _ *querier.Deps) {
			l.TSDBMaxBytesPerShard, l.SplitQueriesByInterval = 1000, 15*time.Minute
		})
		begin := w.now.Add(-3 * time.Hour).UnixNano()
		for i := range int64(3000) {
			w.add("a", begin+i*2e9, "n=1 secret")
		}
		p := w.paramsOf(t, text, 3*time.Hour, time.Hour)
		compare := func() {
			t.Helper()
			for range 2 {
				w.compare(t, "t", p)
			}
		}
		compare()
		for _, stores := range [][2]*deletes.Store{{w.here, w.there}, {w.there, w.here}} {
			id, err := stores[0].Add(t.Context(), "t", deletes.Params{Query: `{app="a"}`, Start: begin, End: w.now.UnixNano()})
			require.NoError(t, err)
			compare()
			require.NoError(t, stores[1].Refresh(t.Context()))
			compare()
			require.NoError(t, stores[0].Cancel(t.Context(), "t", id, false))
			compare()
			require.NoError(t, stores[1].Refresh(t.Context()))
			compare()
		}
		require.Positive(t, w.crew.total())
	}
}

// TestPartsOfMembersThatSeeLess has parts run on members that do not know all ingesters yet, or read the bucket alone,
// and checks that their results are not cached.
func TestPartsOfMembersThatSeeLess(t *testing.T) {
	for _, ring := range []string{"one", "one and two"} {
		f := newFront(t, nil)
		for i := range int64(3000) {
			f.add("a", f.now.Add(-3*time.Hour).UnixNano()+i*2e9, "n=1")
		}
		c := newCrewThat(t, 2, enginetest.New(halfDescribed), func(d *querier.Deps) {
			if ring == "one and two" {
				d.Changes = nil
			}
		})
		c.sees, c.others = ring, "one and two"
		f.use(t, func(l *limits.Limits, _ *querier.Config, d *querier.Deps) {
			l.TSDBMaxBytesPerShard, l.SplitQueriesByInterval = 1000, 15*time.Minute
			d.Peers = c.peers(f.src)
		}, f.src)
		p := f.paramsOf(t, `sum(count_over_time({app=~".+"}[1m]))`, 3*time.Hour, time.Hour)
		f.query(t, p)
		require.Positive(t, c.total())
		c.members = nil // all members are down
		require.Empty(t, sameValue(f.plain(t, p), f.query(t, p).Value), ring)
	}
}
