package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/signal"
	"runtime"
	"syscall"

	"logstore/pkg/config"
	"logstore/pkg/tools/admin"
	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/comparetool"
	"logstore/pkg/tools/configtool"
	"logstore/pkg/tools/ingesttool"
	"logstore/pkg/tools/logcli"
	"logstore/pkg/tools/pushtool"
	"logstore/pkg/tools/ruletool"
)

// commands returns the tree of all commands except for the store itself.
func commands() *cli.Command {
	root := &cli.Command{
		Name:    "logstore",
		Summary: "query a running store, or maintain its bucket and local directories",
		Help:    "Without a command, logstore runs the store: logstore flags lists its flags.",
	}
	root.Sub = append(clients(), tools(root)...)
	return root
}

// clients returns the commands that work with the logs of a running store.
func clients() []*cli.Command {
	return append(logcli.Commands(), pushtool.Command(), logcli.MCPCommand(version))
}

// tools returns the commands that do not query logs.
func tools(root *cli.Command) []*cli.Command {
	return []*cli.Command{
		admin.Inspect(),
		admin.Check(),
		admin.Rebuild(),
		admin.Backup(),
		admin.Restore(),
		admin.Migrate(),
		comparetool.Command(),
		admin.Reclaim(),
		admin.SettleState(),
		ruletool.Command(),
		ingesttool.Command(),
		configtool.Command(),
		admin.Failpoints(),
		cli.Completion(root, config.FlagNames()...),
		versionCommand(),
		health(),
		credentials(),
		allFlags(),
		manual(),
	}
}

// runCommand runs one command until it ends or is stopped by a signal.
func runCommand(root *cli.Command, args []string, stdout, stderr io.Writer) int {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	context.AfterFunc(ctx, stop) // restores the default: the second signal kills
	in := cli.OS()
	in.Stdout, in.Stderr = stdout, stderr
	return root.Main(ctx, in, args)
}

// versionCommand prints the same as -version.
func versionCommand() *cli.Command {
	return &cli.Command{
		Name: "version", Summary: "print the version",
		Run: func(_ context.Context, in *cli.IO, _ []string) error { return writeVersion(in.Stdout) },
	}
}

func writeVersion(w io.Writer) error {
	_, err := fmt.Fprintf(w, "logstore, version %s (branch: %s, revision: %s)\n  go version: %s\n  platform: %s/%s\n",
		version, branch, revision, runtime.Version(), runtime.GOOS, runtime.GOARCH)
	return err
}
