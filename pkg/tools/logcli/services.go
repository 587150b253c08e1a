package logcli

import (
	"cmp"
	"context"
	"flag"
	"slices"
	"strconv"
	"strings"
	"time"

	"logstore/pkg/analysis/services"
	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/client"
)

const servicesHelp = `Lists the services as the first web page does. Those that are failing, slow or silent, or whose
containers have died, come first, and ongoing trouble before trouble that has ended. Times are known to a step, which is
5 minutes for 6 hours. Trouble does not change the exit code.

  logstore services '{env="prod"}'
  logstore services -since=1h -before=24h -json

`

// servicesFlags are the flags of the command services.
type servicesFlags struct {
	lookup
	before durationFlag
	limit  int
}

// serviceRow is a service without its steps. Errors and LastP95 are nil if they are unknown.
type serviceRow struct {
	Name    string          `json:"name"`
	Lines   int64           `json:"lines"`
	Errors  *int64          `json:"errors"`
	LastP95 *float64        `json:"last_p95"`
	Unit    string          `json:"unit,omitempty"`
	Stopped time.Time       `json:"stopped,omitzero"`
	Runs    []*services.Run `json:"runs"`

	cells []string
}

func servicesCommand() *cli.Command {
	var f servicesFlags
	return &cli.Command{
		Name:    "services",
		Args:    "[SELECTOR|TERM...]",
		Summary: "list the services with their errors and latency, those in trouble first",
		Help:    servicesHelp + connectHelp,
		Flags: func(set *flag.FlagSet) {
			f.registerConn(set)
			f.registerFailure(set)
			f.Register(set, 6*time.Hour)
			f.before = 0
			set.Var(&f.before, "before",
				"compare with the range this `DURATION` earlier (default: the preceding range)")
			set.IntVar(&f.limit, "limit", 0, "maximum number of `SERVICES` to list (default: all)")
			set.BoolVar(&f.json, "json", false, jsonHelp)
		},
		Run: f.over(f.list),
	}
}

func (f *servicesFlags) list(
	ctx context.Context, io *cli.IO, cl *client.Client, span client.TimeRange, args []string,
) error {
	length := span.End.Sub(span.Start)
	shift := cmp.Or(time.Duration(f.before), length)
	if shift < length {
		return cli.Usagef("-before=%s makes the two time ranges overlap: use %s or more", &f.before, length)
	}
	if len(args) == 0 {
		args = []string{"{}"}
	}
	selector, err := f.streamsOf(ctx, io, cl, args...)
	if err != nil {
		return err
	}
	overview, err := cl.Services(ctx, selector, span, shift)
	if err != nil {
		return err
	}
	list := overview.Services
	if len(list) >= services.MaxServices {
		io.Warn("only the " + strconv.Itoa(services.MaxServices) + " largest services were read: narrow the selector")
	}
	slices.SortFunc(list, services.ByUrgency)
	if f.limit > 0 && len(list) > f.limit {
		list = list[:f.limit]
		defer f.noteLimit(io, len(list), f.limit, "services")
	}

	// A time of another day than the range's last one has its date.
	clock := func(at time.Time) string {
		if at = at.Local(); at.Format(time.DateOnly) != span.End.Local().Format(time.DateOnly) {
			return at.Format("2006-01-02 15:04")
		}
		return at.Format("15:04")
	}
	rows := make([]serviceRow, len(list))
	for i, s := range list {
		rows[i] = serviceRowOf(s, clock)
	}
	head := []string{"service", "lines", "errors", "last p95", "trouble"}
	err = table(io, f.json, rows, head, func(row serviceRow) []string { return row.cells })
	return cmp.Or(err, f.check(len(rows) > 0))
}

func serviceRowOf(s *services.Service, clock func(time.Time) string) serviceRow {
	row := serviceRow{Name: s.Name, Lines: services.Total(s.Lines), Stopped: s.Stopped, Runs: s.Runs}
	errors, p95 := "unknown", "-"
	if s.Errors != nil {
		row.Errors = new(services.Total(s.Errors))
		errors = strconv.FormatInt(*row.Errors, 10)
	}
	if l := s.Latency; l != nil && l.Last != nil {
		row.LastP95, row.Unit = &l.Last.P95, l.Unit
		if p95 = quantity(l.Last.P95, l.Unit); l.Last.IsEstimate {
			p95 = "~" + p95
		}
	}
	trouble := cell(strings.Join(s.Trouble(clock), ", "))
	row.cells = []string{printable(s.Name), strconv.FormatInt(row.Lines, 10), errors, p95, trouble}
	return row
}
