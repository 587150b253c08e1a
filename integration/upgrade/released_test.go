package upgrade

import (
	"flag"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

var update = flag.Bool("update", false, "record the answers and offers anew; see testdata/README.md")

// releases are the released versions, the oldest first.
var releases = []*release{
	&release285862c, &releaseF2c1d9f, &releaseD2aed71c, &releaseD5b5dc58, &releaseB7d4d3b8, &release9a8a8bb8,
	&release3105c58e, &release040bda7a, &release5ba9b0f4, &release545bb4e0, &release9722fda6, &releaseE86cb79f,
	&release6fdaa5e2, &release419f6c4b, &releaseCfb82018, &releaseE8fa0d8d, &releaseDef376f6,
}

// lastRelease is the one whose commands, keys, routes, metrics and behaviour are recorded.
var lastRelease = releases[len(releases)-1]

// release is a released version, with the questions about the data that it left in testdata.
type release struct {
	commit string
	// start and end are the bounds of the data, in seconds.
	start int64
	end   int64
	// restartEnv has the additional environment variables of the second start.
	restartEnv []string
	// harmless is a regular expression for logged errors that do not fail the test, or empty.
	harmless string
	// questions are asked after the first start and after a restart.
	questions func(*store)
	// state has the questions whose answers a restart may change. They are asked once, before all others.
	state func(*store)
	// last has the steps that change the data for good.
	last func(*store)
	// restored has the questions to a store that was restored from the newest snapshot of the release's backup.
	restored func(*store)
}

func (r *release) path(name string) string { return filepath.Join("testdata", r.commit, name) }

// recorded returns a file of the release. With -update it first replaces the file by the text.
func (r *release) recorded(t *testing.T, name, text string) string {
	t.Helper()
	if *update {
		require.NoError(t, os.WriteFile(r.path(name), []byte(text), 0o644))
	}
	return r.read(t, name)
}

func (r *release) read(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(r.path(name))
	require.NoError(t, err, "a file of release %s is missing; restore it from git", r.commit)
	return string(text)
}

// forEachRelease runs a parallel subtest for each release.
func forEachRelease(t *testing.T, test func(*testing.T, *release)) {
	t.Helper()
	for _, r := range releases {
		t.Run(r.commit, func(t *testing.T) {
			t.Parallel()
			test(t, r)
		})
	}
}

// TestReleasesAreListed checks that the tests use the data of each release, and that each release has data.
func TestReleasesAreListed(t *testing.T) {
	t.Parallel()
	found, err := filepath.Glob("testdata/*/data.tar.gz")
	require.NoError(t, err)
	var listed []string
	for _, r := range releases {
		listed = append(listed, r.path("data.tar.gz"))
	}
	require.ElementsMatch(t, listed, found)
}

// TestReleasedData opens the data directory of each release, queries everything in it, pushes to it, and restarts. The
// responses must be those of the release each time.
func TestReleasedData(t *testing.T) {
	t.Parallel()
	forEachRelease(t, func(t *testing.T, r *release) {
		s := newStore(t, r)
		s.start()
		once := s.answers(r.state)
		first := s.answers(r.questions)
		push := fmt.Sprintf(`{"streams":[{"stream":{"team":"new"},"values":[["%d","a new line"]]}]}`,
			time.Now().UnixNano())
		status, body := harness.Asked(t, http.DefaultClient, http.MethodPost, s.URL+"/loki/api/v1/push",
			shipper, "acme", push)
		require.Equal(t, http.StatusNoContent, status, body)
		requireNewLine(s)

		s.stop()
		s.start(r.restartEnv...)
		second := s.answers(r.questions)
		requireNewLine(s)
		once += s.answers(r.last)
		s.stop()

		want := r.recorded(t, "answers.txt", first+once)
		assert.Equal(t, want, first+once, "other answers than the release gave")
		assert.Equal(t, first, second, "other answers after a restart")
		for line := range strings.Lines(s.logs()) {
			if r.harmless == "" || !regexp.MustCompile(r.harmless).MatchString(line) {
				assert.NotRegexp(t, `level=error|panic`, line)
			}
		}
	})
}

func requireNewLine(s *store) {
	s.t.Helper()
	status, body := s.get(acme, "/loki/api/v1/query_range", "query", `{team="new"}`)
	require.Equal(s.t, http.StatusOK, status, body)
	require.Equal(s.t, `["a new line"]`+"\n", s.jq(`.data.result | map(.values[][1])`, body))
}
