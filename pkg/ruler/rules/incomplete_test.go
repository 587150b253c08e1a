package rules

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/model"
)

// TestIncompleteResult checks that an incomplete result can fire an alert, cannot resolve it, and shows in the status.
func TestIncompleteResult(t *testing.T) {
	incomplete := &IncompleteError{Warnings: []string{"a member is missing"}}
	b := newBench(t, "groups: [{name: g, rules: [{alert: A, expr: vector(1)}]}]")
	b.vector, b.err = []Sample{web(1)}, incomplete
	res := b.at(0)
	require.Equal(t, "firing", b.state())
	require.Len(t, res.Alerts, 1)
	require.Equal(t, 1, res.Failed)
	require.Contains(t, b.e.Status("").Rules[0].LastError, "a member is missing")

	b.vector = nil
	res = b.at(2 * time.Minute)
	require.Equal(t, "firing", b.state())
	require.Len(t, res.Alerts, 1, "it is sent again, so that Alertmanager does not let it expire")

	b.set()
	b.at(3 * time.Minute)
	require.Equal(t, "inactive", b.state())
	require.Equal(t, "ok", b.e.Status("").Rules[0].Health)
}

// TestIncompleteRecord checks that a recording rule records an incomplete result, and counts as failed.
func TestIncompleteRecord(t *testing.T) {
	b := newBench(t, "groups: [{name: g, rules: [{record: r, expr: vector(1)}]}]")
	b.vector, b.err = []Sample{web(1)}, &IncompleteError{Warnings: []string{"a member is missing"}}
	res := b.at(0)
	require.Len(t, res.Samples, 1)
	require.Equal(t, 1, res.Failed)
}

func TestAlertsAndSavedStateQuoteNoLineThatHasFailed(t *testing.T) {
	source := enginetest.New(enginetest.Options{})
	for i, line := range []string{`{"took":3}`, `{"took":"` + token + `","token":"` + token + `"}`} {
		source.Add(labels.FromStrings("app", "web"), model.Entry{Timestamp: epoch.UnixNano() - int64(i), Line: line})
	}
	const (
		slow  = `max by (app) (max_over_time({app="web"} | json | unwrap took [1m]))`
		lines = `count_over_time({app="web"} | json [1m])`
	)
	quoting := func(expr string) Rule {
		return Rule{Alert: "A", Expr: slow, Annotations: texts{"text": "{{ query `" + expr + "` }}"}}
	}
	for kind, rule := range map[string]Rule{
		"'SampleExtractionErr'":         {Alert: "A", Expr: slow},
		"SampleExtractionErr'. To skip": {Record: "r", Expr: slow},
		"many-to-many":                  {Alert: "A", Expr: lines + " / on (app) " + lines},
		"calling query: pipeline error": quoting(slow),
		"calling query: many-to-many":   quoting(lines + " / on (app) " + lines),
	} {
		w := watch(t, Group{Name: "g", Rules: []Rule{rule}}, 0)
		w.evaluate(epoch, queryOver(source))
		saved := jsonOf(t, w.e.Snapshot())
		require.NotContains(t, saved, token)
		require.Contains(t, saved, kind)
	}
}

func TestRestoreRemovesTheLineThatAnOlderReleaseHasQuoted(t *testing.T) {
	const older = `{"last":"2023-11-14T22:12:20Z","rules":[{"key":"true A {} 0","error":"TEXT","failedExpr":"vector(1)",
		"alerts":[{"labels":{"alertname":"A"},"annotations":{"incomplete":"TEXT"},"state":2,"value":"1",
		"activeAt":"2023-11-14T22:12:20Z"}]}]}`
	const text = `evaluated with an incomplete result: lines that cannot be parsed were skipped: pipeline error: ` +
		`'SampleExtractionErr' for series: '{app=\"shop\", token=\"` + token + `\"}': invalid syntax.`
	var s Snapshot
	require.NoError(t, json.Unmarshal([]byte(strings.ReplaceAll(older, "TEXT", text)), &s))
	w := watch(t, Group{Name: "g", Rules: []Rule{{Alert: "A", Expr: "vector(1)"}}}, 0)
	w.e.Restore(s, epoch)
	w.receive(w.e.Due(epoch))
	require.Len(t, w.firing, 1)
	require.NotContains(t, jsonOf(t, w.e.Snapshot()), token)
}
