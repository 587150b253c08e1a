package querier_test

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/leaktest"
	"logstore/pkg/analysis/detected"
	"logstore/pkg/deletes"
	"logstore/pkg/limits"
	"logstore/pkg/logql"
	"logstore/pkg/logql/columns"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/querier"
)

func TestMain(m *testing.M) { leaktest.Main(m) }

// perTenant has a source for each tenant.
type perTenant map[string]*enginetest.Queryable

func (p perTenant) of(ctx context.Context) *enginetest.Queryable {
	id, err := tenant.ID(ctx)
	if err != nil || p[id] == nil {
		return enginetest.New(enginetest.Options{})
	}
	return p[id]
}

func (p perTenant) Select(ctx context.Context, sel logql.Selection) ([]logql.Stream, error) {
	return p.of(ctx).Select(ctx, sel)
}

func (p perTenant) LabelNames(ctx context.Context, sel logql.Selection) ([]string, error) {
	return p.of(ctx).LabelNames(ctx, sel)
}

func (p perTenant) LabelValues(ctx context.Context, name string, sel logql.Selection) ([]string, error) {
	return p.of(ctx).LabelValues(ctx, name, sel)
}

func (p perTenant) Series(ctx context.Context, sel logql.Selection) ([]labels.Labels, error) {
	return p.of(ctx).Series(ctx, sel)
}

func newQuerier(t *testing.T, change func(*limits.Limits), sources ...logql.Queryable) *querier.Querier {
	t.Helper()
	lim := limits.DefaultLimits()
	if change != nil {
		change(&lim)
	}
	overrides, err := limits.New(lim)
	require.NoError(t, err)
	cfg := querier.DefaultConfig
	cfg.MultiTenantQueries, cfg.AlignStep = true, true
	cfg.Columns = columns.Config{MemoryBytes: 4 << 20, QueueBytes: 4 << 20}
	q, err := querier.New(cfg, querier.Deps{
		Sources: sources, Limits: overrides, Logger: slog.New(slog.NewTextHandler(io.Discard, nil)), Registerer: prometheus.NewRegistry(),
	})
	require.NoError(t, err)
	return q
}

const second = int64(time.Second)

func fill(s *enginetest.Queryable, app string, from, n int) {
	for i := range n {
		s.Add(labels.FromStrings("app", app), model.Entry{Timestamp: int64(from+i) * second, Line: fmt.Sprintf("level=info n=%d", from+i)})
	}
}

func params(t *testing.T, query string, start, end int64) difftest.Params {
	t.Helper()
	e, err := syntax.Parse(query)
	require.NoError(t, err)
	return difftest.Params{Text: query, Expr: e, Start: start, End: end, Limit: 1000, Step: time.Minute}
}

func lines(t *testing.T, res engine.Result) int {
	t.Helper()
	streams, ok := res.Value.(engine.Streams)
	require.True(t, ok)
	n := 0
	for _, s := range streams {
		n += len(s.Entries)
	}
	return n
}

// TestUnion checks that entries of two sources are returned once, and those of a single one, too.
func TestUnion(t *testing.T) {
	memory, bucket := enginetest.New(enginetest.Options{}), enginetest.New(enginetest.Options{})
	fill(bucket, "a", 0, 60)
	fill(memory, "a", 40, 60)
	fill(memory, "b", 0, 5)
	q := newQuerier(t, nil, memory, bucket)
	ctx := tenant.Inject(t.Context(), "x")
	res, err := q.Query(ctx, params(t, `{app=~".+"}`, 0, 1000*second).Request())
	require.NoError(t, err)
	require.Equal(t, 105, lines(t, res))
	stats, err := q.IndexStats(ctx, selector(t, `{app="a"}`), model.Interval{Start: 0, End: 1000 * second})
	require.NoError(t, err)
	require.EqualValues(t, 100, stats.Entries)
	names, err := q.LabelValues(ctx, "app", querier.LabelRequest{Interval: model.Interval{Start: 0, End: 1000 * second}})
	require.NoError(t, err)
	require.Equal(t, []string{"a", "b"}, names)
}

func selector(t *testing.T, text string) []*labels.Matcher {
	t.Helper()
	m, err := syntax.ParseMatchers(text)
	require.NoError(t, err)
	return m
}

func TestTenants(t *testing.T) {
	src := perTenant{"a": enginetest.New(enginetest.Options{}), "b": enginetest.New(enginetest.Options{})}
	fill(src["a"], "web", 0, 3)
	fill(src["b"], "web", 0, 4)
	q := newQuerier(t, nil, src)
	f := func(header, query string, want map[string]float64) {
		t.Helper()
		p := params(t, query, 0, 100*second)
		p.Instant = true
		res, err := q.Query(tenant.Inject(t.Context(), header), p.Request())
		require.NoError(t, err)
		vector, ok := res.Value.(engine.Vector)
		require.True(t, ok)
		got := map[string]float64{}
		for _, s := range vector {
			got[s.Labels.String()] = s.Points[0].V
		}
		require.Equal(t, want, got)
	}
	f("a", `count_over_time({app="web"}[10m])`, map[string]float64{`{app="web"}`: 3})
	f("a|b", `sum(count_over_time({app="web"}[10m]))`, map[string]float64{`{}`: 7})
	f("b|a", `count_over_time({app="web"}[10m])`, map[string]float64{`{__tenant_id__="a", app="web"}`: 3, `{__tenant_id__="b", app="web"}`: 4})
	f("a|b", `sum by (__tenant_id__) (count_over_time({app="web",__tenant_id__!="a"}[10m]))`, map[string]float64{`{__tenant_id__="b"}`: 4})
	names, err := q.LabelNames(tenant.Inject(t.Context(), "a|b"), querier.LabelRequest{Interval: model.Interval{End: 100 * second}})
	require.NoError(t, err)
	require.Equal(t, []string{"__tenant_id__", "app"}, names)
}

func TestLimits(t *testing.T) {
	src := enginetest.New(enginetest.Options{})
	fill(src, "a", 0, 10)
	ctx := tenant.Inject(t.Context(), "x")
	f := func(query string, change func(*limits.Limits), edit func(*difftest.Params), want string) {
		t.Helper()
		p := params(t, query, 0, 3600*second)
		if edit != nil {
			edit(&p)
		}
		_, err := newQuerier(t, change, src).Query(ctx, p.Request())
		require.ErrorIs(t, err, querier.ErrLimit)
		require.ErrorContains(t, err, want)
	}
	f(`{app="a"}`, nil, func(p *difftest.Params) { p.Limit = 5001 }, "max entries limit per query exceeded, limit > max_entries_limit_per_query (5001 > 5000)")
	f(`{app="a"}`, func(l *limits.Limits) { l.MaxQueryLength = time.Minute }, nil, "the query time range exceeds the limit (query length: 1h0m0s, limit: 1m)")
	f(`rate({app="a"}[1h])`, func(l *limits.Limits) { l.MaxQueryRange = 5 * time.Minute }, nil, "[interval] value exceeds limit: [1h] > [5m]")
	f(`sum(rate({app="a"}[1h])) / 2`, func(l *limits.Limits) { l.MaxQueryRange = 5 * time.Minute }, nil, "[interval] value exceeds limit")
	f(`rate({app="a"}[1m])`, nil, func(p *difftest.Params) { p.Step = 100 * time.Millisecond }, "11,000 points")

	q := newQuerier(t, func(l *limits.Limits) { l.MaxQueryLength = time.Hour }, src)
	for _, extra := range []int64{1, int64(time.Millisecond)} { // as callers round the end up
		_, err := q.Series(ctx, nil, model.Interval{Start: 0, End: 3600*second + extra})
		require.NoError(t, err)
	}
	_, err := q.Series(ctx, nil, model.Interval{Start: 0, End: 3600*second + int64(time.Millisecond) + 1})
	require.ErrorIs(t, err, querier.ErrLimit)
	_, err = q.LabelNames(ctx, querier.LabelRequest{Interval: model.Interval{Start: 0, End: 3600*second + 1}})
	require.ErrorIs(t, err, querier.ErrLimit)

	q = newQuerier(t, func(l *limits.Limits) { l.MaxQueryLookback = time.Hour }, src)
	res, err := q.Query(ctx, params(t, `{app="a"}`, 0, 3600*second).Request())
	require.NoError(t, err)
	require.Zero(t, lines(t, res), "what is older than max_query_lookback is cut off in silence")
}

func TestTimeout(t *testing.T) {
	q := newQuerier(t, func(l *limits.Limits) { l.QueryTimeout = time.Nanosecond }, slow{enginetest.New(enginetest.Options{})})
	_, err := q.Query(tenant.Inject(t.Context(), "x"), params(t, `{app="a"}`, 0, second).Request())
	require.ErrorIs(t, err, querier.ErrTimeout)
	require.ErrorContains(t, err, "query_timeout")

	ctx := tenant.Inject(t.Context(), "x")
	for _, half := range []bool{false, true} {
		err = q.WithTimeout(ctx, func(ctx context.Context) error {
			<-ctx.Done()
			if half {
				return nil
			}
			return ctx.Err()
		})
		require.ErrorIs(t, err, querier.ErrTimeout)
		require.ErrorContains(t, err, "query_timeout")
	}
	q = newQuerier(t, nil, slow{enginetest.New(enginetest.Options{})})
	require.NoError(t, q.WithTimeout(ctx, func(context.Context) error { return nil }))
}

// slow blocks until its context ends.
type slow struct{ logql.Queryable }

func (slow) Select(ctx context.Context, _ logql.Selection) ([]logql.Stream, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

func TestVolume(t *testing.T) {
	src := enginetest.New(enginetest.Options{BlockEntries: 7})
	for i := range 1000 {
		src.Add(labels.FromStrings("app", "big", "env", "x"), model.Entry{Timestamp: int64(i) * second, Line: "0123456789"})
		if i%2 == 0 {
			src.Add(labels.FromStrings("app", "small"), model.Entry{Timestamp: int64(i) * second, Line: "01234", Metadata: []model.Pair{{Name: "a", Value: "b"}}})
		}
	}
	q := newQuerier(t, func(l *limits.Limits) { l.VolumeEnabled = true }, src)
	ctx := tenant.Inject(t.Context(), "x")
	matchers, span := `{app=~".+"}`, model.Interval{End: 1000 * second}
	f := func(r querier.VolumeRequest, want string) {
		t.Helper()
		r.Matchers, r.Interval = selector(t, matchers), span
		volumes, err := q.Volume(ctx, r)
		require.NoError(t, err)
		got := ""
		for _, v := range volumes {
			got += fmt.Sprintf("%s%v ", v.Labels, v.Bytes)
		}
		require.Equal(t, want, got)
	}
	f(querier.VolumeRequest{}, `{app="big"}[10240] {app="small"}[6144] `)
	f(querier.VolumeRequest{Limit: 1}, `{app="big"}[10240] `)
	f(querier.VolumeRequest{TargetLabels: []string{"env"}}, `{env="x"}[10240] `)
	f(querier.VolumeRequest{ByLabel: true}, `{app=""}[16384] {env=""}[10240] `)
	f(querier.VolumeRequest{ByLabel: true, TargetLabels: []string{"app", "env"}}, `{app=""}[10240] {env=""}[10240] `)
	f(querier.VolumeRequest{Step: 500 * second}, `{app="big"}[5120 5120] {app="small"}[3072 3072] `)
	// The selector may accept streams without a label.
	matchers = `{app=~".+", env!="y"}`
	f(querier.VolumeRequest{}, `{app="big", env="x"}[10240] {app="small"}[6144] `)
	f(querier.VolumeRequest{TargetLabels: []string{"env"}}, `{env="x"}[10240] {}[6144] `)
	f(querier.VolumeRequest{TargetLabels: []string{"env", "pod"}}, ``)
	f(querier.VolumeRequest{ByLabel: true, TargetLabels: []string{"app", "env"}}, `{app=""}[16384] {env=""}[10240] `)
	// Steps begin at multiples of their length, wherever the interval begins.
	span.Start = 300 * second
	f(querier.VolumeRequest{Step: 500 * second}, `{app="big", env="x"}[2048 5120] {app="small"}[1024 3072] `)
}

// TestTenantLabel checks that the tenant label has the tenants as values, even if there is only one, and is not among
// the detected labels.
func TestTenantLabel(t *testing.T) {
	src := enginetest.New(enginetest.Options{})
	src.Add(labels.FromStrings("app", "a"), model.Entry{Line: "1"})
	q := newQuerier(t, nil, src)
	r := querier.LabelRequest{Interval: model.Interval{End: second}}
	for header, want := range map[string][]string{"x": {"x"}, "y|x": {"x", "y"}} {
		ctx := tenant.Inject(t.Context(), header)
		values, err := q.LabelValues(ctx, model.TenantLabel, r)
		require.NoError(t, err)
		require.Equal(t, want, values)
		offered, err := detected.Finder{Querier: q}.Labels(ctx, r)
		require.NoError(t, err)
		require.Equal(t, []detected.Label{{Label: "app", Cardinality: 1}}, offered)
	}
}

// TestTenantLabelInStages uses the tenant label in all places where other labels may be. One tenant has stored a label
// of the same name.
func TestTenantLabelInStages(t *testing.T) {
	sources := perTenant{}
	for _, id := range []string{"a", "b"} {
		src := enginetest.New(enginetest.Options{})
		src.Add(labels.FromStrings("app", "web"), model.Entry{Timestamp: second, Line: "k=1 of=" + id, Metadata: []model.Pair{{Name: "m", Value: "x"}}})
		sources[id] = src
	}
	sources["b"].Add(labels.FromStrings("app", "odd", model.TenantLabel, "a"), model.Entry{Timestamp: second, Line: "k=2 of=odd"})
	q := newQuerier(t, nil, sources)
	ctx := tenant.Inject(t.Context(), "a|b")
	lines := func(query string, want ...string) {
		t.Helper()
		res, err := q.Query(ctx, params(t, query, 0, 100*second).Request())
		require.NoError(t, err)
		var got []string
		for _, s := range res.Value.(engine.Streams) {
			for _, e := range s.Entries {
				got = append(got, s.Labels.String()+" "+e.Line)
			}
		}
		require.ElementsMatch(t, want, got, query)
	}
	const a, b = `{__tenant_id__="a", app="web", k="1", m="x", of="a"} k=1 of=a`, `{__tenant_id__="b", app="web", k="1", m="x", of="b"} k=1 of=b`
	lines(`{app="web"} | logfmt | __tenant_id__="a"`, a)
	lines(`{app="web"} | logfmt | __tenant_id__!="a"`, b)
	lines(`{app="web"} | logfmt | __tenant_id__=~"[ac]"`, a)
	lines(`{app="web"} | logfmt | __tenant_id__!~"[ac]"`, b)
	lines(`{app="web"} | __tenant_id__="a" | logfmt`, a)
	lines(`{app="web", __tenant_id__=~"a|c"} | logfmt`, a)
	lines(`{app="web", __tenant_id__!~"a|c"} | logfmt`, b)
	lines("{app=`web`} | line_format `{{.__tenant_id__}}` | label_format team=`t-{{.__tenant_id__}}` | keep team",
		`{__tenant_id__="a", team="t-a"} a`, `{__tenant_id__="b", team="t-b"} b`)
	lines(`{app="web"} | keep app, __tenant_id__`, `{__tenant_id__="a", app="web"} k=1 of=a`, `{__tenant_id__="b", app="web"} k=1 of=b`)
	lines(`{app="web"} | drop __tenant_id__, m`, `{app="web"} k=1 of=a`, `{app="web"} k=1 of=b`)
	lines(`{app="web"} | label_format owner=__tenant_id__ | drop m`, `{app="web", owner="a"} k=1 of=a`, `{app="web", owner="b"} k=1 of=b`)
	// A stored label of that name does not affect the tenant label, and is renamed.
	const odd = `{__tenant_id__="b", app="odd", original___tenant_id__="a"} k=2 of=odd`
	lines(`{app="odd"}`, odd)
	lines(`{app="odd", __tenant_id__="a"}`)
	lines(`{app="odd", original___tenant_id__="a"} | __tenant_id__="b"`, odd)

	series := func(query string, want map[string]float64) {
		t.Helper()
		p := params(t, query, 0, 0)
		p.Start, p.End, p.Instant = 10*second, 10*second, true
		res, err := q.Query(ctx, p.Request())
		require.NoError(t, err)
		got := map[string]float64{}
		for _, s := range res.Value.(engine.Vector) {
			got[s.Labels.String()] = s.Points[0].V
		}
		require.Equal(t, want, got, query)
	}
	series(`sum by (__tenant_id__) (count_over_time({app=~".+"} | logfmt | __tenant_id__=~"b" [1m]))`, map[string]float64{`{__tenant_id__="b"}`: 2})
	series(`sum by (__tenant_id__, of) (count_over_time({app="web"} | logfmt [1m]))`, map[string]float64{`{__tenant_id__="a", of="a"}`: 1, `{__tenant_id__="b", of="b"}`: 1})
	series(`sum by (t) (label_replace(count_over_time({app="web"}[1m]), "t", "$1", "__tenant_id__", "(.*)"))`, map[string]float64{`{t="a"}`: 1, `{t="b"}`: 1})

	r := querier.LabelRequest{Interval: model.Interval{End: 100 * second}}
	names, err := q.LabelNames(ctx, r)
	require.NoError(t, err)
	require.Equal(t, []string{"__tenant_id__", "app", "original___tenant_id__"}, names)
	r.Matchers, err = syntax.ParseSelector(`{app="odd"}`)
	require.NoError(t, err)
	for name, want := range map[string]string{"__tenant_id__": "b", "original___tenant_id__": "a"} {
		values, err := q.LabelValues(ctx, name, r)
		require.NoError(t, err)
		require.Equal(t, []string{want}, values)
	}
	sets, err := q.Series(ctx, [][]*labels.Matcher{r.Matchers}, r.Interval)
	require.NoError(t, err)
	require.Equal(t, []labels.Labels{labels.FromStrings("__tenant_id__", "b", "app", "odd", "original___tenant_id__", "a")}, sets)
}

// TestUnreadDeletes checks that results have a warning if the delete requests cannot be read, as deleted lines may be
// in them.
func TestUnreadDeletes(t *testing.T) {
	src := enginetest.New(enginetest.Options{})
	fill(src, "a", 0, 10)
	q := newQuerier(t, nil, deletes.QueryFilter(src, func(string) deletes.Filters { return deletes.Filters{Unread: true} }))
	ctx := tenant.Inject(t.Context(), "x")
	for _, query := range []string{`{app="a"}`, `count_over_time({app="a"}[1m])`} {
		res, err := q.Query(ctx, params(t, query, 0, 100*second).Request())
		require.NoError(t, err)
		require.Len(t, res.Warnings, 1)
		require.Contains(t, res.Warnings[0], "the delete requests cannot be read")
	}
}
