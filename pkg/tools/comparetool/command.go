package comparetool

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"logstore/internal/english"
	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/client"
	"logstore/pkg/tools/logcli"
)

const help = `LOKI and LOGSTORE are the URLs of the stores. Each FILE is a YAML or JSON file with rules or dashboards,
a log of Loki's query frontend or ruler, a directory of such files, or - for the standard input. Each query is run
once.

    logstore compare -org-id=acme http://loki:3100 http://localhost:3100 rules/ dashboards/ loki.log
    kubectl get configmaps,prometheusrules -A -o json | logstore compare http://loki:3100 http://localhost:3100 -

Rules and dashboards may be part of ConfigMaps, Secrets, Helm values, custom resources of the Prometheus, Loki and
Grafana operators, Grafana's alert provisioning files, and responses of the rules API. PromQL queries are skipped.

Each query gets one of these verdicts:

    equal       the same lines or points, apart from order, rounding, and ties at a limit or in topk
    known       all differences, now or after migrating, are documented in ` + differencesPage + `
    different   the answers differ in another way
    failed      a store has answered with an error
    incomplete  an answer has a warning
    untested    an empty store would give the same answer, both stores reject the query, or Loki lacks a function
    skipped     the query cannot be read, or a variable has no value

For a log query, the newest -limit lines and the total line count are compared. If a query depends on detected_level,
the command also runs logstore's level detection, with the default settings, on its newest -limit lines, to show how
new lines will be classified.

Rules are run as range queries. An alert that never fires is run again without its threshold, and an empty instant
query as a range query. Dashboards use the saved values of their variables, but no ad hoc filters. Each query runs as
the tenant given in its log line or resource. With -org-id, the queries of other tenants are skipped. If Loki's log
lines have no detected_level, that label is not compared.

The connection flags and $LOKI_ORG_ID, $LOKI_PASSWORD and the like apply to both stores. -loki and -logstore set a flag
for one store. For logstore, a variable such as $LOGSTORE_PASSWORD replaces $LOKI_PASSWORD.

Exit code 3 means that a query is neither equal nor untested, or that all are untested.`

// defaultEnd lies before the lines that only Loki's ingesters have, which Loki's query_ingesters_within bounds.
const defaultEnd = "3h"

type command struct {
	connection   client.Flags
	onlyLoki     []string
	onlyLogstore []string
	span         logcli.RangeFlags
	variables    map[string]string
	limit        int
	asJSON       bool
	failIfEmpty  bool
}

// Command returns the command `compare`.
func Command() *cli.Command {
	c := &command{}
	return &cli.Command{
		Name:    "compare",
		Args:    "LOKI LOGSTORE FILE...",
		Summary: "run queries from rules, dashboards and logs on Loki and logstore, and compare the results",
		Help:    help,
		Flags:   c.register,
		Run:     c.run,
	}
}

func (c *command) register(set *flag.FlagSet) {
	*c = command{variables: map[string]string{}}

	// The addresses are arguments.
	connection := flag.NewFlagSet("", flag.ContinueOnError)
	c.connection.Register(connection)
	connection.VisitAll(func(f *flag.Flag) {
		if f.Name != "addr" {
			set.Var(f.Value, f.Name, f.Usage)
		}
	})
	for store, settings := range map[string]*[]string{"Loki": &c.onlyLoki, "logstore": &c.onlyLogstore} {
		usage := "`NAME=VALUE` of a connection flag for " + store + " alone, such as org-id=acme; may be repeated"
		set.Func(strings.ToLower(store), usage, func(setting string) error {
			*settings = append(*settings, setting) // It is checked later: an error here would print its value.
			return nil
		})
	}

	c.span.Register(set, time.Hour)
	set.Lookup("since").Usage = "start this long before -to, unless -from is set: a `DURATION` such as 15m, 24h or 7d"
	to := set.Lookup("to")
	to.Usage, to.DefValue = "end of the time range, a `TIME` like -from; Loki must have flushed all lines "+
		"up to it", defaultEnd
	_ = to.Value.Set(defaultEnd) // A string flag takes any value.

	set.Func("var", "`NAME=VALUE` of a dashboard variable, inserted as it is; may be repeated", cli.Pairs(c.variables))
	set.IntVar(&c.limit, "limit", 1000, "compare the newest `N` lines of each log query")
	set.BoolVar(&c.asJSON, "json", false, "write JSON")
	set.BoolVar(&c.failIfEmpty, "fail-if-empty", false,
		`exit with code 3 if any query is reported as "untested", for example because both results are empty`)
}

func (c *command) run(ctx context.Context, console *cli.IO, args []string) error {
	j, err := c.newJudge(console, args[0], args[1])
	if err != nil {
		return err
	}
	queries, err := c.collect(console, j, args[2:])
	if err != nil {
		return err
	}
	if err := j.probe(ctx, queries[0].tenant); err != nil {
		return err
	}

	report := &Report{From: j.window.Start.UTC(), To: j.window.End.UTC(), Counts: map[Verdict]int{}}
	text := console.Stdout
	if c.asJSON {
		text = io.Discard
	}
	console.Notef("comparing from %s to %s", report.From.Format(time.RFC3339), report.To.Format(time.RFC3339))
	fmt.Fprintf(text, rowFormat, "VERDICT", "LOKI", "LOGSTORE", "SOURCE")
	for len(queries) > 0 {
		q := queries[0]
		queries = queries[1:]
		result := j.compare(ctx, q)
		if ctx.Err() != nil {
			break // The report has what was compared before the interruption.
		}
		if next, ok := followUp(q); ok && result.vacuous {
			queries = slices.Insert(queries, 0, next)
		}

		report.Results = append(report.Results, result)
		report.Counts[result.Verdict]++
		if err := result.write(text); err != nil {
			return err
		}
	}

	err = console.Result(c.asJSON, report, func(*cli.IO) error {
		_, err := fmt.Fprintf(text, "\n%s\n", report.summary())
		return err
	})
	if err := errors.Join(err, ctx.Err()); err != nil {
		return err
	}
	return report.findings(c.failIfEmpty)
}

func (c *command) newJudge(console *cli.IO, lokiAddress, logstoreAddress string) (*judge, error) {
	if c.limit <= 0 {
		return nil, cli.Usagef("-limit must be positive")
	}
	span, err := c.span.At(time.Now().Truncate(time.Second))
	if err != nil {
		return nil, fmt.Errorf("%w; the default of -to is %s ago", err, defaultEnd)
	}

	j := &judge{window: newWindow(span), limit: c.limit}
	j.loki, err = c.connect(lokiAddress, c.onlyLoki, console.Env)
	if err != nil {
		return nil, cli.Usagef("Loki: %w", err)
	}
	j.logstore, err = c.connect(logstoreAddress, c.onlyLogstore, func(name string) (string, bool) {
		if value, ok := console.Env(strings.Replace(name, "LOKI_", "LOGSTORE_", 1)); ok {
			return value, true
		}
		return console.Env(name)
	})
	if err != nil {
		return nil, cli.Usagef("logstore: %w", err)
	}
	return j, nil
}

func (c *command) connect(address string, settings []string, env func(string) (string, bool)) (*client.Client, error) {
	// A file in the place of a forgotten address must not be taken for a host, which would get the credentials.
	if !strings.Contains(address, ":") {
		return nil, errors.New("the first two arguments must be URLs such as http://localhost:3100")
	}
	flags, err := c.connection.With(append(settings, "addr="+address)...)
	if err != nil {
		return nil, err
	}
	// The report shows each warning beside its query.
	return flags.Client(&cli.IO{Stderr: io.Discard, LookupEnv: env}, true)
}

// collect returns at least one query.
func (c *command) collect(console *cli.IO, j *judge, paths []string) ([]query, error) {
	sources := collector{window: j.window, overrides: c.variables}
	if err := sources.readPaths(console, paths); err != nil {
		return nil, err
	}

	tenant, found := j.loki.Tenant(), len(sources.queries)
	queries := slices.DeleteFunc(sources.queries, func(q query) bool {
		return tenant != "" && q.tenant != "" && q.tenant != tenant
	})
	if len(queries) < found {
		console.Notef("skipped %s of other tenants", english.Plural(found-len(queries), "request"))
	}
	if sources.foreign > 0 {
		console.Notef("skipped %s for other data sources", english.Plural(sources.foreign, "expression"))
	}
	if len(queries) == 0 {
		return nil, errors.New("found no queries: pass rules, dashboards, or Loki's log at level info")
	}
	return queries, nil
}

// probe fails once if a store cannot be asked at all, where otherwise each query would fail.
func (j *judge) probe(ctx context.Context, tenant string) error {
	for _, store := range []*client.Client{j.loki, j.logstore} {
		_, err := store.WithDefaultTenant(tenant).Labels(ctx, "", j.window.TimeRange)
		if err == nil {
			continue
		}
		if !client.BlamesAddress(err) { // This command has no -addr.
			err = client.Advise(err)
		}
		return fmt.Errorf("cannot compare with %s: %w", store.Address(), err)
	}
	return nil
}
