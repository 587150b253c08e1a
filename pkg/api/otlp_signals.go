package api

import (
	"fmt"
	"net/http"
	"strings"
)

// otlpSignal is a kind of telemetry, with its path in OTLP/HTTP and its service in OTLP/gRPC.
type otlpSignal struct {
	name    string
	path    string
	service string
}

// otlpSignals are the signals that an SDK sends to one address.
var otlpSignals = []otlpSignal{
	{name: "logs", path: pathOTLPShort, service: "logs.v1.LogsService"},
	{name: "traces", path: "/v1/traces", service: "trace.v1.TraceService"},
	{name: "metrics", path: "/v1/metrics", service: "metrics.v1.MetricsService"},
}

// refuseOtherSignals tells the exporters of traces and metrics why their paths do not exist. They do not retry a 404.
func (a *API) refuseOtherSignals() {
	for _, signal := range otlpSignals {
		if signal.path == pathOTLPShort {
			continue
		}

		text := fmt.Sprintf("logstore stores only logs, not %s: set OTEL_%s_EXPORTER=none, "+
			"or send them elsewhere with OTEL_EXPORTER_OTLP_%[2]s_ENDPOINT", signal.name, strings.ToUpper(signal.name))
		refuse := func(w http.ResponseWriter, r *http.Request) {
			drainBody(w, r)
			writeOTLPError(w, r, http.StatusNotFound, text)
		}
		a.mux.HandleFunc(signal.path, refuse)
		a.mux.HandleFunc("/otlp"+signal.path, refuse)
	}
}
