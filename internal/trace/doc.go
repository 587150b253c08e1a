// Package trace sends the spans of requests to a collector by OTLP. No other package uses OpenTelemetry. The trace
// context of a request (W3C traceparent, as Grafana and Alloy send it) is propagated through the store and to other
// members.
//
// A Tracer begins the span of a request, on each member that the request reaches. It also begins the span of background
// work, such as the evaluation of rules. Start begins a child of the context's span. If there is no Tracer, or if the
// trace is not sampled, Start returns a nil Span. Every method of a nil Span does nothing. This costs one lookup in the
// context and no allocation. That is why attributes are set by methods and are not arguments of Start.
//
// The environment variables of OpenTelemetry work (OTEL_EXPORTER_OTLP_*, OTEL_TRACES_SAMPLER, OTEL_BSP_*,
// OTEL_SERVICE_NAME, OTEL_RESOURCE_ATTRIBUTES). The values of Config take precedence.
package trace
