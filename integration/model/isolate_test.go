//go:build linux

package model

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"logstore/internal/shortcut"
	"logstore/pkg/shipper"
)

const (
	// envDir makes the test binary run the history on its standard input, in that directory.
	envDir = "LOGSTORE_MODEL_DIR"
	// envIsolated tells it that it has namespaces of its own, in which it may mount disks.
	envIsolated = "LOGSTORE_MODEL_ISOLATED"
	// hangsAfter is the real time after which a history counts as hung. Histories take seconds.
	hangsAfter = 5 * time.Minute
)

// cpuTime is among the counts of a Result.
const cpuTime = "milliseconds of CPU time"

// Result is the outcome of a history.
type Result struct {
	// Violation is the guarantee that was violated by the operation with the index Op. It is empty if all of them held.
	Violation string
	Op        int
	Message   string
	Counts    map[string]int
	// Shortcuts has how often each shortcut was taken on Schema. Both are empty if the history had two schemas.
	Shortcuts map[string]int
	Schema    string
}

func (r Result) String() string {
	return fmt.Sprintf("%s at operation %d: %s", r.Violation, r.Op, r.Message)
}

// namespaces are a mount and a network namespace, in a user namespace unless the test runs as root.
func namespaces() *syscall.SysProcAttr {
	attr := &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNS, Cloneflags: syscall.CLONE_NEWNET}
	if os.Geteuid() != 0 {
		attr.Cloneflags |= syscall.CLONE_NEWUSER
		attr.UidMappings = []syscall.SysProcIDMap{{HostID: os.Geteuid(), Size: 1}}
		attr.GidMappings = []syscall.SysProcIDMap{{HostID: os.Getegid(), Size: 1}}
	}
	return attr
}

// isolationError says why the test may not create namespaces, or is nil.
var isolationError = sync.OnceValue(func() error {
	cmd := exec.Command("true")
	cmd.SysProcAttr = namespaces()
	return cmd.Run()
})

// runIsolated runs a history in a process of its own. So a panic or a hang is a result like any other, and the
// goroutines of killed members and the mounts of their disks end with the history.
func runIsolated(t *testing.T, h *History) Result {
	dir, err := os.MkdirTemp("", "model")
	if err != nil {
		return Result{Violation: broken, Message: err.Error()}
	}
	defer func() { assert.NoError(t, os.RemoveAll(dir)) }()
	ctx, cancel := context.WithTimeout(t.Context(), hangsAfter)
	defer cancel()
	cmd := exec.CommandContext(ctx, os.Args[0], "-test.run=^TestIsolated$")
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGQUIT) }
	cmd.Env = append(os.Environ(), envDir+"="+dir, "GOGC=400", fmt.Sprint("GOMAXPROCS=", h.Config.Procs))
	if isolationError() == nil {
		cmd.SysProcAttr = namespaces()
		cmd.Env = append(cmd.Env, envIsolated+"=1")
	}
	input, _ := json.Marshal(h)
	var stdout, stderr bytes.Buffer
	cmd.Stdin, cmd.Stdout, cmd.Stderr = bytes.NewReader(input), &stdout, &stderr
	if os.Getenv(envTrace) != "" {
		cmd.Stderr = io.MultiWriter(&stderr, os.Stderr)
	}
	err = cmd.Run()
	var result Result
	if err != nil || json.Unmarshal(stdout.Bytes(), &result) != nil {
		return Result{Violation: crashed, Op: len(h.Ops), Message: fmt.Sprintf("%v\n%s%s", err, &stdout, &stderr)}
	}
	used := cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	result.Counts[cpuTime] = int(used.Milliseconds())
	return result
}

// TestIsolated is the process that runIsolated starts. Otherwise it checks that such a process gets its namespaces.
func TestIsolated(t *testing.T) {
	dir := os.Getenv(envDir)
	if dir == "" {
		if err := isolationError(); err != nil {
			t.Skipf("needs permission to create namespaces, or no history fills a disk: %v", err)
		}
		h := drawHistory(1)
		h.Ops = nil
		assert.Empty(t, runIsolated(t, h).Violation)
		return
	}
	var h History
	if err := json.NewDecoder(os.Stdin).Decode(&h); err != nil {
		t.Fatal(err)
	}
	if os.Getenv(envIsolated) != "" {
		if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, ""); err != nil {
			t.Fatal(err)
		}
	}
	// This has an effect only with the build tag shortcuts. The other half of the histories reaches all shortcuts.
	if h.Seed%2 == 1 {
		assert.NoError(t, shortcut.SwitchOff(shortcut.Draw(h.Seed)...))
	}
	if h.Config.ShortForms {
		shipper.MinShortened = 1
	}
	if h.Config.Labelling {
		// Members reload their ingest rules on this signal. Its first handler cannot be installed on virtual time.
		signal.Notify(make(chan os.Signal, 1), syscall.SIGHUP)
	}
	t.Chdir(dir)
	synctest.Test(t, func(*testing.T) {
		run(&h, dir, func(result Result) {
			_ = json.NewEncoder(os.Stdout).Encode(result)
			syscall.Exit(0)
		})
	})
}
