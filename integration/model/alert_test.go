//go:build linux

package model

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/logqltest/refeval"
	"logstore/pkg/logql/syntax"
)

// alertExprs are the expressions of the rules. Their range covers all windows, so their results do not depend on the
// time of the evaluation.
var alertExprs = []string{
	`sum by (app) (count_over_time({app=~".+"} |= "l" [7d]))`,
	`sum by (team) (label_replace(count_over_time({app=~".+"} | keep app [7d]), "team", "of-$1", "app", "(.*)"))`,
	`count_over_time({app=~".+"} | keep app, level="error" [7d]) > 0`,
	`sum by (app) (sum_over_time({app=~".+"} | logfmt | unwrap n | __error__="" [7d]))`,
	`sum(topk(1, sum by (i) (count_over_time({app=~".+"} [7d]))))`,
	`sum(count_over_time({app="a"} [7d])) or sum(count_over_time({app=~".+"} [7d]))`,
}

const (
	// alertGroup has a rule whose alerts have the timestamps of their newest lines. Each rule has a group of its own,
	// since the time for lookups of lines is that of a group.
	alertGroup = `name: %s
interval: 10s
rules:
- alert: %[1]s
  expr: %q
  annotations: {lines: '{{ range lines %d }}{{ .Time.UnixNano }} {{ end }}'}`
	linesPerAlert = 3
)

// alert sets rules in a calm cluster, waits for their alerts, and removes them. The lines in each alert are the newest
// ones that the reference evaluator has counted for it.
func (w *world) alert(m *member, tenant string) {
	const namespace = "/loki/api/v1/rules/model"
	all := &Query{Tenant: tenant, Window: allWindows}
	lines, certain := w.certain(m, all)
	if !w.calm() || !certain || !m.serving() || w.cfg.isGivenUp(allWindows) {
		return
	}
	var set []string
	want := map[string]string{}
	for i, text := range alertExprs {
		name := fmt.Sprint("A", i)
		maps.Copy(want, countedLines(name, text, entriesOf(lines, tenant)))
		group := fmt.Appendf(nil, alertGroup, name, text, linesPerAlert)
		set = append(set, fmt.Sprint(w.send(m, tenant, http.MethodPost, namespace, nil, group)))
	}
	defer w.send(m, tenant, http.MethodDelete, namespace, nil, nil)
	var got map[string]string
	for range 40 {
		time.Sleep(time.Second)
		if got = w.alertLines(m, tenant); maps.Equal(got, want) {
			w.count("alerts judged")
			return
		}
	}
	// With the slowest bucket the time for lookups may not suffice. Then an alert has no lines, but never wrong ones.
	isAllowed := func(got, want string) bool {
		return got == want || got == "" && w.cfg.BucketLatency >= 100*time.Millisecond
	}
	if _, certain := w.certain(m, all); certain && w.calm() && !maps.EqualFunc(got, want, isAllowed) {
		w.fail(wrong, "%s takes rules with %s, and their alerts have the lines %q, not %q",
			m, slices.Compact(set), got, want)
	}
}

// countedLines returns the annotation of each alert of a rule by the alert's labels, as the reference evaluator has it.
func countedLines(name, text string, entries []refeval.Entry) map[string]string {
	expr, err := syntax.Parse(text)
	if err != nil {
		panic("BUG: " + err.Error())
	}
	samples, _, err := (&refeval.Metric{Entries: entries}).At(expr.(syntax.SampleExpr), time.Now().UnixNano())
	if err != nil {
		panic("BUG: " + text + ": " + err.Error())
	}
	annotations := map[string]string{}
	for _, s := range samples {
		slices.SortFunc(s.Counted, func(a, b *refeval.Entry) int { return cmp.Compare(b.Timestamp, a.Timestamp) })
		alert := labels.NewBuilder(s.Labels).Set(labels.AlertName, name).Labels().String()
		for _, e := range s.Counted[:min(len(s.Counted), linesPerAlert)] {
			annotations[alert] += fmt.Sprint(e.Timestamp, " ")
		}
	}
	return annotations
}

// alertLines returns the annotation of each alert by its labels.
func (w *world) alertLines(m *member, tenant string) map[string]string {
	var body struct {
		Data struct {
			Alerts []struct{ Labels, Annotations map[string]string }
		}
	}
	_ = json.Unmarshal(w.send(m, tenant, http.MethodGet, "/prometheus/api/v1/alerts", nil, nil).body, &body)
	got := map[string]string{}
	for _, a := range body.Data.Alerts {
		got[labels.FromMap(a.Labels).String()] = a.Annotations["lines"]
	}
	return got
}
