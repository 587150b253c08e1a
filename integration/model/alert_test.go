//go:build linux

package model

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"
)

// alertGroup fires for each app with the timestamps of its newest lines in any window.
const alertGroup = `name: g
interval: 4s
rules:
- alert: A
  expr: sum by (app) (count_over_time({app=~".+"} |= "l" [7d]))
  annotations: {lines: '{{ range lines 3 }}{{ .Time.UnixNano }} {{ end }}'}
`

// alert sets a rule in a calm cluster, waits for its alerts, and removes it. The lines in the alerts are the newest
// ones that a query must return.
func (w *world) alert(m *member, tenant string) {
	const namespace = "/loki/api/v1/rules/model"
	all := &Query{Tenant: tenant, Window: allWindows}
	lines, certain := w.certain(m, all)
	if !w.calm() || !certain || !m.serving() {
		return
	}
	want := map[string]string{}
	for _, l := range slices.Backward(lines) {
		if app := l.Stream.Get("app"); strings.Contains(l.Line, "l") && strings.Count(want[app], " ") < 3 {
			want[app] += fmt.Sprint(l.Timestamp, " ")
		}
	}
	set := w.send(m, tenant, http.MethodPost, namespace, nil, []byte(alertGroup))
	defer w.send(m, tenant, http.MethodDelete, namespace, nil, nil)
	var got map[string]string
	for range 20 {
		time.Sleep(time.Second)
		if got = w.alertLines(m, tenant); maps.Equal(got, want) {
			w.count("alerts judged")
			return
		}
	}
	if _, certain := w.certain(m, all); certain && w.calm() {
		w.fail(wrong, "%s takes a rule with %s, and its alerts have the lines %q, not %q", m, set, got, want)
	}
}

// alertLines returns the annotation of each app's alert.
func (w *world) alertLines(m *member, tenant string) map[string]string {
	var body struct {
		Data struct {
			Alerts []struct{ Labels, Annotations map[string]string }
		}
	}
	_ = json.Unmarshal(w.send(m, tenant, http.MethodGet, "/prometheus/api/v1/alerts", nil, nil).body, &body)
	got := map[string]string{}
	for _, a := range body.Data.Alerts {
		got[a.Labels["app"]] = a.Annotations["lines"]
	}
	return got
}
