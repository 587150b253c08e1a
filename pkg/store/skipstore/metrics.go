package skipstore

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

type metrics struct {
	stored         prometheus.Counter
	storedBytes    prometheus.Counter
	read           *prometheus.CounterVec
	bundleRequests *prometheus.CounterVec
	bundleBytes    prometheus.Counter
	bundlesFailed  prometheus.Counter
	notKept        prometheus.Counter
	dropped        prometheus.Counter
}

func newMetrics(r prometheus.Registerer) *metrics {
	f := promauto.With(r)
	return &metrics{
		stored:         f.NewCounter(prometheus.CounterOpts{Name: "logstore_store_skipindex_stored_total", Help: "Total number of skip indexes written to the bucket."}),
		storedBytes:    f.NewCounter(prometheus.CounterOpts{Name: "logstore_store_skipindex_stored_bytes_total", Help: "Total number of bytes of skip indexes written to the bucket."}),
		read:           f.NewCounterVec(prometheus.CounterOpts{Name: "logstore_store_skipindex_cache_misses_total", Help: "Total number of cache misses for skip indexes, by result: read from bundles (packed), in no readable bundle (missing), or built from the chunk (described)."}, []string{"result"}),
		bundleRequests: f.NewCounterVec(prometheus.CounterOpts{Name: "logstore_store_skipindex_bundle_requests_total", Help: "Total number of requests for bundles of skip indexes, by what they read: list, directory, ids, skip indexes, copies."}, []string{"part"}),
		bundleBytes:    f.NewCounter(prometheus.CounterOpts{Name: "logstore_store_skipindex_bundle_bytes_total", Help: "Total number of bytes read from bundles of skip indexes."}),
		bundlesFailed:  f.NewCounter(prometheus.CounterOpts{Name: "logstore_store_skipindex_bundle_failures_total", Help: "Total number of bundles of skip indexes that were corrupt or unreadable; queries read the chunks instead."}),
		notKept:        f.NewCounter(prometheus.CounterOpts{Name: "logstore_store_skipindex_cache_failures_total", Help: "Total number of skip indexes that could not be cached on the local disk; the next query reads them again."}),
		dropped: f.NewCounter(prometheus.CounterOpts{
			Name: "logstore_store_skipindex_dropped_total",
			Help: "Total number of skip indexes that were not kept after a failed upload; the compactor builds them again.",
		}),
	}
}
