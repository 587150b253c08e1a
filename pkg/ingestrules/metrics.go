package ingestrules

import (
	"strconv"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

var (
	ruleLabels = []string{"rule", "action", "dry_run"}
	linesDesc  = prometheus.NewDesc("logstore_ingest_rule_lines_total",
		"Total number of lines that an ingest rule has dropped, masked or labelled, or would have in a dry run.",
		ruleLabels, nil)
	bytesDesc = prometheus.NewDesc("logstore_ingest_rule_bytes_total",
		"Total number of bytes that an ingest rule has dropped, masked or labelled, or would have in a dry run.",
		ruleLabels, nil)
)

func newReloadGauge(reg prometheus.Registerer) prometheus.Gauge {
	return promauto.With(reg).NewGauge(prometheus.GaugeOpts{
		Name: "logstore_ingest_rules_last_reload_successful",
		Help: "Whether the last reload of the file of ingest rules was successful.",
	})
}

// collector exports the totals of the rules in effect, so the series of a rule end when the rule is removed.
type collector struct{ loader *Loader }

// Describe implements prometheus.Collector.
func (collector) Describe(descs chan<- *prometheus.Desc) {
	descs <- linesDesc
	descs <- bytesDesc
}

// Collect implements prometheus.Collector.
func (c collector) Collect(metrics chan<- prometheus.Metric) {
	for _, e := range c.loader.Rules().AppendEffects(nil) {
		values := []string{e.Name, e.Action, strconv.FormatBool(e.DryRun)}
		metrics <- prometheus.MustNewConstMetric(linesDesc, prometheus.CounterValue, float64(e.Lines), values...)
		metrics <- prometheus.MustNewConstMetric(bytesDesc, prometheus.CounterValue, float64(e.Bytes), values...)
	}
}
