package client

import (
	"context"
	"time"
)

// Pattern is a template that lines have in common.
type Pattern struct {
	Pattern string `json:"pattern"`
	Level   string `json:"level,omitempty"`
	// Samples are pairs of a time in seconds and the number of lines in the step that begins then.
	Samples [][2]int64 `json:"samples"`
	// Bytes is the size of the lines. Loki and earlier releases do not report it.
	Bytes int64 `json:"bytes,omitempty"`
	// Filter has the stages that select events without a body, which no pattern matches.
	Filter string `json:"filter,omitempty"`
	// Query selects the lines of the pattern. Loki and earlier releases do not report it.
	Query string `json:"query,omitempty"`
}

// Lines returns the number of the pattern's lines.
func (p Pattern) Lines() (n int64) {
	for _, s := range p.Samples {
		n += s[1]
	}
	return n
}

// Patterns returns the templates of a query's lines. withQueries asks for the Query of each.
func (c *Client) Patterns(
	ctx context.Context, query string, span TimeRange, step time.Duration, withQueries bool,
) ([]Pattern, error) {
	var a struct{ Data []Pattern }
	params := span.with("query", query, "step", seconds(step))
	if withQueries {
		params.Set("queries", "true")
	}
	err := c.get(ctx, "/loki/api/v1/patterns", params, &a)
	return a.Data, err
}
