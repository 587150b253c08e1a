package rules

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/model"
)

// crashingService has 4 errors among 10 JSON lines, and a trace of 90 lines. The service "plain" has only a trace.
func crashingService() *enginetest.Queryable {
	source := enginetest.New(enginetest.Options{})
	at := epoch.Add(-30 * time.Second).UnixNano()
	add := func(app string, n int, line string) {
		for range n {
			at++
			source.Add(labels.FromStrings("app", app), model.Entry{Timestamp: at, Line: line})
		}
	}
	add("web", 4, `{"level":"error","status":502,"took":3}`)
	add("web", 5, `{"level":"info","status":200,"took":1}`)
	add("web", 1, `{"level":"info","status":200,"took":"-"}`)
	add("web", 90, "panic")
	add("plain", 5, "panic")
	return source
}

func TestUnparsableLines(t *testing.T) {
	expand := strings.NewReplacer(
		"WEB", `{app="web"} | json`,
		"PLAIN", `{app="plain"} | json | level!="debug"`,
		"ALL", `sum(count_over_time({app="web"} | json | level!="debug" [1m]))`,
	)
	for expr, want := range map[string]texts{
		`sum(count_over_time(WEB | level!="info" [1m])) > 3`:                     {"{}": "4"},
		`sum by (level) (count_over_time(WEB | level!="info" [1m])) > 3`:         {`{level="error"}`: "4"},
		`max_over_time(WEB | unwrap took [1m]) by (app) > 2`:                     {`{app="web"}`: "3"},
		`sum(sum_over_time(WEB | __error__!="JSONParserErr" | unwrap took[1m]))`: {"{}": "17"},
		`topk(1, sum by (level) (count_over_time(WEB [1m])))`:                    {`{level="info"}`: "6"},
		`sum(count_over_time(WEB | level="error" [1m])) / ALL > 0.3`:             {"{}": "0.4"},
		`sum(count_over_time(WEB | level="error" [1m])) > 0.3 * ALL`:             {"{}": "4"},
		`ALL < 200`: {"{}": "10"},
		`sum(count_over_time(WEB | __error__!="" [1m])) and ALL`:            {"{}": "90"},
		`sum by (__error__) (count_over_time(WEB [1m])) > 50 and on () ALL`: {`{__error__="JSONParserErr"}`: "90"},
		`absent_over_time({app="gone"} | json [1m]) and on () ALL`:          {`{app="gone"}`: "1"},
		`sum(count_over_time(WEB | level!="info" [1m])) > 4`:                {},

		// Only the skipped lines would make these fire.
		`ALL / 60 < 1`: {},
		`ALL < sum(count_over_time(WEB | level="error" [1m])) + 20`:                                    {},
		`(sum(rate(PLAIN | level="error" [1m])) or vector(0)) >= (sum(rate(PLAIN [1m])) or vector(0))`: {},
		`ALL < 50`:                     {},
		`absent_over_time(PLAIN [1m])`: {},
		`absent_over_time(WEB | took="-" | unwrap took [1m])`:                             {},
		`(sum(count_over_time(PLAIN [1m])) or vector(0)) == 0`:                            {},
		`sum(count_over_time({app="plain"}[1m])) unless sum(count_over_time(PLAIN [1m]))`: {},
		`ALL / sum(count_over_time({app="web"}[1m])) < 0.5`:                               {},
		`sum(count_over_time({app="web"} |= "panic" [1m])) / ALL > 1`:                     {},
	} {
		res, log := evalOver(t, crashingService(), expand.Replace(expr), "{{ $value }}")
		require.Equal(t, want, annotationsByLabels(res), expr)
		require.Equal(t, 1, res.Failed, expr)
		require.Contains(t, log, "were skipped", expr)
		for _, a := range res.Alerts {
			require.Contains(t, a.Annotations.Get(incompleteAnnotation), `| __error__=""`, expr)
		}
	}
}

func TestAlertWithSkippedLinesShowsThoseItCounted(t *testing.T) {
	const expr = `sum(count_over_time({app="web"} | json | level!="info" [1m])) > 3`
	res, _ := evalOver(t, crashingService(), expr, "{{ range lines 1 }}{{ .Line }}{{ end }}")
	quoted := slices.Collect(maps.Values(annotationsByLabels(res)))
	require.Equal(t, []string{`{"level":"error","status":502,"took":3}`}, quoted)
	require.Contains(t, res.Alerts[0].Expr, `__error__=""`, "the chart of the link must not fail")
}
