package remotewrite

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

type metrics struct {
	appended  *prometheus.CounterVec
	diskBytes *prometheus.GaugeVec
	ready     *prometheus.GaugeVec
	newest    *prometheus.GaugeVec
	damaged   prometheus.Counter

	sent, failed, dropped, retried *prometheus.CounterVec
	pending, lastSuccess, lastTime *prometheus.GaugeVec
	seconds                        *prometheus.HistogramVec
}

func newMetrics(reg prometheus.Registerer) *metrics {
	f := promauto.With(reg)
	const p, remote = "loki_ruler_wal_", "loki_ruler_wal_prometheus_remote_storage_"
	byUser, byTarget := []string{"user"}, []string{"user", "remote_name"}
	counter := func(name, help string, by []string) *prometheus.CounterVec {
		return f.NewCounterVec(prometheus.CounterOpts{Name: name, Help: help}, by)
	}
	gauge := func(name, help string, by []string) *prometheus.GaugeVec {
		return f.NewGaugeVec(prometheus.GaugeOpts{Name: name, Help: help}, by)
	}
	return &metrics{
		appended:    counter(p+"samples_appended_total", "Total number of samples of recording rules appended to the WAL.", byUser),
		diskBytes:   gauge(p+"disk_size", "Current size in bytes of the WAL of samples that are not sent yet.", byUser),
		ready:       gauge(p+"appender_ready", "Whether the last samples were written to the WAL.", byUser),
		newest:      gauge(remote+"highest_timestamp_in_seconds", "Highest timestamp of a sample appended to the WAL, in Unix time.", byUser),
		damaged:     f.NewCounter(prometheus.CounterOpts{Name: p + "corruptions_total", Help: "Total number of corruptions found in the WAL of samples."}),
		sent:        counter(remote+"samples_total", "Total number of samples sent to the remote storage.", byTarget),
		failed:      counter(remote+"samples_failed_total", "Total number of samples that the remote storage rejected with an error that is not retried.", byTarget),
		dropped:     counter(remote+"samples_dropped_total", "Total number of samples dropped before they were sent: too old, too many, or dropped by relabelling.", byTarget),
		retried:     counter(remote+"samples_retried_total", "Total number of samples in failed requests that were retried.", byTarget),
		pending:     gauge(remote+"samples_pending", "Current number of samples that are not sent yet.", byTarget),
		lastTime:    gauge(remote+"queue_highest_sent_timestamp_seconds", "Highest timestamp of a sample accepted by the remote storage, in Unix time.", byTarget),
		lastSuccess: gauge("logstore_ruler_remote_write_last_success_timestamp_seconds", "Unix time of the last successful request to the remote storage; 0 if there was none.", byTarget),
		seconds: f.NewHistogramVec(prometheus.HistogramOpts{Name: remote + "sent_batch_duration_seconds", Help: "Duration of requests to the remote storage in seconds.",
			Buckets: []float64{.01, .05, .25, 1, 5, 25}}, byTarget),
	}
}

// begin creates the series of a target, so that they are exported before the first request.
func (m *metrics) begin(user, target string) {
	for _, c := range []*prometheus.CounterVec{m.sent, m.failed, m.dropped, m.retried} {
		c.WithLabelValues(user, target).Add(0)
	}
	m.lastSuccess.WithLabelValues(user, target).Set(0)
	m.pending.WithLabelValues(user, target).Set(0)
}

func (m *metrics) forget(user, target string) {
	for _, c := range []*prometheus.CounterVec{m.sent, m.failed, m.dropped, m.retried} {
		c.DeleteLabelValues(user, target)
	}
	for _, g := range []*prometheus.GaugeVec{m.pending, m.lastSuccess, m.lastTime} {
		g.DeleteLabelValues(user, target)
	}
	m.seconds.DeleteLabelValues(user, target)
}
