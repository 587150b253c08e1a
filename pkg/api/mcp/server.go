package mcp

import (
	"context"
	"encoding/json"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"
)

// runner answers a call of a tool with the text of its result, or of its failure.
type runner func(ctx context.Context, t *tool, arguments json.RawMessage) (text string, failed bool)

// newServer returns a server of the protocol that lists the tools and leaves their calls to run.
func newServer(version string, run runner) *sdk.Server {
	server := sdk.NewServer(&sdk.Implementation{Name: "logstore", Version: version}, &sdk.ServerOptions{
		Instructions: instructions,
		Capabilities: &sdk.ServerCapabilities{Tools: &sdk.ToolCapabilities{}},
	})
	for i := range tools {
		t := &tools[i]
		server.AddTool(&sdk.Tool{
			Name:        t.name,
			Description: t.description,
			InputSchema: map[string]any{"type": "object", "properties": t.parameters()},
			Annotations: &sdk.ToolAnnotations{ReadOnlyHint: true, IdempotentHint: true},
		}, func(ctx context.Context, req *sdk.CallToolRequest) (*sdk.CallToolResult, error) {
			text, failed := run(ctx, t, req.Params.Arguments)
			return &sdk.CallToolResult{Content: []sdk.Content{&sdk.TextContent{Text: text}}, IsError: failed}, nil
		})
	}
	return server
}
