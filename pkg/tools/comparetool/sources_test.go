package comparetool

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding/unicode"

	"logstore/pkg/tools/client"
)

var hour = newWindow(client.TimeRange{Start: time.Unix(3600, 0), End: time.Unix(7200, 0)})

const (
	ruleFile = `groups:
- name: shop
  rules:
  - alert: ManyErrors
    expr: sum(rate({app="shop"} |= "error" [5m])) > 1
`
	classicDashboard = `{"meta": {}, "dashboard": {
  "__inputs": [{"name": "DS_METRICS", "pluginId": "prometheus"}],
  "__elements": {"kept": {"model": {"title": "Library", "targets": [{"expr": "{app=\"library\"}"}]}}},
  "templating": {"list": [
    {"name": "logs", "type": "datasource", "query": "loki"},
    {"name": "app", "type": "query", "multi": true, "current": {"value": ["a", "b"]}},
    {"name": "pod", "type": "query", "current": {}}]},
  "panels": [
    {"title": "Row", "type": "row", "panels": [{"title": "Nested", "datasource": "$logs", "targets": [
      {"expr": "sum(rate({app=~\"$app\"}[$__auto]))", "queryType": "instant"}]}]},
    {"title": "Mixed", "datasource": {"type": "datasource", "uid": "-- Mixed --"}, "targets": [
      {"datasource": {"type": "prometheus"}, "expr": "{job=\"metrics\"}"},
      {"datasource": {"uid": "${DS_METRICS}"}, "expr": "{job=\"input\"}"},
      {"datasource": {"type": "loki"}, "expr": "{pod=\"$pod\"}"}]},
    {"title": "Default", "datasource": null, "targets": [
      {"expr": "rate(up{job=\"a\"}[5m])"}, {"expr": "{__name__=\"up\"}"}, {"expr": "rate({app=\"c\"}[$__interval])"}]},
    {"title": "Repeated", "repeat": "app", "targets": [{"expr": "{app=\"$app\"}"}, {"expr": "{app=\"a\"}"}]},
    {"title": "Exported", "libraryPanel": {"uid": "kept"}},
    {"title": "Linked", "libraryPanel": {"uid": "absent"}}]}}`
	v2Dashboard = `{"kind": "Dashboard", "spec": {
  "variables": [{"kind": "CustomVariable", "spec": {"name": "app", "query": "a,b"}}],
  "elements": {"panel-1": {"kind": "Panel", "spec": {"title": "New", "data": {"spec": {"queries": [
    {"spec": {"query": {"kind": "DataQuery", "group": "loki", "spec": {"expr": "{app=\"$app\"}"}}}},
    {"spec": {"query": {"kind": "DataQuery", "group": "prometheus", "spec": {"expr": "{app=\"x\"}"}}}},
    {"spec": {"query": {"kind": "prometheus", "spec": {"expr": "{app=\"y\"}"}}}},
    {"spec": {"query": {"kind": "loki", "spec": {"expr": "{app=\"z\"}"}}}}]}}}}}}}`
	logfmtLine = `level=info ts=2026-01-31T12:00:00Z caller=metrics.go:1 component=frontend org_id=acme ` +
		`query="{app=\"a\"} |= \"level=x\"" query_type=filter range_type=range status=200`
	jsonLine = `{"caller":"metrics.go:1","component":"frontend","level":"info","org_id":"acme",` +
		`"query":"{app=\"a\"} |= \"level=x\"","query_type":"filter","range_type":"range"}`
)

func read(t *testing.T, text string) []query {
	t.Helper()
	c := collector{window: hour}
	require.NoError(t, c.read("f", strings.NewReader(text)))
	return c.queries
}

func TestDashboards(t *testing.T) {
	require.Equal(t, []query{
		{source: "f: Library", text: `{app="library"}`},
		{source: "f: Nested", text: `sum(rate({app=~"a|b"}[3600s]))`, kind: instantQuery},
		{source: "f: Mixed", text: `{pod="$pod"}`, problem: "no value for $pod: pass -var pod=VALUE"},
		{source: "f: Default", text: `rate({app="c"}[15s])`},
		{source: "f: Repeated", text: `{app="a"}`},
		{
			source:  "f: Linked",
			problem: "this library panel is not in the file: export the dashboard for use in another instance",
		},
	}, read(t, classicDashboard))

	require.Equal(t, []query{
		{source: "f: New", text: `{app="a"}`},
		{source: "f: New", text: `{app="z"}`},
	}, read(t, v2Dashboard))
}

func TestVariables(t *testing.T) {
	var dashboard map[string]any
	require.NoError(t, json.Unmarshal([]byte(`{
  "__inputs": [{"name": "VAR_ENV", "value": "prod"}],
  "templating": {"list": [
    {"name": "one", "type": "query", "current": {"value": "a.b"}},
    {"name": "many", "type": "query", "multi": true, "current": {"value": ["a.b", "c"]}},
    {"name": "all", "type": "query", "includeAll": true, "current": {"value": ["$__all"]}},
    {"name": "star", "type": "query", "includeAll": true, "allValue": ".*", "current": {"value": "$__all"}},
    {"name": "listed", "type": "custom", "includeAll": true, "query": "x, Why : y", "current": {"value": "$__all"}},
    {"name": "search", "type": "textbox", "query": ""},
    {"name": "env", "type": "constant", "query": "${VAR_ENV}"},
    {"name": "every", "type": "interval", "current": {"value": "$__auto_interval_every"}},
    {"name": "none", "type": "query", "current": {"value": ""}},
    {"name": "given", "type": "query", "current": {"value": "saved"}}]}}`), &dashboard))
	e := expander{
		variables: variablesOf(dashboard),
		overrides: map[string]string{"given": "a|b"},
		builtIn:   hour.builtIns(rangeQuery),
	}

	for text, want := range map[string]string{
		`$one ${one} [[one]] ${one:regex}`:           `a.b a.b a.b a\.b`,
		`$many ${many:regex} ${many:pipe}`:           `a\\.b|c (a\.b|c) a.b|c`,
		`${many:csv} ${many:doublequote}`:            `a.b,c "a.b","c"`,
		`$all ${star:regex} $listed`:                 `.+ .* x|y`,
		`"$search" $env $given`:                      `"" prod a|b`,
		`$every $__auto $__range ${__range_s}`:       `15s 15s 3600s 3600`,
		`"$1" "$n" "(?P<n>.*)$" {{$x := .a}}{{$x}} `: `"$1" "$n" "(?P<n>.*)$" {{$x := .a}}{{$x}} `,
	} {
		got, problem := e.expand(text)
		require.Empty(t, problem, text)
		require.Equal(t, want, got)
	}
	for _, text := range []string{"$none", "$undefined", "${one:lucene}", "${__user.login}", "${__from:date}"} {
		_, problem := e.expand(text)
		require.Contains(t, problem, "pass -var", text)
	}
}

func TestQueryLog(t *testing.T) {
	docker, err := json.Marshal(map[string]string{"log": logfmtLine + "\n", "stream": "stderr"})
	require.NoError(t, err)
	want := []query{{source: "f:2", text: `{app="a"} |= "level=x"`, tenant: "acme"}}
	for _, line := range []string{
		logfmtLine, jsonLine, string(docker),
		"loki-1  | " + logfmtLine,
		"Jan 31 12:00:00 host loki[7]: " + logfmtLine,
		"2026-01-31T12:00:00.1Z stderr F " + jsonLine,
	} {
		require.Equal(t, want, read(t, "starting\n"+line+"\n"+line), line)
	}

	changed := func(old, replacement string) []query {
		return read(t, strings.Replace(logfmtLine, old, replacement, 1))
	}
	require.Empty(t, changed("frontend", "querier"))
	require.Empty(t, changed("query_type=filter", "query_type=series"))
	require.Equal(t, ruleQuery, changed("frontend", "ruler")[0].kind)
	require.Equal(t, instantQuery, changed("range_type=range", "range_type=instant")[0].kind)
	require.Len(t, read(t, logfmtLine+"\n"+strings.Replace(logfmtLine, "acme", "other", 1)), 2)
}

func TestDamagedLog(t *testing.T) {
	queries := read(t, logfmtLine+"\n"+strings.TrimSuffix(jsonLine, "}"))
	require.Len(t, queries, 2)
	require.Equal(t, "f:2", queries[1].source)
	require.Contains(t, queries[1].problem, "cannot read this line")

	require.Len(t, read(t, logfmtLine+"\r"+strings.Replace(logfmtLine, "acme", "other", 1)), 2)

	const aboutLoki = `{app="loki"} |= "metrics.go" | logfmt | range_type="range"`
	require.Equal(t, []query{{source: "f: Panel", text: aboutLoki}}, read(t, panelOf(aboutLoki)))
}

func TestRuleFiles(t *testing.T) {
	want := []query{{source: "f: ManyErrors", text: `sum(rate({app="shop"} |= "error" [5m])) > 1`, kind: ruleQuery}}
	require.Equal(t, want, read(t, ruleFile))
	require.Equal(t, want, read(t, `{"groups": [{"name": "shop", "rules": [{"alert": "ManyErrors",
		"expr": "sum(rate({app=\"shop\"} |= \"error\" [5m])) > 1"}]}]}`))

	invalid := read(t, strings.Replace(ruleFile, "rate(", "irate(", 1))
	require.Len(t, invalid, 1)
	require.Equal(t, "f: ManyErrors", invalid[0].source)
	require.Contains(t, invalid[0].problem, "irate")
	require.Empty(t, read(t, "apiVersion: 1\ndatasources: []\n"))
}

func TestFilesFromWindows(t *testing.T) {
	for _, text := range []string{ruleFile, classicDashboard, logfmtLine + "\n"} {
		utf16, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(text)
		require.NoError(t, err)
		for _, saved := range []string{utf16, "\ufeff" + text, strings.ReplaceAll(text, "\n", "\r\n")} {
			require.Equal(t, read(t, text), read(t, saved))
		}
	}
}

func TestInvalidJSON(t *testing.T) {
	c := collector{window: hour}
	require.ErrorContains(t, c.read("f", strings.NewReader("{\n\"expr\": \"a\",\n}")), "invalid JSON in line 3")
}

// FuzzRead covers the readers of dashboards, variables and logs.
func FuzzRead(f *testing.F) {
	for _, seed := range []string{ruleFile, classicDashboard, v2Dashboard, logfmtLine, jsonLine, configMap(ruleFile)} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		c := collector{window: hour}
		_ = c.read("f", bytes.NewReader(text)) // Most texts are invalid.
		for _, q := range c.queries {
			require.NotEmpty(t, q.source)
		}
	})
}
