//go:build linux

package model

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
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

// searchRules are such expressions with searches.
var searchRules = []string{
	`sum by (app) (count_over_time({app=~".+"} | __search__=~"? level:error (refused OR timeout)" [7d]))`,
	`sum by (app) (count_over_time({app=~".+"} | __search__=~"? -order -level:info" [7d]))`,
	`sum by (status) (count_over_time({app=~".+"} | __search__=~"? n>5 -placed" | logfmt [7d]))`,
	`sum by (shop) (count_over_time({source="json"} | __search__=~"? refused" | json
		| drop __error__, __error_details__ [7d]))`,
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
	ruleInterval  = 10 * time.Second
	linesPerAlert = 3
)

// alert sets rules in a calm cluster, waits for their alerts, and removes them. The lines in each alert are the newest
// ones that the reference evaluator has counted for it. Searches must go on to give the same alerts, with the right
// values, when columns answer them.
func (w *world) alert(m *member, tenant string, exprs []string) {
	const namespace = "/loki/api/v1/rules/model"
	all := &Query{Tenant: tenant, Window: allWindows}
	lines, certain := w.certain(m, all)
	if !w.calm() || !certain || !m.serving() || w.cfg.isGivenUp(allWindows) {
		return
	}
	var set []string
	want := map[string]alertState{}
	for i, text := range exprs {
		name := fmt.Sprint("A", i)
		if alerts, ok := w.alertsOf(name, text, tenant, lines); ok {
			maps.Copy(want, alerts)
			group := fmt.Appendf(nil, alertGroup, name, text, linesPerAlert)
			set = append(set, fmt.Sprint(w.send(m, tenant, http.MethodPost, namespace, nil, group)))
		}
	}
	defer w.send(m, tenant, http.MethodDelete, namespace, nil, nil)

	searches := hasSearch(exprs[0])
	var got map[string]alertState
	for range 40 {
		time.Sleep(time.Second)
		if got = w.alertStates(m, tenant, searches); maps.Equal(got, want) {
			w.count("alerts judged")
			break
		}
	}
	// With the slowest bucket the time for lookups may not suffice. Then an alert has no lines, but never wrong ones.
	isAllowed := func(got, want alertState) bool {
		return got == want || (got == alertState{value: want.value} && w.cfg.BucketLatency >= 100*time.Millisecond)
	}
	for i := 0; searches && i < maxAsks && maps.EqualFunc(got, want, isAllowed); i++ {
		time.Sleep(ruleInterval)
		got = w.alertStates(m, tenant, searches)
		w.count("evaluations of searches judged")
	}
	if _, certain := w.certain(m, all); certain && w.calm() && !maps.EqualFunc(got, want, isAllowed) {
		w.fail(wrong, "%s takes rules with %s, and their alerts are %v, not %v", m, slices.Compact(set), got, want)
	}
}

// alertState is what is judged of an alert.
type alertState struct {
	// lines has the timestamps of the newest lines.
	lines string
	// value is set for searches. These count lines, so their values are not rounded.
	value float64
}

// alertsOf returns the alerts of a rule by their labels, as the reference evaluator has them. It returns false if they
// are not defined.
func (w *world) alertsOf(name, text, tenant string, lines []*line) (alerts map[string]alertState, ok bool) {
	expr, err := syntax.Parse(text)
	w.must(err)
	reference := &refeval.Metric{Entries: w.oracle.entriesOf(lines, tenant, expr)}
	samples, _, err := reference.At(expr.(syntax.SampleExpr), time.Now().UnixNano())
	if errors.Is(err, refeval.ErrUnsure) || w.oracle.dependsOnCopy(lines, expr) {
		return nil, false
	}
	w.must(err)

	alerts = map[string]alertState{}
	for _, s := range samples {
		slices.SortFunc(s.Counted, func(a, b *refeval.Entry) int { return cmp.Compare(b.Timestamp, a.Timestamp) })
		var alert alertState
		for _, e := range s.Counted[:min(len(s.Counted), linesPerAlert)] {
			alert.lines += fmt.Sprint(e.Timestamp, " ")
		}
		if hasSearch(text) {
			alert.value = s.Value
		}
		alerts[labels.NewBuilder(s.Labels).Set(labels.AlertName, name).Labels().String()] = alert
	}
	return alerts, true
}

// alertStates returns the alerts of a tenant by their labels.
func (w *world) alertStates(m *member, tenant string, withValues bool) map[string]alertState {
	var body struct {
		Data struct {
			Alerts []struct {
				Labels, Annotations map[string]string
				Value               string
			}
		}
	}
	_ = json.Unmarshal(w.send(m, tenant, http.MethodGet, "/prometheus/api/v1/alerts", nil, nil).body, &body)
	got := map[string]alertState{}
	for _, a := range body.Data.Alerts {
		alert := alertState{lines: a.Annotations["lines"]}
		if withValues {
			alert.value, _ = strconv.ParseFloat(a.Value, 64) // No count is 0.
		}
		got[labels.FromMap(a.Labels).String()] = alert
	}
	return got
}
