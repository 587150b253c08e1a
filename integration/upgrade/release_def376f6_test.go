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
)

// releaseDef376f6 left data and a backup with the days, tenants and history of releaseE8fa0d8d, so it gets those
// questions, too. These things differ:
//
//   - The lines of customer 44 were deleted by a search, which the table of requests has as a comment.
//   - The skip indexes have outlines of version 5 and levels of version 3.
//   - The followed file has the label pushed_from.
//
// The directories hinted, stopped, repairs and page are as in releaseE8fa0d8d. The directories loki and zone have their
// own tests below, and wrapped is described in wrapped_test.go.
var releaseDef376f6 = release{
	commit:     "def376f6",
	start:      1798070400,
	end:        1798588800,
	restartEnv: []string{"COMPACT=1s"}, // The compactor merges tables during the questions.
	harmless:   releaseE8fa0d8d.harmless,
	questions:  questionsE8fa0d8d,
	state:      stateDef376f6,
	last:       lastE8fa0d8d,
	restored:   restoredE8fa0d8d,
}

// stateDef376f6 asks for counts that the skip indexes can give. A later version of levels or outlines may read lines
// for them, so the bytes that are read are no part of the answers.
func stateDef376f6(s *store) {
	for _, q := range [][2]string{
		{"levels", `sum by (detected_level) (count_over_time({app="web"} [9d]))`},
		{"columns", `sum by (status) (count_over_time({app="web"} | json [9d]))`},
		{"outlines", `sum(count_over_time({app="web"} | __search__=~"? status:5xx" [9d]))`},
		{"vocabularies", `sum(count_over_time({app="web"} |= "refused" [9d]))`},
	} {
		s.instant("counts of "+q[0], beta, q[1], s.release.end)
	}
	s.deletesAndTokens()
	s.corruptions()
	require.NotContains(s.t, s.Log(), "damaged")
}

// TestReleasedNoteOnLokisIndex starts a store that has indexed the chunks of a local tsdb file of Loki. The bucket's
// index is gone since, and only loki-wal-flushed-tsdb says that the file must not bring these chunks back.
func TestReleasedNoteOnLokisIndex(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		removed []string
		lines   int
	}{
		"as it was left":        {lines: 6},
		"without the index":     {removed: []string{"chunks/index"}},
		"also without the note": {removed: []string{"chunks/index", "wal/loki-wal-flushed-tsdb"}, lines: 6},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newStore(t, &releaseDef376f6)
			disk := filepath.Join(s.dir, "loki")
			for _, path := range c.removed {
				require.NoError(t, os.RemoveAll(filepath.Join(disk, path)))
			}
			s.startIn(disk)

			status, body := s.get(caller{}, "/loki/api/v1/query_range", s.span("query", `{app=~"a.*"}`)...)
			require.Equal(t, http.StatusOK, status, body)
			require.Len(t, s.textsOf(body), c.lines)
		})
	}
}

// TestReleasedZoneOfFollower resumes a log whose times are five hours behind UTC, and name no zone. The lines of a
// backlog show no offset, so only the positions have it.
func TestReleasedZoneOfFollower(t *testing.T) {
	t.Parallel()
	const written = 1799558966 // the time of the first unread line, in seconds
	s := newStore(t, &releaseDef376f6)
	s.start()
	dir := filepath.Join(s.dir, "zone")
	text, err := os.ReadFile(filepath.Join(dir, "positions.json"))
	require.NoError(t, err)
	positions := harness.WriteFile(t, dir, "positions.json", strings.ReplaceAll(string(text), "/srv/data", s.dir))
	follower := harness.NewBareProcess(t, dir, "push", "-follow", "-addr="+s.URL, "-bearer-token="+shipper,
		"-label=app=zone", "-positions="+positions, filepath.Join(dir, "app.log"))
	follower.Launch()

	var body string
	harness.Eventually(t, time.Minute, "the follower has sent the last line", func() bool {
		_, body = s.get(acme, "/loki/api/v1/query_range",
			"query", `{app="zone"}`, "start", seconds(written-day), "end", seconds(written+day))
		return strings.Contains(body, "unread 2")
	})
	require.NoError(t, follower.Stop(), follower.Log())
	require.Equal(t, "["+seconds(written)+","+seconds(written+1)+"]\n",
		s.jq(`[.data.result[].values[][0][:-9] | tonumber] | sort`, body))
	// Positions without machine_label would give the label host.
	require.Equal(t, "[[true,false]]\n", s.jq(`.data.result | map(.stream | [has("pushed_from"), has("host")])`, body))
}
