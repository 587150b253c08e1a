package deploy

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/needs"
)

// image is the unpacked file system of the image, with a network of its own for the processes that run in it.
type image struct {
	t    *testing.T
	root string
	// holder is the ID of a process that keeps the namespaces of network and processes.
	holder int
}

// staticBinary returns a program that needs no libraries, since the image has none.
func staticBinary(t *testing.T) string {
	t.Helper()
	if bin := os.Getenv("LOGSTORE_BIN"); bin != "" {
		return bin // make build links it statically.
	}
	bin := filepath.Join(t.TempDir(), "logstore")
	build := exec.Command("go", "build", "-o", bin, "logstore/cmd/logstore")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	out, err := build.CombinedOutput()
	require.NoError(t, err, "%s", out)
	return bin
}

// newImage unpacks the image without /tmp, so that a user can write only to the data directories.
func newImage(t *testing.T) *image {
	t.Helper()
	needs.Root(t)
	for _, program := range []string{"ip", "mount", "nsenter"} {
		needs.Program(t, program)
	}
	unshare := needs.Program(t, "unshare")
	needs.Permission(t, "create namespaces", exec.Command(unshare, "--mount", "--net", "--pid", "--fork", "true"))
	root := t.TempDir()
	const unpack = `set -o pipefail; "$0" files "$1" | tar -C "$2" --numeric-owner -xpf - --exclude=./tmp`
	script := filepath.Join(harness.Root, "scripts/image.sh")
	out, err := exec.Command("bash", "-c", unpack, script, staticBinary(t), root).CombinedOutput()
	require.NoError(t, err, "%s", out)

	// The holder prints its ID outside the namespaces, and ends them when its input is closed.
	const hold = `read id _ </proc/self/stat; mkdir "$0/proc" && mount -t proc proc "$0/proc" && ip link set lo up &&
		echo $id && read _`
	cmd := exec.Command(unshare, "--mount", "--net", "--pid", "--kill-child", "sh", "-c", hold, root)
	stdin, err := cmd.StdinPipe()
	require.NoError(t, err)
	stdout, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	t.Cleanup(func() { _, _ = stdin.Close(), cmd.Wait() })
	im := &image{t: t, root: root}
	im.write("etc/hosts", "127.0.0.1 localhost\n") // Docker mounts one.
	_, err = fmt.Fscan(stdout, &im.holder)
	require.NoError(t, err)
	return im
}

// command returns a command that runs /usr/bin/loki in the image.
func (im *image) command(user int, env []string, args ...string) *exec.Cmd {
	holder, id := strconv.Itoa(im.holder), strconv.Itoa(user)
	cmd := exec.Command("nsenter", append([]string{
		"-t", holder, "-m", "-n", "-p", "unshare", "--root=" + im.root, "--wd=/data", "-S", id, "-G", id,
		"/usr/bin/loki",
	}, args...)...)
	cmd.Env = append([]string{"LOGSTORE_IMAGE=1", "PATH=" + os.Getenv("PATH")}, env...)
	return cmd
}

// start starts a store, and returns a function that kills it. It logs to the test.
func (im *image) start(user int, env []string, args ...string) (kill func()) {
	cmd := im.command(user, env, args...)
	cmd.Stderr = im.t.Output()
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	require.NoError(im.t, cmd.Start())
	kill = func() {
		if cmd.ProcessState == nil {
			_, _ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL), cmd.Wait()
		}
	}
	im.t.Cleanup(kill)
	return kill
}

// await repeats a command until it has an exit code and prints a text.
func (im *image) await(user, code int, text string, env []string, args ...string) {
	im.t.Helper()
	require.EventuallyWithT(im.t, func(c *assert.CollectT) {
		cmd := im.command(user, env, args...)
		out, _ := cmd.CombinedOutput()
		assert.Contains(c, string(out), text)
		assert.Equal(c, code, cmd.ProcessState.ExitCode())
	}, time.Minute, 100*time.Millisecond)
}

func (im *image) write(name, text string) {
	harness.WriteFile(im.t, im.root, name, text)
	require.NoError(im.t, os.Chmod(filepath.Join(im.root, name), 0o644))
}

const imageUser = 10001

func TestImageHealthFollowsTheStore(t *testing.T) {
	t.Parallel()
	im := newImage(t)
	harness.NewAuthority(t).Issue(t, im.root, "logs.test")
	for _, name := range []string{"tls.crt", "tls.key"} {
		require.NoError(t, os.Chmod(filepath.Join(im.root, name), 0o644))
	}
	// The check must not ask this proxy, at which nothing listens.
	env := []string{"HTTP_PROXY=http://127.0.0.1:9"}
	out, err := exec.Command("nsenter", "-t", strconv.Itoa(im.holder), "-n",
		"ip", "address", "add", "192.0.2.1/32", "dev", "lo").CombinedOutput()
	require.NoError(t, err, "%s", out)
	for _, c := range []struct{ server, flag string }{
		{"http_listen_port: 3201", "-target=all"},
		{"http_listen_port: 3201", "-server.http-listen-port=3202"},
		{"http_listen_port: ${PORT}", "-config.expand-env"},
		{"http_listen_port: 0, http_listen_network: tcp4", "-target=all"},
		{"http_listen_address: 192.0.2.1, http_path_prefix: /logs/", "-target=all"},
		{"http_listen_port: 3443, http_tls_config: {cert_file: /tls.crt, key_file: /tls.key}", "-target=all"},
	} {
		t.Log(c)
		im.write("store.yaml", "server: {"+c.server+"}")
		kill := im.start(imageUser, []string{"PORT=3203"}, "-config.file=/store.yaml", c.flag)
		im.await(imageUser, 0, "ready", env, "health")
		im.write("store.yaml", "a file that was edited since the start")
		im.await(imageUser, 0, "ready", env, "-health")
		im.await(imageUser, 1, "127.0.0.1:9", []string{"LOKI_ADDR=127.0.0.1:9"}, "health")
		kill()
		im.await(imageUser, 1, "127.0.0.1:3100", env, "health")
	}
}

// TestImageHealthIgnoresOtherStores runs a ready store on the default port in a second root, as another container
// would that shares network and processes.
func TestImageHealthIgnoresOtherStores(t *testing.T) {
	t.Parallel()
	im := newImage(t)
	other := &image{t: t, root: filepath.Join(im.root, "other"), holder: im.holder}
	require.NoError(t, os.MkdirAll(other.root, 0o755))
	out, err := exec.Command("cp", "-a", im.root+"/usr", im.root+"/data", other.root).CombinedOutput()
	require.NoError(t, err, "%s", out)
	other.start(imageUser, nil)
	im.await(imageUser, 0, "ready", nil, "health") // A container without a store asks the default port.

	// This store never gets past reading its overrides.
	require.NoError(t, syscall.Mkfifo(filepath.Join(im.root, "overrides"), 0))
	require.NoError(t, os.Chmod(filepath.Join(im.root, "overrides"), 0o644))
	im.start(imageUser, nil, "-runtime-config.file=/overrides", "-server.http-listen-port=3200",
		"-server.grpc-listen-port=9200")
	im.await(imageUser, 1, "starting or stopping", nil, "health")
}

func TestImageRunsAsAnyUser(t *testing.T) {
	t.Parallel()
	im := newImage(t)
	for file, want := range map[string][]string{
		"passwd": {"root:x:0:0:", "loki:x:10001:0:", "nobody:x:65534:0:"},
		"group":  {"root:x:0:", "loki:x:10001:loki", "nobody:x:65534:nobody", "nogroup:x:65534:"},
	} {
		text, err := os.ReadFile(filepath.Join(im.root, "etc", file))
		require.NoError(t, err)
		for _, entry := range want {
			require.Contains(t, "\n"+string(text), "\n"+entry)
		}
	}
	mode := func(dir string) os.FileMode {
		info, err := os.Stat(filepath.Join(im.root, dir))
		require.NoError(t, err)
		return info.Mode().Perm()
	}

	const user = 1000
	im.write("store.yaml", "auth_enabled: false")
	kill := im.start(user, nil, "-config.file=/store.yaml")
	im.await(user, 0, "ready", nil, "health")
	push := im.command(user, nil, "push", "-label", "app=shop")
	push.Stdin = strings.NewReader("card refused\n")
	out, err := push.CombinedOutput()
	require.NoError(t, err, "%s", out)
	im.await(user, 0, "card refused", nil, "query", "-q", "refused")
	require.EqualValues(t, 0o700, mode("data/wal"))
	kill()
	im.await(user, 1, "does not answer", nil, "health")

	// The image's own user closes /data to others when it keeps its files there.
	files, err := filepath.Glob(filepath.Join(im.root, "data/*"))
	require.NoError(t, err)
	for _, file := range files {
		require.NoError(t, os.RemoveAll(file))
	}
	im.start(imageUser, nil)
	im.await(imageUser, 0, "ready", nil, "health")
	require.EqualValues(t, 0o700, mode("data"))
}
