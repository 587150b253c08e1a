package deploy

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/needs"
)

// A fault causes an alert. Its series have one sample a minute, in promtool's notation, and go wrong in minute 5.
type fault struct {
	alert  string
	series string
	// passing is a short fault, and lasting is one that goes on.
	passing, lasting string
	// firesAt is the minute from which the lasting fault fires the alert.
	firesAt int
	// passingFires is for how many minutes the passing fault fires an alert that must not wait.
	passingFires int
	// others are further series that the rule needs.
	others map[string]string
}

// lastMinute is the end of all series.
const lastMinute = 130

const (
	// The failures of a counter: for two minutes, once, and every minute.
	failsBriefly = "0x4 9 18x130"
	failsOnce    = "0x4 1x130"
	keepsFailing = "0x4 1+1x130"
)

// failsEvery is a counter with one failure in so many minutes.
func failsEvery(minutes int) string {
	values := "0x4"
	for n := 1; n <= lastMinute/minutes+1; n++ {
		values += fmt.Sprintf(" %dx%d", n, minutes-1)
	}
	return values
}

// counter is a fault that a counter shows. It lasts even if requests are rare.
func counter(alert, series string, firesAt int) fault {
	return fault{alert: alert, series: series, passing: failsBriefly, lasting: failsEvery(4), firesAt: firesAt}
}

// event is a fault that is reported at once, until it has left the window of its rule.
func event(alert, series string, window int) fault {
	return fault{
		alert:        alert,
		series:       series,
		passing:      failsOnce,
		lasting:      keepsFailing,
		firesAt:      5,
		passingFires: window,
	}
}

// gauge is a fault that a gauge shows. The passing one lasts for the given minutes.
func gauge(alert, series, good, bad string, minutes, firesAt int) fault {
	f := fault{
		alert:   alert,
		series:  series,
		passing: fmt.Sprintf("%sx4 %sx%d %sx130", good, bad, minutes-1, good),
		lasting: fmt.Sprintf("%sx4 %sx130", good, bad),
		firesAt: firesAt,
	}
	if firesAt == 5 {
		f.passingFires = minutes
	}
	return f
}

func (f fault) with(series, values string) fault {
	f.others = map[string]string{series: values}
	return f
}

func faults() []fault {
	const (
		member    = "logstore_ring_member_up"
		retention = "loki_compactor_apply_retention_operation_total"
		requests  = "loki_request_duration_seconds_count"
		notifier  = "loki_prometheus_notifications_"
	)
	openFiles := gauge("TooManyOpenFiles", "process_open_fds", "100", "900", 3, 10)
	openFiles.others = map[string]string{"process_max_fds": "1024x130", member: "1x130"}
	return []fault{
		gauge("MemberUnhealthy", member, "1", "0", 1, 6),
		gauge("MemberDown", "up", "1", "0", 2, 8).with(member, "1x4 stale"),
		counter("DegradedWrites", "logstore_distributor_degraded_writes_total", 15),
		counter("IncompleteReads", "logstore_querier_incomplete_reads_total", 13),
		// The store remembers one message for ten minutes.
		gauge("SplitByLabel", "logstore_ring_foreign_cluster_labels", "0", "1", 11, 18),
		counter("FlushFailing", "loki_ingester_chunks_flush_failures_total", 20),
		gauge("MemoryNearlyFull", "logstore_ingester_memory_bytes", "50", "95", 5, 15).
			with("logstore_ingester_memory_limit_bytes", "100x130"),
		event("DiskFull", "loki_ingester_wal_disk_full_failures_total", 10),
		openFiles,
		fault{
			alert:   "TooManyOpenFiles",
			series:  "process_max_fds",
			passing: "1024x4 stale _ 1024x130",
			lasting: "1024x4 stale",
			firesAt: 10,
		}.with(member, "1x130"),
		counter("RequestErrors", requests+`{status_code="500"}`, 15).with(requests+`{status_code="204"}`, "0+1x130"),
		counter("RequestErrors", requests+`{route="ready", status_code="503"}`, 15),
		event("Panic", "loki_panic_total", 10),
		event("Corruption", "logstore_store_corrupt_chunks_total", 60),
		gauge("DamagedObjects", "logstore_compactor_damaged_objects", "0", "1", 2, 5),
		// One measurement holds until the next compaction.
		gauge("ClockOff", "logstore_compactor_clock_skew_seconds", "0", "-900", 11, 20),
		{
			// The series is new, as that of a new pod.
			alert:   "IndexNotUploaded",
			series:  "logstore_index_files_not_uploaded",
			passing: "_x5 9x10 0x130",
			lasting: "_x5 9x130",
			firesAt: 60,
		},
		gauge("CacheDown", "logstore_cache_breaker_open", "0", "1", 5, 20),
		gauge("DiskNearlyFull", "loki_ingester_wal_disk_usage_percent", "0.5", "0.85", 5, 15),
		{
			alert:   "CompactionStuck",
			series:  "loki_boltdb_shipper_compact_tables_operation_last_successful_run_timestamp_seconds",
			passing: "0+60x4 240x69 4500+60x130",
			lasting: "0+60x4 240x130",
			firesAt: 125,
		},
		gauge("CompactorBehind", `logstore_compactor_lag_seconds{work="index"}`, "600", "4000", 11, 20),
		// No success follows the failure if retention is applied once a day.
		counter("RetentionStuck", retention+`{status="failure"}`, 35).with(retention+`{status="success"}`, "1x130"),
		fault{
			alert:   "RetentionStuck",
			series:  retention + `{status="failure", passes="rare"}`,
			passing: failsOnce,
			lasting: failsEvery(45),
			firesAt: 125,
		}.with(retention+`{status="success"}`, "1x130"),
		gauge("LogsAboutToExpire", "logstore_retention_pending_bytes", "0", "1000000", 2, 5),
		gauge("RetentionConflict", "logstore_retention_conflicting_clusters", "0", "1", 21, 35),
		gauge("RulesFailing", "logstore_ruler_failing_rules", "0", "1", 3, 15),
		counter("RulesFailing", "loki_prometheus_rule_evaluation_failures_total", 15),
		gauge("RulesNotLoaded", "logstore_ruler_bad_rules", "0", "1", 3, 10),
		gauge("RulesNotShared", "logstore_ruler_divergent_tenants", "0", "1", 3, 10),
		counter("AlertsUndelivered", notifier+"errors_total", 13),
		counter("AlertsUndelivered", notifier+"dropped_total", 13),
		{
			alert:   "AlertsUndelivered",
			series:  notifier + `dropped_total{drops="rare"}`,
			passing: failsOnce,
			lasting: failsEvery(10),
			firesAt: 23,
		},
		gauge("AlertsUndelivered", notifier+"alertmanagers_discovered", "1", "0", 3, 13),
		gauge("CertificateExpires", "logstore_tls_certificate_expiry_timestamp_seconds", "9000000", "86400", 2, 5),
		gauge("FileNotReloaded", "logstore_auth_last_reload_successful", "1", "0", 3, 10),
		gauge("FileNotReloaded", "logstore_tls_last_reload_successful", "1", "0", 3, 10),
		gauge("FileNotReloaded", "logstore_ingest_rules_last_reload_successful", "1", "0", 3, 10),
		gauge("FileNotReloaded", "loki_runtime_config_last_reload_successful", "1", "0", 3, 10),
		counter("LinesDiscarded", "loki_discarded_samples_total", 20),
	}
}

// TestAlertsTellPassingFromLastingFaults counts the minutes in which each alert fires, for a passing fault and for a
// lasting one. Each of them happens in a namespace of its own.
func TestAlertsTellPassingFromLastingFaults(t *testing.T) {
	t.Parallel()
	var trial alertTrial
	add := func(f fault, namespace, values string, least, most int) {
		trial.input(namespace, f.series, values)
		for series, values := range f.others {
			trial.input(namespace, series, values)
		}
		trial.expect(f.alert, namespace, lastMinute, least, most)
	}
	var tested []string
	for _, f := range faults() {
		tested = append(tested, "Logstore"+f.alert)
		// From Prometheus 3 on, a window lacks its first instant, so an event leaves it a minute sooner.
		add(f, "passing "+f.series, f.passing, f.passingFires-1, f.passingFires)
		add(f, "lasting "+f.series, f.lasting, lastMinute+1-f.firesAt, lastMinute+1-f.firesAt)
	}
	_, names := hastyAlerts(t)
	require.ElementsMatch(t, names, slices.Compact(tested))
	trial.run(t, shippedAlerts(t))
}

func shippedAlerts(t *testing.T) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(harness.Root, "deploy/helm/logstore/files/alerts.yaml"))
	require.NoError(t, err)
	return string(text)
}

type object = map[string]any

// An alertTrial has series with one sample a minute, and the alerts that promtool must find for them.
type alertTrial struct {
	inputs []object
	checks []object
}

func (a *alertTrial) input(namespace, series, values string) {
	name, labels, _ := strings.Cut(strings.TrimSuffix(series, "}"), "{")
	series = fmt.Sprintf("%s{namespace=%q,%s}", name, namespace, labels)
	a.inputs = append(a.inputs, object{"series": series, "values": values})
}

// expect bounds the number of minutes in which an alert has fired until a minute.
func (a *alertTrial) expect(alert, namespace string, until, least, most int) {
	minutes := fmt.Sprintf(`(sum(count_over_time(ALERTS{alertname="Logstore%s", alertstate="firing", `+
		`namespace=%q}[1w])) or vector(0))`, alert, namespace)
	a.checks = append(a.checks, object{
		"expr":      fmt.Sprintf("%s < %d or %[1]s > %[3]d", minutes, least, most),
		"eval_time": fmt.Sprint(until, "m"),
	})
}

func (a *alertTrial) run(t *testing.T, rules string) {
	t.Helper()
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "rules.yaml"), []byte(rules), 0o600))
	text, err := json.Marshal(object{
		"rule_files": []string{"rules.yaml"},
		"tests":      []object{{"interval": "1m", "input_series": a.inputs, "promql_expr_test": a.checks}},
	})
	require.NoError(t, err)
	file := filepath.Join(dir, "test.yaml")
	require.NoError(t, os.WriteFile(file, text, 0o600))
	out, err := exec.Command(needs.Program(t, "promtool"), "test", "rules", file).CombinedOutput()
	require.NoError(t, err, string(out))
}
