package rules

import (
	"context"
	"errors"
	"fmt"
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
	run := func(ctx context.Context, p engine.Params) (engine.Result, error) {
		return new(engine.Engine).Run(ctx, source, p, engine.Limits{})
	}
	b := newBench(t, ruleWith(expr, annotation))
	b.e.opts.Logs = run
	res := b.e.Eval(t.Context(), epoch, func(ctx context.Context, text string, ts time.Time) ([]Sample, error) {
		expr, err := syntax.Parse(text)
		if err != nil {
			return nil, err
		}
		res, err := run(ctx, engine.Params{Expr: expr, End: ts.UnixNano(), Instant: true})
		require.NoError(t, err)
		var samples []Sample
		for _, s := range res.Value.(engine.Vector) {
			samples = append(samples, Sample{Labels: s.Labels, Value: s.Points[0].V})
		}
		return samples, nil
	})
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

func TestLinesInTemplates(t *testing.T) {
	for annotation, want := range map[string]string{
		`{{ range lines 1 }}{{ .Time.Unix }} {{ .Labels.app }} {{ . }}{{ end }}`:          "1700000000 a error bare",
		`{{ lines 0 | len }} {{ lines -1 | len }} {{ lines 100000 | len }}`:               "0 0 4",
		"{{ range query `{app=\"b\"}` }}{{ .Line }}{{ end }}":                             "error code=1",
		"{{ query `{app=\"b\"} | logfmt` | first | label `code` }}":                       "1",
		"{{ query `count_over_time({app=\"b\"}[1m])` | first | value }}":                  "1",
		"{{ query `rate({app=~\".+\"}[1m])` | sortByLabel `app` | first | label `app` }}": "a",

		"{{ (query `{app=\"c\"}` | first).Line }}": "{{ 1 }} ?" + strings.Repeat("x", maxLineBytes-18) + "…",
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
			b.e.opts.Logs = func(ctx context.Context, _ engine.Params) (engine.Result, error) {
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

func TestLinesAreNoLabels(t *testing.T) {
	_, errs := ParseFile([]byte(strings.Replace(ruleWith(`vector(1)`, `{{ lines 1 }}`), "annotations", "labels", 1)))
	require.Len(t, errs, 1)
	require.ErrorContains(t, errs[0], "lines is for annotations")
}
