package logcli

import (
	"flag"

	"logstore/pkg/tools/cli"
)

func searchCommand() *cli.Command {
	q := &query{}
	return &cli.Command{
		Name:    "search",
		Args:    "[TERM...]",
		Summary: "search logs by words and fields, as on the web page",
		Help: `Writes the lines that match all terms, and without a term the lines of all services. The store
translates the search into LogQL, which goes to the standard error with notes on the terms that match nothing. The flags
are those of query. Put the search in single quotes, so that the shell leaves it alone, and after -- if
it begins with a minus.

  logstore search service:payments KeyError
  logstore search 'checkout NOT healthz "connection reset"'
  logstore search -since=24h -limit=0 'status:(502 OR 504) duration>500ms'
  logstore search -follow 'level>=error items.sku:TEA-* user:*'
  logstore search 'service:proxy request_id:in(service:api level>=error | fields req.id)'

The pipes stats, top and histogram make a table, and where, sort and limit work on its rows. A terminal and
-output=table show rounded figures with units. -json, -output=csv and -output=raw have all digits. -limit cuts
a table only if it is given.

  logstore search 'service:api | stats count() as n, share(level>=error) as failed by customer | where n>=100'
  logstore search 'service:proxy | histogram duration'
  logstore search 'service:proxy | sort duration desc | limit 5'

` + connectHelp,
		Flags: func(set *flag.FlagSet) {
			q.register(set)
			q.asSearch = true
		},
		Run: q.over(q.do),
	}
}
