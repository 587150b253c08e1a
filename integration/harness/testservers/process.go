package testservers

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"sync"
	"testing"
	"time"
)

const startTimeout = 2 * time.Minute

// Process is a server that runs for one test.
type Process struct {
	cmd    *exec.Cmd
	exited chan struct{}
	output lockedBuffer
}

// startProcess starts the program, and kills it when the test ends. The goroutine that starts it stays on its thread
// until the process has exited, because the kernel kills the process with that thread: a test that crashes leaves no
// server behind.
func startProcess(tb testing.TB, path string, env []string, args ...string) *Process {
	tb.Helper()
	p := &Process{cmd: exec.Command(path, args...), exited: make(chan struct{})}
	p.cmd.Env = append(os.Environ(), env...)
	p.cmd.Stdout, p.cmd.Stderr = &p.output, &p.output
	dieWithParent(p.cmd)
	started := make(chan error)
	go func() {
		runtime.LockOSThread()
		defer close(p.exited)
		err := p.cmd.Start()
		started <- err
		if err == nil {
			_ = p.cmd.Wait()
		}
	}()
	if err := <-started; err != nil {
		tb.Fatalf("cannot start %s: %v", path, err)
	}
	tb.Cleanup(p.Kill)
	return p
}

// Kill kills the process and waits until it has exited.
func (p *Process) Kill() {
	_ = p.cmd.Process.Kill()
	<-p.exited
}

// PID returns the process ID.
func (p *Process) PID() int { return p.cmd.Process.Pid }

// Output returns what the process has printed so far.
func (p *Process) Output() string { return p.output.String() }

// waitReady returns nil as soon as the URL returns 200, and an error if the process exits before or the time-out
// expires.
func (p *Process) waitReady(url string) error {
	return p.wait(url, func(status int) bool { return status == http.StatusOK })
}

// waitAnswer is waitReady for a server without a readiness endpoint: any response is sufficient.
func (p *Process) waitAnswer(url string) error { return p.wait(url, func(int) bool { return true }) }

func (p *Process) wait(url string, ready func(status int) bool) error {
	client := &http.Client{Timeout: time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	ctx, cancel := context.WithTimeout(context.Background(), startTimeout)
	defer cancel()
	for {
		if resp, err := client.Get(url); err == nil {
			_ = resp.Body.Close()
			if ready(resp.StatusCode) {
				return nil
			}
		}
		select {
		case <-p.exited:
			return fmt.Errorf("%s ended at once:\n%s", p.cmd.Path, p.Output())
		case <-ctx.Done():
			return fmt.Errorf("%s is not ready after %s:\n%s", p.cmd.Path, startTimeout, p.Output())
		case <-time.After(20 * time.Millisecond):
		}
	}
}

// FreeAddress returns the address 127.0.0.1 with a FreePort.
func FreeAddress(tb testing.TB) string {
	tb.Helper()
	return net.JoinHostPort("127.0.0.1", strconv.Itoa(FreePort(tb)))
}

// FreePort returns a TCP port of 127.0.0.1 on which nothing listens, below the range of ephemeral ports. Until the test
// ends no other test gets it, in this process or another one: its server may start late, or be restarted.
func FreePort(tb testing.TB) int {
	tb.Helper()
	const first, end = 10_000, 32_000
	for range 1000 {
		port := first + rand.IntN(end-first)
		if release, err := reservePort(port); err == nil {
			tb.Cleanup(release)
			return port
		}
	}
	tb.Fatalf("no free port between %d and %d", first, end)
	return 0
}

// repositoryRoot returns the nearest parent of the working directory that has a go.mod.
func repositoryRoot() (string, error) {
	dir, err := os.Getwd()
	if err != nil {
		return "", err
	}
	for {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir, nil
		}
		parent := filepath.Dir(dir)
		if parent == dir {
			return "", fmt.Errorf("there is no go.mod above the test's directory")
		}
		dir = parent
	}
}

// lockedBuffer is a bytes.Buffer for concurrent use.
type lockedBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

// Write implements io.Writer.
func (b *lockedBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.b.Write(p)
}

// String returns what was written.
func (b *lockedBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.b.String()
}
