package logcli

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"slices"
	"strconv"
	"time"

	"logstore/internal/bytesize"
	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/client"
)

const patternsHelp = `The argument is a search or a log query.
Above 100,000 lines, the store uses a sample and prints a warning.
Access logs have a pattern for each method and path.

  logstore patterns -since=3h 'service:web level>=error'
  logstore patterns -since=7d -sort=bytes '{app="web"} != "/healthz"'

`

// patternsFlags are the flags of the command patterns.
type patternsFlags struct {
	lookup
	step      durationFlag
	byBytes   bool
	withBytes bool
}

// patternRow is a pattern with its share of the bytes of all patterns, from 0 to 1.
type patternRow struct {
	client.Pattern
	Share float64 `json:"share,omitempty"`
}

func patternsCommand() *cli.Command {
	var f patternsFlags
	return &cli.Command{
		Name:    "patterns",
		Args:    "QUERY|TERM...",
		Summary: "list log patterns, with the line count and size of each",
		Help:    patternsHelp + connectHelp,
		Flags: func(set *flag.FlagSet) {
			f.register(set)
			f.step, f.byBytes = 0, false
			set.Var(&f.step, "step", "`DURATION` of each time bucket in the -json output")
			set.BoolVar(&f.withBytes, "bytes", false,
				"also show each pattern's volume in bytes and its share of the total; implied by -sort=bytes")
			set.Func("sort", "`ORDER` of the patterns: lines (the default) or bytes", func(order string) error {
				if f.byBytes = order == "bytes"; !f.byBytes && order != "lines" {
					return errors.New("must be lines or bytes")
				}
				return nil
			})
		},
		Run: f.over(f.list),
	}
}

func (f *patternsFlags) list(
	ctx context.Context, io *cli.IO, cl *client.Client, span client.TimeRange, args []string,
) error {
	query, err := f.linesOf(ctx, io, cl, args...)
	if err != nil {
		return err
	}
	list, err := cl.Patterns(ctx, query, span, time.Duration(f.step), f.json)
	if err != nil {
		return err
	}
	var total int64
	for _, p := range list {
		total += p.Bytes
	}
	if f.byBytes && total == 0 && len(list) > 0 {
		return errors.New("the store does not report the bytes logged per pattern; remove -sort=bytes")
	}
	slices.SortStableFunc(list, func(a, b client.Pattern) int {
		if f.byBytes {
			return cmp.Compare(b.Bytes, a.Bytes)
		}
		return cmp.Compare(b.Lines(), a.Lines())
	})

	rows := make([]patternRow, len(list))
	for i, p := range list {
		rows[i] = patternRow{Pattern: p, Share: float64(p.Bytes) / float64(max(total, 1))}
	}
	head := f.columns("lines", "bytes", "share", "level", "pattern")
	err = table(io, f.json, rows, head, func(row patternRow) []string {
		size, share := "-", "-"
		if total > 0 {
			size, share = bytesize.Short(float64(row.Bytes)), fmt.Sprintf("%.1f%%", 100*row.Share)
		}
		return f.columns(strconv.FormatInt(row.Lines(), 10), size, share, cell(row.Level), cell(row.Pattern.Pattern))
	})
	return cmp.Or(err, f.check(len(list) > 0))
}

// columns returns the cells that the table shows. Scripts rely on the three columns that it has without flags.
func (f *patternsFlags) columns(lines, size, share, level, pattern string) []string {
	if f.withBytes || f.byBytes {
		return []string{lines, size, share, level, pattern}
	}
	return []string{lines, level, pattern}
}
