package pushtool

import (
	"net"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
	"github.com/prometheus/client_golang/prometheus/promhttp"
)

// metrics tell whether a command that runs as a service keeps up.
type metrics struct {
	registry    *prometheus.Registry
	unread      prometheus.Gauge
	lost        prometheus.Counter
	lastSuccess prometheus.Gauge
}

func newMetrics() metrics {
	registry := prometheus.NewRegistry()
	with := promauto.With(registry)
	return metrics{
		registry: registry,
		unread: with.NewGauge(prometheus.GaugeOpts{
			Name: "logstore_push_unread_bytes",
			Help: "Bytes of files and of queued lines that the store has not acknowledged.",
		}),
		lost: with.NewCounter(prometheus.CounterOpts{
			Name: "logstore_push_lost_bytes_total",
			Help: "Bytes that were deleted before they were read, or that the store has refused for good.",
		}),
		lastSuccess: with.NewGauge(prometheus.GaugeOpts{
			Name: "logstore_push_last_success_timestamp_seconds",
			Help: "When the store last accepted lines, or 0.",
		}),
	}
}

// serve answers GET /metrics at an address, until the listener is closed.
func (m metrics) serve(address string) (net.Listener, error) {
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return nil, err
	}
	routes := http.NewServeMux()
	routes.Handle("GET /metrics", promhttp.HandlerFor(m.registry, promhttp.HandlerOpts{}))
	server := &http.Server{Handler: routes, ReadTimeout: time.Minute, WriteTimeout: time.Minute}
	go func() { _ = server.Serve(listener) }() // It ends with the listener.
	return listener, nil
}
