package docs

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// readmeBlocks returns the shell blocks of the README in order.
func readmeBlocks(t *testing.T) []string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(harness.Root, "README.md"))
	require.NoError(t, err)
	var blocks []string
	for _, m := range regexp.MustCompile("(?s)```sh\n(.*?)```").FindAllStringSubmatch(string(text), -1) {
		blocks = append(blocks, m[1])
	}
	return blocks
}

// copyOfSource copies the files for a build, so that the store's ./data is not created in the repository.
func copyOfSource(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	for _, name := range []string{"go.mod", "go.sum", "Makefile"} {
		text, err := os.ReadFile(filepath.Join(harness.Root, name))
		require.NoError(t, err)
		harness.WriteFile(t, dir, name, string(text))
	}
	for _, name := range []string{"cmd", "pkg", "internal"} {
		require.NoError(t, os.CopyFS(filepath.Join(dir, name), os.DirFS(filepath.Join(harness.Root, name))))
	}
	return dir
}

// TestReadme runs the commands of the README: it builds and starts the store, pushes a file and a line, and queries
// them. It uses the README's port, in its own network namespace if the machine permits it, so that no other process
// conflicts.
func TestReadme(t *testing.T) {
	t.Parallel()
	blocks := readmeBlocks(t)
	require.Len(t, blocks, 4)
	run, file, curls, test := blocks[0], blocks[1], blocks[2], blocks[3]
	require.Equal(t, "make build && bin/logstore\n", run)

	script := strings.TrimSpace(run) + ` &
until curl -sf -m 5 http://localhost:3100/ready; do kill -0 $! || exit 1; sleep 0.1; done
set -e
` + file + curls
	out := inOwnNetwork(t, copyOfSource(t), script)
	require.Contains(t, out, "pushed 1 line from")
	require.Contains(t, out, "ERROR card refused order=4711\n")
	require.Contains(t, out, `level=info msg=\"it works\" took=12ms`)
	require.Regexp(t, `"metric":\{"app":"hello"\},"value":\[[0-9.]+,"1"\]`, out)

	readme, err := os.ReadFile(filepath.Join(harness.Root, "README.md"))
	require.NoError(t, err)
	require.Contains(t, string(readme), "bin/logstore -config.file=loki.yaml -config.expand-env=true")
	config, err := filepath.Abs("../testdata/conformance/loki.yaml")
	require.NoError(t, err)
	p := harness.NewBareProcess(t, t.TempDir(), "-config.file="+config, "-config.expand-env=true", "-verify-config")
	p.Launch()
	require.Equal(t, 0, p.Wait(time.Minute), p.Log())

	target, ok := strings.CutPrefix(strings.TrimSpace(test), "make ")
	require.True(t, ok)
	makefile, err := os.ReadFile(filepath.Join(harness.Root, "Makefile"))
	require.NoError(t, err)
	require.Contains(t, string(makefile), "\n"+target+":")
}

// inOwnNetwork runs a script, and then ends everything that it started.
func inOwnNetwork(t *testing.T, dir, script string) string {
	t.Helper()
	attr := &syscall.SysProcAttr{Setpgid: true}
	harness.WithOwnNetwork(attr)
	if err := (&exec.Cmd{Path: "/bin/sh", Args: []string{"sh", "-c", "ip link set lo up"}, SysProcAttr: attr}).Run(); err != nil {
		t.Logf("no network of its own (%v), so this uses port 3100 of the machine", err)
		attr = &syscall.SysProcAttr{Setpgid: true}
	} else {
		script = "ip link set lo up\n" + script
	}
	// The flags are those of the Makefile, so that the build is cached. The commands are the README's. Dependencies are
	// downloaded and compiled before, because the namespace of the store has no network access.
	env := append(os.Environ(), "CGO_ENABLED=0", "GOFLAGS=-trimpath")
	build := exec.CommandContext(t.Context(), "go", "list", "-deps", "-export", "./cmd/logstore") // compiles without linking
	build.Dir, build.Env = dir, env
	built, err := build.CombinedOutput()
	require.NoError(t, err, string(built))

	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	defer cancel()
	out, err := os.Create(filepath.Join(t.TempDir(), "output")) // no pipe: the store keeps it open after the script has exited
	require.NoError(t, err)
	defer out.Close()
	cmd := exec.CommandContext(ctx, "bash", "-c", script)
	cmd.Dir, cmd.SysProcAttr, cmd.Env = dir, attr, env
	cmd.Stdout, cmd.Stderr = out, out
	end := func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.Cancel = end
	failed := cmd.Run()
	_ = end() // the store still runs after the script has exited
	text, err := os.ReadFile(out.Name())
	require.NoError(t, err)
	require.NoError(t, failed, string(text))
	return string(text)
}
