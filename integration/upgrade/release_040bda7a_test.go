package upgrade

import (
	"github.com/stretchr/testify/require"
)

// release040bda7a left the disk and the two directories of the only member of a cluster, which was killed. The first
// three days have schema v11, and the other three v13. Both have lines with and without structured metadata, in chunks
// and in the write-ahead log. Most lines of the tenant "spilled" are also in pages of that log.
//
// The state has moved from the first directory to the second. The saved query "Before" was made before the move, and
// "After" after it. The delete requests for the app "orders" are:
//
//	customer=41   made before the move, and pending
//	customer=42   made after the move for the errors of the days with v13, and pending
//	customer=43   made before the move, and cancelled after it
//
// The line of the tenant "astray" went to the wrong bucket. The followed file has lines in Latin-1 and in UTF-8.
var release040bda7a = release{
	commit:     "040bda7a",
	start:      1798070400,
	end:        1798588800,
	restartEnv: []string{"COMPACT=1s"}, // The compactor merges tables during the questions.
	harmless:   "lines are in another bucket",
	questions:  questions040bda7a,
	state:      state040bda7a,
	last:       last040bda7a,
}

func questions040bda7a(s *store) {
	const checkout = `{service_name="checkout"}`
	spilled := caller{operator, "spilled"}
	s.labels()
	s.query("lines by day, acme", acme, eachSeries, linesByDay, "step", daily)
	s.query("lines by day, beta", beta, eachSeries, linesByDay, "step", daily)
	s.query("levels by day", acme, eachSeries,
		`sum by (detected_level) (count_over_time({app=~"api|wal"}[1d]))`, "step", daily)
	s.query("structured metadata", acme, eachLine, `{app=~"api|wal"} | user="3" |= "level=error" |= "call 5"`)
	s.query("quantile", acme, samples, quantiles, "step", daily)
	s.query("attributes by day", acme, eachSeries,
		`sum by (host_name, http_response_status_code) (count_over_time(`+checkout+`[1d]))`, "step", daily)
	s.query("traces in chunks and in the log", acme, eachLine, checkout+
		` | trace_id="6b6878628720a294bd0ed97cfca9959c" or trace_id="b88ec10a00a433b1e5a99d8be6a94220"`)
	s.query("structured metadata in pages", spilled, eachSeries,
		`sum by (node, detected_level) (count_over_time({app="spilled"} | user=~"|4" [1d]))`, "step", daily)
	s.query("a needle in a bundle", acme, lines, `{app="web"} |= "600bcad2c23f5c57e810005349ed4173"`)
	s.query("a needle in a shared bundle", caller{operator, "small-3"}, lines,
		`{app="shared"} |= "75a6f383ec62702405a7ccd0d09f474e"`)
	for _, direction := range []string{"forward", "backward"} {
		s.query("three chunks of one timestamp, "+direction, acme, `.data.result | map(.values[][1])`, `{app="ties"}`,
			"direction", direction)
	}
	s.query("lines in another bucket", caller{operator, "astray"}, `[.data.result, (.warnings | map(test("/wrong")))]`,
		`{app="web"}`)
	s.deletedLines()
	s.movedState("")
	s.refusals()
	s.allLines("acme", "web", "api", "proxy", "index", "wal", "followed")
	s.allLines("beta", "web")
	s.allLines("small-9", "shared")
	s.allLines("spilled", "spilled")
}

// movedState asks for the state of release040bda7a.
func (s *store) movedState(when string) {
	s.t.Helper()
	s.ask("delete requests"+when, acme, deleteItems, "/loki/api/v1/delete")
	s.query("the customers that are left"+when, acme, `[.warnings, (`+countOfEachText+`)]`, `{app="orders"}`)
	s.ask("saved queries"+when, acme, `.`, "/logstore/api/v1/saved_queries")
	s.ask("rules"+when, acme, wholeText, "/loki/api/v1/rules")
	s.alerts("an alert that fires"+when, 1)
}

func state040bda7a(s *store) {
	// The levels and statuses of older skip indexes are not trusted, so these two may read lines.
	for _, q := range [][2]string{
		{"levels", `sum by (detected_level) (count_over_time({app="web"} [9d]))`},
		{"statuses", `sum(count_over_time({app="web"} | __search__=~"? status:5xx" [9d]))`},
	} {
		s.ask(q[0]+" of all lines", beta, `.data.result | map([.metric, .value[1]]) | sort`,
			"/loki/api/v1/query", "time", seconds(s.release.end), "query", q[1])
	}
	for _, q := range [][2]string{
		{"columns", `sum by (status) (count_over_time({app="web"} | json [9d]))`},
		{"vocabularies", `sum(count_over_time({app="web"} |= "refused" [9d]))`},
	} {
		s.ask(q[0]+" answer without reading lines", beta,
			`[(.data.result | map([.metric, .value[1]]) | sort), .data.stats.summary.totalBytesProcessed]`,
			"/loki/api/v1/query", "time", seconds(s.release.end), "query", q[1])
	}
	s.deletesAndTokens()
	s.corruptions()
	require.NotContains(s.t, s.Log(), "damaged")
}

// last040bda7a moves the state back to the first directory, whose copy is out of date. There the compactor carries out
// the delete requests.
func last040bda7a(s *store) {
	s.resumeFollower("-encoding=latin1")

	s.stop()
	s.start("HOME_STORE=filesystem")
	s.movedState(", moved back")

	s.stop()
	s.start("HOME_STORE=filesystem", "COMPACT=1s", "RESYNC=1s", "CANCEL=1s")
	s.finishedDeletes()
	s.query("the customers that are left at the end", acme, countOfEachText, `{app="orders"}`)
}
