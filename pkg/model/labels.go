package model

const (
	// AggregatedMetricLabel marks a stream that counts the lines of others. Its value is the name of their service.
	AggregatedMetricLabel = "__aggregated_metric__"
	// TenantLabel names the tenant of a stream in a query of several tenants, and in the selectors of a label policy.
	TenantLabel = "__tenant_id__"
)
