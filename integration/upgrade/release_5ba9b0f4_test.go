package upgrade

import (
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// release5ba9b0f4 left data with the days, tenants and history of release040bda7a, so it gets those questions, too.
// These things differ:
//
//   - Lines from OTLP have so many attributes that their columns in skip indexes are compressed, and so are their
//     pushes in the write-ahead log. The lock of that log is a directory.
//   - The pages and checkpoints of that log are from a clean stop, for which the store ran without a cluster.
//   - Stores that never had a kind of state have records that point to its home.
//   - No Alertmanager has answered. The alert "Always" still waits for it, and "Ended" has ended undelivered.
//   - The delete request for customer=42 begins on a day with schema v11, where lines have no stored level.
//   - All lines of the tenant "mistyped" have expired, but their chunks are still there.
//
// The directory hinted is the disk of a member of another cluster. Its two peers have died one after the other.
var release5ba9b0f4 = release{
	commit:     "5ba9b0f4",
	start:      1798070400,
	end:        1798588800,
	restartEnv: []string{"COMPACT=1s"}, // The compactor merges tables during the questions.
	harmless:   "lines are in another bucket|cannot send alerts",
	questions:  questions5ba9b0f4,
	state:      state5ba9b0f4,
	last:       last5ba9b0f4,
}

func questions5ba9b0f4(s *store) {
	questions040bda7a(s)
	s.query("expired lines", mistyped, lines, `{app="web"}`)
	s.ask("values of structured metadata", acme, `.data`, "/loki/api/v1/label/host_name/values", s.span()...)
	// The warning about this alert lasts only for a day, but its history stays.
	s.ask("an alert that has ended undelivered", acme, `.data.groups[].rules[] | select(.name == "Ended") | .history`,
		"/prometheus/api/v1/rules")
}

func state5ba9b0f4(s *store) {
	s.ask("compressed columns answer without reading lines", beta,
		`[(.data.result | map([.metric, .value[1]]) | sort), .data.stats.summary.totalBytesProcessed]`,
		"/loki/api/v1/query", "time", seconds(s.release.end),
		"query", `sum by (host_name, http_route) (count_over_time({service_name="checkout"} [9d]))`)
	state040bda7a(s)
}

func last5ba9b0f4(s *store) {
	last040bda7a(s)
	s.stop()
	s.replayHints(filepath.Join(s.dir, "hinted"))
	s.undoExpiry()
}

// undoExpiry starts the store without the retention of the tenant "mistyped", and asks for the lines that return.
func (s *store) undoExpiry() {
	harness.WriteFile(s.t, s.dir, "overrides.yaml", "overrides: {}")
	s.start("HOME_STORE=filesystem", "COMPACT=1s", "RESYNC=1s")
	harness.Eventually(s.t, 90*time.Second, "the expiry is undone", func() bool {
		_, body := s.get(mistyped, "/loki/api/v1/query_range", s.span("query", `{app="web"}`)...)
		return len(s.textsOf(body)) == 20
	})
	s.allLines("mistyped", "web")
}

// withoutFlushes holds up all flushes of a member that will be killed. A member whose peers are gone flushes within
// seconds, after which its hints are needless, and a slow newcomer would never get them.
const withoutFlushes = "LOGSTORE_FAILPOINTS=ingester/sealed=sleep(1h)"

// replayHints starts a new member beside the member whose disk has hints for two streams. The two have no bucket in
// common, so only the hints can bring lines to the new member.
func (s *store) replayHints(disk string) {
	s.t.Helper()
	redirectAbsentServers(s.t, disk)
	s.startIn(disk, withoutFlushes)
	s.metrics("streams with hints", "logstore_distributor_under_replicated_streams")
	holder := s.Process

	empty := s.t.TempDir()
	for _, name := range []string{"config.yaml", "users.yaml"} {
		require.NoError(s.t, os.Link(filepath.Join(disk, name), filepath.Join(empty, name)))
	}
	s.startIn(empty, "ID=new", "JOIN="+s.gossip)
	newcomer := s.Process

	s.Process = holder
	harness.Eventually(s.t, time.Minute, "the new member has the hinted streams", func() bool {
		_, body := s.get(caller{user: prometheus}, "/metrics")
		return strings.Contains(body, "\nlogstore_distributor_hints_replayed_total 2\n")
	})
	holder.Kill()
	s.Process = newcomer
	s.allLines("acme", "hinted")
	newcomer.Kill()
}
