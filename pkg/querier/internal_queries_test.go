package querier_test

import (
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/analysis/patterns"
	"logstore/pkg/analysis/services"
	"logstore/pkg/limits"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/labelpolicy"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/sample"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/querier"
)

func TestLimitsOfInternalQueries(t *testing.T) {
	const (
		selector = `{app=~".+",env="b"}`
		filter   = selector + ` |~ "li.e"`
		count    = `count_over_time(` + filter + ` [1h])`
	)
	src := enginetest.New(enginetest.Options{})
	for _, app := range []string{"a", "b", "c"} {
		src.Add(labels.FromStrings("app", app, "env", "b"), model.Entry{Timestamp: 1, Line: "a line"})
	}
	ctx := tenant.Inject(t.Context(), "x")
	block := func(rule limits.BlockedQuery) func(*limits.Limits) {
		return func(l *limits.Limits) { l.BlockedQueries = []limits.BlockedQuery{rule} }
	}

	for name, c := range map[string]struct {
		subject string
		query   string
		set     func(*limits.Limits)
		binds   bool
	}{
		"range":           {filter, count, func(l *limits.Limits) { l.MaxQueryRange = time.Minute }, false},
		"series":          {filter, count, func(l *limits.Limits) { l.MaxQuerySeries = 1 }, false},
		"entries":         {filter, filter, func(l *limits.Limits) { l.MaxEntriesLimitPerQuery = 1 }, false},
		"required labels": {filter, filter, func(l *limits.Limits) { l.RequiredLabels = []string{"pod"} }, false},
		"few matchers":    {filter, filter, func(l *limits.Limits) { l.MinimumLabelsNumber = 3 }, false},
		"many matchers":   {filter, filter, func(l *limits.Limits) { l.MaxStreamsMatchersPerQuery = 1 }, false},
		"blocked type":    {filter, count, block(limits.BlockedQuery{Types: []string{"metric"}}), false},
		"blocked scan":    {selector, selector, block(limits.BlockedQuery{Types: []string{"limited"}}), false},
		"blocked subject": {filter, count, block(limits.BlockedQuery{Pattern: `\|~`, Regex: true}), true},
		"length":          {filter, filter, func(l *limits.Limits) { l.MaxQueryLength = time.Second }, true},
		"bytes":           {filter, filter, func(l *limits.Limits) { l.MaxQueryBytesRead = 1 }, true},
		"range and length": {filter, count, func(l *limits.Limits) {
			l.MaxQueryRange = time.Minute
			l.MaxQueryLength = 30 * time.Minute
		}, true},
	} {
		t.Run(name, func(t *testing.T) {
			q := newQuerier(t, c.set, src)
			p := params(t, c.query, 0, int64(time.Minute))
			p.Step = time.Second

			_, err := q.Query(querier.WithInternalQueries(ctx, c.subject), p.Request())
			require.Equal(t, c.binds, err != nil, "%v", err)

			_, err = q.Query(ctx, p.Request())
			require.Error(t, err, "the limit binds the user's own query")
		})
	}

	t.Run("label policy", func(t *testing.T) {
		policy, err := labelpolicy.New([]string{`{app="a"}`})
		require.NoError(t, err)
		q := newQuerier(t, func(*limits.Limits) {}, src)

		restricted := querier.WithInternalQueries(labelpolicy.Inject(ctx, policy), "")
		res, err := q.Query(restricted, params(t, filter, 0, 100).Request())
		require.NoError(t, err)
		require.Len(t, res.Value.(engine.Streams), 1)
	})
}

func TestLengthOfASample(t *testing.T) {
	short := func(l *limits.Limits) { l.MaxQueryLength = time.Minute }
	source := sample.Source{Querier: newQuerier(t, short, enginetest.New(enginetest.Options{}))}
	query, err := syntax.ParseLog(`{app="a"}`)
	require.NoError(t, err)
	req := sample.Request{Query: query, Ranges: []model.Interval{{End: int64(time.Hour)}}, Size: 10}
	ctx := querier.WithInternalQueries(tenant.Inject(t.Context(), "x"), "")

	_, err = source.Plan(ctx, req)
	require.ErrorContains(t, err, "exceeds the limit")
	source.LeastLength = time.Hour
	_, err = source.Plan(ctx, req)
	require.NoError(t, err)

	own := params(t, `{app="a"}`, 0, int64(time.Hour)).Request()
	_, err = source.Query(tenant.Inject(t.Context(), "x"), own)
	require.ErrorContains(t, err, "exceeds the limit", "the limit binds the user's own query")
}

func TestLengthOfPatternsAndServices(t *testing.T) {
	const hour = int64(time.Hour)
	src := enginetest.New(enginetest.Options{})
	src.Add(labels.FromStrings("service_name", "a"), model.Entry{Timestamp: 2*hour + 1, Line: "a line"})
	q := newQuerier(t, func(l *limits.Limits) { l.MaxQueryLength = time.Hour }, src)
	ctx := querier.WithInternalQueries(tenant.Inject(t.Context(), "x"), "")

	query, err := syntax.ParseLog(`{service_name="a"}`)
	require.NoError(t, err)
	find := func(least time.Duration) error {
		f := patterns.Finder{Config: patterns.DefaultConfig(), Querier: q}
		f.Config.AtIngest, f.Config.Keep = true, 3*time.Hour
		_, err := f.Find(ctx, patterns.Request{Query: query, Range: model.Interval{End: 3 * hour}, LeastLength: least})
		return err
	}
	require.NoError(t, find(3*time.Hour))
	require.ErrorContains(t, find(2*time.Hour), "exceeds the limit")
	require.ErrorContains(t, find(0), "exceeds the limit", "the tools for agents name no length")

	overview, err := services.Read(ctx, q, services.Request{
		Range:  model.Interval{Start: 2 * hour, End: 3 * hour},
		Step:   time.Minute,
		Shift:  time.Hour,
		Counts: true,
	})
	require.NoError(t, err, "the limit binds each range, not the one query for both")
	require.Len(t, overview.Services, 1)
}
