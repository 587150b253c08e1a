package logcli

import (
	"context"
	"encoding/json"

	"logstore/pkg/api/mcp"
	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/client"
)

// MCPCommand returns the command that serves an agent. The version is that of the program.
func MCPCommand(version string) *cli.Command {
	var c conn
	return &cli.Command{
		Name:    "mcp",
		Summary: "expose a running store's tools to an AI agent, using MCP over stdio",
		Help: `Speaks the Model Context Protocol on standard input and output, and passes each call of a tool to the
store. An MCP client starts this command. Clients that speak HTTP can use the store's route /mcp instead.

` + connectHelp,
		Flags: c.register,
		Run: c.run(func(ctx context.Context, io *cli.IO, cl *client.Client, args []string) error {
			if len(args) > 0 {
				return cli.Usagef("mcp takes no arguments; specify the store with -addr")
			}
			err := mcp.ServeStdio(ctx, io.Stdin, io.Stdout, version,
				func(ctx context.Context, tool string, arguments json.RawMessage) (string, bool, error) {
					text, failed, err := cl.CallTool(ctx, tool, arguments)
					return text, failed, client.Advise(err)
				})
			if ctx.Err() != nil {
				return nil // A client ends its server with a signal.
			}
			return err
		}),
	}
}
