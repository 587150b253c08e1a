package client

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"logstore/pkg/analysis/search"
)

// RuleOf returns the rule that fires for the rows of a search with where. Its window is as long as the time range.
func (c *Client) RuleOf(ctx context.Context, text string, span TimeRange) (*search.Meaning, error) {
	values := span.with("q", text, "when", search.WhenWhere, "window", span.End.Sub(span.Start).String())
	var out search.Meaning
	err := c.get(ctx, "/logstore/api/v1/search/rule", values, &out)
	if refused, ok := errors.AsType[*StatusError](err); ok && refused.Status == http.StatusNotFound {
		return nil, fmt.Errorf("this store cannot turn a search into a rule; upgrade the store to use -rule: %w", err)
	}
	return &out, err
}
