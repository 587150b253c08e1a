package cli

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// TestPushFiles pushes old logs to a store without a configuration: rotated and growing files, rejected lines, and an
// interrupted push.
func TestPushFiles(t *testing.T) {
	t.Parallel()
	p := harness.NewProcess(t, t.TempDir())
	p.Start()
	sh := newShell(t, "LOKI_ADDR="+p.URL, "HOME="+t.TempDir())
	write := func(name, text string) {
		require.NoError(t, os.WriteFile(filepath.Join(sh.dir, name), []byte(text), 0o600))
	}
	write("app.log", "2021-03-14 08:15:01 b\n2021-03-14 08:15:01 b\n\tat main\n")
	write("app.log.1", "2021-03-13 08:15:01 a\n")
	r := sh.run("push", "app.log", "app.log.1")
	require.Equal(t, 0, r.code, r.stderr)
	require.Contains(t, r.stderr, "pushed 3 lines from 2021-03-13 08:15:01 to 2021-03-14 08:15:01, times read as UTC")
	query := []string{"query", "-o", "raw", "-q", "-forward", "-from", "2021-03-01T00:00:00Z", "-to", "2021-04-01T00:00:00Z"}
	got := sh.ok(append(query, `{filename="`+filepath.Join(sh.dir, "app.log")+`"}`)...)
	require.Equal(t, "2021-03-13 08:15:01 a\n2021-03-14 08:15:01 b\n2021-03-14 08:15:01 b\n\tat main\n", got)

	// Each file has a line of the summary and a service. Lines of any age are stored.
	write("old.log", "1995-07-01 00:00:01 a\n")
	write("plain.txt", "no time\n")
	r = sh.run("push", "old.log", "plain.txt")
	require.Equal(t, 0, r.code, r.stderr)
	require.Contains(t, r.stderr, "old.log: read 1 line from 1995-07-01 00:00:01, times read as UTC\n")
	require.Contains(t, r.stderr, "plain.txt: read 1 line, no times found")
	require.Equal(t, 1, strings.Count(r.stderr, "no times found"), r.stderr)
	require.Equal(t, "1995-07-01 00:00:01 a\n",
		sh.ok("query", "-o", "raw", "-q", "-from", "1995-06-30", "-to", "1995-07-02", `{service_name="old"}`))

	// Both parts of a file that was rotated while it was followed.
	write("live.log", fmt.Sprintln(time.Now().UTC().Format(time.RFC3339), "one"))
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	follow := sh.command(ctx, "", "push", "-follow", "-label", "app=live", "-batch-wait=100ms", "live.log", "plain.txt")
	var errs bytes.Buffer
	follow.Stderr = &errs
	follow.Cancel = func() error { return follow.Process.Signal(os.Interrupt) }
	require.NoError(t, follow.Start())
	lines := func() string { return sh.run("query", "-o", "raw", "-q", "-forward", `{app="live"}`).stdout }
	require.Eventually(t, func() bool { return strings.Contains(lines(), "one") }, time.Minute, 100*time.Millisecond, &errs)
	require.NoError(t, os.Rename(filepath.Join(sh.dir, "live.log"), filepath.Join(sh.dir, "live.log.1")))
	write("live.log", fmt.Sprintln(time.Now().UTC().Format(time.RFC3339), "two"))
	require.Eventually(t, func() bool { return strings.Contains(lines(), "two") }, time.Minute, 100*time.Millisecond, &errs)
	require.Eventually(t, func() bool { return strings.Contains(lines(), "no time") }, time.Minute, 100*time.Millisecond, &errs)
	cancel()
	_ = follow.Wait() // It returns the error of the context.
	require.Zero(t, follow.ProcessState.ExitCode(), &errs)
	require.Contains(t, errs.String(), "stopped after 3 lines")
	require.Equal(t, 3, strings.Count(lines(), "\n"))
}

// TestFollowAsAService starts push -follow before the store and its files, kills it, and stops it during an outage.
func TestFollowAsAService(t *testing.T) {
	t.Parallel()
	p := harness.NewProcess(t, t.TempDir())
	sh := newShell(t, "LOKI_ADDR="+p.URL, "HOME="+t.TempDir())
	args := []string{"push", "-follow", "-batch-wait=10ms", "-max-backoff=200ms", "pods"}
	start := func() *exec.Cmd {
		cmd := sh.command(t.Context(), "", args...)
		require.NoError(t, cmd.Start())
		return cmd
	}
	lines := 0
	write := func() {
		dir := filepath.Join(sh.dir, "pods", "shop_cart-1_8f1e", "server")
		require.NoError(t, os.MkdirAll(dir, 0o700))
		file, err := os.OpenFile(filepath.Join(dir, "0.log"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
		require.NoError(t, err)
		defer file.Close()
		_, err = file.WriteString("same\n")
		require.NoError(t, err)
		lines++
	}
	stored := func() bool {
		const query = `{namespace="shop", pod="cart-1", container="server"}`
		return sh.run("query", "-o", "raw", "-q", query).stdout == strings.Repeat("same\n", lines)
	}
	follow := start()
	write()
	p.Start()
	require.Eventually(t, stored, time.Minute, 100*time.Millisecond)
	second := sh.run(args...)
	require.Equal(t, 1, second.code)
	require.Contains(t, second.stderr, "another push -follow is using it")

	require.NoError(t, follow.Process.Kill())
	require.Error(t, follow.Wait())
	write()
	follow = start()
	require.Eventually(t, stored, time.Minute, 100*time.Millisecond)

	p.Kill()
	write()
	require.NoError(t, follow.Process.Signal(syscall.SIGTERM))
	require.NoError(t, follow.Wait())
	limited := sh.run(append(args, "-retries=1")...)
	require.Equal(t, 1, limited.code, limited.stderr)
	p.Start()
	follow = start()
	require.Eventually(t, stored, time.Minute, 100*time.Millisecond)
	require.NoError(t, follow.Process.Signal(syscall.SIGTERM))
	require.NoError(t, follow.Wait())
	require.True(t, stored())
}

// TestPushCountsWhatIsStored checks the exact messages about lines that the store rejects.
func TestPushCountsWhatIsStored(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	config := filepath.Join(dir, "loki.yaml")
	require.NoError(t, os.WriteFile(config, []byte("auth_enabled: false\n"), 0o600))
	p := harness.NewProcess(t, dir, "-config.file="+config)
	p.Start()
	sh := newShell(t, "LOKI_ADDR="+p.URL, "HOME="+t.TempDir())
	now := time.Now().UTC()
	text := fmt.Sprintf("2021-03-14T08:15:01Z old\n%s new\n", now.Format(time.RFC3339))
	require.NoError(t, os.WriteFile(filepath.Join(sh.dir, "app.log"), []byte(text), 0o600))
	r := sh.run("push", "-label", "app=x", "app.log")
	require.Equal(t, 3, r.code, r.stderr)
	require.Contains(t, r.stderr, "1 of 2 stored: older than `reject_old_samples_max_age` (7 days)")
	require.Equal(t, "new\n", strings.TrimPrefix(sh.ok("query", "-o", "raw", "-q", `{app="x"}`), now.Format(time.RFC3339)+" "))
}
