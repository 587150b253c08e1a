package cli

import (
	"fmt"
	"maps"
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
	"logstore/integration/harness/needs"
)

// follower is push -follow with a directory of its own.
type follower struct {
	*harness.Process
	t   *testing.T
	dir string
	sh  *shell
	// span has the flags for the time range of expect. The default is the last hour.
	span []string
}

// startStore starts a store with some keys of limits_config.
func startStore(t *testing.T, limits string) *harness.Process {
	dir := t.TempDir()
	config := harness.WriteFile(t, dir, "loki.yaml", "auth_enabled: false\nlimits_config: {"+limits+"}\n")
	store := harness.NewProcess(t, dir, "-config.file="+config)
	store.Start()
	return store
}

// newFollower returns a follower that is not started yet. DIR in an argument stands for its directory.
func newFollower(t *testing.T, store *harness.Process, args ...string) *follower {
	f := &follower{t: t, dir: t.TempDir(), sh: newShell(t, "LOKI_ADDR="+store.URL)}
	all := []string{"push", "-follow", "-addr=" + store.URL, "-batch-wait=20ms", "-max-backoff=200ms", "-timezone=UTC"}
	for _, arg := range append([]string{"-positions=DIR/positions"}, args...) {
		all = append(all, strings.Replace(arg, "DIR", f.dir, 1))
	}
	f.Process = harness.NewBareProcess(t, f.dir, all...)
	return f
}

func (f *follower) write(name string, lines ...string) []string {
	path := filepath.Join(f.dir, name)
	require.NoError(f.t, os.MkdirAll(filepath.Dir(path), 0o700))
	file, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	require.NoError(f.t, err)
	defer file.Close()
	_, err = file.WriteString(strings.Join(lines, "\n") + "\n")
	require.NoError(f.t, err)
	return lines
}

// expect waits until a query has just these lines.
func (f *follower) expect(query string, want ...string) {
	f.t.Helper()
	args := slices.Concat([]string{"query", "-o=raw", "-q", "-limit=0"}, f.span, []string{query})
	require.EventuallyWithT(f.t, func(t *assert.CollectT) {
		surplus := map[string]int{}
		for line := range strings.Lines(f.sh.run(args...).stdout) {
			surplus[strings.TrimSuffix(line, "\n")]++
		}
		for _, line := range want {
			surplus[line]--
		}
		maps.DeleteFunc(surplus, func(_ string, n int) bool { return n == 0 })
		assert.Empty(t, surplus, f.Log())
	}, time.Minute, 300*time.Millisecond)
}

func TestFollowStoresLinesWhoseTimesAreRefused(t *testing.T) {
	t.Parallel()
	f := newFollower(t, startStore(t, "reject_old_samples_max_age: 3h, creation_grace_period: 1m"), "DIR/logs")
	line := func(offset time.Duration) string {
		return time.Now().UTC().Add(offset).Format(time.DateTime) + " INFO a"
	}
	f.write("logs/west.log", line(-100*time.Hour)) // It is history, and must not appear as a line of today.
	want := f.write("logs/west.log", line(0))
	f.Launch()
	f.expect(`{filename=~".+"}`, want...)

	for range 2 {
		want = slices.Concat(want,
			f.write("logs/east.log", line(330*time.Minute), line(330*time.Minute)),
			f.write("logs/west.log", line(-8*time.Hour)),
			f.write("logs/mixed.log", line(time.Hour), line(0), line(5*time.Minute), "2001-01-01 00:00:00 INFO a"))
		f.expect(`{filename=~".+"}`, want...)
	}
	require.NoError(t, f.Stop())
	require.Equal(t, 1, strings.Count(f.Log(), "probably UTC+05:30"), f.Log())
	require.Equal(t, 1, strings.Count(f.Log(), "probably UTC-08:00"), f.Log())

	f.sh.ok("push", "-timezone=UTC+05:30", "-label=app=zoned", filepath.Join(f.dir, "logs", "east.log"))
}

func TestFollowGoesOnAtTheStreamLimit(t *testing.T) {
	t.Parallel()
	f := newFollower(t, startStore(t, "max_global_streams_per_user: 1"), "DIR/logs")
	f.write("logs/a.log", "a1")
	f.Launch()
	f.expect(`{filename=~".+"}`, "a1")
	f.Kill()
	for _, name := range []string{"a", "b", "c"} {
		f.write("logs/"+name+".log", name+"2")
	}
	f.Launch()
	f.expect(`{filename=~".+"}`, "a1", "a2")
	f.write("logs/b.log", "b3")
	f.write("logs/a.log", "a3")
	f.expect(`{filename=~".+"}`, "a1", "a2", "a3")
	f.Kill()

	roomy := newFollower(t, startStore(t, ""), "-positions="+f.dir+"/positions", f.dir+"/logs")
	roomy.Launch()
	roomy.expect(`{service_name=~"b|c"}`, "b2", "b3", "c2")
}

func TestFollowTheJournal(t *testing.T) {
	t.Parallel()
	writer := needs.Program(t, "systemd-journal-remote")
	f := newFollower(t, startStore(t, "max_global_streams_per_user: 3"), "-journal-directory=DIR")
	// log writes entries of the same microsecond. Each boot has a file of its own.
	log := func(boot int, entries ...string) {
		now := time.Now().UnixMicro()
		var text strings.Builder
		for i, fields := range entries {
			fmt.Fprintf(&text,
				"__REALTIME_TIMESTAMP=%d\n__MONOTONIC_TIMESTAMP=%d\n_BOOT_ID=%032d\n_HOSTNAME=one\n%s\n\n",
				now, now+int64(i), boot, strings.ReplaceAll(fields, " ", "\n"))
		}
		cmd := exec.CommandContext(t.Context(), writer, fmt.Sprintf("--output=%s/%d.journal", f.dir, boot), "-")
		cmd.Stdin = strings.NewReader(text.String())
		out, err := cmd.CombinedOutput()
		require.NoError(t, err, string(out))
	}

	const shop = "_SYSTEMD_UNIT=shop.service PRIORITY=3 MESSAGE"
	const query = `{host="one", unit="shop.service", service_name="shop"} | detected_level="error"`
	log(1, shop+"=same", shop+"=same", "_SYSTEMD_UNIT=sshd@17.service MESSAGE=login")
	log(2, "_SYSTEMD_UNIT=session-4.scope SYSLOG_IDENTIFIER=sudo MESSAGE=root")
	f.Launch()
	f.expect(query, "same", "same")
	f.expect(`{service_name="sshd", unit=""} | unit="sshd@17.service"`, "login")
	f.expect(`{service_name="sudo", unit=""}`, "root")

	log(2, "SYSLOG_IDENTIFIER=surplus MESSAGE=waits", shop+" \x03\x00\x00\x00\x00\x00\x00\x00a b")
	f.expect(query, "same", "same", "a", "b")
	f.Kill()
	log(2, "SYSLOG_IDENTIFIER=surplus MESSAGE=waits", shop+"=dead")
	f.Launch()
	f.expect(query, "same", "same", "a", "b", "dead")
	require.NoError(t, f.Stop())

	// The entry of the cursor is removed. Another store shows each entry that is sent again.
	require.NoError(t, os.Remove(filepath.Join(f.dir, "2.journal")))
	log(3, shop+"=rebooted")
	next := newFollower(t, startStore(t, ""), "-positions="+f.dir+"/positions", "-journal-directory="+f.dir)
	next.Launch()
	next.expect(`{host="one"}`, "waits", "waits", "rebooted")
	require.NoError(t, next.Stop())
}
