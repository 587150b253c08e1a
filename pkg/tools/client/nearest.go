package client

import "context"

// Nearest says where the lines of a query are, outside of a time range.
type Nearest struct {
	Before   Side
	After    Side
	Warnings []string
}

// Side is the result for one side of a time range. The zero value means that no line on this side matches.
type Side struct {
	// Line is the timestamp of the nearest line.
	Line int64 `json:",string"`
	// Stopped is the reason why the store has not looked beyond the timestamp Searched.
	Stopped  string
	Searched int64 `json:",string"`
}

// Nearest asks for the lines of a query that are nearest to a time range. An empty query selects all lines.
func (c *Client) Nearest(ctx context.Context, query string, span TimeRange) (Nearest, error) {
	var out Nearest
	err := c.get(ctx, "/logstore/api/v1/nearest", span.with("query", query), &out)
	return out, err
}
