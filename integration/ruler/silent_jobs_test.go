package ruler

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/testservers"
	"logstore/pkg/push/wire"
)

const silentJobsGroup = `name: jobs
rules:
- alert: JobSilent
  expr: time() - max_over_time({job=~".+"} | unwrap __timestamp__ [7d]) by (job) > 86400
  annotations:
    summary: '{{ $labels.job }}: {{ humanizeDuration $value }} since {{ range lines 1 }}{{ .Line }}{{ end }}'
`

// TestSilentJob follows the alert of a job that has not logged for a day into a real Alertmanager, until it logs again.
func TestSilentJob(t *testing.T) {
	t.Parallel()
	am, dir := testservers.StartAlertmanager(t), t.TempDir()
	unused := "http://" + testservers.FreeAddress(t)
	config := harness.WriteConfig(t, dir, rulerConfig, "{{AM}}", am.URL, "{{PROM}}", unused)
	// With this delay, an alert that is merely not sent again outlasts the test.
	p := harness.NewProcess(t, dir, "-config.file="+config, "-ruler.resend-delay=10m")
	p.Start()
	push := func(job, line string, age time.Duration) {
		entries := []wire.PushEntry{{Timestamp: time.Now().Add(-age).UnixNano(), Line: []byte(line)}}
		streams := []wire.PushStream{{Labels: `{job="` + job + `"}`, Entries: entries}}
		require.NoError(t, harness.PushAs(t, p, harness.RulerTenant, streams))
	}
	push("invoices", "run 1", 54*time.Hour)
	push("invoices", "run 2", 30*time.Hour+time.Minute)
	push("mail", "sent", 23*time.Hour)
	harness.Request(t, p, http.MethodPost, "/loki/api/v1/rules/ns", silentJobsGroup, http.StatusAccepted)

	sent := received(t, am, time.Now().Add(10*time.Minute))
	require.Equal(t, map[string]string{
		"alertname": "JobSilent", "job": "invoices", "cluster": "one", "__tenant_id__": harness.RulerTenant,
	}, sent.Labels)
	require.Regexp(t, `^invoices: 1d 6h \d+m \d+s since run 2$`, sent.Annotations["summary"])
	require.Contains(t, sent.GeneratorURL, "unwrap+__timestamp__")

	push("invoices", "run 3", 0)
	harness.Eventually(t, time.Minute, "the alert is resolved", func() bool { return len(am.Alerts(t)) == 0 })
}
