package client

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"

	"logstore/pkg/analysis/audit"
)

// Audit has the store check the expression of a rule against its lines. group is the rule's group, without other rules.
func (c *Client) Audit(ctx context.Context, expr string, group []byte) (audit.Report, error) {
	var out struct{ Audit audit.Report }
	err := c.get(ctx, "/logstore/api/v1/search/audit", url.Values{"expr": {expr}, "group": {string(group)}}, &out)
	if refused, ok := errors.AsType[*StatusError](err); ok && refused.Status == http.StatusNotFound {
		return out.Audit, fmt.Errorf("this store cannot audit rules; upgrade the store: %w", err)
	}
	return out.Audit, err
}
