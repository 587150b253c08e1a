package upgrade

import (
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// releaseE86cb79f left data and a backup with the days, tenants and history of release9722fda6, so it gets those
// questions, too. These directories are new:
//
//   - stopped is the disk and the bucket of one of two members. Both were killed while their stop still flushed.
//   - repairs has the store "source", its backup, and the store "migrated", into which it was copied. That store had
//     processed a delete request for the app "kept" before. Later the source lost the day of the app "lost", and a
//     verification found the backup's chunk of the app "kept" damaged.
//   - page is a store whose rules and saved queries the web page wrote (page_test.go).
var releaseE86cb79f = release{
	commit:     "e86cb79f",
	start:      1798070400,
	end:        1798588800,
	restartEnv: []string{"COMPACT=1s"}, // The compactor merges tables during the questions.
	harmless:   release545bb4e0.harmless,
	questions:  questions545bb4e0,
	state:      state545bb4e0,
	last:       last545bb4e0,
	restored:   restored9722fda6,
}

// TestReleasedUnfinishedStop starts a member whose stop was cut short under a release. It must have its lines, or else
// say that they are missing.
func TestReleasedUnfinishedStop(t *testing.T) {
	t.Parallel()
	for _, r := range releases[slices.Index(releases, &releaseE86cb79f):] {
		t.Run(r.commit, func(t *testing.T) {
			t.Parallel()
			resumeUnfinishedStop(t, r)
		})
	}
}

func resumeUnfinishedStop(t *testing.T, r *release) {
	for name, hasLog := range map[string]bool{"with its log": true, "without its log": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newStore(t, r)
			disk := filepath.Join(s.dir, "stopped")
			redirectAbsentServers(t, disk)
			// Old records expire, so the stop must look recent.
			records, err := filepath.Glob(filepath.Join(disk, "chunks/__logstore__/placements/*"))
			require.NoError(t, err)
			for _, path := range records {
				require.NoError(t, os.Chtimes(path, time.Now(), time.Now()))
			}
			if !hasLog {
				require.NoError(t, os.RemoveAll(filepath.Join(disk, "wal")))
			}
			s.startIn(disk)
			defer s.Kill()

			// The other member returns with an empty disk.
			empty := t.TempDir()
			for _, file := range []string{"config.yaml", "users.yaml", "chunks"} {
				require.NoError(t, os.Symlink(filepath.Join(disk, file), filepath.Join(empty, file)))
			}
			s.startIn(empty, "ID=two", "JOIN="+s.gossip)
			defer s.Kill()

			harness.Eventually(t, time.Minute, "the lines, or the warning", func() bool {
				status, body := s.get(acme, "/loki/api/v1/query_range", s.span("query", `{app="stopped"}`)...)
				require.Equal(t, http.StatusOK, status, body)
				if hasLog {
					return len(s.textsOf(body)) == 20
				}
				return strings.Contains(body, "stopped with unflushed lines")
			})
		})
	}
}

// TestReleasedRepairs continues a migration and a backup from the notes that 0.12.0 has left.
func TestReleasedRepairs(t *testing.T) {
	t.Parallel()
	s, o := newStore(t, &releaseE86cb79f), newObserver(t)
	o.dir = filepath.Join(s.dir, "repairs")
	run := func(exit, line string) string {
		t.Helper()
		facts, out := o.run(strings.Fields(line))
		require.Equal(t, []string{exit}, facts, "logstore %s\n%s", line, out)
		return string(out)
	}

	// Only migrations.json says that the delete request is older than the first run, and so spares the copied lines.
	copies, err := filepath.Glob(filepath.Join(o.dir, "migrated/chunks/index/index_*"))
	require.NoError(t, err)
	require.NoError(t, os.RemoveAll(copies[0]))
	run("exit 0", "migrate -config.file=source.yaml -to.config.file=migrated.yaml -write")
	s.Process = harness.NewProcess(t, o.dir, "-config.file=migrated.yaml")
	s.Start()
	_, body := s.get(caller{}, "/loki/api/v1/query_range", s.span("query", `{app="kept"}`)...)
	require.Len(t, s.textsOf(body), 20)

	// Only the note in damaged/ makes a backup copy that chunk again. The snapshot with the lost day stays.
	added := run("exit 3", "backup -json -config.file=source.yaml -keep=1 backup")
	require.Equal(t, `[1,["2026-12-27"]]`+"\n", s.jq(`[.copied, [.lost_days[].day]]`, added))
	_, verified := o.run(strings.Fields("backup -json -verify backup"))
	require.Equal(t, "[[2,0],[1,0]]\n", s.jq(`.snapshots | map([.chunks, (.problems | length)])`, string(verified)))
}
