package faults

import (
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"logstore/integration/harness"
	"logstore/integration/harness/needs"
)

// newExt4 mounts a file system whose power can fail.
func newExt4(t *testing.T) (dir string, failPower func()) {
	needs.Root(t)
	dir = filepath.Join(t.TempDir(), "disk")
	require.NoError(t, os.Mkdir(dir, 0o700))
	require.NoError(t, exec.Command(needs.Program(t, "mkfs.ext4"), "-qF", dir+".img", "1G").Run())
	mount := func() *exec.Cmd {
		return exec.Command(needs.Program(t, "mount"), "-o", "loop,commit=600,noinit_itable", dir+".img", dir)
	}
	needs.Permission(t, "mount a loop device", mount())
	t.Cleanup(func() { require.NoError(t, unix.Unmount(dir, unix.MNT_DETACH)) })

	return dir, func() {
		unsynced := harness.WriteFile(t, dir, "unsynced", "x")
		// These are EXT4_IOC_SHUTDOWN and its flag to write nothing more, not even the journal.
		const shutdown, noLogFlush = 0x8004587d, 2
		root, err := os.Open(dir)
		require.NoError(t, err)
		require.NoError(t, unix.IoctlSetPointerInt(int(root.Fd()), shutdown, noLogFlush))
		require.NoError(t, root.Close())
		// The mount namespace of another test may hold the old file system, so the new one is a copy.
		require.NoError(t, exec.Command("cp", "--sparse=always", dir+".img", dir+".copy").Run())
		require.NoError(t, os.Rename(dir+".copy", dir+".img"))
		require.NoError(t, unix.Unmount(dir, unix.MNT_DETACH))
		require.NoError(t, mount().Run())
		require.NoFileExists(t, unsynced)
	}
}

func TestPowerFailureOfASingleStore(t *testing.T) {
	t.Parallel()
	dir, failPower := newExt4(t)
	home := t.TempDir()
	config := harness.WriteFile(t, home, "config.yaml", "{auth_enabled: false, common: {path_prefix: "+dir+"}}")
	p := harness.NewProcess(t, home, "-config.file="+config)
	send := func(method, path, kind, body string) int {
		req, err := http.NewRequest(method, p.URL+path, strings.NewReader(body))
		require.NoError(t, err)
		req.Header.Set("Content-Type", kind)
		resp, err := http.DefaultClient.Do(req)
		require.NoError(t, err)
		require.NoError(t, resp.Body.Close())
		return resp.StatusCode
	}
	restart := func() {
		p.Kill()
		failPower()
		p.Start()
	}

	p.Start()
	now := time.Now()
	push := `{"streams": [{"stream": {"app": "shop"}, "values": [["` + strconv.FormatInt(now.UnixNano(), 10) +
		`", "paid"]]}]}`
	require.Equal(t, http.StatusNoContent, send(http.MethodPost, "/loki/api/v1/push", "application/json", push))
	require.NoError(t, p.Stop())
	restart()
	lines, warned := harness.QueryAllOnce(t, p.URL, `{app="shop"} |= "paid"`, now.Add(-time.Hour), now.Add(time.Hour))
	require.Equal(t, []string{"paid"}, lines)
	require.False(t, warned)

	const rules, group = "/loki/api/v1/rules/shop", `{name: g, rules: [{alert: A, expr: vector(1)}]}`
	require.Equal(t, http.StatusAccepted, send(http.MethodPost, rules, "application/yaml", group))
	restart()
	require.Equal(t, http.StatusOK, send(http.MethodGet, rules+"/g", "", ""))
	require.Equal(t, http.StatusAccepted, send(http.MethodDelete, rules+"/g", "", ""))
	restart()
	require.Equal(t, http.StatusNotFound, send(http.MethodGet, rules+"/g", "", ""))
}
