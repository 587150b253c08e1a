package upgrade

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// release9722fda6 left data with the days, tenants and history of release545bb4e0, so it gets those questions, too.
// Each tiny chunk of the tenant "jobs" has a copy and a whole skip index.
//
// Its backup has two snapshots of the running store:
//
//   - The first has only the apps "web" and "orders" of the tenant "acme", and the saved query "Before". It still has
//     the lines with "secret-", which were deleted later. The release has restored it into the directory restored.
//   - The second has all flushed lines but those of the app "index" and the tenant "astray". It has the rules, an alert
//     that fires, both saved queries, and the processed and the pending delete requests. It names the missing chunk of
//     the tenant "lost" as a problem.
//
// The directory copying is the disk of another store, which was killed while it copied its rules to a bucket.
var release9722fda6 = release{
	commit:     "9722fda6",
	start:      1798070400,
	end:        1798588800,
	restartEnv: []string{"COMPACT=1s"}, // The compactor merges tables during the questions.
	harmless:   release545bb4e0.harmless,
	questions:  questions545bb4e0,
	state:      state545bb4e0,
	last:       last545bb4e0,
	restored:   restored9722fda6,
}

func restored9722fda6(s *store) {
	s.labels()
	s.query("lines by day, acme", acme, eachSeries, linesByDay, "step", daily)
	s.query("lines by day, beta", beta, eachSeries, linesByDay, "step", daily)
	s.query("structured metadata", acme, eachLine, `{app="api"} | user="3" |= "level=error" |= "call 5"`)
	s.query("three chunks of one timestamp", acme, `.data.result | map(.values[][1])`, `{app="ties"}`)
	s.query("the deleted line of a lost chunk", caller{operator, "lost"}, countOfEachText, `{app="job"}`)
	s.query("expired lines", mistyped, lines, `{app="web"}`)
	s.query("tiny chunks", jobs, eachSeries, `sum by (worker) (count_over_time({app="job"} [1d]))`, "step", daily)
	s.deletedLines()
	s.movedState("")
	s.ask("how far delete requests are", acme, `map([.query, .status]) | sort`, "/loki/api/v1/delete")
	s.ask("rules of another tenant", beta, wholeText, "/loki/api/v1/rules")
	s.allLines("acme", "web", "api", "proxy", "followed")
	s.allLines("beta", "web")
	s.allLines("small-9", "shared")
}

// TestReleasedInterruptedCopy goes back to the directory from which 0.11.0 was copying two rule groups, and deletes one
// of them. The bucket has both already, so only the note in the directory keeps the deleted group from coming back.
func TestReleasedInterruptedCopy(t *testing.T) {
	t.Parallel()
	s := newStore(t, &release9722fda6)
	disk := filepath.Join(s.dir, "copying")
	bucket, _ := serveBucket(t, filepath.Join(disk, "s3"))

	// The note names the bucket by its address, which differs in each run.
	records := filepath.Join(disk, "rules", "__logstore__", "state")
	record, err := os.ReadFile(filepath.Join(records, "rules.home"))
	require.NoError(t, err)
	address := regexp.MustCompile(`@([^@]+)/logs$`).FindStringSubmatch(bucket)[1]
	harness.WriteFile(t, records, "rules.home", absentServer.ReplaceAllString(string(record), address))

	s.startIn(disk)
	s.remove("/loki/api/v1/rules/alerts/deleted")
	s.stop()

	s.startIn(disk, fmt.Sprintf("RULES={type: s3, s3: {s3: %q, s3forcepathstyle: true, insecure: true}}", bucket))
	harness.Eventually(t, time.Minute, "the rules have moved", func() bool {
		return strings.Contains(s.Log(), "state carried over to its new home")
	})
	status, rules := s.get(acme, "/loki/api/v1/rules")
	require.Equal(t, http.StatusOK, status, rules)
	require.Contains(t, rules, "name: kept")
	require.NotContains(t, rules, "name: deleted")
}
