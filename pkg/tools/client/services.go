package client

import (
	"context"
	"time"

	"logstore/pkg/analysis/services"
)

// Services returns the services in the streams of a selector, compared with the time range that lies shift earlier.
func (c *Client) Services(
	ctx context.Context, selector string, span TimeRange, shift time.Duration,
) (overview services.Overview, err error) {
	err = c.get(ctx, "/logstore/api/v1/services", span.with("scope", selector, "shift", seconds(shift)), &overview)
	return overview, err
}
