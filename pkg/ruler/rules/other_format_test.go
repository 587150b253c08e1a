package rules

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// TestForeignFiles has files with rules in the formats of other programs: the error names the format, and what to do.
func TestForeignFiles(t *testing.T) {
	const group = "groups: [{name: g, rules: [{record: r, expr: 'vector(1)'}]}]"
	for text, want := range map[string][]string{
		"apiVersion: 1\ngroups:\n- orgId: 1\n  name: a\n  folder: Logs\n  rules:\n  - {uid: a, title: E, condition: A, data: []}\n": {"a Grafana alerting file", "provisioning/alerting", "alert: NAME"},
		`{"apiVersion": 1, "groups": [{"orgId": 1, "name": "a", "rules": [{"uid": "a", "condition": "A", "data": []}]}]}`:           {"a Grafana alerting file"},
		"apiVersion: 1\ncontactPoints: []\n":                                                           {"a Grafana alerting file"},
		"name: a\ninterval: 1m\nrules:\n- grafana_alert: {title: E}\n":                                 {"a Grafana alerting file"},
		"title: a\nrules:\n- {uid: a, title: E, condition: A, data: []}\n":                             {"a Grafana alerting file"},
		"apiVersion: v1\nkind: ConfigMap\ndata:\n  a.yaml: |\n    " + group + "\n":                     {"a Kubernetes ConfigMap", "data section", "mount it"},
		"apiVersion: monitoring.coreos.com/v1\nkind: PrometheusRule\nspec:\n  " + group + "\n":         {"a Kubernetes PrometheusRule", "spec section", "loki.rules.kubernetes"},
		"apiVersion: loki.grafana.com/v1\nkind: AlertingRule\nspec:\n  tenantID: a\n  " + group + "\n": {"kind AlertingRule", "spec section"},
		"apiVersion: v1\nkind: Secret\ndata: {}\n":                                                     {"kind Secret"},
		"name: g\nrules: [{record: r, expr: 'vector(1)'}]\n":                                           {"a single group", "under the key groups"},
		"ns:\n- name: g\n  rules: [{record: r, expr: 'vector(1)'}]\n":                                  {"groups by namespace", "namespace: ns"},
		"- alert: a\n  expr: vector(1)\n":                                                              {"not a rule file", "groups"},
		"just a text":                                                                                  {"not a rule file"},
	} {
		files, errs := ParseFile([]byte(text + "\n---\n" + group))
		require.Len(t, errs, 1, text)
		for _, w := range want {
			require.ErrorContains(t, errs[0], w, text)
		}
		require.ErrorContains(t, errs[0], "line 1, column 1")
		require.Len(t, Groups(files), 1, "the next document is good")
	}
}

// TestLogQueries has a rule whose expression returns lines and no numbers.
func TestLogQueries(t *testing.T) {
	g, err := DecodeGroup([]byte("name: g\nrules:\n- {alert: a, expr: 'sum(rate({a=\"b\"}[1m]))'}\n- alert: b\n  expr: '{a=\"b\"} |= \"x\"'\n"))
	require.NoError(t, err)
	require.Empty(t, g.Validate())
	errs := g.LogQueries()
	require.Len(t, errs, 1)
	require.EqualError(t, errs[0], `expr is not a metric query: it returns log lines, but a rule needs numbers. Count the lines: sum(count_over_time({a="b"} |= "x" [5m])) (group "g", rule 2 "b", line 5, column 9)`)
}
