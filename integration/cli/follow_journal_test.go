package cli

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/needs"
)

// logToJournal appends an entry to the journal's file of a host, whose clock is off by some time.
func (f *follower) logToJournal(host int, off time.Duration, message string) string {
	output := fmt.Sprintf("--output=%s/[%d].journal", f.dir, host)
	cmd := exec.CommandContext(f.t.Context(), needs.Program(f.t, "systemd-journal-remote"), output, "-")
	cmd.Stdin = strings.NewReader(fmt.Sprintf(
		"__REALTIME_TIMESTAMP=%d\n__MONOTONIC_TIMESTAMP=%d\n_BOOT_ID=%032d\nMESSAGE=%s\n\n",
		time.Now().Add(off).UnixMicro(), time.Now().UnixMicro(), host, message))
	out, err := cmd.CombinedOutput()
	require.NoError(f.t, err, string(out))
	return message
}

func TestFollowJournalsWhoseClocksDiffer(t *testing.T) {
	t.Parallel()
	const all = `{service_name="journal"}`
	f := newFollower(t, startStore(t, ""), "-journal-directory=DIR")
	want := []string{f.logToJournal(1, 0, "right clock"), f.logToJournal(2, -time.Minute, "first")}
	f.write("damaged.journal", "text")
	f.Launch()
	f.expect(all, want...)

	want = append(want, f.logToJournal(2, -time.Minute, "behind"), f.logToJournal(3, -1000*time.Hour, "far behind"))
	f.expect(all, want...)
	require.Contains(t, f.Log(), "damaged.journal")

	f.Kill()
	want = append(want, f.logToJournal(2, -time.Minute, "before the rotation"))
	for _, host := range []string{"2", "3"} {
		require.NoError(t, os.Rename(f.dir+"/["+host+"].journal", f.dir+"/"+host+"@1.journal"))
	}
	want = append(want, f.logToJournal(2, -10*time.Minute, "after the rotation"))
	f.Launch()
	f.expect(all, want...)
}

// The store is empty, so it shows each line that the release had sent and that is sent again.
func TestFollowResumesFromPositionsOfTheRelease(t *testing.T) {
	t.Parallel()
	needs.Program(t, "systemd-journal-remote") // It comes with journalctl.
	for _, name := range []string{"stopped", "killed"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			store := startStore(t, "reject_old_samples: false")
			f := newFollower(t, store, "-journal-directory=DIR/journal", "DIR/logs")
			unpack := exec.CommandContext(t.Context(), "tar", "-xzf", "testdata/follow-0.6.0.tar.gz", "-C", f.dir)
			require.NoError(t, unpack.Run())
			text, err := os.ReadFile(filepath.Join(f.dir, name+".json"))
			require.NoError(t, err)
			harness.WriteFile(t, f.dir, "positions", strings.ReplaceAll(string(text), "/srv/data", f.dir))

			f.span = []string{"-from=2025-03-13", "-to=2025-03-16"}
			f.Launch()
			f.expect(`{service_name=~".+"} | line_format "{{.service_name}}: {{__line__}}"`,
				"nginx: 2025-03-14T10:00:01Z unread", "orders: 2025-03-14T10:00:01Z unread", "app: unread words",
				"cart: unread 2", "cart: unread 3", "cart: unread 4")
			require.NoError(t, f.Stop())
			require.Contains(t, f.Log(), "stopped after 6 lines")
		})
	}
}
