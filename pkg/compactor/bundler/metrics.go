package bundler

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"logstore/pkg/compactor"
)

type metrics struct {
	chunks      *prometheus.CounterVec
	merged      prometheus.Counter
	mergedBytes prometheus.Counter
	delegated   prometheus.Counter
	pruned      prometheus.Counter
}

func newMetrics(
	r prometheus.Registerer, backlog *compactor.Backlog, left func() compactor.SkipIndexesLeft,
) *metrics {
	f := promauto.With(r)
	counter := func(name, help string) prometheus.Counter {
		return f.NewCounter(prometheus.CounterOpts{Name: name, Help: help})
	}
	f.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "logstore_compactor_skipindex_pending_tables",
		Help: "Current number of index tables of past days whose skip indexes are not all built and merged yet.",
	}, func() float64 { return float64(backlog.Len()) })
	f.NewGaugeFunc(prometheus.GaugeOpts{
		Name:        "logstore_compactor_skipindex_pending_chunks",
		Help:        "Current number of chunks of past days whose skip index the compactor has yet to build.",
		ConstLabels: prometheus.Labels{"reason": "missing"},
	}, func() float64 { return float64(left().Missing) })
	return &metrics{
		chunks: f.NewCounterVec(prometheus.CounterOpts{
			Name: "logstore_compactor_skipindex_chunks_total",
			Help: "Total number of chunks of past days without a skip index that the compactor read, by result: " +
				"built, failed.",
		}, []string{"result"}),
		merged: counter("logstore_compactor_skipindex_bundles_total",
			"Total number of bundles of skip indexes of past days written by the compactor."),
		mergedBytes: counter("logstore_compactor_skipindex_bundle_bytes_total",
			"Total number of bytes of bundles of skip indexes of past days written by the compactor."),
		delegated: counter("logstore_compactor_delegated_tasks_total",
			"Total number of merges of bundles and builds of skip indexes that other members ran for the compactor."),
		pruned: counter("logstore_compactor_skipindex_removed_total",
			"Total number of skip indexes outside of bundles, written by old versions, that the compactor removed."),
	}
}
