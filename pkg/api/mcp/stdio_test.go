package mcp

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestStdioAnswersCallsAfterTheEndOfItsInput(t *testing.T) {
	const input = `{"jsonrpc":"2.0","id":1,"method":"initialize","params":{"protocolVersion":"2025-06-18"}}
{"jsonrpc":"2.0","method":"notifications/initialized"}
{"jsonrpc":"2.0","id":2,"method":"tools/call","params":{"name":"search","arguments":{"query":"a"}}}
{"jsonrpc":"2.0","id":3,"method":"tools/call","params":{"name":"alerts"}}
`
	synctest.Test(t, func(t *testing.T) {
		var out bytes.Buffer
		require.NoError(t, ServeStdio(t.Context(), strings.NewReader(input), &out, "1",
			func(ctx context.Context, tool string, arguments json.RawMessage) (string, bool, error) {
				if time.Sleep(time.Minute); tool == "alerts" {
					return "", false, errors.New("cannot reach the store\n  start it")
				}
				return tool + string(arguments), false, ctx.Err()
			}))
		require.Contains(t, out.String(), `"text":"search{\"query\":\"a\"}"}]}`)
		require.Contains(t, out.String(), `"text":"error: cannot reach the store; start it"}],"isError":true`)
	})
}
