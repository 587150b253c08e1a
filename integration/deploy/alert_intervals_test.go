package deploy

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// A rareFault shows only when something is tried, such as a query or a compaction.
type rareFault struct {
	alert  string
	series string
	// intervals are the minutes between two attempts: usual ones, and the longest that the alert must cover.
	intervals []int
	// firesBy is the number of the failure after which the alert must fire at the latest, and wait the minutes that it
	// may take then. If failures are frequent, the alert may wait for two hours instead.
	firesBy, wait int
	// remembered is for how many minutes a gauge shows a failure. It is zero for a counter.
	remembered int
	// appears is set if the series may begin with its first failure.
	appears bool
	// recovery and its values show that the failures were separate faults, which have passed.
	recovery, recovered string
}

const (
	minutesOfHour = 60
	minutesOfDay  = 24 * minutesOfHour
	// firstFailure is the minute in which each fault begins.
	firstFailure = 5
)

func rareFaults() []rareFault {
	upToAnHour := []int{6, 10, 15, 30, minutesOfHour}
	upToADay := append(slices.Clone(upToAnHour), 3*minutesOfHour, 6*minutesOfHour, minutesOfDay)
	return []rareFault{
		{
			alert:     "DegradedWrites",
			series:    "logstore_distributor_degraded_writes_total",
			intervals: upToAnHour,
			firesBy:   3,
			wait:      10,
			recovery:  "logstore_distributor_under_replicated_streams",
			recovered: "0",
		},
		{
			alert:     "IncompleteReads",
			series:    "logstore_querier_incomplete_reads_total",
			intervals: upToADay,
			firesBy:   2,
			wait:      8,
		},
		{
			alert:      "SplitByLabel",
			series:     "logstore_ring_foreign_cluster_labels",
			intervals:  upToAnHour,
			firesBy:    2,
			wait:       13,
			remembered: 10,
		},
		{
			alert:     "FlushFailing",
			series:    "loki_ingester_chunks_flush_failures_total",
			intervals: upToAnHour,
			firesBy:   3,
			wait:      15,
			recovery:  "loki_ingester_chunks_flushed_total",
			recovered: "0+1",
		},
		{alert: "DiskFull", series: "loki_ingester_wal_disk_full_failures_total", intervals: upToAnHour, firesBy: 1},
		{
			alert:     "RequestErrors",
			series:    `loki_request_duration_seconds_count{status_code="500"}`,
			intervals: upToAnHour,
			firesBy:   3,
			wait:      10,
			appears:   true,
			recovery:  `loki_request_duration_seconds_count{status_code="200"}`,
			recovered: "0+10",
		},
		{alert: "Panic", series: "loki_panic_total", intervals: upToAnHour, firesBy: 1},
		{alert: "Corruption", series: "logstore_store_lost_chunks_total", intervals: upToAnHour, firesBy: 1},
		{
			alert:     "RetentionStuck",
			series:    `loki_compactor_apply_retention_operation_total{status="failure"}`,
			intervals: append(slices.Clone(upToADay), 2*minutesOfHour),
			firesBy:   2,
			wait:      90,
			appears:   true,
			recovery:  `loki_compactor_apply_retention_operation_total{status="success"}`,
			recovered: "0+1",
		},
		{
			alert:     "AlertsUndelivered",
			series:    "loki_prometheus_notifications_dropped_total",
			intervals: upToADay,
			firesBy:   2,
			wait:      8,
			appears:   true,
		},
		{
			alert:     "LinesDiscarded",
			series:    "loki_discarded_samples_total",
			intervals: upToAnHour,
			firesBy:   3,
			wait:      15,
			appears:   true,
		},
	}
}

// values returns the samples of the series up to a minute, for failures in the given minutes.
func (f rareFault) values(until int, failures ...int) string {
	var out []string
	for minute := range until + 1 {
		value := 0
		for _, at := range failures {
			if at <= minute && (f.remembered == 0 || minute < at+f.remembered) {
				value++
			}
		}
		out = append(out, fmt.Sprint(value))
	}
	return strings.Join(out, " ")
}

func every(interval, until int) (minutes []int) {
	for at := firstFailure; at <= until; at += interval {
		minutes = append(minutes, at)
	}
	return minutes
}

// appearing leaves out the samples before the first failure.
func appearing(values string) string { return strings.Replace(values, "0 ", "_ ", firstFailure) }

// onlyAlert returns the shipped rules without all others, which would take long to evaluate over days.
func onlyAlert(t *testing.T, alert string) string {
	t.Helper()
	const start = "      - alert: Logstore"
	parts := strings.Split(shippedAlerts(t), start)
	i := slices.IndexFunc(parts, func(rule string) bool { return strings.HasPrefix(rule, alert+"\n") })
	require.Positive(t, i, alert)
	return parts[0] + start + parts[i]
}

func TestAlertsFireForLastingFaultsThatShowSeldom(t *testing.T) {
	t.Parallel()
	for _, f := range rareFaults() {
		t.Run(f.alert, func(t *testing.T) {
			var trial alertTrial
			add := func(namespace, values string, until, least, most int) {
				trial.input(namespace, f.series, values)
				trial.expect(f.alert, namespace, until, least, most)
			}
			for _, interval := range f.intervals {
				name := fmt.Sprint("every ", interval)
				until := firstFailure + max((f.firesBy-1)*interval+f.wait, 2*minutesOfHour)
				add(name, f.values(until, every(interval, until)...), until, 1, until)
				if f.appears {
					if interval <= minutesOfHour {
						until += interval // A condition may miss the first failure if the next one comes soon.
					}
					add("new series, "+name, appearing(f.values(until, every(interval, until)...)), until, 1, until)
				}
			}

			const until = 5 * minutesOfHour
			if f.firesBy > 1 {
				add("once", f.values(until, firstFailure), until, 0, 0)
				add("once, new series", appearing(f.values(until, firstFailure)), until, 0, 0)
				add("brief, new series", appearing(f.values(until, firstFailure, firstFailure+1)), until, 0, 0)
			}
			if f.firesBy > 2 {
				add("twice", f.values(until, firstFailure, 95), until, 0, 0)
				add("slow rolling restart", f.values(until, firstFailure, 20, 35, 50), until, 0, 0)
			}
			if f.recovery != "" {
				add("recovers", f.values(until, every(30, until)...), until, 0, 0)
				trial.input("recovers", f.recovery, fmt.Sprint(f.recovered, "x", until))
			}
			trial.run(t, onlyAlert(t, f.alert))
		})
	}
}

// A gauge holds its value between two attempts, so only rules that read a counter can miss a rare failure.
func TestEveryAlertOnACounterIsTriedWithRareFailures(t *testing.T) {
	t.Parallel()
	_, names := hastyAlerts(t)
	for _, name := range names {
		name = strings.TrimPrefix(name, "Logstore")
		readsCounter := regexp.MustCompile(`\b(rate|increase)\(\w`).MatchString(onlyAlert(t, name))
		tried := slices.ContainsFunc(rareFaults(), func(f rareFault) bool { return f.alert == name })
		// Failing rules have a gauge, too.
		require.True(t, tried || !readsCounter || name == "RulesFailing", name)
	}
}

func TestAlertsOfRareEvents(t *testing.T) {
	t.Parallel()
	const until = 8 * minutesOfHour
	var trial alertTrial
	for _, series := range []string{"loki_ingester_wal_corruptions_total", "logstore_index_corrupt_files_total"} {
		trial.input("at startup "+series, series, "_x5 1x480")
		trial.expect("Corruption", "at startup "+series, until, minutesOfHour, minutesOfHour)
	}

	// Retention is applied once a day. Two compactions fail, and all others succeed.
	trial.input("daily", `loki_compactor_apply_retention_operation_total{status="failure"}`, "_x5 1x240 2x240")
	trial.input("daily", `loki_boltdb_shipper_compact_tables_operation_total{status="success"}`, "0+0.1x480")
	trial.expect("RetentionStuck", "daily", until, 0, 0)

	trial.input("retried", "loki_prometheus_notifications_errors_total", "0x4 1x29 2x240 3x240")
	trial.expect("AlertsUndelivered", "retried", until, 0, 0)

	trial.input("restart", "logstore_querier_incomplete_reads_total", "0x4 3x9 6x9 9x480")
	trial.expect("IncompleteReads", "restart", until, 0, 0)
	trial.run(t, shippedAlerts(t))
}
