package upgrade

import (
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/pkg/store/skipstore"
)

// oldSkipIndexes is the data of a release whose skip indexes are no longer read, with a delete request for it.
type oldSkipIndexes struct {
	release *release
	// The request deletes the lines of selector up to end, in seconds.
	selector string
	end      int64
	// trace is a text in the name or the bytes of just those bundles that describe the deleted lines.
	trace string
}

// TestReleasedOldSkipIndexes opens the data of 0.3.0 and 0.7.0, which have skip indexes of the versions 3 and 5. The
// answers must be those of the release before and after the compactor has rebuilt them. A delete request must erase
// them, whether they were rebuilt or not.
func TestReleasedOldSkipIndexes(t *testing.T) {
	t.Parallel()
	for _, old := range []oldSkipIndexes{
		// These bundles have words only in their filters. The trace is the time of the oldest chunk.
		{&releaseD2aed71c, `{app="late"}`, 20773*day - 1, "-1a1dd755280-"},
		{&release3105c58e, `{app="traces"}`, release3105c58e.end, "trace_id"},
	} {
		t.Run(old.release.commit+"/rebuilt", func(t *testing.T) {
			t.Parallel()
			s := old.open(t)
			s.stop()
			// A build must end within a pass, whose time is the interval, and at least a minute. On a busy machine
			// the largest chunk of 0.3.0 takes longer than that minute.
			s.start("COMPACT=5m")
			old.awaitRebuild(s)
			s.stop()
			s.startWithoutBuilds() // A new process has no cached answers.
			old.requireReleasedAnswers(s)
			old.requireErasure(s)
		})
		t.Run(old.release.commit+"/not rebuilt", func(t *testing.T) {
			t.Parallel()
			s := old.open(t)
			old.requireErasure(s)
			require.True(t, slices.ContainsFunc(s.bundles(""), isOldBundle), "bundles without deleted lines stay")
		})
	}
}

func (old oldSkipIndexes) open(t *testing.T) *store {
	s := newStore(t, old.release)
	s.startWithoutBuilds()
	old.requireReleasedAnswers(s)
	return s
}

func (s *store) startWithoutBuilds(env ...string) {
	s.prepare(s.dir, env...)
	s.Args = append(s.Args, "-logstore.skip-index.build-per-pass=0")
	s.Start()
}

func (old oldSkipIndexes) requireReleasedAnswers(s *store) {
	s.t.Helper()
	got, recorded := s.answers(old.release.questions), old.release.read(s.t, "answers.txt")
	require.Equal(s.t, recorded[:min(len(got), len(recorded))], got)
	_, metrics := s.get(caller{user: prometheus}, "/metrics")
	require.Contains(s.t, metrics, "\nlogstore_store_skipindex_bundle_failures_total 0\n", "old bundles are no damage")
}

// awaitRebuild waits until each day with an old bundle has a current one. The old ones stay for ten minutes.
func (oldSkipIndexes) awaitRebuild(s *store) {
	harness.Eventually(s.t, 10*time.Minute, "the skip indexes are rebuilt", func() bool {
		all := s.bundles("")
		return !slices.ContainsFunc(all, func(path string) bool {
			replaces := func(other string) bool {
				return filepath.Dir(other) == filepath.Dir(path) && !isOldBundle(other)
			}
			return !slices.ContainsFunc(all, replaces)
		})
	})
}

// requireErasure has the request processed. While it waits, it only hides its lines, so the answers must not change.
func (old oldSkipIndexes) requireErasure(s *store) {
	t := s.t
	span := []string{"start", seconds(old.release.start), "end", seconds(old.end), "query", old.selector}
	deleted := func() []string {
		status, body := s.get(acme, "/loki/api/v1/query_range", span...)
		require.Equal(t, http.StatusOK, status, body)
		return s.textsOf(body)
	}
	require.NotEmpty(t, deleted())
	require.True(t, slices.ContainsFunc(s.bundles(old.trace), isOldBundle))

	form := url.Values{"start": {span[1]}, "end": {span[3]}, "query": {old.selector}}
	status, body := harness.Asked(t, http.DefaultClient, http.MethodPost, s.URL+"/loki/api/v1/delete?"+form.Encode(),
		operator, "acme", "")
	require.Equal(t, http.StatusNoContent, status, body)
	hidden := s.answers(old.release.questions)

	s.stop()
	s.startWithoutBuilds("COMPACT=1s", "CANCEL=1s")
	s.finishedDeletes()
	require.Empty(t, s.bundles(old.trace))
	require.Empty(t, deleted())
	require.Equal(t, hidden, s.answers(old.release.questions))
}

// bundles returns the paths of the bundles of the tenant acme that have a text in their names or their bytes.
func (s *store) bundles(text string) (paths []string) {
	for _, bucket := range []string{filepath.Join(s.dir, "chunks"), s.objects} {
		if bucket == "" {
			continue
		}
		dir := filepath.Join(bucket, skipstore.BundlePrefix, "acme")
		files, err := fs.Glob(os.DirFS(dir), "*/0*")
		require.NoError(s.t, err)
		for _, name := range files {
			data, err := os.ReadFile(filepath.Join(dir, name))
			if !os.IsNotExist(err) { // The compactor may have removed it.
				require.NoError(s.t, err)
			}
			if strings.Contains(name+string(data), text) {
				paths = append(paths, filepath.Join(dir, name))
			}
		}
	}
	return paths
}

func isOldBundle(path string) bool {
	return !strings.HasPrefix(filepath.Base(path), skipstore.BundleVersions)
}
