package upgrade

import "fmt"

// releaseD2aed71c left late lines of 40 days in each place where lines can be, and a retention that waits to be
// shortened.
var releaseD2aed71c = release{
	commit:     "d2aed71c",
	start:      1794268800,
	end:        1798234800,
	restartEnv: []string{"COMPACT=1s"}, // The compactor merges tables during the questions.
	questions:  questionsD2aed71c,
	state:      stateD2aed71c,
	last:       lastD2aed71c,
}

// explainFields lists the parts of an explained query, and the fields that are missing. Later versions may add fields,
// and the values depend on the caches.
const explainFields = `(.explain // .data.explain) | [
	(.parts | map(.query)),
	["parts", "cached_results", "requested_cached_results", "bytes_fetched", "bytes_from_cache"] - keys,
	["query", "streams", "chunks", "blocks", "bytes_read", "lines_read"] - (.parts[0] | keys),
	["index", "ruled_out", "skip_index", "columns", "lines"] - (.parts[0].blocks | keys)]`

// newPatterns selects the patterns that the earlier time range does not have.
const newPatterns = `select(.kind == "pattern" and .other == 0)
	| {service, value, level, lines, now, other_lines, with, since}`

func questionsD2aed71c(s *store) {
	end := s.release.end
	s.labels()
	// Late lines are in the bucket (late), with their index on the disk (index), in checkpoints (parted, big), and in
	// the write-ahead log (wal).
	s.query("lines by day, acme", acme, eachSeries, linesByDay, "step", daily)
	s.query("lines by day, beta", beta, eachSeries, linesByDay, "step", daily)
	s.query("the oldest late lines", acme, lines, `{app=~"late|parted|wal"}`, "limit", "8", "direction", "forward")
	s.query("metadata of late lines", acme, lines, `{app="parted"} | trace="t1" |~ " (2|39) "`)
	s.query("a needle in late lines", acme, lines, `{app="big"} |= "parcel 1234 "`)
	s.query("entries of a file that push has read", acme, lines, `{app="file"}`, "limit", "2")
	s.query("structured metadata", acme, lines, `{app="api"} | user="3" |= "level=error"`, "limit", "10")
	// The second query builds columns, and the third query may read them.
	for i := int64(1); i <= 3; i++ {
		s.instant(fmt.Sprint("fields, query ", i), acme,
			`sum by (status) (count_over_time({app=~"web|shop"} | json | took_ms > 100 [30d]))`, end+i)
	}
	s.query("explain: its parts, and the fields that are missing", acme, explainFields,
		`sum(count_over_time({app="web"} |= "cache" [1d]))`, "step", daily, "explain", "true")
	s.ask("what changed", acme, newPatterns, "/logstore/api/v1/changed", "query", `{app="shop"}`, "limit", "20",
		"start", seconds(end-3600), "end", seconds(end),
		"other_start", seconds(end-7200), "other_end", seconds(end-3600))
	s.deletedLines()
	// The requests for user 13, in the table, and for user 14, as an event, wait. The request for 15 was cancelled.
	s.query("deleted or not", acme, samples,
		`sum by (u) (count_over_time({app="api"} | regexp "user=(?P<u>1[3-5]) " | u!="" [7d]))`, "step", seconds(7*day))
	s.query("removed by retention", acme, lines, `{app="short"}`)
	s.ask("rules of a file of any name and of the API", acme, wholeText, "/loki/api/v1/rules")
	s.ask("delete requests", acme, deleteItems, "/loki/api/v1/delete")
	s.alerts("an alert that fires and one that is pending", 2)
	s.refusals()
	s.allLines("acme", "web", "api", "shop", "file", "late", "index", "parted", "big", "wal")
	s.allLines("beta", "parted", "wal")
	// The retention of this tenant was shortened to a day, with effect in a century. Only retention.json says so.
	s.allLines("audit", "trail")
}

func stateD2aed71c(s *store) {
	s.query("bytes, flood", caller{operator, "flood"}, `[.data.result[].values[][1] | tonumber] | add`,
		`sum(bytes_over_time({app="flood"}[1d]))`, "step", daily)
	s.deletesAndTokens()
	s.ask("patterns", acme, `.data | map(.pattern) | sort`, "/loki/api/v1/patterns", s.span("query", `{app="shop"}`)...)
	s.pendingSamples()
	s.corruptions()
}

// lastD2aed71c lets the compactor carry out the delete requests and apply retention, with all lines in the bucket.
func lastD2aed71c(s *store) {
	s.stop()
	s.start("COMPACT=1s", "CANCEL=1s")
	s.finishedDeletes()
	s.allLines("acme", "api", "late", "parted", "wal")
	s.allLines("audit", "trail")
}
