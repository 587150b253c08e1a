package client

import (
	"context"

	"logstore/pkg/analysis/usage"
)

// Usage returns the usage of the client's tenants, with the services and labels of a time range.
func (c *Client) Usage(ctx context.Context, span TimeRange) (report usage.Report, err error) {
	err = c.get(ctx, "/logstore/api/v1/usage", span.with(), &report)
	return report, err
}

// UsageOfAll returns the usage of all tenants.
func (c *Client) UsageOfAll(ctx context.Context) (report usage.Report, err error) {
	err = c.get(ctx, "/logstore/api/v1/usage/all", nil, &report)
	return report, err
}
