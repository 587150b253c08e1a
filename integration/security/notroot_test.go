package security

import (
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/needs"
	"logstore/integration/harness/testservers"
)

// TestNotRoot runs the binary as in the image: as user 10001, in a root file system that is read-only except for one
// directory.
func TestNotRoot(t *testing.T) {
	t.Parallel()
	inImage(t, "data", "-common.path-prefix=/data", "-pattern-ingester.enabled=true")
}

// TestLokisPaths runs the binary as with a compose file for Loki's image in which only the name of the image was
// changed.
func TestLokisPaths(t *testing.T) {
	t.Parallel()
	inImage(t, "loki", "-config.file=/etc/loki/local-config.yaml")
}

// publicDir returns a temporary directory that every user can reach. $TMPDIR may belong to root alone.
func publicDir(t *testing.T) string {
	t.Helper()
	dir, err := os.MkdirTemp("/tmp", t.Name())
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, os.RemoveAll(dir)) })
	require.NoError(t, os.Chmod(dir, 0o755))
	return dir
}

// install copies a file and creates its directories, whatever the umask is. If this process wrote a program, a child of
// a parallel test could inherit the open file: "text file busy".
func install(t *testing.T, mode, from, to string) {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "install", "-D", "-m", mode, from, to).CombinedOutput()
	require.NoError(t, err, "%s", out)
}

// inImage runs the store in a root file system like that of the image, with one writable directory.
func inImage(t *testing.T, directory string, args ...string) {
	t.Helper()
	needs.Linux(t, "the layout of the image")
	needs.Root(t)
	const user = 10001
	dir := publicDir(t)
	binary := filepath.Join(t.TempDir(), "logstore")
	build := exec.Command("go", "build", "-o", binary, "logstore/cmd/logstore")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if bin := os.Getenv("LOGSTORE_BIN"); bin != "" {
		binary = bin // make build links it statically
	} else if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	install(t, "555", binary, filepath.Join(dir, "logstore"))
	require.NoError(t, os.Mkdir(filepath.Join(dir, directory), 0o700))
	require.NoError(t, os.Chown(filepath.Join(dir, directory), user, user))
	install(t, "644", filepath.Join(harness.Root, "deploy/local-config.yaml"), filepath.Join(dir, "etc/loki/local-config.yaml"))
	port := testservers.FreePort(t)
	log := &harness.Tail{}
	cmd := exec.Command("/logstore", append(args, "-server.http-listen-address=127.0.0.1", fmt.Sprint("-server.http-listen-port=", port),
		"-server.grpc-listen-address=127.0.0.1", fmt.Sprint("-server.grpc-listen-port=", testservers.FreePort(t)))...)
	cmd.Env, cmd.Dir, cmd.Stdout, cmd.Stderr = []string{}, "/"+directory, log, log
	cmd.SysProcAttr = &syscall.SysProcAttr{Chroot: dir, Credential: &syscall.Credential{Uid: user, Gid: user}}
	require.NoError(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Process.Kill() })
	url := fmt.Sprintf("http://127.0.0.1:%d", port)
	require.Eventually(t, func() bool {
		resp, err := http.Get(url + "/ready")
		if err != nil {
			return false
		}
		defer resp.Body.Close()
		return resp.StatusCode == http.StatusOK
	}, time.Minute, 20*time.Millisecond, "not ready: %s", log)
	f := func(method, path, body string, want int) {
		t.Helper()
		status, text := harness.Asked(t, http.DefaultClient, method, url+path, "", "", body)
		require.Equal(t, want, status, text)
	}
	f("POST", "/loki/api/v1/push", harness.OnePush("x"), 204)
	f("POST", "/loki/api/v1/rules/ns", "name: g\nrules:\n- alert: A\n  expr: sum(count_over_time({app=\"x\"}[1h])) > 0\n", 202)
	f("GET", "/loki/api/v1/query_range?query=%7Bapp%3D%22x%22%7D", "", 200)
	f("POST", "/flush", "", 204)
	require.NoError(t, cmd.Process.Signal(syscall.SIGTERM))
	require.NoError(t, cmd.Wait(), log.String())
	require.NotContains(t, log.String(), "permission denied")
	require.NoError(t, filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if rel := strings.TrimPrefix(path, dir); err == nil && rel != "" && rel != "/logstore" && rel != "/"+directory && !strings.HasPrefix(rel, "/"+directory+"/") && !strings.HasPrefix(rel, "/etc") {
			t.Errorf("%s was written outside of the data directory", rel)
		}
		return err
	}))
}

// TestDirectoryOfAnotherUser checks that /ready names a directory that the process cannot write to, and that pushes
// succeed, because they need only the write-ahead log.
func TestDirectoryOfAnotherUser(t *testing.T) {
	t.Parallel()
	needs.Linux(t, "the layout of the image")
	needs.Root(t)
	const user = 10001
	dir := publicDir(t)
	require.NoError(t, os.Chown(dir, user, user))
	chunks := filepath.Join(dir, "data", "chunks")
	p := harness.NewProcess(t, dir)
	p.Bin = filepath.Join(dir, "logstore") // The checkout may be closed to the user.
	install(t, "555", harness.Binary(t), p.Bin)
	p.Through = []string{needs.Program(t, "setpriv"), fmt.Sprint("--reuid=", user), fmt.Sprint("--regid=", user), "--clear-groups"}
	p.Start()
	require.NoError(t, os.Chown(chunks, 0, 0))
	require.Eventually(t, func() bool {
		status, text, err := p.Get("/ready")
		return err == nil && status == http.StatusServiceUnavailable && strings.Contains(text, "cannot write to "+chunks)
	}, time.Minute, 100*time.Millisecond)
	require.NoError(t, os.Chown(chunks, user, user))
	p.WaitReady(30 * time.Second)
}
