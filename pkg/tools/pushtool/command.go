package pushtool

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"logstore/internal/english"
	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/client"
	"logstore/pkg/tools/logfile"
)

// pushFlags are the flags of `push`.
type pushFlags struct {
	connection       client.Flags
	quiet            bool
	labels, metadata map[string]string
	input            string
	join             bool
	firstLine        *regexp.Regexp
	zone, dateOrder  string
	encodingName     string
	follow, restart  bool
	positions        string
	host             string
	node             string
	events           bool
	apiServer        string
	listen           string
	exclude          logfile.Exclusions
	journal          bool
	journalDirectory string
	compression      string
	lines, bytes     int
	wait             time.Duration

	set      *flag.FlagSet
	location *time.Location
	order    logfile.DateOrder
	encoding logfile.Encoding
}

// Formats of the input.
const (
	inputAuto  = "auto"
	inputRaw   = "raw"
	inputLog   = "log"
	inputJSONL = "jsonl"
)

// Command returns the command push.
func Command() *cli.Command {
	p := &pushFlags{}
	return &cli.Command{
		Name: "push", Args: "[FILE|DIRECTORY...]", Summary: "send log files or standard input to the store",
		Help: `Lines from files keep their timestamps. The formats of web servers, syslog, journald, containers,
databases, logging libraries, JSON, logfmt and tables are detected automatically. Times without a date get the date in
the name of the file or its directory, as in info.2025-03-14.log, or else the file's modification date. The summary
lists each file, and what was assumed about its times and encoding.

Related lines are joined into one entry:

  - If a file's entries begin with a header (a time or a level), a line without a header continues the previous entry.
    But an access log line starts a new entry, and so does an error below an info line.
  - If timestamps appear at the end of lines, as in "Log started: TIME", each unindented line starts an entry, which
    gets the last such time.
  - A crash report is an entry of its own, but a stack trace stays with the warning or error that logged it.
  - A table record or JSON object that spans several lines is one entry.
  - In container logs, the journal, and the saved output of docker compose logs and kubectl logs --timestamps, a line
    is joined only if it follows without a pause, and continues a stack trace, a crash report, an object, or the
    message of a warning or error.

-first-line replaces these rules, as firstline does in Promtail. If the store rejects an entry as too large, it is
sent again in parts.

Files may be compressed (gzip, zstd, bzip2, xz, lz4). If a compressed file is truncated or damaged, the lines before
the damage are sent, and then the command fails. Binary data are refused, unless -input=raw is given. A directory is
read recursively, oldest lines first; its binary files are skipped with a note. Without -label, the stream has the
labels filename and service_name, derived from the file name, or for a generic name such as nginx/error.log from its
directory. A link owned by another user is followed only if its owner may read the target.

  logstore push -label app=shop /var/log/shop

With -follow the command can run as a service. It finds new files, follows rotations, and keeps its positions in a file, so that a restart, a
kill or an outage of the store neither loses nor repeats a line. Copies and edits of files may repeat lines. It exits with 0 on SIGTERM.
Files below /var/log/pods also get the labels namespace, pod and container. In Docker's directory only the logs are read, with the labels
container, image, compose_project and compose_service. In a pattern, ** stands for any number of directories.

  logstore push -follow /var/log/nginx '/srv/**/*.log'
  logstore push -follow -host=$HOSTNAME -journal -exclude='debug*' /var/log/shop /var/lib/docker/containers

On Kubernetes, -node names each service after its workload, and -kubernetes-events sends a line for each container that
dies and for each Event that is a warning. The Helm chart runs both commands:

  logstore push -follow -node=$NODE /var/log/pods
  logstore push -kubernetes-events

Lines of the standard input get the time at which they were read, unless -input=log is given. Only the lines of a crash are joined,
unless -first-line is given:

  journalctl -f -o cat | logstore push -label app=journal -label host=$HOSTNAME
  unzip -p logs.zip app.log | logstore push -label app=shop -input=log

With -input=jsonl each line is a JSON object. Objects in the format of query -output=export are stored with their own
values: "line", and optionally "timestamp" (RFC 3339, or nanoseconds since 1970, as a string or a number), "labels"
and "metadata" (objects of strings). The format is recognized only if the first object has "timestamp" or "labels".
For example:

  logstore query -limit=0 -forward -output=export '{app="web"}' | logstore push -addr=http://other:3100 -input=jsonl

An interrupted push of files resumes where it stopped when the same command is run again. Failed requests are retried
(-retries). The store keeps each line once, even if it is sent twice. Exit code 3 means that the store rejected some lines. The reason
is on the standard error.

Pushing a file again from another machine stores its lines twice, unless both commands have the same -host, or -host=.
So does another -timezone, because the timestamps differ. Retention goes by
the timestamps too: imported lines that are older than the retention period expire after the import. With
reject_old_samples, the store rejects lines older than reject_old_samples_max_age.

` + client.FlagsHelp,
		Flags: p.register,
		Run:   p.run,
	}
}

func (p *pushFlags) register(set *flag.FlagSet) {
	p.connection.Register(set)
	cli.QuietVar(set, &p.quiet)
	retries := set.Lookup("retries")
	_ = retries.Value.Set("10") // a number is valid
	retries.DefValue = "10"
	retries.Usage = "maximum number of retries after status 429, 5xx or a failed connection; with -follow and -kubernetes-events no maximum, unless this flag is given"
	p.set = set
	p.labels, p.metadata = map[string]string{}, map[string]string{}
	set.Func("label", "stream label as `NAME=VALUE`; may be repeated", cli.Pairs(p.labels))
	set.Func("metadata", "structured metadata to add to each line, as `NAME=VALUE`; may be repeated",
		cli.Pairs(p.metadata))
	set.StringVar(&p.input, "input", inputAuto, "input `FORMAT`: log (detect timestamps), raw (store each line "+
		"unchanged, with the current time), jsonl, or auto (log for files; raw for standard input, but with each "+
		"crash report joined into one entry)")
	set.BoolVar(&p.join, "join", true, "join each multi-line message, stack trace or crash report into one entry; "+
		"with -join=false each line is an entry, and keeps its time")
	set.Func("first-line", "`REGEXP` that matches the first line of each entry, such as '^\\d{4}-'; all other lines continue the entry before them", func(expr string) (err error) {
		if p.firstLine = nil; expr != "" {
			p.firstLine, err = regexp.Compile(expr)
		}
		return err
	})
	set.StringVar(&p.zone, "timezone", "",
		"time `ZONE` for timestamps without one, such as Europe/Berlin, UTC or UTC+02:00 (default: local time, or "+
			"UTC in a W3C log; -follow adopts the offset that new lines show)")
	set.StringVar(&p.dateOrder, "date-order", "",
		"`ORDER` of dates such as 03/04/2025: dmy, mdy or ymd; needed only if the dates are ambiguous")
	set.StringVar(&p.encodingName, "encoding", "", "character `ENCODING` of the input, such as windows-1251, gbk or "+
		"shift_jis. Lines that are valid UTF-8 stay as they are. By default, UTF-16 is detected, "+
		"and other bytes are read as Windows-1252")
	set.BoolVar(&p.follow, "follow", false, "keep following the files as they grow and rotate, and pick up new files")
	set.BoolVar(&p.journal, "journal", false, "with -follow, also follow the systemd journal, using journalctl")
	set.Func("journal-directory", "like -journal, for the journal files in a `DIRECTORY`", func(dir string) (err error) {
		p.journal = true
		p.journalDirectory, err = filepath.Abs(dir)
		return err
	})
	set.Func("exclude", "`PATTERN` of files to skip: a name such as '*.gz', or with a slash the path of a file or "+
		"directory; may be repeated", p.exclude.Add)
	set.StringVar(&p.host, "host", "", "`NAME` for the host label; unlike -label, this flag does not turn off the "+
		"automatic filename and service_name labels. By default, plain files get the machine's name as the label "+
		"pushed_from instead, except in the container image; -host= sets neither")
	set.StringVar(&p.node, "node", "", "`NAME` of this Kubernetes node. The kubelet's files get it as the label node, "+
		"in place of host and filename, and their workload as service_name")
	set.BoolFunc("kubernetes-events", "watch the Pods and Events of the cluster in which this runs, instead of "+
		"reading files; with =URL, those of the cluster behind kubectl proxy", func(value string) error {
		if p.events = value != "false"; value != "true" {
			p.apiServer = value
		}
		return nil
	})
	set.StringVar(&p.listen, "listen", "", "`ADDRESS`, such as :9100, at which -follow and -kubernetes-events serve "+
		"/metrics; by default no port is opened")
	set.StringVar(&p.positions, "positions", "", "`FILE` in which -follow keeps its positions; by default, a file "+
		"for this store, tenant, labels and paths in $XDG_STATE_HOME/logstore or ~/.local/state/logstore")
	set.BoolVar(&p.restart, "restart", false,
		"start from the beginning, even if an earlier push of the same files was interrupted or saved its positions")
	set.StringVar(&p.compression, "compression", client.PushSnappy,
		"`NAME` of the request compression: snappy (with protobuf), gzip or none (with JSON)")
	set.IntVar(&p.lines, "batch-lines", 10_000, "maximum number of `LINES` per request")
	set.IntVar(&p.bytes, "batch-bytes", 1<<20, "maximum `BYTES` of lines per request; a single line may be longer")
	set.DurationVar(&p.wait, "batch-wait", time.Second, "maximum time that a line waits for a full batch")
}

// check validates the flags and reads the zone, the encoding and the order of dates.
func (p *pushFlags) check(fromStdin bool) error {
	switch {
	case !slices.Contains([]string{inputAuto, inputRaw, inputLog, inputJSONL}, p.input):
		return cli.Usagef("-input: unknown format %q; use auto, log, raw or jsonl", p.input)
	case !slices.Contains([]string{client.PushSnappy, client.PushGzip, client.PushPlain}, p.compression):
		return cli.Usagef("-compression: unknown value %q; use snappy, gzip or none", p.compression)
	case fromStdin && p.input != inputJSONL && len(p.labels) == 0:
		return cli.Usagef("a stream needs a label, such as -label app=web")
	case fromStdin && p.follow:
		return cli.Usagef("-follow requires files; standard input is always read until it ends")
	case p.journal && (!p.follow || p.input == inputJSONL):
		return cli.Usagef("-journal needs -follow, and cannot be combined with -input=jsonl")
	case p.firstLine != nil && (!p.join || p.input == inputJSONL):
		return cli.Usagef("-first-line joins lines, so it cannot be combined with -join=false or -input=jsonl")
	case p.listen != "" && !p.isService():
		return cli.Usagef("-listen is only for -follow and -kubernetes-events")
	case p.isGiven("node") && p.node == "":
		return cli.Usagef("-node is empty: give the name of the node, as kubectl get nodes shows it")
	case p.positions != "" && !p.follow:
		return cli.Usagef("-positions is only for -follow")
	case p.lines < 1 || p.bytes < 1 || p.wait <= 0:
		return cli.Usagef("-batch-lines, -batch-bytes and -batch-wait must be above 0")
	}
	p.location = time.Local
	if p.zone != "" {
		zone, err := loadZone(p.zone)
		if err != nil {
			return cli.Usagef("-timezone: %w", err)
		}
		p.location = zone
	}
	if p.encodingName != "" {
		encoding, err := logfile.EncodingOf(p.encodingName)
		if err != nil {
			return cli.Usagef("-encoding: %w", err)
		}
		p.encoding = encoding
	}
	order, ok := map[string]logfile.DateOrder{
		"": logfile.OrderUnknown, "dmy": logfile.DayMonthYear, "mdy": logfile.MonthDayYear, "ymd": logfile.YearMonthDay,
	}[strings.ToLower(p.dateOrder)]
	if !ok {
		return cli.Usagef("-date-order: unknown order %q; use dmy, mdy or ymd", p.dateOrder)
	}
	p.order = order
	return nil
}

func (p *pushFlags) run(ctx context.Context, io *cli.IO, args []string) error {
	cl, err := p.connection.Client(io, p.quiet)
	if err != nil {
		return cli.Usagef("%w", err)
	}
	return client.Advise(p.do(ctx, io, cl, args))
}

func (p *pushFlags) do(ctx context.Context, io *cli.IO, cl *client.Client, args []string) error {
	if p.events && (len(args) > 0 || p.follow) {
		return cli.Usagef("-kubernetes-events reads no files: write its URL after =, and run -follow separately")
	}
	if len(args) == 0 && !p.journal && !p.events {
		args = []string{"-"}
	}
	if err := p.check(slices.Contains(args, "-")); err != nil {
		return err
	}
	if p.isService() {
		return p.runService(ctx, io, cl, args)
	}
	to := newPusher(p, cl, io)
	err := to.run(ctx, args)
	to.progress.End()
	if err != nil {
		to.state.save()
	}
	switch {
	case cli.Interrupted(ctx, err):
		return errors.New("interrupted after " + to.pushed())
	case err != nil:
		return fmt.Errorf("after %s: %w", to.pushed(), err)
	case !p.quiet:
		to.report()
	}
	if to.refused.lines > 0 || to.refused.unknown > 0 {
		return to.refused.err(to.stored)
	}
	return nil
}

func (p *pusher) pushed() string {
	return english.Plural(p.stored, "line") + " in " + english.Plural(p.requests, "request")
}
