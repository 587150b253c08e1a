package upgrade

// release285862c left a week of logs with the index store boltdb-shipper, from a single process.
var release285862c = release{
	commit:    "285862c",
	start:     1797033600,
	end:       1797631185,
	questions: questions285862c,
}

func questions285862c(s *store) {
	const lastMidnight = 1797552000
	s.labels()
	s.ask("series", beta, `.data | sort`, "/loki/api/v1/series", s.span("match[]", `{env="prod"}`)...)
	s.instant("lines of each day and stream, acme", acme, `sum by (app, pod) (count_over_time({app=~".+"}[1d]))`,
		lastMidnight)
	s.query("lines of a week by day, acme", acme, samples, linesByDay, "step", daily)
	s.query("lines of a week by day, beta", beta, samples, linesByDay, "step", daily)
	s.query("newest lines", acme, lines, `{app="web"}`, "limit", "5")
	s.query("oldest lines", beta, lines, `{app="api"}`, "limit", "5", "direction", "forward")
	s.query("structured metadata", acme, lines, `{app="api"} | user="7" |= "level=error"`, "limit", "10")
	s.query("json and a filter", beta, lines, `{app="web"} | json | status=500 and took_ms > 880`, "limit", "20")
	s.query("quantile", acme, samples, quantiles, "step", daily)
	s.deletedLines()
	s.instant("deleted, not yet carried out", acme, `sum(count_over_time({app="api"} |= "user=13 " [1d]))`,
		lastMidnight-day-1)
	s.query("removed by retention", acme, lines, `{app="short"}`)
	s.query("only in the write-ahead log, acme", acme, lines, `{app="wal"}`, "limit", "3")
	s.instant("only in the write-ahead log, both", caller{operator, "acme|beta"},
		`sum by (__tenant_id__, app) (count_over_time({app=~"wal.*"}[1h]))`, s.release.end)
	s.ask("volume", acme, streams, "/loki/api/v1/index/volume", s.span("query", `{env="prod"}`)...)
	s.ask("rules", acme, wholeText, "/loki/api/v1/rules")
	s.ask("delete requests", acme, deleteItems, "/loki/api/v1/delete")
	s.ask("limits of a tenant", beta, wholeText, "/config/tenant/v1/limits")
	s.alerts("state of an alert", 1)
	s.refusals()
	s.allLines("acme", "web", "api", "wal", "wal2")
	s.allLines("beta", "web", "api", "wal", "wal2")
}
