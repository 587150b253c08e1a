package upgrade

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// These filters select from the JSON of backup and restore. Each names its fields, because new fields are allowed.
const (
	summaryFields = `{snapshot, started, flushed, chunks, bytes, delete_requests, state, error,
		problems: [.problems[]?.key]}`
	eachSnapshot    = `.verified, (.snapshots[] | ` + summaryFields + `)`
	requestFields   = `{tenant, id, query, start, "end": .end, status, missing_from}`
	restoreFindings = summaryFields + `, {copied, failures},
		((.pending_delete_requests, .later_delete_requests) | . // [] | map(` + requestFields + `))`
)

// TestReleasedSnapshots lists, verifies and restores the backup of each release that has one. The commands and the
// restored stores must answer as they did with the release. Then stores add snapshots to that backup.
func TestReleasedSnapshots(t *testing.T) {
	t.Parallel()
	for _, r := range releases[slices.Index(releases, &release9722fda6):] {
		t.Run(r.commit, func(t *testing.T) {
			t.Parallel()
			s := newStore(t, r)
			released := s.snapshots()
			require.Len(t, released, 2)

			answers := s.answers(func(s *store) {
				s.report("list", eachSnapshot, s.dir, "backup", "-list")
				s.report("verify", eachSnapshot, s.dir, "backup", "-verify")
			})
			answers += s.answers(func(s *store) {
				s.restore("the first snapshot", "-snapshot="+released[0])
				s.query("lines by day", acme, eachSeries, linesByDay, "step", daily)
				s.allLines("acme", "web")
				s.ask("delete requests", acme, deleteItems, "/loki/api/v1/delete")
				s.ask("saved queries", acme, `.`, "/logstore/api/v1/saved_queries")
				s.stop()
			})
			var disk string
			answers += s.answers(func(s *store) { disk = s.restore("the newest snapshot") })
			restored := s.answers(r.restored)
			answers += restored
			assert.Equal(t, r.recorded(t, "snapshots.txt", answers), answers, "other answers than the release gave")

			// The restored store adds a snapshot with one more line. That snapshot shares the release's chunks, except
			// for any that the compactor has merged meanwhile.
			push := fmt.Sprintf(`{"streams":[{"stream":{"team":"new"},"values":[["%d","a new line"]]}]}`,
				time.Now().UnixNano())
			status, body := harness.Asked(t, http.DefaultClient, http.MethodPost, s.URL+"/loki/api/v1/push",
				shipper, "acme", push)
			require.Equal(t, http.StatusNoContent, status, body)
			added := s.addSnapshot(disk, "-addr="+s.URL, "-bearer-token="+operator)
			require.Equal(t, "true\n", s.jq(".copied > 0 and .copied < .chunks / 2", added), added)
			s.stop()
			require.Len(t, s.snapshots(), 3)
			require.Subset(t, s.snapshots(), released)
			s.requireIntactBackup()

			s.restore("the added snapshot")
			requireNewLine(s)
			assert.Equal(t, restored, s.answers(r.restored), "other answers from the added snapshot")
			s.stop()

			// The backup also knows the store that the release has restored, and the original store. The last run
			// removes the release's snapshots, and must keep those of their chunks that it still needs.
			s.addSnapshot(filepath.Join(s.dir, "restored"))
			// The original store lacks the new line, so the snapshot with that line stays until it is given up.
			held := s.addSnapshot(s.dir, "-keep=1")
			require.Equal(t, "true\n", s.jq(`[.lost_days[].tenant] == ["acme"]`, held), held)
			require.Len(t, s.snapshots(), 2)
			s.addSnapshot(s.dir, "-keep=1", "-accept-loss")
			require.Len(t, s.snapshots(), 1)
			require.NotContains(t, released, s.snapshots()[0])
			s.requireIntactBackup()
		})
	}
}

// storageCommand runs backup or restore on the release's backup, with the variables of a data directory. The command
// must succeed, but may have findings. storageCommand returns its JSON and its exit code.
func (s *store) storageCommand(dir, command string, flags ...string) (document string, code int) {
	s.t.Helper()
	args := slices.Concat([]string{command, "-json"}, flags, []string{filepath.Join(s.dir, "..", "backup")})
	var notes bytes.Buffer
	cmd := exec.CommandContext(s.t.Context(), harness.Binary(s.t), args...)
	cmd.Dir = dir
	// The configuration needs ports, but these commands listen on none.
	cmd.Env = []string{"TMPDIR=" + s.t.TempDir(), "DATA=" + dir, "HTTP=3100", "GRPC=9095", "GOSSIP=7946"}
	cmd.Stderr = &notes
	out, err := cmd.Output()
	require.NotNil(s.t, cmd.ProcessState, "%v", err)
	code = cmd.ProcessState.ExitCode()
	require.Contains(s.t, []int{0, 3}, code, "logstore %s\n%s%s", strings.Join(args, " "), out, &notes)
	return string(out), code
}

// report writes to the transcript the exit code of a storageCommand, and what a filter selects from its JSON.
func (s *store) report(name, filter, dir, command string, flags ...string) {
	s.t.Helper()
	document, code := s.storageCommand(dir, command, flags...)
	fmt.Fprintf(&s.transcript, "== %s: exit %d\n", name, code)
	s.filtered(filter, document, func(result string) string { return result })
}

// requireIntactBackup verifies the release's backup. Only the tenant "lost" may lack a chunk, as it does in the store.
func (s *store) requireIntactBackup() {
	s.t.Helper()
	const findings = `[.snapshots[] | .error // empty, (.problems[]? | select(.key | startswith("lost/") | not))]`
	document, _ := s.storageCommand(s.dir, "backup", "-verify")
	require.Equal(s.t, "true\n[]\n", s.jq(".verified, "+findings, document))
}

// snapshots returns the names of the snapshots in the release's backup, the oldest first.
func (s *store) snapshots() (names []string) {
	s.t.Helper()
	document, _ := s.storageCommand(s.dir, "backup", "-list")
	text := s.jq(`[.snapshots[].snapshot] | sort`, document)
	require.NoError(s.t, json.Unmarshal([]byte(text), &names))
	return names
}

// addSnapshot backs up the store of a data directory, and returns the JSON of the command.
func (s *store) addSnapshot(dir string, flags ...string) string {
	s.t.Helper()
	document, _ := s.storageCommand(dir, "backup", append(flags, "-config.file=config.yaml", "-config.expand-env")...)
	return document
}

// restore restores a snapshot into a new data directory with the release's configuration, and starts a store there. It
// returns the directory.
func (s *store) restore(name string, flags ...string) string {
	s.t.Helper()
	dir := s.t.TempDir()
	for _, file := range []string{"config.yaml", "overrides.yaml", "users.yaml"} {
		require.NoError(s.t, os.Link(filepath.Join(s.dir, file), filepath.Join(dir, file)))
	}
	s.report("restore of "+name, restoreFindings, dir, "restore",
		append(flags, "-config.file=config.yaml", "-config.expand-env")...)
	s.startIn(dir)
	return dir
}
