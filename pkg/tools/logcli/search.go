package logcli

import (
	"context"
	"flag"
	"strings"

	"logstore/pkg/analysis/audit"
	"logstore/pkg/ruler/rules"
	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/client"
)

func searchCommand() *cli.Command {
	q := &query{}
	var rule string
	return &cli.Command{
		Name:    "search",
		Args:    "[TERM...]",
		Summary: "search logs by words and fields, as on the web page",
		Help: `Writes the lines that match all terms. Without terms, it writes the lines of all services. The store
translates the search into LogQL, which is printed to standard error with notes on terms that match nothing. The flags
are the same as for logstore query. Put the search in single quotes, so that the shell leaves it alone. If it begins
with a minus, put -- before it.

  logstore search service:payments KeyError
  logstore search 'checkout NOT healthz "connection reset"'
  logstore search -since=24h -limit=0 'status:(502 OR 504) duration>500ms'
  logstore search -follow 'level>=error items.sku:TEA-* user:*'
  logstore search 'service:proxy request_id:in(service:api level>=error | fields req.id)'

The pipes stats, top and histogram make a table, and where, sort and limit work on its rows. A terminal and
-output=table show rounded values with units. -json, -output=csv and -output=raw keep all digits. The default of
-limit does not apply to tables, nor to the rows of fields.

  logstore search 'service:api | stats count() as n, share(level>=error) as failed by customer | where n>=100'
  logstore search 'service:proxy | histogram duration'
  logstore search 'service:proxy | sort duration desc | limit 5'
  logstore search -since=24h 'level>=error | stats count() by _time:1h'

LogQL's stages can follow the terms. Before a table, where filters lines by terms that see the stages' labels.

  logstore search -output=csv 'service:printer | pattern "finished <id> of <user>" | where user!=root | fields id, user'

-rule prints a rule file instead. Its alert fires for each row that the "where" condition keeps, and its window is as
long as the time range.

  logstore search -rule=SlowRoute -since=5m 'service:proxy | stats p95(duration) as slow by route | where slow>1s'

` + connectHelp,
		Flags: func(set *flag.FlagSet) {
			q.register(set)
			q.asSearch = true
			set.StringVar(&rule, "rule", "", "print the search as an alerting rule with this `NAME`, in YAML")
		},
		Run: q.over(func(ctx context.Context, io *cli.IO, cl *client.Client, span client.TimeRange, a []string) error {
			if rule != "" {
				return q.printRule(ctx, io, cl, rule, a)
			}
			return q.do(ctx, io, cl, span, a)
		}),
	}
}

// printRule writes a file with the rule of a search.
func (q *query) printRule(ctx context.Context, io *cli.IO, cl *client.Client, name string, args []string) error {
	if q.tail || q.stdin || q.givenLimit() != 0 {
		return cli.Usagef("-rule cannot be combined with -follow, -stdin or -limit")
	}
	text, err := queryText(io, args...)
	if err != nil {
		return err
	}
	m, err := cl.RuleOf(ctx, text, q.span)
	if err != nil {
		return err
	}
	if warning := audit.NeverFires(m.Expr); warning != "" {
		io.Warn(warning)
	}
	// The notes reveal a misspelled name, with which the rule would never fire.
	q.subject = subject{inStore: true, search: text, advice: &client.Translation{}}
	rule := rules.Rule{Alert: name, Expr: m.Expr, Annotations: map[string]string{
		"summary": strings.ReplaceAll(name, "{{", `{{ "{{" }}`) + m.Summary, // The name is text, not a template.
		"lines":   "{{ range lines 3 }}{{ . }}\n{{ end }}",
	}}
	file, err := rules.Marshal(map[string][]rules.Group{"groups": {{Name: name, Rules: []rules.Rule{rule}}}})
	if err != nil {
		return err
	}
	_, err = io.Stdout.Write(file)
	return err
}
