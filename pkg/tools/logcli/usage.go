package logcli

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"slices"
	"strconv"
	"time"

	"logstore/internal/bytesize"
	"logstore/pkg/analysis/usage"
	"logstore/pkg/store/inventory"
	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/client"
)

const usageHelp = `The report covers the whole cluster, and does not list or read any chunks. The time range
applies to services and labels, and is compared with the range before. Refused lines are those of the last 24 hours.
Stored bytes are updated after compaction, and in a local directory also after a flush. They are not available per
service: the sizes of services are estimates before compression.

  logstore usage -since=1h
  logstore usage -all-tenants -json

`

// usageFlags are the flags of the command usage.
type usageFlags struct {
	conn
	span       RangeFlags
	json       bool
	allTenants bool
}

func usageCommand() *cli.Command {
	var f usageFlags
	return &cli.Command{
		Name:    "usage",
		Summary: "show stored bytes, the largest services and refused lines",
		Help:    usageHelp + connectHelp,
		Flags: func(set *flag.FlagSet) {
			f.register(set)
			f.span.Register(set, 24*time.Hour)
			set.BoolVar(&f.json, "json", false, "write one JSON document instead of text")
			set.BoolVar(&f.allTenants, "all-tenants", false,
				"show all tenants, without services and labels; needs the admin scope")
		},
		Run: f.run(f.show),
	}
}

func (f *usageFlags) show(ctx context.Context, io *cli.IO, cl *client.Client, _ []string) error {
	span, err := f.span.At(time.Now())
	if err != nil {
		return err
	}
	var report usage.Report
	if f.allTenants {
		report, err = cl.UsageOfAll(ctx)
	} else {
		report, err = cl.Usage(ctx, span)
	}
	if err != nil {
		return err
	}
	if f.json {
		return io.JSON(report)
	}

	var text usageText
	if report.Restricted {
		text.linef("Your access is restricted by labels, so stored bytes are hidden, and refused lines are counted " +
			"only for your streams.")
		text.discards(&report)
	} else {
		text.linef("Status: %s", report.Status.Text)
		text.discards(&report)
		text.storage(report.Storage)
	}
	if report.Traffic != nil {
		text.traffic(report.Traffic)
	}
	return io.Table(text...)
}

// usageText has the rows of all tables. A row of one cell is a line of text, and ends the columns above it.
type usageText [][]string

func (u *usageText) row(cells ...string) { *u = append(*u, cells) }

func (u *usageText) linef(format string, args ...any) { u.row(fmt.Sprintf(format, args...)) }

func usageBytes(n int64) string { return bytesize.Short(float64(n)) }

func usageTime(t time.Time) string { return t.Local().Format(time.RFC3339) }

func (u *usageText) discards(report *usage.Report) {
	if pushes := report.UnknownTenant; pushes.Pushes > 0 {
		u.linef("Refused in the last hour without a known tenant: %s. Use -all-tenants to see the senders.",
			usage.AmountText(pushes))
	}
	u.row()
	if len(report.Discards) == 0 {
		u.linef("No lines refused or dropped since %s.", usageTime(report.DiscardsSince))
		return
	}
	u.linef("Refused and dropped lines, counted since %s", usageTime(report.DiscardsSince))
	u.row("outcome", "tenant", "reason", "last hour", "24 hours", "setting")
	for _, d := range report.Discards {
		setting := cmp.Or(d.Setting, "-")
		if d.Value != "" {
			setting += ": " + d.Value
		}
		u.row(string(d.Outcome), cmp.Or(d.Tenant, "-"), d.Reason,
			usage.AmountText(d.Recent), usage.AmountText(d.Amount), setting)
	}
	u.senders(report.Discards)
}

// senders lists the senders of all reasons. The stream is the last column, because it can be long.
func (u *usageText) senders(rows []usage.Discard) {
	if !slices.ContainsFunc(rows, func(d usage.Discard) bool { return len(d.Senders) > 0 }) {
		return
	}
	u.row()
	u.linef("Their largest senders")
	u.row("tenant", "reason", "24 hours", "last seen", "client", "stream")
	for _, d := range rows {
		for _, s := range d.Senders {
			stream := cmp.Or(s.Stream, "-")
			if s.Shortened {
				stream += " (shortened)"
			}
			u.row(cmp.Or(d.Tenant, "-"), d.Reason, usage.AmountText(s.Amount), usageTime(s.Last),
				cmp.Or(s.Client.String(), "-"), stream)
		}
	}
}

func (u *usageText) storage(s *inventory.Summary) {
	u.row()
	if s == nil {
		u.linef("Stored bytes are not counted yet. The compactor counts them after its next run.")
		return
	}
	u.linef("Stored: %s as of %s, without lines that were not flushed yet", usageBytes(s.Total), usageTime(s.CountedAt))
	if s.OldestDay != "" {
		u.linef("Oldest day: %s", s.OldestDay)
	}
	for _, d := range s.Disks {
		growth := ""
		if d.DailyGrowth > 0 {
			growth = fmt.Sprintf(", new logs take %s a day", usageBytes(d.DailyGrowth))
		}
		u.linef("Disk of %s: %s free%s; %s", d.Directory, usageBytes(d.Free), growth, d.Outlook)
	}

	head := func(name string) { u.row(name, "chunks", "skip indexes", "index", "total") }
	sizes := func(name string, s inventory.Sizes) {
		u.row(name, usageBytes(s.Chunks), usageBytes(s.SkipIndexes), usageBytes(s.Index), usageBytes(s.Total))
	}
	if len(s.Days) > 0 {
		head("day")
		for _, d := range s.Days {
			sizes(d.Day, d.Sizes)
		}
	}
	if len(s.Tenants) > 1 {
		u.row()
		head("tenant")
		for _, t := range s.Tenants {
			sizes(t.Tenant, t.Sizes)
		}
	}
}

func (u *usageText) traffic(t *usage.Traffic) {
	u.row()
	u.linef("Lines from %s to %s: %s uncompressed", usageTime(t.Start), usageTime(t.End), usageBytes(t.Bytes))
	if t.Streams == 0 {
		return
	}
	u.row("service", "streams", "bytes", "before", "grew")
	for _, s := range t.Services {
		grew := "-"
		switch {
		case s.Grew && s.BytesBefore == 0:
			grew = "new"
		case s.Grew:
			grew = fmt.Sprintf("%.1fx", float64(s.Bytes)/float64(s.BytesBefore))
		}
		u.row(cmp.Or(s.Name, "-"), strconv.Itoa(s.Streams), usageBytes(s.Bytes), usageBytes(s.BytesBefore), grew)
	}
	if more := t.ServiceCount - len(t.Services); more > 0 {
		u.linef("and %d more", more)
	}

	u.row()
	u.row("label", "values", "streams", "top service")
	for _, l := range t.Labels {
		u.row(l.Name, strconv.Itoa(l.Values), strconv.Itoa(l.Streams), cmp.Or(l.Service, "-"))
	}
}
