package deletes

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

type metrics struct {
	received  *prometheus.CounterVec
	processed *prometheus.CounterVec
	failures  prometheus.Counter
	loads     *prometheus.CounterVec
	pending   prometheus.GaugeFunc
	oldest    prometheus.GaugeFunc
}

// newMetrics returns the metrics of a store. waiting returns how many requests are not processed, and the age of the
// oldest.
func newMetrics(r prometheus.Registerer, waiting func() (n int, oldest time.Duration)) *metrics {
	f := promauto.With(r)
	return &metrics{
		received: f.NewCounterVec(prometheus.CounterOpts{
			Name: "loki_compactor_delete_requests_received_total", Help: "Total number of delete requests received by this member.",
		}, []string{"user"}),
		processed: f.NewCounterVec(prometheus.CounterOpts{
			Name: "loki_compactor_delete_requests_processed_total", Help: "Total number of parts of delete requests processed by this member.",
		}, []string{"user"}),
		failures: f.NewCounter(prometheus.CounterOpts{
			Name: "logstore_delete_requests_read_failures_total", Help: "Total number of failed reads of the delete requests.",
		}),
		loads: f.NewCounterVec(prometheus.CounterOpts{
			Name: "loki_compactor_load_pending_requests_attempts_total", Help: "Total number of attempts to load pending delete requests, by status: success or fail.",
		}, []string{"status"}),
		pending: f.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "loki_compactor_pending_delete_requests_count", Help: "Current number of pending delete requests.",
		}, func() float64 { n, _ := waiting(); return float64(n) }),
		oldest: f.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "loki_compactor_oldest_pending_delete_request_age_seconds", Help: "Age of the oldest pending delete request in seconds.",
		}, func() float64 { _, oldest := waiting(); return oldest.Seconds() }),
	}
}

// Pending returns how many requests are not processed.
func (s *Store) Pending() int {
	n, _ := s.waiting()
	return n
}

// waiting returns how many requests are not processed, and the age of the oldest of them.
func (s *Store) waiting() (n int, oldest time.Duration) {
	for _, r := range s.Requests("") {
		if r.Status() == Processed {
			continue
		}
		if n++; n == 1 {
			oldest = s.now().Sub(time.UnixMilli(r.Created))
		}
	}
	return n, oldest
}
