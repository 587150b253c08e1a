package upgrade

import (
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// releaseD5b5dc58 left the disk of the member "one" of a cluster with three replicas. The member "two" is dead, and an
// operator has removed the member "gone". The disk has hints with two holders, and a placement without hints.
var releaseD5b5dc58 = release{
	commit:     "d5b5dc58",
	start:      1797724800,
	end:        1798308000,
	restartEnv: []string{"COMPACT=1s"}, // The compactor merges tables during the questions.
	questions:  questionsD5b5dc58,
	state:      stateD5b5dc58,
	last:       lastD5b5dc58,
}

func questionsD5b5dc58(s *store) {
	s.labels()
	// The app "index" has index files that are not uploaded. The apps "wal", "pair" and "hinted" are not flushed.
	s.query("lines by day, acme", acme, eachSeries, linesByDay, "step", daily)
	s.query("lines by day, beta", beta, eachSeries, linesByDay, "step", daily)
	s.query("structured metadata", acme, lines, `{app="api"} | user="3" |= "level=error"`, "limit", "10")
	s.query("quantile", acme, samples, quantiles, "step", daily)
	s.query("a needle in a merged bundle", acme, lines, `{app="web"} |= "920bd2caa671af94aa8889a606746b00"`)
	s.query("a needle in a shared bundle", caller{operator, "small-3"}, lines,
		`{app="shared"} |= "13a36b06d4cb2943c4181978"`)
	s.query("the streams of a user with selectors", caller{"dev:correct horse", "acme"}, streams,
		`sum by (app, pod) (count_over_time({app=~".+"}[1d]))`, "step", daily)
	s.deletedLines() // The lines of the last hour were pushed after their request was processed, so they stay.
	// The requests for user 13, in the table and its copy, and for user 14 wait. The request for 15 was cancelled.
	s.query("deleted or not", acme, samples,
		`sum by (u) (count_over_time({app="api"} | regexp "user=(?P<u>1[3-5]) " | u!="" [7d]))`, "step", seconds(7*day))
	s.ask("delete requests", acme, deleteItems, "/loki/api/v1/delete")
	s.ask("saved queries, acme", acme, `.`, "/logstore/api/v1/saved_queries")
	s.ask("saved queries, beta", beta, `.`, "/logstore/api/v1/saved_queries")
	s.ask("rules", acme, wholeText, "/loki/api/v1/rules")
	s.alerts("an alert that fires and one that is pending", 2)
	s.refusals()
	s.allLines("acme", "web", "api", "late", "index", "shop", "wal", "pair", "hinted")
	s.allLines("beta", "web", "hinted")
	s.allLines("small-9", "shared")
	// Retention has removed the first days of this tenant, as a notice says, and was made longer afterwards.
	s.allLines("audit", "trail")
}

func stateD5b5dc58(s *store) {
	s.metrics("streams with hints", "logstore_distributor_under_replicated_streams")
	s.deletesAndTokens()
	s.ask("patterns", acme, `.data | map(.pattern) | sort`, "/loki/api/v1/patterns", s.span("query", `{app="shop"}`)...)
	s.corruptions()
}

// lastD5b5dc58 starts a new member beside a fresh copy of the data. The new member has no bucket in common with the
// copy, so only the replay of hints can bring it lines. Then the compactor carries out the delete requests.
func lastD5b5dc58(s *store) {
	s.stop()
	s.dir = unpack(s.t, s.release)
	s.start(withoutFlushes)
	first, join := s.Process, "JOIN="+s.gossip
	original, dir := unpack(s.t, s.release), s.t.TempDir()
	for _, name := range []string{"config.yaml", "overrides.yaml", "users.yaml"} {
		require.NoError(s.t, os.Rename(filepath.Join(original, name), filepath.Join(dir, name)))
	}
	s.startIn(dir, "ID=three", join)
	third := s.Process
	s.Process = first
	harness.Eventually(s.t, time.Minute, "the new member has the hinted streams", func() bool {
		_, body := s.get(caller{user: prometheus}, "/metrics")
		return strings.Contains(body, "\nlogstore_distributor_hints_replayed_total 2\n")
	})
	first.Kill()
	s.Process = third
	s.allLines("acme", "hinted")
	s.allLines("beta", "hinted")
	third.Kill()

	// Delete requests would wait for the dead members.
	s.dir = unpack(s.t, s.release)
	for _, name := range []string{"members", "placements"} {
		require.NoError(s.t, os.Remove(filepath.Join(s.dir, name)))
	}
	s.start("COMPACT=1s", "CANCEL=1s")
	s.finishedDeletes()
	s.allLines("acme", "api", "web", "late", "index")
}
