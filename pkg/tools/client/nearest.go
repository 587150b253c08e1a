package client

import (
	"context"

	"logstore/pkg/analysis/search"
)

// Nearest asks for the lines of a query that are nearest to a time range. An empty query selects all lines.
func (c *Client) Nearest(ctx context.Context, query string, span TimeRange) (search.Nearest, error) {
	var out search.Nearest
	err := c.get(ctx, "/logstore/api/v1/nearest", span.with("query", query), &out)
	return out, err
}
