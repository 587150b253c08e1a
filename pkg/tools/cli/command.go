package cli

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"slices"
	"strings"

	"logstore/internal/didyoumean"
)

// Exit codes.
const (
	ExitOK       = 0
	ExitFailure  = 1
	ExitUsage    = 2
	ExitFindings = 3
)

// ErrFindings is wrapped by the error of a command that did its work and found something wrong.
var ErrFindings = errors.New("something is wrong")

// Findings returns err. If there is none, and n findings, it returns an error that describes them.
func Findings(err error, n int, format string, args ...any) error {
	if err != nil || n == 0 {
		return err
	}
	return findingsError(fmt.Sprintf(format, args...))
}

// findingsError is an ErrFindings with a text of its own: a difference or an empty result need not be wrong.
type findingsError string

func (e findingsError) Error() string        { return string(e) }
func (e findingsError) Is(target error) bool { return target == ErrFindings }

// Command is a node of the tree of commands.
type Command struct {
	// Name is one word; Alias is an alternative name.
	Name, Alias string
	// Args shows the arguments after the name, such as "KEY FILE..." or "[DIR]". The number of arguments of Run matches it.
	Args string
	// Summary is one line for the list of commands, without a full stop.
	Summary string
	// Help is the long description, in paragraphs; examples are indented.
	Help string
	// Flags registers the command's flags. It is called once for each command line.
	Flags func(*flag.FlagSet)
	// Run does the work. args are the arguments without the flags.
	Run func(ctx context.Context, io *IO, args []string) error
	// Sub are the commands of a group.
	Sub []*Command
}

// usageError marks errors of the command line.
type usageError struct{ err error }

func (e usageError) Error() string { return e.err.Error() }
func (e usageError) Unwrap() error { return e.err }

// Usagef returns an error with the exit code ExitUsage: the command line or configuration is invalid.
func Usagef(format string, args ...any) error { return usageError{fmt.Errorf(format, args...)} }

// Names reports whether args begin with the name of a command, and not with a flag.
func (c *Command) Names(args []string) bool { return len(args) > 0 && !strings.HasPrefix(args[0], "-") }

// Main runs the command that args name below c and returns the exit code. Errors are written to the standard error.
func (c *Command) Main(ctx context.Context, io *IO, args []string) int {
	path, err := c.run(ctx, io, args)
	if err == nil {
		return ExitOK
	}
	if Interrupted(ctx, err) {
		err = errors.New("interrupted")
	}
	fmt.Fprintf(io.Stderr, "%s: %v\n", path, err)
	var usage usageError
	switch {
	case errors.As(err, &usage):
		fmt.Fprintf(io.Stderr, "See %s -help.\n", path)
		return ExitUsage
	case errors.Is(err, ErrFindings):
		return ExitFindings
	}
	return ExitFailure
}

// Interrupted reports whether err only says that ctx, the context of a command, was ended by a signal.
func Interrupted(ctx context.Context, err error) bool {
	return ctx.Err() != nil && errors.Is(err, context.Canceled)
}

// run finds the command and runs it. path are the words that led to it.
func (c *Command) run(ctx context.Context, io *IO, args []string) (path string, err error) {
	path = c.Name
	for c.Run == nil {
		if len(args) > 0 && args[0] == "help" {
			args = append(slices.Clone(args[1:]), "-help")
		}
		if len(args) == 0 || isHelp(args[0]) {
			return path, c.writeHelp(io.Stdout, path)
		}
		next := c.sub(args[0])
		if next == nil {
			return path, c.unknown(args[0])
		}
		c, path, args = next, path+" "+next.Name, args[1:]
	}
	set := c.flagSet()
	rest, err := parse(set, args)
	if err != nil {
		err = proposeFlag(set, err)
	}
	switch {
	case errors.Is(err, flag.ErrHelp):
		return path, c.writeHelp(io.Stdout, path)
	case err != nil:
		return path, usageError{err}
	}
	if err := c.count(rest); err != nil {
		return path, err
	}
	defer io.FlushWarnings()
	return path, io.endPager(c.Run(ctx, io, rest))
}

// count returns an error for too few or too many arguments.
func (c *Command) count(args []string) error {
	least, most := 0, 0
	for word := range strings.FieldsSeq(c.Args) {
		most++
		if !strings.HasPrefix(word, "[") {
			least++
		}
	}
	switch {
	case len(args) < least:
		return Usagef("an argument is missing: %s", c.Args)
	case len(args) <= most || strings.Contains(c.Args, "..."):
		return nil
	case most > 0:
		return Usagef("unexpected argument %q: put quotation marks around an argument that contains spaces", args[most])
	}
	return Usagef("unexpected argument %q", args[0])
}

// proposeFlag adds a spelling suggestion to the error of an unknown flag.
func proposeFlag(set *flag.FlagSet, err error) error {
	_, name, unknown := strings.Cut(err.Error(), "flag provided but not defined: -")
	if !unknown {
		return err
	}
	var names []string
	set.VisitAll(func(f *flag.Flag) { names = append(names, f.Name) })
	if near := didyoumean.Nearest(name, names...); near != "" {
		return fmt.Errorf("%w, did you mean -%s?", err, near)
	}
	return err
}

func isHelp(arg string) bool { return arg == "-h" || arg == "-help" || arg == "--help" }

func (c *Command) sub(name string) *Command {
	for _, s := range c.Sub {
		if s.Name == name || s.Alias != "" && s.Alias == name {
			return s
		}
	}
	return nil
}

func (c *Command) unknown(name string) error {
	if strings.HasPrefix(name, "-") {
		return Usagef("unknown flag %s: flags must come after the command", name)
	}
	var names []string
	for _, s := range c.Sub {
		names = append(names, s.Name)
	}
	if near := didyoumean.Nearest(name, names...); near != "" {
		return Usagef("unknown command %q, did you mean %s?", name, near)
	}
	return Usagef("unknown command %q; available commands: %s", name, strings.Join(names, ", "))
}

// flagSet returns the flags of a command, which write no errors on their own.
func (c *Command) flagSet() *flag.FlagSet {
	set := flag.NewFlagSet(c.Name, flag.ContinueOnError)
	set.SetOutput(io.Discard)
	set.Usage = func() {}
	if c.Flags != nil {
		c.Flags(set)
	}
	return set
}

// parse removes the flags from args, wherever they are before a "--", and returns the rest.
func parse(set *flag.FlagSet, args []string) (rest []string, err error) {
	for {
		if err := set.Parse(args); err != nil {
			return nil, err
		}
		left := set.Args()
		if len(left) == 0 {
			return rest, nil
		}
		// Parse stops after a "--", and before the first argument.
		if n := len(args) - len(left); n > 0 && args[n-1] == "--" {
			return append(rest, left...), nil
		}
		rest, args = append(rest, left[0]), left[1:]
	}
}
