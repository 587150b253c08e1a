package upgrade

import (
	"net/http"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// release9a8a8bb8 left the disk of the member "one" of a cluster with three replicas, which was killed. It continues
// the write-ahead log of the name "old", and has outlived the member "two". The directory follow has a log file, and
// the positions of a follower that was killed with a request in flight.
//
// Two delete requests with a comparison wait. The tenant "brief" has a retention of a day in force, which no pass has
// applied to its lines yet. For the tenant "shortened" the same retention still waits.
var release9a8a8bb8 = release{
	commit:     "9a8a8bb8",
	start:      1797811200,
	end:        1798502400,
	restartEnv: []string{"COMPACT=1s"}, // The compactor merges tables during the questions.
	questions:  questions9a8a8bb8,
	state:      state9a8a8bb8,
	last:       last9a8a8bb8,
}

var (
	brief     = caller{operator, "brief"}
	shortened = caller{operator, "shortened"}
)

func questions9a8a8bb8(s *store) {
	s.labels()
	s.query("lines by day, acme", acme, eachSeries, linesByDay, "step", daily)
	s.query("lines by day, beta", beta, eachSeries, linesByDay, "step", daily)
	s.query("a shorter retention waits", shortened, eachSeries, linesByDay, "step", daily)
	s.query("structured metadata", acme, lines, `{app="api"} | user="3" |= "level=error"`, "limit", "4")
	s.query("quantile", acme, samples, quantiles, "step", daily)
	s.query("a needle in a bundle", acme, lines, `{app="web"} |= "28dd2c7955ce926456240b2ff0100bde"`)
	s.deletedLines()
	s.comparedLines("hidden")
	s.ask("delete requests", acme, deleteItems, "/loki/api/v1/delete")
	s.ask("saved queries", acme, `.`, "/logstore/api/v1/saved_queries")
	s.ask("rules", acme, wholeText, "/loki/api/v1/rules")
	s.alerts("an alert that fires", 1)
	s.refusals()
	s.allLines("acme", "web", "api", "proxy", "index", "wal", "followed", "emptied")
	s.allLines("beta", "web")
}

// comparedLines asks for the lines that the delete requests with a comparison leave. These requests also select the
// lines on which the comparison or the parser fails.
func (s *store) comparedLines(state string) {
	s.t.Helper()
	s.query("a comparison after logfmt, "+state, acme, lines+` | map(.[1])`, `{app="orders"}`)
	s.query("a comparison after json, "+state, acme, lines+` | map(.[1])`, `{app="jobs"}`)
}

func state9a8a8bb8(s *store) {
	s.ask("a count that the release took from outlines", acme,
		`.data.result | map(.value[1])`,
		"/loki/api/v1/query", "time", seconds(s.release.end),
		"query", `sum(count_over_time({app="proxy"} | __search__=~"? status:5xx" [9d]))`)
	s.deletesAndTokens()
	s.corruptions()
	require.NotContains(s.t, s.Log(), "damaged")
}

// last9a8a8bb8 lets the follower resume, and the compactor carry out the delete requests and the retentions.
func last9a8a8bb8(s *store) {
	s.resumeFollower()

	// Delete requests wait for an absent member.
	status, body := harness.Asked(s.t, http.DefaultClient, http.MethodPost, s.URL+"/ring?forget=two",
		"op:correct horse", "", "")
	require.Equal(s.t, http.StatusOK, status, body)
	s.stop()
	s.start("COMPACT=1s", "CANCEL=1s", "RESYNC=1s")
	s.finishedDeletes()
	s.comparedLines("carried out")
	s.expired("the retention in force needs no further wait", brief)
	s.query("the shorter retention still waits", shortened, lineCount, `{app="web"}`)

	// The wait counts from the time that the release has recorded, so it is over.
	s.stop()
	s.start("COMPACT=1s", "RESYNC=1s", "SHORTEN=2m")
	s.expired("the shorter retention has waited", shortened)
}

// expired waits until retention has removed all lines of a tenant.
func (s *store) expired(name string, who caller) {
	s.t.Helper()
	harness.Eventually(s.t, 90*time.Second, name, func() bool {
		_, body := s.get(who, "/loki/api/v1/query_range", s.span("query", `{app="web"}`)...)
		return len(s.textsOf(body)) == 0
	})
	s.query(name, who, lines, `{app="web"}`)
}
