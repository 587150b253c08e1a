package client

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"

	"logstore/pkg/querier/search"
)

// Audit has the store check the expression of a rule against its lines.
func (c *Client) Audit(ctx context.Context, expr string) (search.Audit, error) {
	var out struct{ Audit search.Audit }
	err := c.get(ctx, "/logstore/api/v1/search/audit", url.Values{"expr": {expr}}, &out)
	if refused, ok := errors.AsType[*StatusError](err); ok && refused.Status == http.StatusNotFound {
		return out.Audit, fmt.Errorf("this store cannot audit rules; upgrade the store: %w", err)
	}
	return out.Audit, err
}
