package rpc

import (
	"errors"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

var buckets = []float64{.005, .05, 1}

// measured are the calls with series of their own: those of pushes and queries. The value is true if there are series
// for the callers, too. All other calls share one name.
var measured = map[string]bool{
	pushName: true, transferName: true, selectName: true, openName: true, "query.part": true,
	labelNamesName: false, labelValuesName: false, seriesName: false,
}

// operationOf returns the name under which a call is measured: all versions of select are one operation.
func operationOf(name string) string {
	if name == selectBlocks || name == selectMatches {
		return selectName
	}
	return name
}

type serverMetrics struct{ duration *prometheus.HistogramVec }

func newServerMetrics(reg prometheus.Registerer) *serverMetrics {
	return &serverMetrics{duration: promauto.With(reg).NewHistogramVec(prometheus.HistogramOpts{
		Name: "logstore_rpc_server_duration_seconds", Help: "Duration of calls from other members in seconds.", Buckets: buckets,
	}, []string{"call", "status"})}
}

func (m *serverMetrics) observe(name string, err error, d time.Duration) {
	name = operationOf(name)
	if _, ok := measured[name]; !ok {
		name = "other"
	}
	m.duration.WithLabelValues(name, statusOf(err)).Observe(d.Seconds())
}

type poolMetrics struct {
	duration *prometheus.HistogramVec
	downs    prometheus.Counter
	lates    prometheus.Counter
}

func newPoolMetrics(reg prometheus.Registerer, p *Pool) *poolMetrics {
	f := promauto.With(reg)
	f.NewGaugeFunc(prometheus.GaugeOpts{Name: "loki_ingester_client_pool_peers", Help: "Current number of members that this one is connected to."},
		func() float64 { return float64(len(p.all())) })
	f.NewGaugeFunc(prometheus.GaugeOpts{Name: "logstore_rpc_peers_down", Help: "Current number of members that this one considers unresponsive or down."},
		func() float64 {
			n := 0
			for _, m := range p.all() {
				if m.isDown() {
					n++
				}
			}
			return float64(n)
		})
	return &poolMetrics{
		duration: f.NewHistogramVec(prometheus.HistogramOpts{
			Name: "loki_ingester_client_request_duration_seconds", Help: "Duration of calls to other members in seconds.", Buckets: buckets,
		}, []string{"operation", "status_code"}),
		lates: f.NewCounter(prometheus.CounterOpts{Name: "logstore_rpc_peer_slow_total", Help: "Total number of times that a member became slow to acknowledge pushes."}),
		downs: f.NewCounter(prometheus.CounterOpts{Name: "logstore_rpc_peer_failures_total", Help: "Total number of times that a member became unresponsive or went down."}),
	}
}

func (m *poolMetrics) observe(name string, err error, d time.Duration) {
	name = operationOf(name)
	if !measured[name] {
		name = "other"
	}
	m.duration.WithLabelValues(name, statusOf(err)).Observe(d.Seconds())
}

func statusOf(err error) string {
	switch {
	case err == nil:
		return "ok"
	case errors.Is(err, ErrUnreachable):
		return "unreachable"
	}
	return "error"
}
