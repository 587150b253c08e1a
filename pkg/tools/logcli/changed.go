package logcli

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"strconv"
	"strings"
	"time"

	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/client"
)

func changedCommand() *cli.Command {
	var l lookup
	var with durationFlag
	var limit int
	return &cli.Command{
		Name: "changed", Args: "QUERY", Summary: "compare the lines of a time range with those before",
		Help: `Compares values of labels and fields, patterns of messages and distributions of numbers between the time that -since, -from and -to name and
the one before it, of the same length. New ones come first, the earliest on top, then those whose share moved furthest. What moved no
more than it did within the other time is left out. Beyond 100,000 lines a sample is read.

  logstore changed -since=1h '{env="prod"}'
  logstore changed -since=1h -before=24h '{env="prod"}'      compares with the same time yesterday

` + connectHelp,
		Flags: func(set *flag.FlagSet) {
			l.register(set)
			with = 0
			set.Var(&with, "before", "compare with the time that lies this `DURATION` before; the time just before if not given")
			set.IntVar(&limit, "limit", 20, "maximum number of `DIFFERENCES` to list")
		},
		Run: l.over(func(ctx context.Context, io *cli.IO, cl *client.Client, now client.TimeRange, args []string) error {
			back := time.Duration(with)
			if back == 0 {
				back = now.End.Sub(now.Start)
			}
			list, read, of, err := cl.Changed(ctx, args[0], now, client.TimeRange{Start: now.Start.Add(-back), End: now.End.Add(-back)}, limit)
			if err != nil {
				return err
			}
			switch {
			case l.json || l.quiet:
			case read < of:
				io.Notef("a sample of %s of %s", grouped(int(read)), plural(int(of), "line"))
			default:
				io.Notef("%s compared", plural(int(read), "line"))
			}
			if len(list) == 0 && !l.json {
				return l.check(false)
			}
			return cmp.Or(table(io, l.json, list, []string{"since", "service", "what", "now", "before"}, changeRow), l.check(len(list) > 0))
		}),
	}
}

// changeRow formats a difference as a row of a table.
func changeRow(c client.Change) []string {
	since := ""
	if n, err := strconv.ParseInt(c.Since, 10, 64); err == nil {
		since = time.Unix(0, n).Format("15:04:05")
	}
	what := c.Name + "=" + c.Value
	now, before := percent(c.Now), percent(c.Other)
	switch c.Kind {
	case "pattern":
		what = c.Value
	case "number":
		what = c.Name + " (95th percentile)"
		now, before = strconv.FormatFloat(c.Now, 'g', 4, 64), strconv.FormatFloat(c.Other, 'g', 4, 64)
	}
	if c.Kind != "number" && c.Other == 0 {
		before = "new"
	}
	if c.Level != "" {
		what = c.Level + " " + what
	}
	if len(c.With) > 0 {
		what += " (" + strings.Join(c.With, ", ") + ")"
	}
	return []string{since, cell(c.Service), cell(what), now, before}
}

// percent formats a share; one above 0 is never shown as 0.
func percent(share float64) string {
	if share > 0 && share < 0.01 {
		return fmt.Sprintf("%.2g%%", 100*share)
	}
	return fmt.Sprintf("%.0f%%", 100*share)
}
