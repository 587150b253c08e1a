package admin

import (
	"context"
	"flag"
	"fmt"
	"maps"
	"slices"

	"logstore/pkg/ingester"
	"logstore/pkg/tools/cli"
)

func inspectWAL() *cli.Command {
	var t target
	var records bool
	return &cli.Command{
		Name: "wal", Args: "[DIR]", Summary: "show what is in a write-ahead log",
		Help: `
DIR is the WAL directory (default: ingester.wal.dir). The command is read-only, and does not repair incomplete records.
The counts per tenant cover everything that is still in the WAL, flushed or not.

  logstore inspect wal ./data/wal
  logstore inspect wal -config.file=loki.yaml -records`,
		Flags: func(set *flag.FlagSet) {
			t.flags(set)
			set.BoolVar(&records, "records", false, "show each WAL record")
		},
		Run: func(ctx context.Context, o *cli.IO, args []string) error {
			if len(args) == 0 {
				cfg, err := load(o, t.file, t.expandEnv)
				if err != nil {
					return err
				}
				args = []string{cfg.Ingester.WAL.Dir}
			}
			var each func(log string, segment uint64, offset int64, text string)
			if records && !t.json {
				each = func(log string, segment uint64, offset int64, text string) {
					fmt.Fprintf(o.Stdout, "%s segment %d offset %d: %s\n", log, segment, offset, text)
				}
			}
			r, err := ingester.InspectLog(ctx, args[0], each)
			if err != nil {
				return err
			}
			return writeLog(o, r, t.json)
		},
	}
}

func writeLog(o *cli.IO, r *ingester.LogReport, asJSON bool) error {
	damages := 0
	for _, l := range r.Logs {
		damages += len(l.Damages)
	}
	err := o.Result(asJSON, r, func(o *cli.IO) error { return writeLogText(o, r) })
	return cli.Findings(err, damages, "%s", plural(int64(damages), "damage"))
}

func writeLogText(o *cli.IO, r *ingester.LogReport) error {
	rows := [][]string{{"log", "segments", "records", "bytes", "damages"}}
	for _, l := range r.Logs {
		rows = append(rows, []string{l.Name, fmt.Sprintf("%d-%d", l.First, l.Last), fmt.Sprint(l.Records), fmt.Sprint(l.Bytes), fmt.Sprint(len(l.Damages))})
	}
	if err := o.Table(rows...); err != nil {
		return err
	}
	rows = [][]string{{"tenant", "streams", "entries", "bytes", "oldest", "newest"}}
	for _, name := range slices.Sorted(maps.Keys(r.Tenants)) {
		n := r.Tenants[name]
		oldest, newest := "-", "-"
		if n.Entries > 0 {
			oldest, newest = timeOf(n.Oldest), timeOf(n.Newest)
		}
		rows = append(rows, []string{name, fmt.Sprint(n.Streams), fmt.Sprint(n.Entries), fmt.Sprint(n.Bytes), oldest, newest})
	}
	if err := o.Table(rows...); err != nil {
		return err
	}
	var out text
	for _, l := range r.Logs {
		for _, d := range l.Damages {
			fmt.Fprintf(&out, "damaged: %s %s\n", l.Name, d)
		}
	}
	return out.write(o)
}
