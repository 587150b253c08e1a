package rpc

import (
	"errors"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

var buckets = []float64{.005, .05, 1}

// Operation says how a call is measured.
type Operation struct {
	// Name is the value of the label. Several versions of a call may share it.
	Name string
	// ServerOnly is set if the series of the callers count the call among the other ones.
	ServerOnly bool
}

// otherOperation is the name under which all calls without series of their own are measured.
const otherOperation = "other"

// operations has the calls with series of their own, by name: those of pushes and queries.
var operations = map[string]Operation{
	pushName:     {Name: pushName},
	transferName: {Name: transferName},
	"query.part": {Name: "query.part"},
}

// RegisterOperation gives a call series of its own. It must be called during initialization.
func RegisterOperation(call string, op Operation) { operations[call] = op }

type serverMetrics struct{ duration *prometheus.HistogramVec }

func newServerMetrics(reg prometheus.Registerer) *serverMetrics {
	return &serverMetrics{duration: promauto.With(reg).NewHistogramVec(prometheus.HistogramOpts{
		Name: "logstore_rpc_server_duration_seconds", Help: "Duration of calls from other members in seconds.", Buckets: buckets,
	}, []string{"call", "status"})}
}

func (m *serverMetrics) observe(name string, err error, d time.Duration) {
	op, ok := operations[name]
	if !ok {
		op.Name = otherOperation
	}
	m.duration.WithLabelValues(op.Name, statusOf(err)).Observe(d.Seconds())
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
	op, ok := operations[name]
	if !ok || op.ServerOnly {
		op.Name = otherOperation
	}
	m.duration.WithLabelValues(op.Name, statusOf(err)).Observe(d.Seconds())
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
