package mcp

import (
	"context"
	"encoding/json"
	"io"
	"sync"

	"github.com/modelcontextprotocol/go-sdk/jsonrpc"
	sdk "github.com/modelcontextprotocol/go-sdk/mcp"

	"logstore/internal/background"
)

// Forward calls a tool of a store. It returns the text of the result, and whether the tool has failed. An error means
// that the store has not run the tool.
type Forward func(ctx context.Context, tool string, arguments json.RawMessage) (text string, failed bool, err error)

// ServeStdio serves one client over a pipe, until its input or the context ends. Only calls of tools need the store, so
// a client can start while the store is away.
func ServeStdio(ctx context.Context, in io.Reader, out io.Writer, version string, forward Forward) error {
	server := newServer(version, func(ctx context.Context, t *tool, arguments json.RawMessage) (string, bool) {
		text, failed, err := forward(ctx, t.name, arguments)
		if err != nil {
			return failure(err.Error(), minBudget), true
		}
		return text, failed
	})
	return server.Run(ctx, pipe{&sdk.IOTransport{Reader: io.NopCloser(in), Writer: nopCloser{out}}})
}

type nopCloser struct{ io.Writer }

func (nopCloser) Close() error { return nil }

// pipe is a transport that answers the calls that it has read before it reports the end of its input. A script that
// writes its requests and closes the pipe would get no answers otherwise.
type pipe struct{ sdk.Transport }

// Connect implements sdk.Transport.
func (p pipe) Connect(ctx context.Context) (sdk.Connection, error) {
	conn, err := p.Transport.Connect(ctx)
	return &pipeConn{Connection: conn, answered: make(chan struct{}, 1), open: map[jsonrpc.ID]bool{}}, err
}

type pipeConn struct {
	sdk.Connection
	// answered is signalled after each response.
	answered chan struct{}

	mu   sync.Mutex
	open map[jsonrpc.ID]bool
}

// Read implements sdk.Connection.
func (c *pipeConn) Read(ctx context.Context) (jsonrpc.Message, error) {
	msg, err := c.Connection.Read(ctx)
	// A subscription has no response while the connection lasts.
	if req, ok := msg.(*jsonrpc.Request); ok && req.IsCall() && req.Method != "subscriptions/listen" {
		c.mu.Lock()
		c.open[req.ID] = true
		c.mu.Unlock()
	}
	for err != nil && c.isBusy() {
		select {
		case <-c.answered:
		case <-ctx.Done():
			return nil, err
		}
	}
	return msg, err
}

func (c *pipeConn) isBusy() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.open) > 0
}

// Write implements sdk.Connection.
func (c *pipeConn) Write(ctx context.Context, msg jsonrpc.Message) error {
	err := c.Connection.Write(ctx, msg)
	if res, ok := msg.(*jsonrpc.Response); ok {
		c.mu.Lock()
		if delete(c.open, res.ID); err != nil {
			clear(c.open) // No further response can be written.
		}
		c.mu.Unlock()
		background.Wake(c.answered)
	}
	return err
}
