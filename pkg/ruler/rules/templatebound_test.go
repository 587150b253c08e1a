package rules

import (
	"context"
	"net/url"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/template"
	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
)

func testExpander() *expander {
	query := func(context.Context, string, time.Time) ([]Sample, error) {
		return []Sample{{Labels: labels.FromStrings("app", "x", "n", "1"), Value: 7}, {Labels: labels.FromStrings("app", "y"), Value: 3}}, nil
	}
	opts := &Options{ExternalURL: &url.URL{Scheme: "http", Host: "store"}, ExternalLabels: labels.FromStrings("cluster", "c")}
	return newExpander("a", Sample{Labels: labels.FromStrings("app", "web", "path", "/a{b}"), Value: 1234.5}, opts, time.Unix(1700000000, 0), query)
}

// TestMeteredTemplatesPrintTheSame compares the output of templates with that of Prometheus's expander.
func TestMeteredTemplatesPrintTheSame(t *testing.T) {
	e := testExpander()
	for _, text := range []string{
		"", "plain", "{ {{- $value -}} }", "{{ $labels.app }} has {{ $value | humanize }}: {{ printf \"%.2f %q\" $value $labels.path }}", "{{ .Labels.missing }}.", `{{"{{"}}x}}`,
		`{{ range $i, $s := query "x" }}{{ $i }}={{ $s.Labels.app }}:{{ $s.Value }},{{ else }}none{{ end }}`, `{{ with query "x" }}{{ . | first | value }}{{ (first .).Labels.app }}{{ end }}`,
		`{{ range query "x" | sortByLabel "app" }}{{ if eq .Labels.app "y" }}{{ break }}{{ end }}{{ .Labels.app }}{{ end }}`, `{{ if gt $value 5.0 }}a{{ else if lt $value 1.0 }}b{{ else }}c{{ end }}`,
		`{{ define "t" }}<{{ . }}>{{ end }}{{ template "t" $labels.app }}{{ template "t" 3 }}`, `{{ $a := "x" }}{{ range 3 }}{{ $a = print $a . }}{{ end }}{{ $a }}`,
		`{{ reReplaceAll "(.)b" "$1-" "abcb" }}{{ "a&b" | html | toUpper }}{{ title "web store" }}{{ len $labels }}`, `{{ args 1 "b" }}{{ (toTime 0).Format "2006" }}`, `{{/* no */}}{{ $externalURL }}{{ $externalLabels.cluster }}`,
		"{{ nonsense }}", "{{ if }}", "{{ .Labels.a.b }}", `{{ template "none" }}`, `{{ block "b" . }}in{{ end }}`, "{{ $value }} {{`raw {{`}} {{ 'a' }} {{ true }} {{ 1e3 }}",
	} {
		want, wantErr := template.NewTemplateExpander(t.Context(), templateVariables+text, e.name, e.data, e.now, e.query, e.external, nil).Expand()
		got, err := e.expand(t.Context(), text)
		require.Equal(t, wantErr == nil, err == nil, "%s: %v, %v", text, wantErr, err)
		if err == nil {
			require.Equal(t, want, got, text)
		}
	}
}

// TestTemplatesOfAlertsAreBounded has short templates with a huge output: each fails soon.
func TestTemplatesOfAlertsAreBounded(t *testing.T) {
	testshort.SkipMeasurement(t)
	const big = `{{ $a := printf "%1000000d" 1 }}`
	for _, text := range []string{
		big + `{{ reReplaceAll "" $a $a }}`, big + `{{ range 1000000 }}{{ $a }}{{ end }}`, `{{ range 100000000 }}{{ end }}`, `{{ range 60000 }}` + strings.Repeat("x", 1000) + `{{ end }}`,
		`{{ $a := "0123456789" }}` + strings.Repeat(`{{ $a = print $a $a }}`, 40), strings.Repeat(`{{ printf "%1000000d" 1 }}`, 10), `{{ define "t" }}{{ template "t" }}{{ end }}{{ template "t" }}`,
		big + `{{ printf (reReplaceAll " " "%1000000d" $a) 1 }}`, `{{ "\\" ` + strings.Repeat("| js ", 40) + `}}`, `{{ $a := ` + strings.Repeat("(js ", 40) + `"\\"` + strings.Repeat(")", 40) + ` }}`,
		`{{ define "t" }}{{ range 1000 }}{{ end }}{{ end }}{{ range 1000 }}{{ template "t" }}{{ end }}`,
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := testExpander().expand(t.Context(), text)
		runtime.ReadMemStats(&after)
		require.ErrorContains(t, err, errTemplateText.Error(), text[:min(len(text), 200)])
		require.Less(t, after.TotalAlloc-before.TotalAlloc, uint64(150<<20), text[:min(len(text), 200)])
	}
}

func TestRegexpOfATemplateHasTheLimitOfAQuery(t *testing.T) {
	_, err := testExpander().expand(t.Context(), `{{ reReplaceAll "`+strings.Repeat("[a-z]{999}", 600)+`" "" "a" }}`)
	require.ErrorContains(t, err, "too large")
}
