package app

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"logstore/pkg/api"
)

func newRegistry(build api.BuildInfo) *prometheus.Registry {
	reg := prometheus.NewRegistry()
	reg.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	info := prometheus.NewGauge(prometheus.GaugeOpts{
		Name: "loki_build_info", Help: "A constant 1 with the version of the binary.",
		ConstLabels: prometheus.Labels{
			"version": build.Version, "revision": build.Revision, "branch": build.Branch, "goversion": build.GoVersion,
		},
	})
	info.Set(1)
	reg.MustRegister(info)
	return reg
}
