package client

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
)

// CallTool calls a tool of the store's MCP server. It returns the text of the result, and whether the tool has failed.
func (c *Client) CallTool(ctx context.Context, tool string, arguments json.RawMessage) (string, bool, error) {
	body, err := json.Marshal(map[string]any{
		"jsonrpc": "2.0",
		"id":      1,
		"method":  "tools/call",
		"params":  map[string]any{"name": tool, "arguments": arguments},
	})
	if err != nil {
		return "", false, err
	}
	header := http.Header{
		"Content-Type":         {"application/json"},
		"Accept":               {"application/json, text/event-stream"},
		"Mcp-Protocol-Version": {"2025-06-18"},
	}
	// The store lets the argument choose only among the tenants of the header. A configured header stays as it is.
	var named struct{ Tenant string }
	if json.Unmarshal(arguments, &named) == nil && named.Tenant != "" && c.cfg.Tenant == "" &&
		c.cfg.Headers.Get("X-Scope-OrgID") == "" {
		header.Set("X-Scope-OrgID", named.Tenant)
	}
	var answer struct {
		Result struct {
			Content []struct{ Text string }
			IsError bool
		}
		Error *struct{ Message string }
	}
	err = c.fetch(ctx, Request{Method: http.MethodPost, Path: "/mcp", Body: body, Header: header}, &answer)
	if refused := (*StatusError)(nil); errors.As(err, &refused) && refused.Status == http.StatusNotFound {
		err = fmt.Errorf("this store has no MCP server: upgrade it, or check logstore.mcp.enabled: %w", err)
	}
	if err == nil && answer.Error != nil {
		err = errors.New(answer.Error.Message)
	}
	var text strings.Builder
	for _, content := range answer.Result.Content {
		text.WriteString(content.Text)
	}
	return text.String(), answer.Result.IsError, err
}
