package upgrade

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// releaseB7d4d3b8 left the disk of the member "one" of a cluster with three replicas, which was killed. The register
// also has the member "two", which has left, and the member "gone", which an operator has removed. The directory
// follow has a log file, and the positions of a follower that was killed with a request in flight.
var releaseB7d4d3b8 = release{
	commit:     "b7d4d3b8",
	start:      1797724800,
	end:        1798416000,
	restartEnv: []string{"COMPACT=1s"}, // The compactor merges tables during the questions.
	questions:  questionsB7d4d3b8,
	state:      stateB7d4d3b8,
	last:       lastB7d4d3b8,
}

func questionsB7d4d3b8(s *store) {
	s.labels()
	s.query("lines by day, acme", acme, eachSeries, linesByDay, "step", daily)
	s.query("lines by day, beta", beta, eachSeries, linesByDay, "step", daily)
	s.query("structured metadata", acme, lines, `{app="api"} | user="3" |= "level=error"`, "limit", "10")
	s.query("quantile", acme, samples, quantiles, "step", daily)
	s.query("a needle in a bundle", acme, lines, `{app="web"} |= "28dd2c7955ce926456240b2ff0100bde"`)
	s.query("a needle in a shared bundle", caller{operator, "small-3"}, lines,
		`{app="shared"} |= "8f14e45fceea167a5a36dedd4bea2543"`)
	s.deletedLines()
	// All lines of the app "nanos" are in one millisecond. One request is processed, and the other one waits.
	s.query("bounds in nanoseconds", acme, lines+` | map(.[1])`, `{app="nanos"}`)
	s.ask("delete requests", acme, deleteItems, "/loki/api/v1/delete")
	s.ask("saved queries", acme, `.`, "/logstore/api/v1/saved_queries")
	s.ask("rules", acme, wholeText, "/loki/api/v1/rules")
	s.alerts("an alert that fires", 1)
	s.refusals()
	s.allLines("acme", "web", "api", "index", "wal", "followed")
	s.allLines("beta", "web")
	s.allLines("small-9", "shared")
}

func stateB7d4d3b8(s *store) {
	s.ask("a count that the release took from columns", beta,
		`.data.result | map([.metric, .value[1]]) | sort`,
		"/loki/api/v1/query", "time", seconds(s.release.end),
		"query", `sum by (status) (count_over_time({app="web"} | json [9d]))`)
	s.deletesAndTokens()
	s.corruptions()

	// Only a member that has read its last record continues the count of its placements.
	records, err := filepath.Glob(filepath.Join(s.dir, "chunks", "__logstore__", "placements", "*.json"))
	require.NoError(s.t, err)
	var texts []string
	for _, record := range records {
		if text, err := os.ReadFile(record); err == nil { // The member removes old records meanwhile.
			texts = append(texts, string(text))
		}
	}
	fmt.Fprintf(&s.transcript, "== the first record of the new process\n%s", s.jq(
		`map(select(.id == "one")) | group_by(.incarnation) | last | min_by(.number) | [.disk, .number, .ends]`,
		"["+strings.Join(texts, ",")+"]"))
	require.NotContains(s.t, s.Log(), "damaged")
}

// lastB7d4d3b8 lets the follower resume, and the compactor carry out the delete request that waits.
func lastB7d4d3b8(s *store) {
	s.resumeFollower()

	s.stop()
	s.start("COMPACT=1s", "CANCEL=1s")
	s.finishedDeletes()
	s.query("bounds in nanoseconds, carried out", acme, lines+` | map(.[1])`, `{app="nanos"}`)
}

// resumeFollower starts a follower on the positions in the directory follow, and asks for the lines that it sends.
func (s *store) resumeFollower(flags ...string) {
	s.t.Helper()
	dir := filepath.Join(s.dir, "follow")
	text, err := os.ReadFile(filepath.Join(dir, "positions.json"))
	require.NoError(s.t, err)
	positions := harness.WriteFile(s.t, dir, "positions.json", strings.ReplaceAll(string(text), "/srv/data", s.dir))

	// With another tenant, lines that are sent again are not hidden as duplicates.
	args := append([]string{"push", "-follow", "-addr=" + s.URL, "-org-id=resumed", "-bearer-token=" + operator,
		"-label=app=followed", "-positions=" + positions}, flags...)
	follower := harness.NewBareProcess(s.t, dir, append(args, filepath.Join(dir, "app.log"))...)
	follower.Launch()
	resumed := caller{operator, "resumed"}
	harness.Eventually(s.t, time.Minute, "the follower has sent the last line", func() bool {
		_, body := s.get(resumed, "/loki/api/v1/query_range", s.span("query", `{app="followed"}`)...)
		return strings.Contains(body, "unread 2")
	})
	require.NoError(s.t, follower.Stop(), follower.Log())
	s.query("the follower resumes", resumed, lines+` | map(.[:2])`, `{app="followed"}`)
}
