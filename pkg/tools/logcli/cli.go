package logcli

import (
	"context"
	"errors"
	"flag"
	"strings"
	"sync/atomic"

	"logstore/pkg/cluster/completeness"
	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/client"
)

// Commands returns the commands.
func Commands() []*cli.Command {
	return []*cli.Command{
		queryCommand(), searchCommand(), instantCommand(), tailCommand(), labelsCommand(), seriesCommand(), statsCommand(),
		volumeCommand(), volumeRangeCommand(), fieldsCommand(), patternsCommand(), changedCommand(), servicesCommand(), usageCommand(), formatCommand(), deleteCommand(),
	}
}

const connectHelp = client.FlagsHelp

// conn is the connection of a command, and its flag -quiet.
type conn struct {
	flags client.Flags
	quiet bool
	// failIfEmpty reserves the exit code 3 for an empty result.
	failIfEmpty bool
	// incomplete is set once the result is known to lack lines or rows.
	incomplete atomic.Bool
}

func (c *conn) register(set *flag.FlagSet) {
	c.flags.Register(set)
	cli.QuietVar(set, &c.quiet)
}

// runner is the work of a command that has a client.
type runner func(ctx context.Context, io *cli.IO, cl *client.Client, args []string) error

// run returns the Run function of a command: it opens the client, and adds advice to errors. It alone turns an
// incomplete result into an exit code.
func (c *conn) run(do runner) func(context.Context, *cli.IO, []string) error {
	return func(ctx context.Context, io *cli.IO, args []string) error {
		cl, err := c.open(io)
		if err != nil {
			return err
		}
		c.incomplete.Store(false)
		err = do(ctx, io, cl.OnWarning(func(warning string) {
			if completeness.MissesLines(warning) {
				c.incomplete.Store(true)
			}
		}), args)

		const problem = "the result may be incomplete; to accept that, add -query-tags=incomplete=ok"
		// A tail ends with a signal, and has no result.
		finished := ctx.Err() == nil && (err == nil || errors.Is(err, cli.ErrFindings))
		switch {
		case !finished || !c.incomplete.Load() || cl.AcceptsIncomplete():
			return client.Advise(err)
		case c.failIfEmpty:
			return errors.New(problem)
		}
		return cli.Findings(nil, 1, problem)
	}
}

func (c *conn) open(io *cli.IO) (*client.Client, error) {
	cl, err := c.flags.Client(io, c.quiet)
	if err != nil {
		return nil, cli.Usagef("%w", err)
	}
	return cl, nil
}

// queryText returns the query of some arguments: their text, or the standard input for "-".
func queryText(io *cli.IO, args ...string) (string, error) {
	if text := strings.Join(args, " "); text != "-" {
		return text, nil
	}
	text, err := readAll(io.Stdin)
	return strings.TrimSpace(text), err
}

// noteLimit says that a command has stopped at its limit, if it has written so many things.
func (c *conn) noteLimit(io *cli.IO, written, limit int, things string) {
	if limit > 0 && written >= limit && !c.quiet {
		io.Notef("stopped at -limit=%d, and there may be more %s", limit, things)
	}
}
