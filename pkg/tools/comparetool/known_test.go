package comparetool

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// requireKnown checks that one entry of the page explains a result. Without an anchor, the result must be different.
func requireKnown(t *testing.T, anchor string, r Result) {
	t.Helper()
	if anchor == "" {
		require.Equal(t, Different, r.Verdict, r.Query)
		return
	}
	require.Equal(t, Known, r.Verdict, "%s: %+v", r.Query, r.Difference)
	require.Equal(t, []string{differencesPage + "#" + anchor}, r.Known)
}

func TestEmptyAlternatives(t *testing.T) {
	f := func(anchor, text, rewritten string) {
		t.Helper()
		expr, err := syntax.Parse(rewritten)
		require.NoError(t, err)
		all := lines("env=x 1 x", "a=1 2 y")
		loki := recorded{expr.String(): all, "": lines("env=x 1 x")}
		for want, logstore := range map[string]string{anchor: all, "": lines("a=1 2 y")} {
			_, results := compareAll(t, panelOf(text), loki, recorded{"": logstore})
			requireKnown(t, want, results[0])
		}
	}
	f("line-regexp", `{a="1"} |~ "x|"`, `{a="1"} |~ "(?s:x|)|\\b\\B"`)
	f("label-regexp", `{a="1"} | env=~"x|"`, `{a="1"} | env=~"^(?s:x|)$|\\b\\B"`)
}

func TestEmptyTextBox(t *testing.T) {
	const text = `{a="1"} | env=~""`
	all := lines("env=x 1 x")
	_, results := compareAll(t, panelOf(text), recorded{"": all}, recorded{text: lines(), "": all})
	requireKnown(t, "empty-regexp", results[0])
	require.Contains(t, results[0].Note, "ignore_empty_regexp_filters")

	_, results = compareAll(t, panelOf(text), recorded{"": all}, recorded{"": lines()})
	requireKnown(t, "", results[0])
}

func TestLevelDuplicates(t *testing.T) {
	const (
		logs  = `{a="1"}`
		info  = "detected_level=info 5 x"
		warn  = "detected_level=warn 5 x"
		known = "level-duplicates"
	)
	f := func(want, text, loki, logstore string) {
		t.Helper()
		_, results := compareAll(t, panelOf(text), recorded{text: loki, "": lines()}, recorded{"": logstore})
		requireKnown(t, want, results[0])
	}
	f(known, logs, lines(info, warn), lines(info))
	f(known, logs+" | json", lines(info, warn), lines(warn))
	f(known, logs, lines(info, warn, "a=1 4 y"), lines(info, "a=1 4 y", "a=1 3 y"))
	f("", logs, lines(info, warn, "a=1 6 y"), lines(info))
	f("", logs, lines(info, warn, "a=1 5 y"), lines(info))
	f("", logs, lines(info, warn), lines())
	f("", logs, lines(info, info), lines(info))
	f("", logs, lines(info), lines(info, warn))
	f("", logs, lines(info, "pod=2,"+warn), lines(info))
	f("", logs+" | drop pod", lines(info, warn), lines(info))
	f("", logs+` | line_format "x"`, lines(info, warn), lines(info))
	f("", `sum(count_over_time({a="1"}[1m]))`, points("a=1 2"), points("a=1 1"))

	// Here Loki also finds the lines by a selector with the level, which is therefore a stream label.
	_, results := compareAll(t, panelOf(logs), recorded{"": lines(info, warn)}, recorded{"": lines(info)})
	requireKnown(t, "", results[0])
}

func TestSeverityNumberOfNewLines(t *testing.T) {
	const entry = `"x",{"structuredMetadata":` +
		`{"detected_level":"critical","severity_text":"Critical","severity_number":"21"}}`
	store := recorded{`{a="1"}`: strings.Replace(lines("a=1 1 x"), `"x"`, entry, 1), "": points("a=1 1")}
	_, results := compareAll(t, panelOf(`sum(rate({a="1"} | detected_level="critical" [5m]))`), store, store)
	requireKnown(t, "levels", results[0])
	require.Contains(t, results[0].Note, "fatal instead of critical")
}

// evaluated answers queries with the engine, over the first minute of 1970. Recorded answers have precedence.
type evaluated struct {
	source   *enginetest.Queryable
	recorded recorded
}

func (e evaluated) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	text := r.FormValue("query")
	expr, err := syntax.Parse(text)
	if err != nil || e.recorded[text] != "" {
		e.recorded.ServeHTTP(w, r)
		return
	}
	params := difftest.Params{Expr: expr, End: int64(time.Minute), Step: time.Minute, Limit: 10}
	res, err := new(engine.Engine).Run(r.Context(), e.source, params.Request(), engine.Limits{})
	pairsOf := strings.NewReplacer("{", "", "}", "", `"`, "", " ", "").Replace
	var list []string
	switch value := res.Value.(type) {
	case engine.Streams:
		for _, s := range value {
			for _, entry := range s.Entries {
				list = append(list, fmt.Sprint(pairsOf(s.Labels.String()), " ", entry.Timestamp, " ", entry.Line))
			}
		}
		fmt.Fprint(w, lines(list...))
	case engine.Matrix:
		for _, s := range value {
			list = append(list, fmt.Sprint(pairsOf(s.Labels.String()), " ", s.Points[0].V))
		}
		fmt.Fprint(w, points(list...))
	default:
		http.Error(w, fmt.Sprint(err), http.StatusBadRequest)
	}
}

func TestFieldAndMetadataOfOneName(t *testing.T) {
	const (
		logs  = `{host="s"} | json`
		count = `sum by (host_extracted) (count_over_time(` + logs + ` | host_extracted!="" [1m]))`
		known = "extracted-metadata"
	)
	source := enginetest.New(enginetest.Options{})
	stream, metadata := labels.FromStrings("host", "s"), []model.Pair{{Name: "host", Value: "meta"}}
	source.Add(stream, model.Entry{Timestamp: 1, Line: `{"host":"field"}`, Metadata: metadata})
	source.Add(stream, model.Entry{Timestamp: 2, Line: `{}`, Metadata: metadata})
	source.Add(stream, model.Entry{Timestamp: 3, Line: `{}`})
	first := func(value string) string { return "host=s,host_extracted=" + value + ` 1 {"host":"field"}` }
	all := func(value string) string {
		return lines(first(value), "host=s,host_extracted=meta 2 {}", "host=s 3 {}")
	}

	f := func(want, text, loki, wrongAnswer string) {
		t.Helper()
		logstore := serve(t, evaluated{source, recorded{text: wrongAnswer}})
		_, stdout, stderr := run(t, nil, panelOf(text), "-json", serve(t, recorded{"": loki}), logstore, "-")
		var report Report
		require.NoError(t, json.Unmarshal([]byte(stdout), &report), stderr)
		requireKnown(t, want, report.Results[0])
	}
	f(known, logs, all("field"), "")
	f(known, logs+` != "absent"`, all("field"), "")
	f(known, logs+` | host_extracted="field"`, lines(first("field")), "")
	f(known, count, points("host_extracted=field 1", "host_extracted=meta 1"), "")
	f("", count, points("host_extracted=field 2", "host_extracted=meta 1"), "")
	f("", logs, all("neither"), "")
	f("", logs, all("field"), all("neither"))
	f("", logs, all("field"), lines(first("meta")))
}
