package upgrade

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// releaseE8fa0d8d left the disk and the two directories of the only member of a cluster, which was killed. The first
// three days have schema v11, and the other three v13.
//
//   - The lines with "secret-" of the tenant "acme" were deleted. Those with "secret-late" were pushed afterwards, and
//     are in the write-ahead log with the app "wal". The note deletes-applied says that they missed no request.
//   - The delete request for customer=41 is pending.
//   - The tenant "wide" has so many labels that its day's index file has a short form, in the bucket and in the cache.
//   - The tenant "jobs" has only tiny chunks, and the small tenants share bundles.
//   - The position of the followed file has the checksum of all its bytes.
//
// The first snapshot has the apps "web" and "orders" before any request, and the second has all flushed lines.
//
// The directories hinted, stopped, repairs and page are as in releaseCfb82018. The peers of the first two have proved
// the cluster secret. The directories alerting and loki have their own tests below.
var releaseE8fa0d8d = release{
	commit:     "e8fa0d8d",
	start:      1798070400,
	end:        1798588800,
	restartEnv: []string{"COMPACT=1s"}, // The compactor merges tables during the questions.
	harmless:   "cannot send alerts",
	questions:  questionsE8fa0d8d,
	state:      state040bda7a,
	last:       lastE8fa0d8d,
	restored:   restoredE8fa0d8d,
}

var wide = caller{operator, "wide"}

func questionsE8fa0d8d(s *store) {
	restoredE8fa0d8d(s)
	s.query("quantile", acme, samples, quantiles, "step", daily)
	s.refusals()
	s.allLines("acme", "wal")
}

func restoredE8fa0d8d(s *store) {
	s.labels()
	s.query("lines by day, acme", acme, eachSeries, linesByDay, "step", daily)
	s.query("lines by day, beta", beta, eachSeries, linesByDay, "step", daily)
	s.query("structured metadata", acme, eachLine, `{app=~"api|wal"} | user="3" |= "level=error" |= "call 5"`)
	s.query("tiny chunks", jobs, eachSeries,
		`sum by (worker) (count_over_time({app="job"} |= "quota" [1d]))`, "step", daily)
	s.query("a stream of a short form", wide, eachLine, `{app="wide", n="17"}`)
	s.deletedLines()
	s.movedState("")
	s.ask("rules of another tenant", beta, wholeText, "/loki/api/v1/rules")
	s.allLines("acme", "web", "api", "index", "followed")
	s.allLines("beta", "web")
	s.allLines("small-3", "shared")
	s.allLines("wide", "wide")
}

func lastE8fa0d8d(s *store) {
	s.resumeFollower()

	s.stop()
	s.start("COMPACT=1s", "RESYNC=1s", "CANCEL=1s")
	s.finishedDeletes()
	s.query("the customers that are left at the end", acme, countOfEachText, `{app="orders"}`)

	s.stop()
	s.replayHints(filepath.Join(s.dir, "hinted"))
}

// TestReleasedShortForm finds the streams of an index file whose bytes are destroyed, so only its short form has them.
func TestReleasedShortForm(t *testing.T) {
	t.Parallel()
	s := newStore(t, &releaseE8fa0d8d)
	require.NoError(t, os.RemoveAll(filepath.Join(s.dir, "boltdb-shipper-cache")))
	files, err := filepath.Glob(filepath.Join(s.dir, "chunks/index/index_20812/compactor-*"))
	require.NoError(t, err)
	require.Len(t, files, 1)
	info, err := os.Stat(files[0])
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(files[0], make([]byte, info.Size()), 0o600))

	s.start()
	require.Contains(t, s.release.read(t, "answers.txt"), s.answers(func(s *store) { s.allLines("wide", "wide") }))
}

// TestReleasedMarkerOfRules empties the directory of the rules. Only rules.marker says that it had any.
func TestReleasedMarkerOfRules(t *testing.T) {
	t.Parallel()
	s := newStore(t, &releaseE8fa0d8d)
	marker, err := os.ReadFile(filepath.Join(s.dir, "rules.marker"))
	require.NoError(t, err)
	harness.WriteFile(t, s.dir, "rules.marker", strings.ReplaceAll(string(marker), "/srv/data", s.dir))
	require.NoError(t, os.RemoveAll(filepath.Join(s.dir, "rules")))

	s.start()
	harness.Eventually(t, time.Minute, "the store reports the loss", func() bool {
		return strings.Contains(s.Log(), "object store has lost rules")
	})
}

// TestReleasedAlertEndsWithoutLines resolves an alert that quoted a line when 0.16.0 stopped. That line has left the
// rule's window since, so only the saved state has the annotation without it.
func TestReleasedAlertEndsWithoutLines(t *testing.T) {
	t.Parallel()
	var resolution atomic.Value
	alertmanager := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var alerts []struct {
			Annotations map[string]string
			EndsAt      time.Time
		}
		_ = json.NewDecoder(r.Body).Decode(&alerts) // The store may stop while it sends them.
		for _, alert := range alerts {
			if alert.EndsAt.Before(time.Now()) {
				resolution.Store(alert.Annotations["summary"])
			}
		}
	}))
	t.Cleanup(alertmanager.Close)

	s := newStore(t, &releaseE8fa0d8d)
	s.prepare(filepath.Join(s.dir, "alerting"), "ALERTMANAGER="+alertmanager.URL)
	// This member has saved the state. Any other would remove it once it is a day old.
	s.Args = append(s.Args, "-ingester.lifecycler.ID=one")
	s.Start()
	harness.Eventually(t, time.Minute, "the alert is resolved", func() bool { return resolution.Load() != nil })
	require.Equal(t, "shop fails", resolution.Load())
}

// TestReleasedNotesOnLokisLog starts a store that has replayed two logs of Loki. The one in Loki's default directory
// was whole, and must not be read again. The one in the store's own directory has a bad checksum.
func TestReleasedNotesOnLokisLog(t *testing.T) {
	t.Parallel()
	s := newStore(t, &releaseE8fa0d8d)
	s.startIn(filepath.Join(s.dir, "loki"))

	status, body := s.get(caller{}, "/loki/api/v1/query_range", s.span("query", `{app=~"a.*"}`)...)
	require.Equal(t, http.StatusOK, status, body)
	require.Len(t, s.textsOf(body), 10)
	require.Contains(t, body, "cannot read all of the write-ahead log that Loki wrote")
	require.Regexp(t, `(?m)dir=data/wal$`, s.Log())
	require.NotRegexp(t, `(?m)dir=wal$`, s.Log())
}
