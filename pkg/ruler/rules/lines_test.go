package rules

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

type texts = map[string]string

func ruleWith(expr, annotation string) string {
	return fmt.Sprintf("groups:\n- name: g\n  rules:\n  - alert: A\n    expr: %q\n    annotations: {text: %q}\n",
		expr, annotation)
}

// evalOver evaluates a rule over the lines of a source. It also returns the log. Each query is parsed from its text, as
// other members do.
func evalOver(t *testing.T, source *enginetest.Queryable, expr, annotation string) (outcome, string) {
	t.Helper()
	run := func(ctx context.Context, req engine.Request) (_ engine.Result, err error) {
		p := req.Common()
		if p.Expr, err = syntax.Parse(p.Text); err != nil {
			t.Errorf("%s: %v", p.Text, err)
			return engine.Result{}, err
		}
		return new(engine.Engine).Run(ctx, source, req.With(p), engine.Limits{})
	}
	var log strings.Builder
	b := newBench(t, ruleWith(expr, annotation))
	b.e.opts.Logs = func(ctx context.Context, p engine.LogRequest) (engine.Result, error) { return run(ctx, p) }
	b.e.opts.Logger = slog.New(slog.NewTextHandler(&log, nil))
	query := func(ctx context.Context, text string, ts time.Time) ([]Sample, error) {
		res, err := run(ctx, engine.MetricRequest{Query: engine.Query{Text: text, End: ts.UnixNano()}, Instant: true})
		if err != nil {
			return nil, err
		}
		var samples []Sample
		for _, s := range res.Value.(engine.Vector) {
			samples = append(samples, Sample{Labels: s.Labels, Value: s.Points[0].V})
		}
		return samples, nil
	}
	var res Result
	// On virtual time a slow machine does not use up the time for lookups.
	synctest.Test(t, func(t *testing.T) { res = b.e.Eval(t.Context(), epoch, query) })
	return outcome{res, b.e.Due(epoch)}, log.String()
}

// annotationsOver evaluates a rule over some lines, and returns the annotation by the labels of each alert.
func annotationsOver(t *testing.T, expr, annotation string) map[string]string {
	t.Helper()
	source := enginetest.New(enginetest.Options{})
	for _, l := range []struct {
		app  string
		age  time.Duration
		line string
	}{
		{"a", time.Minute, "error too old"}, {"a", 50 * time.Second, "error code=1 took=5"},
		{"a", 40 * time.Second, "error code=2"}, {"a", 30 * time.Second, "fine took=7"}, {"a", 0, "error bare"},
		{"a", -time.Second, "error too new"}, {"b", 20 * time.Second, "error code=1"},
		{"c", 10 * time.Second, "\x1b[31m{{ 1 }}\x1b[0m\x00\xff" + strings.Repeat("x", maxLineBytes)},
	} {
		source.Add(labels.FromStrings("app", l.app), model.Entry{Timestamp: epoch.Add(-l.age).UnixNano(), Line: l.line})
	}
	res, _ := evalOver(t, source, expr, annotation)
	return annotationsByLabels(res)
}

func annotationsByLabels(res outcome) texts {
	got := map[string]string{}
	for i := range res.Alerts {
		a := &res.Alerts[i]
		got[labels.NewBuilder(a.Labels).Del(labels.AlertName).Labels().String()] = a.Annotations.Get("text")
	}
	return got
}

func TestLinesBehindAnAlert(t *testing.T) {
	const (
		errs   = `count_over_time({app=~"a|b"} |= "error" | logfmt [1m])`
		ofA    = "error bare;error code=2;error code=1 took=5;"
		byApp  = `sum by (app) (` + errs + `)`
		ofCode = "error code=1;error code=1 took=5;"
	)
	each := texts{`{app="a"}`: ofA, `{app="b"}`: "error code=1;"}
	for _, c := range []struct {
		expr string
		want texts
	}{
		{byApp + ` > 0`, each},
		{`0 < ` + byApp, each},
		{`scalar(sum(count_over_time({app="a"}[1m]))) / 100 < ` + byApp, each},
		{byApp + ` / sum by (app) (count_over_time({app=~".+"}[1m]))`, each},
		{`sum by (app, nothing) (` + errs + `) / on (app) ` + byApp, each},
		{`sum without (code, took) (` + errs + `)`, each},
		{`topk(1, ` + byApp + `)`, texts{`{app="a"}`: ofA}},
		{`label_replace(` + byApp + ` > 1, "team", "x", "app", ".*")`, texts{`{app="a", team="x"}`: ofA}},
		{
			`sum(count_over_time({app="a"} |= "error" [1m] offset 45s))`,
			texts{`{}`: "error code=1 took=5;error too old;"},
		},
		{
			`max_over_time({app="a"} | logfmt | unwrap took [1m]) by ()`,
			texts{`{}`: "fine took=7;error code=1 took=5;"},
		},
		{`absent_over_time({app="z"}[1m])`, texts{`{app="z"}`: ""}},
		{
			`sum by (app) (count_over_time({app="b"} | label_format app="renamed" [1m]))`,
			texts{`{app="renamed"}`: "error code=1;"},
		},
		{`sum(count_over_time({app="b"}[1m])) + sum(rate({app="a"} |= "code=1" [1m]))`, texts{`{}`: ofCode}},
		{
			`sum by (code) (` + errs + `)`,
			texts{`{code="1"}`: ofCode, `{code="2"}`: "error code=2;", `{}`: "error bare;"},
		},
	} {
		require.Equal(t, c.want, annotationsOver(t, c.expr, `{{ range lines 5 }}{{ .Line }};{{ end }}`), c.expr)
	}
}

// teamLines returns lines of two teams. The later a line is in the list, the older it is.
func teamLines() *enginetest.Queryable {
	source := enginetest.New(enginetest.Options{})
	for i, l := range []struct{ stream, line string }{
		{"app red-web track canary", "canary took=1"}, {"app blue-web", "blue took=never"},
		{"app blue-web", "blue took=2"}, {"app red-db", "db took=3s"}, {"app red-web", "red took=4"},
	} {
		at := epoch.Add(-time.Duration(i) * time.Second).UnixNano()
		source.Add(labels.FromStrings(strings.Fields(l.stream)...), model.Entry{Timestamp: at, Line: l.line})
	}
	return source
}

func TestAlertHasOnlyLinesThatItCounted(t *testing.T) {
	const (
		all    = `count_over_time({app=~".+"}[1m])`
		byApp  = `sum by (app) (` + all + `)`
		teams  = `label_replace(` + all + `, "team", "$1", "app", "(.*)-.*")`
		unwrap = `sum(sum_over_time({app=~".+"} | logfmt | unwrap `
		ofWeb  = `count_over_time({app="red-web"}[1m])`
	)
	f := func(expr string, want texts) {
		t.Helper()
		res, log := evalOver(t, teamLines(), expr, `{{ range lines 3 }}{{ reReplaceAll " .*" "" .Line }};{{ end }}`)
		require.Equal(t, want, annotationsByLabels(res), expr)
		require.Empty(t, log, expr)
	}
	byTeam := texts{`{team="red"}`: "canary;db;red;", `{team="blue"}`: "blue;blue;"}
	f(`sum by (team) (`+teams+`)`, byTeam)
	f(`sum by (team) (`+byApp+` * on (app) group_left (team) max by (app, team) (`+teams+`))`, byTeam)
	f(ofWeb, texts{`{app="red-web"}`: "red;", `{app="red-web", track="canary"}`: "canary;"})
	f(`sum without (app) (`+all+`)`, texts{`{}`: "blue;blue;db;", `{track="canary"}`: "canary;"})
	f(unwrap+`took | __error__="" [1m]))`, texts{`{}`: "canary;blue;red;"})
	f(unwrap+`duration(took) | __error__="" [1m]))`, texts{`{}`: "db;"})
	f(`sum(rate_counter({app=~".+"} | label_format n="1" | unwrap n [1m]))`, texts{`{}`: "blue;blue;"})
	f(`sum(`+byApp+` < 2)`, texts{`{}`: "db;"})
	f(`sum(bottomk(1, `+byApp+`))`, texts{`{}`: "db;"})
	f(`sum(`+all+` unless `+ofWeb+`)`, texts{`{}`: "blue;blue;db;"})
	f(`sum(`+all+` and `+ofWeb+`)`, texts{`{}`: "canary;red;"})
	f(`sum(`+ofWeb+`) or sum(`+all+`)`, texts{`{}`: "canary;red;"})
	f(`sum(`+ofWeb+`) > 9 or sum(`+all+`)`, texts{`{}`: "canary;blue;blue;"})
	f(`sum by (track) (vector(1) * on () group_right `+ofWeb+`)`, texts{`{}`: "red;", `{track="canary"}`: "canary;"})
	f(`count_over_time({app="red-db"} | line_format "db {{ div 1 0 }}" [1m])`, texts{`{app="red-db"}`: "db;"})
}

func TestAlertWithoutLinesSaysWhy(t *testing.T) {
	const unwrap = `sum(sum_over_time({app=~".+"} | logfmt | unwrap took | __error__!="SampleExtractionErr" [1m]))`
	for expr, why := range map[string]string{
		`absent_over_time({app="z"}[1m])`:                  "has counted no lines",
		`sum(count_over_time({app="z"}[1m])) or vector(0)`: "has counted no lines",
		unwrap: "type of error",
	} {
		res, log := evalOver(t, teamLines(), expr, `[{{ range lines 3 }}{{ .Line }}{{ end }}]`)
		require.Len(t, res.Alerts, 1, expr)
		require.Equal(t, "[]", res.Alerts[0].Annotations.Get("text"), expr)
		require.Contains(t, log, "rule=A", expr)
		require.Contains(t, log, why, expr)
	}
}

func TestLinesInTemplates(t *testing.T) {
	for annotation, want := range map[string]string{
		`{{ range lines 1 }}{{ .Time.Unix }} {{ .Labels.app }} {{ . }}{{ end }}`:          "1700000000 a error bare",
		`{{ lines 0 | len }} {{ lines -1 | len }} {{ lines 100000 | len }}`:               "0 0 4",
		"{{ range query `{app=\"b\"}` }}{{ .Line }}{{ end }}":                             "error code=1",
		"{{ query `{app=\"b\"} | logfmt` | first | label `code` }}":                       "1",
		"{{ query `count_over_time({app=\"b\"}[1m])` | first | value }}":                  "1",
		"{{ query `rate({app=~\".+\"}[1m])` | sortByLabel `app` | first | label `app` }}": "a",

		"{{ (query `{app=\"c\"}` | first).Line }}": "{{ 1 }} ?" + strings.Repeat("x", maxLineBytes-9) + "…",
	} {
		got := annotationsOver(t, `sum(count_over_time({app="a"}[1m]))`, annotation)
		require.Equal(t, map[string]string{"{}": want}, got, annotation)
	}
}

func TestLookupsDoNotHoldUpAlerts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for name, c := range map[string]struct {
			answer  func(context.Context) error
			lookups int
			took    time.Duration
		}{
			"failing": {func(context.Context) error { return errors.New("down") }, maxLookups, 0},
			"hanging": {func(ctx context.Context) error { <-ctx.Done(); return ctx.Err() }, 1, maxLookupTime},
		} {
			b := newBench(t, ruleWith(`count_over_time({app=~".+"}[1m])`, `[{{ range lines 3 }}{{ .Line }}{{ end }}]`))
			for i := range 2 * maxLookups {
				b.vector = append(b.vector, Sample{Labels: labels.FromStrings("app", fmt.Sprint(i))})
			}
			lookups, begin := 0, time.Now()
			b.e.opts.Logs = func(ctx context.Context, _ engine.LogRequest) (engine.Result, error) {
				lookups++
				return engine.Result{}, c.answer(ctx)
			}
			res := b.at(0)
			require.Len(t, res.Alerts, 2*maxLookups, name)
			require.Zero(t, res.Failed, name)
			require.Equal(t, "[]", res.Alerts[0].Annotations.Get("text"), name)
			require.Equal(t, c.lookups, lookups, name)
			require.Equal(t, c.took, time.Since(begin), name)
		}
	})
}

func TestRuleHasLinesAfterOneWithManyAlerts(t *testing.T) {
	const rule = `{alert: %s, expr: 'count_over_time({app=~".+"}[1m])', annotations: {text: '{{ lines 1 | len }}'}}`
	for _, perLookup := range []time.Duration{0, 100 * time.Millisecond} {
		synctest.Test(t, func(t *testing.T) {
			b := newBench(t, fmt.Sprintf("groups: [{name: g, rules: ["+rule+", "+rule+"]}]", "First", "Second"))
			for i := range 2 * maxLookups {
				b.vector = append(b.vector, Sample{Labels: labels.FromStrings("app", fmt.Sprint(i))})
			}
			b.e.opts.Logs = func(context.Context, engine.LogRequest) (engine.Result, error) {
				time.Sleep(perLookup)
				return engine.Result{Value: engine.Streams{{Entries: []engine.LogEntry{{}}}}}, nil
			}
			quoting := map[string]int{}
			for _, a := range b.at(0).Alerts {
				if a.Annotations.Get("text") == "1" {
					quoting[a.Labels.Get(labels.AlertName)]++
				}
			}
			alone := maxLookups
			if perLookup > 0 {
				alone = int(maxLookupTime / perLookup)
			}
			require.Equal(t, map[string]int{"First": alone, "Second": alone / 2}, quoting)
		})
	}
}

func TestLinesAreNoLabels(t *testing.T) {
	_, errs := ParseFile([]byte(strings.Replace(ruleWith(`vector(1)`, `{{ lines 1 }}`), "annotations", "labels", 1)))
	require.Len(t, errs, 1)
	require.ErrorContains(t, errs[0], "lines is for annotations")
}

func TestQuoteAddsNoParsedLabels(t *testing.T) {
	source := enginetest.New(enginetest.Options{})
	source.Add(labels.FromStrings("app", "a"), model.Entry{
		Timestamp: epoch.UnixNano(),
		Line:      "msg=failed err=private",
		Metadata:  []model.Pair{{Name: "exception_type", Value: "KeyError"}},
	})
	res, _ := evalOver(t, source, `sum(count_over_time({app="a"} | logfmt | line_format "{{.msg}}" [1m]))`,
		`{{ range lines 1 }}{{ . }}; {{ .Labels.app }} {{ .Labels.msg }} {{ .Labels.exception_type }}{{ end }}`)
	require.Equal(t, texts{"{}": "failed · KeyError; a failed KeyError"}, annotationsByLabels(res))
}
