package logcli

import (
	"context"
	"errors"
	"flag"
	"time"

	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/client"
)

const jsonHelp = "write JSON; in a command with -output, the same as -output=jsonl"

// reading is the front part of all commands that read logs. It has their connection and their time range, makes LogQL
// of their argument (reading_argument.go), and explains an empty result (reading_empty.go).
type reading struct {
	conn
	RangeFlags
	// command is the command line that takes a search as its next argument.
	command string

	// span is the time range that the command reads.
	span client.TimeRange
	// subject has the lines that the command is about.
	subject subject
	// noteZone is the zone of the times in notes.
	noteZone *time.Location
	// instant is set if the command has the flag -now in place of a time range.
	instant bool
	// listsLines is set if an empty result shows that no line of the time range matches.
	listsLines bool
	// empty is set once the result is known to be empty.
	empty bool
}

// reader is the work of a command that reads a time range.
type reader func(ctx context.Context, io *cli.IO, cl *client.Client, span client.TimeRange, args []string) error

func (r *reading) register(set *flag.FlagSet) {
	r.registerConn(set)
	r.registerFailure(set)
	r.RangeFlags.Register(set, time.Hour)
}

// registerConn also resets what an earlier command line has left.
func (r *reading) registerConn(set *flag.FlagSet) {
	*r = reading{command: "logstore " + set.Name(), noteZone: time.Local}
	r.conn.register(set)
}

func (r *reading) registerFailure(set *flag.FlagSet) {
	set.BoolVar(&r.failIfEmpty, "fail-if-empty", false,
		"exit with code 3 if nothing is found, and 1 if lines may be missing")
}

// over returns the Run function of a command with the time range of the flags.
func (r *reading) over(do reader) func(context.Context, *cli.IO, []string) error {
	return r.withNotes(func(ctx context.Context, io *cli.IO, cl *client.Client, args []string) (err error) {
		r.span, err = r.At(time.Now())
		if err != nil {
			return err
		}
		return do(ctx, io, cl, r.span, args)
	})
}

// withNotes returns the Run function of a command. The notes need lookups, so they follow the result.
func (r *reading) withNotes(do runner) func(context.Context, *cli.IO, []string) error {
	return r.run(func(ctx context.Context, io *cli.IO, cl *client.Client, args []string) error {
		err := do(ctx, io, cl, args)
		if err == nil || errors.Is(err, cli.ErrFindings) {
			r.writeNotes(ctx, io, cl)
		}
		return err
	})
}

// check records whether the command has found something, and applies -fail-if-empty.
func (r *reading) check(found bool) error {
	r.empty = !found
	if found || !r.failIfEmpty {
		return nil
	}
	return cli.Findings(nil, 1, "nothing was found")
}

func (r *reading) writeNotes(ctx context.Context, io *cli.IO, cl *client.Client) {
	if r.quiet || ctx.Err() != nil || !r.subject.inStore {
		return
	}
	defer r.incomplete.Store(r.incomplete.Load()) // The warnings of these lookups are not about the result.
	r.noteZoneOfRange(io, time.Now())
	located := r.empty && r.noteEmpty(ctx, io, cl)
	r.noteArgument(ctx, io, cl, located)
}
