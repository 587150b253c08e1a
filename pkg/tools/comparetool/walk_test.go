package comparetool

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
)

const (
	errorRate = `sum(rate({app="shop"} |= "error" [5m]))`
	alertExpr = errorRate + " > 1"
)

func indented(text string) string { return "    " + strings.ReplaceAll(text, "\n", "\n    ") + "\n" }

func resource(kind, body string) string {
	return "apiVersion: v1\nkind: " + kind + "\nmetadata: {name: shop}\n" + body
}

func configMap(file string) string { return resource("ConfigMap", "data:\n  file: |\n"+indented(file)) }

func packed(t *testing.T, text string) string {
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	_, err := w.Write([]byte(text))
	require.NoError(t, err)
	require.NoError(t, w.Close())
	return base64.StdEncoding.EncodeToString(out.Bytes())
}

func TestWrappedRules(t *testing.T) {
	want := []query{{source: "f: ManyErrors", text: alertExpr, kind: ruleQuery}}
	prometheus := "  - {alert: Down, expr: 'up{job=\"a\"} == 0'}\n  - {alert: Gone, expr: 'absent({job=\"a\"})'}\n"
	stale := fmt.Sprintf("{annotations: {last-applied: %q}}", strings.Replace(ruleFile, "> 1", "> 2", 1))
	for name, text := range map[string]string{
		"ConfigMap":        configMap(ruleFile),
		"twice embedded":   configMap(configMap(ruleFile)),
		"second document":  resource("Service", "ports: {80: http}\n") + "---\n---\n" + configMap(ruleFile),
		"list in JSON":     fmt.Sprintf(`{"kind": "List", "items": [{"data": {"a.yaml": %q}}]}`, ruleFile),
		"Secret":           resource("Secret", "data: {a: "+base64.StdEncoding.EncodeToString([]byte(ruleFile))+"}"),
		"binaryData":       resource("ConfigMap", "binaryData: {a: "+packed(t, ruleFile)+"}"),
		"PrometheusRule":   resource("PrometheusRule", "spec:\n"+indented(ruleFile+prometheus)),
		"stale annotation": "kind: PrometheusRule\nmetadata: " + stale + "\nspec:\n" + indented(ruleFile),
		"numeric tenant":   "directories:\n  42:\n   rules.txt: |\n" + indented(ruleFile),
		"rules API":        strings.Replace(ruleFile, "groups:", "namespace-1:", 1),
		"flow style":       fmt.Sprintf(`{groups: [{rules: [{alert: ManyErrors, expr: %q}]}]}`, alertExpr),
		"merge key":        fmt.Sprintf("a: &a {alert: ManyErrors}\nb: {<<: *a, expr: %q}", alertExpr),
		"Prometheus' API": fmt.Sprintf(`{"data": {"groups": [{"name": "shop", "rules": [
			{"name": "ManyErrors", "query": %q, "type": "alerting"}]}]}}`, alertExpr),
	} {
		require.Equal(t, want, read(t, text), name)
	}

	want[0].tenant = "acme"
	require.Equal(t, want, read(t, resource("AlertingRule", "spec:\n    tenantID: acme\n"+indented(ruleFile))))
}

func TestWrappedDashboards(t *testing.T) {
	want := read(t, classicDashboard)
	for name, text := range map[string]string{
		"ConfigMap": configMap(classicDashboard),
		"operator":  resource("GrafanaDashboard", "spec:\n  json: |\n"+indented(classicDashboard)),
		"gzipJson":  resource("GrafanaDashboard", "spec: {gzipJson: "+packed(t, classicDashboard)+"}"),
		"as YAML":   "---\n" + classicDashboard,
	} {
		require.Equal(t, want, read(t, text), name)
	}

	quoting := fmt.Sprintf(`{"panels": [{"type": "text", "options": {"content": %q}}]}`, ruleFile)
	require.Empty(t, read(t, quoting))
}

func TestDashboardInAnotherResource(t *testing.T) {
	store := recorded{"": points("a=1 1")}
	files := resource("GrafanaDashboard", "spec: {configMapRef: {name: shop, key: file}}\n---\n") +
		configMap(panelOf(errorRate))
	_, results := compareAll(t, files, store, store)
	require.Len(t, results, 1)

	_, results = compareAll(t, strings.Replace(files, "name: shop,", "name: absent,", 1), store, store)
	require.Len(t, results, 2)
	require.Equal(t, Skipped, results[1].Verdict)
}

func TestAlertsOfGrafana(t *testing.T) {
	const provisioning = `apiVersion: 1
groups:
- name: shop
  rules:
  - title: Errors
    annotations: {summary: "expr: [unbalanced"}
    data:
    - datasourceUid: logs
      relativeTimeRange: {from: 600, to: 0}
      model: {expr: 'sum(count_over_time({app="shop"}[$__auto]))', queryType: instant}
    - datasourceUid: metrics
      model: {expr: 'up{job="shop"}'}
    - datasourceUid: __expr__
      model: {type: threshold, expression: A}
`
	want := []query{{source: "f: Errors", text: `sum(count_over_time({app="shop"}[600s]))`, kind: ruleQuery}}
	require.Equal(t, want, read(t, provisioning))
}

func TestUnreadablePartsAreReported(t *testing.T) {
	aliases := strings.Repeat("*a, ", maxEmbedded>>20)
	bomb := "a: &a " + strings.Repeat(".", 1<<20) + "\nb: [" + aliases + "]\nexpr: ''"
	for want, text := range map[string]string{
		`the text of "file": invalid JSON in line 2`: configMap("{\"expr\": \"a\",\n}"),
		`the text of "file": invalid YAML in line`:   configMap(ruleFile + " x: ["),
		"already defined":  ruleFile + "    expr: vector(1)\n",
		"put it in quotes": `{alert: A, expr: {app="a"}}`,
		"helm template":    "{{- if .Values.rules }}\n" + ruleFile + "{{- end }}\n",
		"comes from url":   resource("GrafanaDashboard", "spec: {url: 'http://127.0.0.1:1/board.json'}"),
		"invalid gzip":     resource("GrafanaDashboard", "spec: {gzipJson: "+packed(t, ruleFile)[:40]+"}"),
		"may expand to":    bomb,
	} {
		c := collector{window: hour}
		err := c.read("f", strings.NewReader(text))
		require.Contains(t, fmt.Sprintf("%v %v", err, c.queries), want)
	}
}

func TestMemoryOfLargeDashboard(t *testing.T) {
	testshort.SkipMeasurement(t)
	panel := `{"title": "P", "gridPos": {"h": 8, "w": 12, "x": 0, "y": 0}, "targets": [{"expr": "{a=\"1\"}"}]},` + "\n"
	text := `{"panels": [` + strings.Repeat(panel, 10000) + `{}]}`

	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	require.Len(t, read(t, text), 1)
	runtime.ReadMemStats(&after)
	require.Less(t, (after.TotalAlloc-before.TotalAlloc)/uint64(len(text)), uint64(60), "bytes allocated for each byte")
}
