package main

import (
	"context"
	"errors"
	"fmt"
	"io"

	"logstore/pkg/config"
	"logstore/pkg/tools/cli"
)

const helpHead = `logstore stores logs and serves LogQL queries over the API of Grafana Loki. Run the store:
  logstore                           as one process, with data in ./data and a web page at http://localhost:3100/ui/
  logstore -config.file=loki.yaml    with a Loki configuration file; -verify-config only checks it
`

const helpEnd = "Run logstore COMMAND -help for help on a command, or logstore flags for the flags of the store.\n"

// writeHelp writes the text of -help, which fits on a screen.
func writeHelp(w io.Writer) error {
	_, err := fmt.Fprint(w, helpHead, "Query a running store, at $LOKI_ADDR or http://localhost:3100:\n")
	err = errors.Join(err, (&cli.Command{Sub: clients()}).WriteSummary(w))
	_, more := fmt.Fprint(w, "Administration:\n")
	err = errors.Join(err, more, (&cli.Command{Sub: tools(nil)}).WriteSummary(w))
	_, more = fmt.Fprint(w, helpEnd)
	return errors.Join(err, more)
}

// allFlags returns the command that lists all flags of the store.
func allFlags() *cli.Command {
	return &cli.Command{
		Name: "flags", Summary: "list all flags of the store",
		Run: func(_ context.Context, in *cli.IO, _ []string) error { return config.Usage(in.Stdout) },
	}
}

// manual returns the command that writes the manual page.
func manual() *cli.Command {
	return &cli.Command{
		Name: "manual", Summary: "print the manual page, for man",
		Run: func(_ context.Context, in *cli.IO, _ []string) error {
			root := commands()
			root.Summary = "log store compatible with Grafana Loki, and its client commands"
			return root.WriteManual(in.Stdout, helpHead+"\nlogstore flags lists the flags of the store, logstore config reference the keys of its file.")
		},
	}
}
