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

// releaseF2c1d9f left tables of the schemas v9 to v13 in both index stores, from a member whose only peer is gone.
var releaseF2c1d9f = release{
	commit:     "f2c1d9f",
	start:      1795737600,
	end:        1797960000,
	restartEnv: []string{"COMPACT=1s"}, // The compactor merges tables during the questions.
	// The release logs this error at many stops, and saves the state a moment later.
	harmless:  "state of groups that have another owner now was not saved",
	questions: questionsF2c1d9f,
	state:     stateF2c1d9f,
	last:      lastF2c1d9f,
}

func questionsF2c1d9f(s *store) {
	const odd = "x-1.(a)_b!*'"
	s.labels()
	s.ask("series with odd labels", acme, `.data | sort`, "/loki/api/v1/series",
		s.span("match[]", `{city="münchen"}`)...)
	s.query("lines by day, acme", acme, eachSeries, linesByDay, "step", daily)
	s.query("lines by day, beta", beta, eachSeries, linesByDay, "step", daily)
	s.query("lines by day, a tenant with an odd name", caller{operator, odd}, eachSeries, linesByDay, "step", daily)
	s.query("odd lines", acme, eachLine, `{app="odd"}`, "limit", "100")
	s.query("OTLP", acme, lines, `{service_name="shop", k8s_namespace_name="prod"}`, "limit", "5")
	s.query("structured metadata", acme, lines, `{app="api"} | user="3" |= "level=error"`, "limit", "10")
	s.query("json and a filter", beta, lines, `{app="web"} | json | status=500 and took_ms > 880`, "limit", "20")
	s.query("a needle", acme, lines, `{app="big"} |= "parcel 1234 "`)
	s.query("quantile", acme, samples, quantiles, "step", daily)
	s.deletedLines()
	// The request for user 13 is partly carried out, those for 14 and 16 wait, and those for 15 and 17 were cancelled.
	s.query("deleted or not", acme, eachSeries,
		`sum by (u) (count_over_time({app="api"} | regexp "user=(?P<u>1[3-7]) " | u!="" [1d]))`, "step", daily)
	s.query("removed by retention", acme, lines, `{app="short"}`)
	s.ask("volume", acme, streams, "/loki/api/v1/index/volume", s.span("query", `{env="prod"}`)...)
	s.ask("rules of a file and of the API", acme, wholeText, "/loki/api/v1/rules")
	s.ask("delete requests", acme, deleteItems, "/loki/api/v1/delete")
	s.ask("a limit of a tenant", beta, wholeText, "/config/tenant/v1/limits")
	s.alerts("an alert that fires and one that is pending", 2)
	s.refusals()
	s.allLines("acme", "web", "api", "odd", "codec", "big", "shop", "split", "wal", "parted", "alone", "index", "raw")
	s.allLines("beta", "web", "api", "wal", "alone")
	s.allLines(odd, "web", "late")
}

func stateF2c1d9f(s *store) {
	s.query("bytes by day, flood", caller{operator, "flood"}, samples, `sum(bytes_over_time({app="flood"}[1d]))`,
		"step", daily)
	s.deletesAndTokens()
	s.pendingSamples()
	s.metrics("streams that one member has alone", "logstore_distributor_under_replicated_streams")
	s.corruptions()
}

// lastF2c1d9f starts a second member, which must get the streams that have only one replica. Then the delete requests
// that waited for the absent member are carried out.
func lastF2c1d9f(s *store) {
	first, join := s.Process, "JOIN="+s.gossip
	original, dir := unpack(s.t, s.release), s.t.TempDir()
	for _, name := range []string{"config.yaml", "overrides.yaml", "users.yaml", "schema.json"} {
		require.NoError(s.t, os.Rename(filepath.Join(original, name), filepath.Join(dir, name)))
	}

	s.prepare(dir, "SCHEMA=v12")
	s.Launch()
	require.NotZero(s.t, s.Wait(time.Minute))
	refusals := 0
	for line := range strings.Lines(s.Log()) {
		if strings.Contains(line, "schema.json") {
			refusals++
		}
	}
	fmt.Fprintf(&s.transcript, "== a schema that would hide logs is refused: %d\n", refusals)

	s.startIn(dir, "ID=two", join)
	second := s.Process
	s.Process = first
	harness.Eventually(s.t, time.Minute, "the second member has all streams", func() bool {
		_, body := s.get(caller{user: prometheus}, "/metrics")
		return strings.Contains(body, "\nlogstore_distributor_under_replicated_streams 0\n")
	})
	first.Kill()
	s.Process = second
	s.allLines("acme", "alone")

	s.start("COMPACT=1s", "CANCEL=1s", "JOIN="+s.gossip)
	s.finishedDeletes()
	s.allLines("acme", "api", "web")
}
