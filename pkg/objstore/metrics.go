package objstore

import (
	"errors"

	"github.com/prometheus/client_golang/prometheus"
)

// requestMetrics belong to one kind of store. Buckets of the same kind share them.
type requestMetrics struct {
	duration *prometheus.HistogramVec
	bytes    *prometheus.CounterVec
	// operations, started and failed have the names of Loki's series with use_thanos_objstore.
	operations *prometheus.HistogramVec
	started    *prometheus.CounterVec
	failed     *prometheus.CounterVec
}

// thanosNames are the values of the label operation in these series.
var thanosNames = map[operation]string{opPut: "upload", opGet: "get", opStat: "exists", opDelete: "delete", opList: "iter"}

func newRequestMetrics(reg prometheus.Registerer, kind StoreKind) *requestMetrics {
	duration := prometheus.HistogramOpts{
		Name:        "logstore_objstore_request_duration_seconds",
		Help:        "Duration of requests to the object store in seconds; each attempt counts.",
		ConstLabels: prometheus.Labels{"store": kind.Name},
		Buckets:     []float64{.05, .5, 5},
	}
	// Loki's series, which its dashboards show.
	if kind.DurationMetric != "" {
		duration.Name, duration.Help, duration.ConstLabels = kind.DurationMetric, kind.DurationHelp, nil
	}
	return &requestMetrics{
		duration: register(reg, prometheus.NewHistogramVec(duration, []string{"operation", "status_code"})),
		operations: register(reg, prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: "loki_objstore_bucket_operation_duration_seconds", Help: "Duration of successful bucket operations in seconds; each attempt counts.",
			Buckets: []float64{.05, .5, 5},
		}, []string{"operation"})),
		started: register(reg, prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "loki_objstore_bucket_operations_total", Help: "Total number of bucket operations; each attempt counts.",
		}, []string{"operation"})),
		failed: register(reg, prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "loki_objstore_bucket_operation_failures_total", Help: "Total number of failed bucket operations, without those for objects that do not exist.",
		}, []string{"operation"})),
		bytes: register(reg, prometheus.NewCounterVec(prometheus.CounterOpts{
			Name:        "logstore_objstore_bytes_total",
			Help:        "Total number of bytes of objects uploaded to and downloaded from the object store.",
			ConstLabels: prometheus.Labels{"store": kind.Name},
		}, []string{"operation"})),
	}
}

type retryMetrics struct {
	retries   *prometheus.CounterVec
	throttled prometheus.Counter
}

func newRetryMetrics(reg prometheus.Registerer) *retryMetrics {
	return &retryMetrics{
		retries: register(reg, prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "logstore_objstore_retries_total",
			Help: "Total number of retries of requests to the object store.",
		}, []string{"operation"})),
		throttled: register(reg, prometheus.NewCounter(prometheus.CounterOpts{
			Name: "logstore_objstore_throttled_total",
			Help: "Total number of requests throttled by the object store.",
		})),
	}
}

// register registers the collector, or returns the one that another bucket has registered before.
func register[C prometheus.Collector](reg prometheus.Registerer, c C) C {
	if reg == nil {
		return c
	}
	err := reg.Register(c)
	if known, ok := errors.AsType[prometheus.AlreadyRegisteredError](err); ok {
		return known.ExistingCollector.(C)
	}
	if err != nil {
		panic("BUG: cannot register a metric of objstore: " + err.Error())
	}
	return c
}
