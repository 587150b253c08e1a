package engine_test

import (
	"fmt"
	"math"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/format/logline"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/logqltest/refeval"
	"logstore/pkg/logql/pipeline"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
)

// ruleOf returns the rule of a query in the store that the reference evaluator is told of.
func ruleOf(store refeval.Levels, query syntax.Expr) pipeline.Levels {
	return pipeline.Levels{
		Asked:     pipeline.NamesLevel(query),
		BeforeV13: model.Intervals{{Start: math.MinInt64, End: store.V13From}},
		Tenants:   map[string]pipeline.TenantLevels{"t": {Disallowed: store.Disallowed, Detector: store.Detector}},
	}
}

// TestLevelsAgainstPlain runs random queries over lines with and without stored levels, around a change of the schema.
func TestLevelsAgainstPlain(t *testing.T) {
	const span = 10 * time.Minute
	detectors := []*logline.Detector{
		logline.DefaultDetector, logline.DefaultDetector, logline.DefaultDetector,
		logline.NewDetector([]string{"detected_level"}, 1), nil,
	}
	for seed := range difftest.Seeds(t, "PLAIN_SEED", 30) {
		r := refeval.NewRandom(seed).AboutLevels().WithSearches()
		entries := r.Entries(20+r.IntN(100), sceneBegin, span)
		r.StoreLevels(entries)
		store := refeval.Levels{
			V13From:    sceneBegin + r.Int64N(2*int64(span)),
			Disallowed: r.IntN(2) == 0,
			Detector:   detectors[r.IntN(len(detectors))],
		}
		described := *sharply
		described.FieldBytes = r.IntN(2) << 20
		src := enginetest.New(enginetest.Options{
			BlockEntries: 2 + r.IntN(8),
			ChunkEntries: 20,
			Replicas:     r.IntN(3),
			Described:    &described,
		})
		for _, e := range entries {
			src.Add(e.Stream, e.Entry)
		}

		asker := newColumnAsker()
		for range 25 {
			p, err := difftest.RandomParams(r, sceneBegin, span)
			require.NoError(t, err, p.Text)
			p.Levels = ruleOf(store, p.Expr)
			for run := range 3 { // The second query builds columns, and the third reads them.
				diff := difftest.Diff(store.Seen(entries, p.Expr), p, func(p difftest.Params) (engine.Value, error) {
					return asker.ask(t.Context(), src, p)
				})
				require.Empty(t, diff, "PLAIN_SEED=%d, run %d: %s", seed, run, p.Text)
			}
		}
	}
}

// TestCopiesWithOtherLevelsCountOnce sends lines again, which get another level or none. A query has each entry once,
// if one of its copies passes, wherever the copies are stored.
func TestCopiesWithOtherLevelsCountOnce(t *testing.T) {
	stream := labels.FromStrings("app", "a")
	for name, layout := range map[string]enginetest.Options{
		"one head":   {Live: true},
		"two blocks": {BlockEntries: 20, Described: sharply},
		"two chunks": {BlockEntries: 7, ChunkEntries: 20, Described: sharply},
	} {
		src := enginetest.New(layout)
		for _, level := range []string{"unknown", "error"} {
			for i := range 20 {
				e := model.Entry{Timestamp: sceneBegin + int64(i/12+1)*1e9, Line: fmt.Sprint("Traceback ", i)}
				e.Metadata = []model.Pair{{Name: "detected_level", Value: level}}
				src.Add(stream, e)
			}
		}
		asker := newColumnAsker()
		ask := func(text string, direction model.Direction) engine.Value {
			expr, err := syntax.Parse(text)
			require.NoError(t, err)
			p := difftest.Params{Text: text, Expr: expr, Start: sceneBegin, End: sceneBegin + 9e9, Direction: direction}
			if _, metric := expr.(syntax.SampleExpr); metric {
				p.Start, p.Instant = p.End, true
			}
			value, err := asker.ask(t.Context(), src, p)
			require.NoError(t, err)
			return value
		}
		for _, filter := range []string{"", `| detected_level="error"`, `| detected_level!="error"`} {
			query := `{app="a"} ` + filter
			count := ask("sum(count_over_time("+query+" [1m]))", model.Forward).(engine.Vector)
			require.Len(t, count, 1, "%s: %s", name, query)
			require.EqualValues(t, 20, count[0].Points[0].V, "%s: %s", name, query)
			for _, direction := range []model.Direction{model.Forward, model.Backward} {
				streams := ask(query, direction).(engine.Streams)
				require.Len(t, streams, 1, "%s: %s", name, query)
				require.Len(t, streams[0].Entries, 20, "%s: %s", name, query)
				isError := streams[0].Labels.Get("detected_level") == "error"
				require.Equal(t, filter == `| detected_level="error"`, isError, "%s: %s", name, query)
			}
		}
	}
}

// TestLevelsOfPlainLinesNeedNoLines requires that skip indexes answer queries about levels that are not stored.
func TestLevelsOfPlainLinesNeedNoLines(t *testing.T) {
	described := *sharply
	described.FieldBytes = 1 << 20
	src := enginetest.New(enginetest.Options{BlockEntries: 10, ChunkEntries: 50, Described: &described})
	for i := range 100 {
		level := map[bool]string{true: "error", false: "info"}[i == 42]
		entry := model.Entry{Timestamp: sceneBegin + int64(i+1)*1e9, Line: fmt.Sprintf("level=%s n=%d", level, i)}
		src.Add(labels.FromStrings("app", "a"), entry)
	}

	const oneError = `{app="a", detected_level="error"} 1`
	for query, want := range map[string]struct {
		answer string
		lines  int64
	}{
		`count_over_time({app="a"} [1h])`:                                    {`{app="a"} 100`, 0},
		`sum by (detected_level) (count_over_time({app="a"} [1h])) < 9`:      {`{detected_level="error"} 1`, 0},
		`sum(count_over_time({app="a"} | detected_level="info" [1h]))`:       {`{} 99`, 0},
		`sum(count_over_time({app="a"} | __search__=~"? level:error" [1h]))`: {`{} 1`, 0},
		`sum(rate({app="a"} | logfmt | detected_level="error" [1h]))*3600`:   {`{} 1`, 0},
		`{app="a"} | detected_level="error"`:                                 {oneError, 10},
		`{app="a"} | __search__=~"? level:error"`:                            {oneError, 10},
		`{app="a"} | __search__=~"? detected_level:error"`:                   {oneError, 100},
	} {
		p := difftest.Params{Start: sceneBegin, End: sceneBegin + int64(time.Hour)}
		var err error
		p.Expr, err = syntax.Parse(query)
		require.NoError(t, err, query)
		_, p.Instant = p.Expr.(syntax.SampleExpr)
		p.Levels = ruleOf(refeval.Levels{V13From: math.MaxInt64, Detector: logline.DefaultDetector}, p.Expr)

		asker := newColumnAsker()
		value, err := asker.ask(t.Context(), src, p)
		require.NoError(t, err, query)
		require.Len(t, value, 1, query)
		switch v := value.(type) {
		case engine.Vector:
			require.Equal(t, want.answer, fmt.Sprint(v[0].Labels, " ", v[0].Points[0].V), query)
		case engine.Streams:
			require.Equal(t, want.answer, fmt.Sprint(v[0].Labels, " ", len(v[0].Entries)), query)
		}
		require.Equal(t, want.lines, asker.last.LinesProcessed, query)
	}
}

// TestCountingErrors counts the lines with errors in each grouping, if a filter asks for them.
func TestCountingErrors(t *testing.T) {
	src := enginetest.New(enginetest.Options{})
	for i, line := range []string{`{"a":1}`, "broken", "broken too"} {
		src.Add(labels.FromStrings("app", "a", "pod", "p"), model.Entry{Timestamp: sceneBegin - int64(i), Line: line})
	}
	const count = `count_over_time({app="a"} | json | __error__!="" [1h])`
	for _, around := range []string{"%s", "max(%s)", "sum without (pod) (%s)", "topk(1, %s)", "sum by (pod) (%s)"} {
		expr, err := syntax.Parse(fmt.Sprintf(around, count))
		require.NoError(t, err)
		p := difftest.Params{Expr: expr, End: sceneBegin, Instant: true}
		value, err := newColumnAsker().ask(t.Context(), src, p)
		require.NoError(t, err, around)
		require.Len(t, value, 1, around)
		require.InDelta(t, 2, value.(engine.Vector)[0].Points[0].V, 0, around)
	}
}

// TestEntryWithAndWithoutItsLevel has lines that a client sent again across an upgrade, so that only their first copies
// have a stored level. They count once in each schema.
func TestEntryWithAndWithoutItsLevel(t *testing.T) {
	const lines = 12 // More entries of one timestamp than the engine compares one by one.
	src := enginetest.New(enginetest.Options{BlockEntries: lines, ChunkEntries: lines, Described: sharply})
	for _, metadata := range [][]model.Pair{{{Name: logline.DetectedLevel, Value: "warn"}}, nil} {
		for i := range lines {
			entry := model.Entry{Timestamp: sceneBegin, Line: fmt.Sprint("level=warn n=", i), Metadata: metadata}
			src.Add(labels.FromStrings("app", "a"), entry)
		}
	}

	for _, v13From := range []int64{math.MaxInt64, 0} {
		ask := func(query string, p difftest.Params) engine.Value {
			var err error
			p.Expr, err = syntax.Parse(query)
			require.NoError(t, err)
			p.Levels = ruleOf(refeval.Levels{V13From: v13From, Disallowed: true}, p.Expr)
			value, err := newColumnAsker().ask(t.Context(), src, p)
			require.NoError(t, err)
			return value
		}
		count := ask(`count_over_time({app="a"} [1h])`, difftest.Params{End: sceneBegin, Instant: true})
		require.InDelta(t, lines, count.(engine.Vector)[0].Points[0].V, 0)
		found := ask(`{app="a"}`, difftest.Params{Start: sceneBegin, End: sceneBegin + 1})
		require.Len(t, found.(engine.Streams)[0].Entries, lines)
	}
}

// TestLevelsOfSeveralTenants hides the level only for the tenant without structured metadata.
func TestLevelsOfSeveralTenants(t *testing.T) {
	all := tenants{}
	for _, id := range []string{"a", "b"} {
		all[id] = enginetest.New(enginetest.Options{Described: sharply})
		level := []model.Pair{{Name: logline.DetectedLevel, Value: "warn"}}
		all[id].Add(labels.FromStrings("app", "a"), model.Entry{Timestamp: sceneBegin, Metadata: level})
	}
	expr, err := syntax.Parse(`sum without (app) (count_over_time({app="a"} [1h]))`)
	require.NoError(t, err)
	p := difftest.Params{Expr: expr, End: sceneBegin, Instant: true}
	p.Levels.Tenants = map[string]pipeline.TenantLevels{"a": {Disallowed: true}, "b": {}}

	value, err := newColumnAsker().ask(tenant.Inject(t.Context(), "a|b"), all, p)
	require.NoError(t, err)
	var series []string
	for _, s := range value.(engine.Vector) {
		series = append(series, s.Labels.String())
	}
	require.ElementsMatch(t, []string{`{__tenant_id__="a"}`, `{__tenant_id__="b", detected_level="warn"}`}, series)
}

// TestStagesForSource keeps from a source the filters that it would decide without the detected levels.
func TestStagesForSource(t *testing.T) {
	own := logline.NewDetector([]string{"prio"}, 1)
	for _, c := range []struct {
		detector     *logline.Detector
		stages, want string
	}{
		{logline.DefaultDetector, `| x="y" | detected_level="warn" |= "z" | a="b"`, `|= "z" | x="y"`},
		{logline.DefaultDetector, `| __search__=~"? level:warn"`, `| __search__=~"? level:warn"`},
		{logline.DefaultDetector, `|= "z" | __search__=~"? detected_level:warn"`, `|= "z"`},
		{own, `|= "z" | __search__=~"? level:warn"`, `|= "z"`},
		{nil, `| detected_level="warn"`, `| detected_level="warn"`},
	} {
		query, err := syntax.ParseLog(`{app="a"} ` + c.stages)
		require.NoError(t, err)
		rule := ruleOf(refeval.Levels{V13From: math.MaxInt64, Detector: c.detector}, query)
		query.Stages = rule.StagesForSource(query.Stages)
		require.Equal(t, `{app="a"} `+c.want, query.String())
	}
}
