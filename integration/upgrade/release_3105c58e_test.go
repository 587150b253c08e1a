package upgrade

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/needs"
)

// release3105c58e left the disk and the bucket of the only member of a cluster, which was killed. The store began in a
// directory, and moved to S3 with a second period. The release has mirrored its state in both stores.
//
// The rule group and the saved query "before" were made before the move, and "after" after the move. Those named
// "deleted" were made before the move, and deleted after it. The delete requests for the app "orders" are:
//
//	customer=41   processed before the move, so it spares the lines that were pushed afterwards
//	customer=42   made before the move, and pending
//	customer=43   made before the move, and cancelled after it
//	customer=44   in the table, and cancelled by an event that the compactor has not seen
//
// The pending request for the app "web" is only an event.
//
// The tenants "brief" and "shortened" are those of release9a8a8bb8. All lines of the tenant "mistyped" have expired,
// but their chunks are still there. The line of the tenant "astray" went to the wrong bucket.
var release3105c58e = release{
	commit:     "3105c58e",
	start:      1797897600,
	end:        1798502400,
	restartEnv: []string{"COMPACT=1s"}, // The compactor merges tables during the questions.
	harmless:   "lines are in another bucket",
	questions:  questions3105c58e,
	state:      state3105c58e,
	last:       last3105c58e,
}

const countOfEachText = `.data.result | map(.values[][1]) | group_by(.) | map([.[0], length])`

var mistyped = caller{operator, "mistyped"}

func questions3105c58e(s *store) {
	s.labels()
	s.query("lines by day, acme", acme, eachSeries, linesByDay, "step", daily)
	s.query("lines by day, beta", beta, eachSeries, linesByDay, "step", daily)
	s.query("a shorter retention waits", shortened, eachSeries, linesByDay, "step", daily)
	s.query("expired lines", mistyped, lines, `{app="web"}`)
	s.query("structured metadata", acme, lines, `{app="api"} | user="3" |= "level=error"`, "limit", "4")
	s.query("quantile", acme, samples, quantiles, "step", daily)
	s.query("a needle in a bundle", acme, lines, `{app="web"} |= "d306aad8b98f05f58b1f8afb8fc0c23d"`)
	s.query("a word among many values of metadata", acme, lines,
		`{app="traces"} | __search__=~"? 3b79cc7fb4a110ab33c19b9913082581"`)
	s.instant("outlines of lines with commas and colour codes", acme,
		`sum(count_over_time({app="proxy"} | __search__=~"? level:error" [9d]))`, s.release.end)
	for _, direction := range []string{"forward", "backward"} {
		s.query("three chunks of one timestamp, "+direction, acme, `.data.result | map(.values[][1])`, `{app="ties"}`,
			"direction", direction)
	}
	s.query("lines in another bucket", caller{operator, "astray"}, `[.data.result, (.warnings | map(test("/wrong")))]`,
		`{app="web"}`)
	s.mirroredState("")
	s.refusals()
	s.allLines("acme", "web", "api", "proxy", "traces", "index", "wal", "followed")
	s.allLines("beta", "web")
}

// mirroredState asks for the state that the release kept in both stores, except for the retention in force.
func (s *store) mirroredState(when string) {
	s.t.Helper()
	s.ask("delete requests"+when, acme, deleteItems, "/loki/api/v1/delete")
	s.query("the customers that are left"+when, acme, `[.warnings, (`+countOfEachText+`)]`, `{app="orders"}`)
	s.query("lines of a request that is only an event"+when, acme, lineCount, `{app="web"} |= "secret-"`)
	s.ask("saved queries"+when, acme, `.`, "/logstore/api/v1/saved_queries")
	s.ask("rules"+when, acme, wholeText, "/loki/api/v1/rules")
	s.alerts("an alert that fires"+when, 1)

	const path = "/prometheus/api/v1/rules"
	harness.Eventually(s.t, time.Minute, "the history of an alert", func() bool {
		_, body := s.get(beta, path)
		return strings.Contains(body, `"history"`)
	})
	s.ask("the history of an alert"+when, beta, `.data.groups | map(.rules[] | [.name, .history])`, path)
}

func state3105c58e(s *store) {
	s.ask("a count that the release took from outlines", beta,
		`.data.result | map(.value[1])`,
		"/loki/api/v1/query", "time", seconds(s.release.end),
		"query", `sum(count_over_time({app="web"} | __search__=~"? status:5xx" [9d]))`)
	s.deletesAndTokens()
	s.corruptions()
	require.NotContains(s.t, s.Log(), "damaged")
}

// last3105c58e moves the state back to the directory, where the copies of the release are out of date by then. There
// the compactor carries out the delete requests and the retentions, and undoes an expiry.
func last3105c58e(s *store) {
	s.resumeFollower()

	s.remove("/loki/api/v1/rules/alerts/before")
	s.remove("/logstore/api/v1/saved_queries?name=Before")
	_, requests := s.get(acme, "/loki/api/v1/delete")
	id := s.jq(`.[] | select(.query | contains("secret-")) | .request_id`, requests)
	s.remove("/loki/api/v1/delete?request_id=" + strings.Trim(id, "\"\n"))

	moveBack := func(env ...string) {
		const period = "- {from: 2126-01-01, store: tsdb, object_store: filesystem, schema: v13, " +
			"index: {prefix: index_, period: 24h}}"
		s.stop()
		s.start(append(env, "NEXT_PERIOD="+period, "HOME_STORE=filesystem", "COMPACT=1s", "RESYNC=1s")...)
	}
	moveBack()
	s.mirroredState(", moved back")
	s.expired("the retention in force needs no further wait", brief)
	s.query("the shorter retention still waits", shortened, lineCount, `{app="web"}`)

	harness.WriteFile(s.t, s.dir, "overrides.yaml", "overrides: {shortened: {retention_period: 1d}}")
	moveBack("CANCEL=1s")
	s.finishedDeletes()
	s.query("the customers that are left at the end", acme, countOfEachText, `{app="orders"}`)
	harness.Eventually(s.t, 90*time.Second, "the expiry is undone", func() bool {
		_, body := s.get(mistyped, "/loki/api/v1/query_range", s.span("query", `{app="web"}`)...)
		return len(s.textsOf(body)) == 30
	})
	s.query("the expiry is undone", mistyped, eachSeries, linesByDay, "step", daily)

	// The wait counts from the time that the release has recorded, so it is over.
	moveBack("SHORTEN=2m")
	s.expired("the shorter retention has waited", shortened)
}

// remove sends a DELETE request for the tenant acme, which must succeed.
func (s *store) remove(path string) {
	s.t.Helper()
	status, body := harness.Asked(s.t, http.DefaultClient, http.MethodDelete, s.URL+path, operator, "acme", "")
	require.Contains(s.t, []int{http.StatusAccepted, http.StatusNoContent}, status, body)
}

// TestReleasedJournalPositions resumes a follower of release 0.7.0 that has read the journals of two hosts, and a link
// of another user that is gone now. One unread entry is older than the cursor, so only the position of its own file
// leads to it.
func TestReleasedJournalPositions(t *testing.T) {
	t.Parallel()
	needs.Program(t, "journalctl")
	s := newStore(t, &release3105c58e)
	s.start()
	dir := filepath.Join(s.dir, "follow")
	text, err := os.ReadFile(filepath.Join(dir, "journal.json"))
	require.NoError(t, err)
	positions := harness.WriteFile(t, dir, "journal.json", strings.ReplaceAll(string(text), "/srv/data", s.dir))

	// With another tenant, lines that are sent again are not hidden as duplicates.
	follower := harness.NewBareProcess(t, dir, "push", "-follow", "-addr="+s.URL, "-org-id=resumed",
		"-bearer-token="+operator, "-positions="+positions, "-journal-directory="+filepath.Join(dir, "journal"),
		filepath.Join(dir, "linked.log"))
	follower.Launch()
	sent := func() string {
		_, body := s.get(caller{operator, "resumed"}, "/loki/api/v1/query_range",
			s.span("query", `{service_name=~".+"}`)...)
		return body
	}
	harness.Eventually(t, time.Minute, "the follower has sent both entries", func() bool {
		return strings.Count(strings.Join(s.textsOf(sent()), "\n"), "unread") == 2
	})
	require.NoError(t, follower.Stop(), follower.Log())
	require.Equal(t, `["unread, behind the other host","unread"]`+"\n", s.jq(lines+` | map(.[1])`, sent()))
}
