package client

import (
	"context"
	"time"
)

// DeletePreview describes the lines that a delete request would select.
type DeletePreview struct {
	// Query is the query as the store would keep it.
	Query string `json:"query"`
	Lines int64  `json:"lines"`
	// SparedLines are not selected, because a parser, a comparison or a template fails on them.
	SparedLines int64           `json:"spared_lines"`
	Examples    []DeleteExample `json:"examples"`
	// Notes and Suggestions are those of a search.
	Notes       []string `json:"notes"`
	Suggestions []string `json:"suggestions"`
	// Left has a note, which is one of Notes, if a search leaves lines that have its value under a longer name.
	Left struct {
		Note string `json:"note"`
	} `json:"left"`
}

// DeleteExample is a line that a delete request would select.
type DeleteExample struct {
	// Timestamp is in nanoseconds.
	Timestamp int64  `json:"timestamp,string"`
	Stream    string `json:"stream"`
	Line      string `json:"line"`
}

// PreviewDelete returns what CreateDelete would delete. It only sends a GET to a route of its own, so no store can take
// it for a delete request: Loki and releases without previews answer 404.
func (c *Client) PreviewDelete(
	ctx context.Context, lines DeletedLines, span TimeRange, maxInterval time.Duration,
) (preview DeletePreview, err error) {
	err = c.get(ctx, "/logstore/api/v1/delete_preview", deleteParameters(lines, span, maxInterval), &preview)
	return preview, err
}
