package ruler

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/testservers"
	"logstore/pkg/push/wire"
)

const rulerConfig = `
auth_enabled: true
common:
  path_prefix: {{DIR}}
schema_config:
  configs:
    - {from: 2020-01-01, store: boltdb-shipper, object_store: filesystem, schema: v13, index: {prefix: index_, period: 24h}}
limits_config:
  ruler_evaluation_delay_duration: 3s # for lines that are on their way
ruler:
  alertmanager_url: "{{AM}}"
  external_url: http://store.example
  evaluation_interval: 1s
  poll_interval: 1s
  resend_delay: 2s
  for_grace_period: 0s
  remote_write:
    enabled: true
    clients:
      prom:
        url: "{{PROM}}"
        queue_config: {batch_send_deadline: 200ms}
logstore:
  ruler:
    external_labels: {cluster: one}
`

// recordedQuery has another result in each second, and none in some.
const recordedQuery = `sum by (app) (count_over_time({app="web"} |= "timeout" [1s]))`

const rulerGroup = `name: errors
interval: 1s
rules:
- alert: ManyErrors
  expr: |
    sum by (app) (count_over_time({app="web"} |= "error" [3s])) > 2
    unless sum by (app) (count_over_time({app="web"} |= "recovered" [1h]))
  for: 2s
  labels: {severity: page}
  annotations: {summary: "{{ $labels.app }} has {{ $value }} errors"}
- record: app:errors:count
  expr: ` + recordedQuery + `
  labels: {source: logs}
`

// evaluationDelay is the ruler_evaluation_delay_duration of the tests.
const evaluationDelay = 3 * time.Second

// TestRuler follows an alert from pending to resolved, and a recorded series, with a real Alertmanager and Prometheus.
// These and the store are killed meanwhile. It checks that no sample is missing afterwards, and that Alertmanager
// received one alert.
func TestRuler(t *testing.T) {
	t.Parallel()
	am, prom := testservers.StartAlertmanager(t), testservers.StartPrometheus(t)
	dir := t.TempDir()
	p := harness.NewProcess(t, dir, "-config.file="+harness.WriteConfig(t, dir, rulerConfig, "{{AM}}", am.URL, "{{PROM}}", prom.RemoteWriteURL()))
	p.Start()
	pushErrors(t, p)
	harness.Request(t, p, http.MethodPost, "/loki/api/v1/rules/ns", rulerGroup, http.StatusAccepted)

	harness.Eventually(t, time.Minute, "the alert fires", func() bool { // Prometheus shows later that it was pending before
		alerts := harness.AlertsOf(t, p)
		return len(alerts) == 1 && alerts[0].State == "firing"
	})
	fired := time.Now()
	sent := received(t, am, time.Time{})
	require.Equal(t, map[string]string{
		"alertname": "ManyErrors", "app": "web", "severity": "page", "cluster": "one", "__tenant_id__": harness.RulerTenant,
	}, sent.Labels)
	require.Regexp(t, `^web has \d+ errors$`, sent.Annotations["summary"])
	require.Regexp(t, `^http://store\.example/explore\?left=.*sum\+by`, sent.GeneratorURL)

	// Both receivers are down for a while.
	prom.Kill()
	am.Kill()
	time.Sleep(3 * time.Second)
	prom.Restart(t)
	am.Restart(t)
	last := received(t, am, time.Time{})
	require.True(t, last.StartsAt.Equal(sent.StartsAt))

	// So is the store.
	stateSaved(t, p, fired)
	missed := missedEvaluations(p)
	p.Kill()
	for _, a := range am.Alerts(t) {
		last = a
	}
	time.Sleep(2 * time.Second)
	p.Start()
	harness.Eventually(t, time.Minute, "the alert fires after the restart", func() bool {
		for _, a := range harness.AlertsOf(t, p) {
			require.Equal(t, "firing", a.State, "it need not wait again")
			return true
		}
		return false
	})
	require.True(t, received(t, am, last.EndsAt).StartsAt.Equal(sent.StartsAt), "it is the same alert")

	ended := pushRecovery(t, p)
	harness.Eventually(t, time.Minute, "the alert is resolved", func() bool { return len(am.Alerts(t)) == 0 && len(harness.AlertsOf(t, p)) == 0 })
	samples := recorded(t, prom, ended)
	checkRecorded(t, p, samples, missed+missedEvaluations(p))
	for _, state := range []string{"pending", "firing"} {
		key := `{"__name__":"ALERTS","alertname":"ManyErrors","alertstate":"` + state + `","app":"web","cluster":"one","severity":"page"}`
		require.NotEmpty(t, prom.Samples(t, "ALERTS", time.Hour)[key], "Prometheus knows when the alert was "+state)
	}
}

// received waits until Alertmanager has exactly one alert, with an end after the given time, and returns it. Alerts
// that are not sent again end after some seconds.
func received(t *testing.T, am *testservers.Alertmanager, ends time.Time) (alert testservers.AMAlert) {
	t.Helper()
	harness.Eventually(t, time.Minute, "Alertmanager has the alert", func() bool {
		alerts := am.Alerts(t)
		if len(alerts) == 1 {
			alert = alerts[0]
		}
		return len(alerts) == 1 && alert.EndsAt.After(ends)
	})
	return alert
}

// stateSaved waits until a member has saved its alert state after the given time.
func stateSaved(t *testing.T, p *harness.Process, after time.Time) {
	t.Helper()
	harness.Eventually(t, time.Minute, "the state is saved", func() bool {
		return p.Metric("logstore_ruler_state_saved_timestamp_seconds") > float64(after.UnixMilli())/1e3
	})
}

// recorded waits until Prometheus has more than ten samples of the recorded series, the last of them after the given
// time, and returns them.
func recorded(t *testing.T, prom *testservers.Prometheus, after time.Time) (samples []testservers.PromSample) {
	t.Helper()
	const series = `{"__name__":"app:errors:count","app":"web","cluster":"one","source":"logs"}`
	harness.Eventually(t, time.Minute, "the samples arrive", func() bool {
		samples = prom.Samples(t, "app:errors:count", time.Hour)[series]
		if len(samples) == 0 {
			return false
		}
		last := samples[len(samples)-1].Time
		require.GreaterOrEqual(t, time.Since(last), evaluationDelay, "lines may still be on their way")
		return len(samples) > 10 && last.After(after)
	})
	return samples
}

// missedEvaluations returns how many evaluations the processes have missed, which happens only if they stall. The ruler
// catches up on these only after a short stall.
func missedEvaluations(processes ...*harness.Process) (missed int) {
	for _, p := range processes {
		missed += int(p.Metric("loki_prometheus_rule_group_iterations_missed_total"))
	}
	return missed
}

// checkRecorded compares samples with the results of queries at the same times. There must be no sample where the query
// has no result. Only as many samples may be absent as evaluations were missed.
func checkRecorded(t *testing.T, p *harness.Process, got []testservers.PromSample, missed int) {
	t.Helper()
	values := map[int64]string{}
	for _, s := range got {
		values[s.Time.Round(time.Millisecond).UnixMilli()] = s.Value
	}
	var absent []time.Time
	first, last := got[0].Time.Round(time.Millisecond), got[len(got)-1].Time.Round(time.Millisecond)
	for at := first; !at.After(last); at = at.Add(time.Second) {
		want, value := instant(t, p, recordedQuery, at), values[at.UnixMilli()]
		if want != "" && value == "" {
			absent = append(absent, at)
			continue
		}
		require.Equal(t, want, value, "at %s of %s to %s", at, first, last)
		delete(values, at.UnixMilli())
	}
	require.LessOrEqual(t, len(absent), missed, "samples are absent at %s", absent)
	require.Empty(t, values, "samples between the instants")
	t.Logf("%d samples, %d absent, %d evaluations missed", len(got), len(absent), missed)
}

// instant returns the value of the first series of an instant query, or "".
func instant(t *testing.T, p *harness.Process, query string, at time.Time) string {
	t.Helper()
	body := harness.Request(t, p, http.MethodGet, "/loki/api/v1/query?"+url.Values{"query": {query}, "time": {strconv.FormatInt(at.UnixNano(), 10)}}.Encode(), "", http.StatusOK)
	var answer struct {
		Data struct{ Result []struct{ Value [2]any } }
	}
	require.NoError(t, json.Unmarshal([]byte(body), &answer))
	if len(answer.Data.Result) == 0 {
		return ""
	}
	return fmt.Sprint(answer.Data.Result[0].Value[1])
}

// pushErrors pushes the errors from a minute ago to nine minutes ahead. So what the rules find depends only on the time
// of their evaluation, and not on whether the test and the store have kept running until then.
func pushErrors(t *testing.T, p *harness.Process) {
	t.Helper()
	var entries []wire.PushEntry
	begin := time.Now().Add(-time.Minute)
	for n := range 6000 {
		line := "level=error"
		if second := n / 10; second%7 > 1 && n%10 < second%7 {
			line += " timeout"
		}
		at := begin.Add(time.Duration(n) * 100 * time.Millisecond)
		entries = append(entries, wire.PushEntry{Timestamp: at.UnixNano(), Line: []byte(line)})
	}
	require.NoError(t, harness.PushAs(t, p, harness.RulerTenant, []wire.PushStream{{Labels: `{app="web"}`, Entries: entries}}))
}

// pushRecovery pushes the line that resolves the alert, and returns its time.
func pushRecovery(t *testing.T, p *harness.Process) time.Time {
	t.Helper()
	now := time.Now()
	entries := []wire.PushEntry{{Timestamp: now.UnixNano(), Line: []byte("recovered")}}
	require.NoError(t, harness.PushAs(t, p, harness.RulerTenant, []wire.PushStream{{Labels: `{app="web"}`, Entries: entries}}))
	return now
}
