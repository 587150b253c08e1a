package logcli

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"strings"
	"time"

	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/client"
)

func deleteCommand() *cli.Command {
	return &cli.Command{
		Name: "delete", Summary: "create, list and cancel delete requests",
		Sub: []*cli.Command{deleteListCommand(), deleteCreateCommand(), deleteCancelCommand()},
	}
}

// explainDelete returns the missing configuration of a store that does not support delete requests.
func explainDelete(err error) error {
	var refused *client.StatusError
	if errors.As(err, &refused) && refused.Status == http.StatusNotFound && strings.Contains(refused.Message, "page not found") {
		return errors.New("the store does not accept delete requests: set compactor.retention_enabled " +
			"in its configuration")
	}
	if refused != nil && refused.Message == "query not set" { // Loki and earlier releases ignore a search.
		return fmt.Errorf("%w: the query is empty, or the store cannot delete by a search", err)
	}
	return err
}

const deleteHelp = "The store must have delete requests enabled: compactor.retention_enabled.\n\n"

func deleteListCommand() *cli.Command {
	var c conn
	var asJSON bool
	return &cli.Command{
		Name: "list", Summary: "list the delete requests, oldest first", Help: deleteHelp + connectHelp,
		Flags: func(set *flag.FlagSet) {
			c.register(set)
			set.BoolVar(&asJSON, "json", false, "write JSON")
		},
		Run: c.run(func(ctx context.Context, io *cli.IO, cl *client.Client, _ []string) error {
			list, err := cl.Deletes(ctx)
			if err != nil {
				return explainDelete(err)
			}
			at := func(seconds float64) string { return time.Unix(int64(seconds), 0).Format(time.RFC3339) }
			return table(io, asJSON, list, []string{"id", "status", "created", "from", "to", "query"}, func(d client.Delete) []string {
				return []string{d.ID, d.Status, at(d.CreatedAt), at(d.StartTime), at(d.EndTime), cell(d.Query)}
			})
		}),
	}
}

func deleteCreateCommand() *cli.Command {
	var c conn
	var s RangeFlags
	var interval durationFlag
	var dryRun bool
	var lines client.DeletedLines
	return &cli.Command{
		Name: "create", Args: "QUERY", Summary: "create a request to delete the lines of a query in a time range",
		Help: `The query is a selector, optionally with filters and parsers. -from or -since is required. Queries hide
the lines at once. The store deletes them later, and until then the request can be cancelled. The command writes the
id of the request.

If a parser, a comparison or a template fails on a line, and the line passes a filter only for that reason, it is not
deleted. To delete such lines, select them with a filter on __error__.

With -search, QUERY is a search, and the request deletes the lines that "logstore search" finds in the time range. It
cannot have pipes, subsearches or a term on duration. Let it finish before an upgrade, a rollback or a move to Loki.
The exit code is 3, also of a dry run, if lines are left that have a term's value under a longer name, such as mdc.user.

  logstore delete create -dry-run -since=30d -search 'user:42'
  logstore delete create -dry-run -since=24h '{app="web"} | json | customer=42'
  logstore delete create -from=2026-01-31T10:00:00Z -to=2026-01-31T11:00:00Z '{app="web"} |= "secret"'

` + deleteHelp + connectHelp,
		Flags: func(set *flag.FlagSet) {
			c.register(set)
			s.Register(set, 0)
			interval = 0
			set.Var(&interval, "max-interval", "split a request with line filters into parts of this `DURATION`")
			set.BoolVar(&dryRun, "dry-run", false, "show the number of lines and examples, and create no request")
			set.BoolVar(&lines.IsSearch, "search", false, "take QUERY as a search, such as user:42")
		},
		Run: c.run(func(ctx context.Context, io *cli.IO, cl *client.Client, args []string) error {
			if s.from == "" && s.since == 0 {
				return cli.Usagef("-from or -since is required to set the start of the deletion")
			}
			now := time.Now().Truncate(time.Millisecond)
			span, err := s.At(now)
			if err != nil {
				return err
			}
			if span.End.Equal(now) {
				span.End = time.Time{} // The store's clock decides: the store refuses an end that is ahead of it.
			}
			lines.Text = args[0]
			if dryRun {
				return previewDelete(ctx, io, cl, lines, span, time.Duration(interval))
			}
			id, err := cl.CreateDelete(ctx, lines, span, time.Duration(interval))
			if err != nil || id == "" {
				return explainDelete(err)
			}
			if _, err = fmt.Fprintln(io.Stdout, id); err != nil || !lines.IsSearch {
				return err
			}
			return reportLeft(ctx, io, cl, lines, span)
		}),
	}
}

func deleteCancelCommand() *cli.Command {
	var c conn
	var force bool
	return &cli.Command{
		Name: "cancel", Args: "ID", Summary: "cancel a delete request", Help: deleteHelp + connectHelp,
		Flags: func(set *flag.FlagSet) {
			c.register(set)
			set.BoolVar(&force, "force", false,
				"cancel even if the cancellation period is over or some lines are already deleted")
		},
		Run: c.run(func(ctx context.Context, _ *cli.IO, cl *client.Client, args []string) error {
			return explainDelete(cl.CancelDelete(ctx, args[0], force))
		}),
	}
}
