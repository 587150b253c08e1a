package config

import "github.com/prometheus/client_golang/prometheus"

type runtimeMetrics struct {
	successful prometheus.Gauge
}

func newRuntimeMetrics(reg prometheus.Registerer) *runtimeMetrics {
	m := &runtimeMetrics{successful: prometheus.NewGauge(prometheus.GaugeOpts{
		Name: "loki_runtime_config_last_reload_successful",
		Help: "Whether the last reload of the runtime configuration file was successful; 1 without such a file.",
	})}
	m.successful.Set(1)
	if reg != nil {
		reg.MustRegister(m.successful)
	}
	return m
}
