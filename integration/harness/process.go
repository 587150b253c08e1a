package harness

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"logstore/integration/harness/needs"
	"logstore/integration/harness/testservers"
)

// Process is a running logstore.
type Process struct {
	// URL is the base URL of its HTTP server.
	URL  string
	Port int
	Dir  string
	// Env are additional environment variables, as "name=value".
	Env []string
	// Through is an optional command that executes the program with exec.
	Through []string
	// Bin is the program. The default is that of Binary.
	Bin string

	T    testing.TB
	Cmd  *exec.Cmd
	Args []string
	log  *Tail
	Done chan error
}

// NewProcess prepares a logstore with the working directory dir and free ports. Start starts it. It is killed when the
// test ends.
func NewProcess(t testing.TB, dir string, args ...string) *Process {
	t.Helper()
	p := NewBareProcess(t, dir)
	p.Args = append([]string{
		"-server.http-listen-address=127.0.0.1", "-server.http-listen-port=" + strconv.Itoa(p.Port),
		"-server.grpc-listen-address=127.0.0.1", "-server.grpc-listen-port=" + strconv.Itoa(testservers.FreePort(t)),
	}, args...)
	return p
}

// NewBareProcess prepares a logstore with exactly the given arguments, which must make it listen on Port.
func NewBareProcess(t testing.TB, dir string, args ...string) *Process {
	t.Helper()
	port := testservers.FreePort(t)
	p := &Process{URL: "http://127.0.0.1:" + strconv.Itoa(port), Port: port, Dir: dir, T: t, Args: args}
	t.Cleanup(p.Kill)
	return p
}

// Start starts the process and waits until it is ready.
func (p *Process) Start() {
	p.T.Helper()
	p.Launch()
	p.WaitReady(60 * time.Second)
}

func (p *Process) program() string {
	if p.Bin != "" {
		return p.Bin
	}
	return Binary(p.T)
}

// Launch starts the process without waiting.
func (p *Process) Launch() {
	p.T.Helper()
	p.log = &Tail{}
	command := append(append(slices.Clone(p.Through), p.program()), p.Args...)
	p.Cmd = exec.Command(command[0], command[1:]...)
	p.Cmd.Dir = p.Dir
	// The store tunes its garbage collector itself, whatever GOGC the tests have.
	p.Cmd.Env = append(append(os.Environ(), "TZ=UTC", "GOGC="), p.Env...)
	p.Cmd.Stdout, p.Cmd.Stderr = p.log, p.log
	p.Cmd.SysProcAttr = diesWithParent()
	started := make(chan error)
	p.Done = make(chan error, 1)
	go func(cmd *exec.Cmd, done chan error) {
		// The kernel kills the process when the thread that started it exits, so the thread must last as long as this
		// goroutine.
		runtime.LockOSThread()
		err := cmd.Start()
		started <- err
		if err == nil {
			done <- cmd.Wait()
		}
	}(p.Cmd, p.Done)
	if err := <-started; err != nil {
		p.Cmd = nil
		p.T.Fatalf("cannot start logstore: %v", err)
	}
}

// Wait waits until the process exits by itself, and returns its exit code.
func (p *Process) Wait(timeout time.Duration) int {
	p.T.Helper()
	select {
	case <-p.Done:
		code := p.Cmd.ProcessState.ExitCode()
		p.Cmd = nil
		return code
	case <-time.After(timeout):
		p.T.Fatalf("logstore did not end within %s\n%s", timeout, p.Log())
		return -1
	}
}

// Running reports whether the process was started and has not been stopped.
func (p *Process) Running() bool { return p.Cmd != nil }

// PeakMemory returns the maximum resident memory of the process, in bytes.
func (p *Process) PeakMemory() int64 {
	p.T.Helper()
	needs.Linux(p.T, "/proc")
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.PID()))
	if err != nil {
		p.T.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		var kilobytes int64
		if _, err := fmt.Sscanf(line, "VmHWM: %d kB", &kilobytes); err == nil {
			return kilobytes << 10
		}
	}
	p.T.Fatalf("no VmHWM in %s", text)
	return 0
}

// Metric returns the sum of a metric's series that contain all of the given texts, such as `reason="idle"`.
func (p *Process) Metric(name string, with ...string) float64 {
	p.T.Helper()
	// Tests poll metrics, and compression would double the cost of each poll.
	status, body, err := p.get("/metrics", http.Header{"Accept-Encoding": {"identity"}})
	if err != nil || status != http.StatusOK {
		p.T.Fatalf("cannot read metrics: %d %v\n%s", status, err, p.Log())
	}
	return SumOf(p.T, body, name, with...)
}

// SumOf is Metric for the text of a metrics response.
func SumOf(t testing.TB, body, name string, with ...string) float64 {
	t.Helper()
	sum := 0.0
lines:
	for line := range strings.Lines(body) {
		rest, ok := strings.CutPrefix(line, name)
		if !ok || rest[0] != ' ' && rest[0] != '{' {
			continue
		}
		for _, w := range with {
			if !strings.Contains(rest, w) {
				continue lines
			}
		}
		v, err := strconv.ParseFloat(strings.TrimSpace(rest[strings.LastIndexByte(rest, ' '):]), 64)
		if err != nil {
			t.Fatalf("%s: %v", line, err)
		}
		sum += v
	}
	return sum
}

// WaitReady waits until /ready returns 200.
func (p *Process) WaitReady(timeout time.Duration) {
	p.T.Helper()
	deadline := time.Now().Add(timeout)
	last := ""
	for time.Now().Before(deadline) {
		select {
		case err := <-p.Done:
			p.Done <- err
			p.T.Fatalf("logstore ended before it was ready: %v\n%s", err, p.log)
		default:
		}
		status, body, err := p.Get("/ready")
		if err == nil && status == http.StatusOK {
			return
		}
		last = fmt.Sprint(status, " ", body, " ", err)
		time.Sleep(20 * time.Millisecond)
	}
	p.T.Fatalf("logstore was not ready within %s: %s\n%s", timeout, last, p.log)
}

// Get requests a path, and returns the status and the body.
func (p *Process) Get(path string) (int, string, error) { return p.get(path, http.Header{}) }

func (p *Process) get(path string, header http.Header) (int, string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, p.URL+path, nil)
	if err != nil {
		return 0, "", err
	}
	req.Header = header
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return 0, "", err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	return resp.StatusCode, string(body), err
}

// Kill kills the process, as in a crash. If it had exited before, the test logs its exit status.
func (p *Process) Kill() {
	ended := p.Cmd != nil && errors.Is(p.Cmd.Process.Signal(syscall.Signal(0)), os.ErrProcessDone)
	if err := p.Signal(syscall.SIGKILL, time.Minute); ended {
		p.T.Logf("logstore at %s had ended by itself: %v\n%s", p.URL, err, p.log)
	}
}

// Stop sends SIGTERM and waits for the process. It returns the error with which the process exited.
func (p *Process) Stop() error { return p.Signal(syscall.SIGTERM, 2*time.Minute) }

func (p *Process) Signal(sig syscall.Signal, wait time.Duration) error {
	if p.Cmd == nil || p.Cmd.Process == nil {
		return nil
	}
	_ = p.Cmd.Process.Signal(sig) // it may have exited before
	select {
	case err := <-p.Done:
		p.Cmd = nil
		return err
	case <-time.After(wait):
		_ = p.Cmd.Process.Signal(syscall.SIGQUIT) // The log gets the stacks of all goroutines.
		time.Sleep(time.Second)
		_ = p.Cmd.Process.Kill()
		return fmt.Errorf("logstore did not end within %s\n%s", wait, p.log)
	}
}

// PID returns the process ID.
func (p *Process) PID() int { return p.Cmd.Process.Pid }

// Log returns the end of the output of the process.
func (p *Process) Log() string { return p.log.String() }

// Tail keeps the last part of what is written to it.
type Tail struct {
	mu  sync.Mutex
	buf []byte
}

const tailBytes = 256 << 10

func (t *Tail) Write(b []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.buf = append(t.buf, b...)
	if over := len(t.buf) - tailBytes; over > 0 {
		t.buf = append(t.buf[:0], t.buf[over:]...)
	}
	return len(b), nil
}

func (t *Tail) String() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return strings.TrimSpace(string(bytes.ToValidUTF8(t.buf, []byte("?"))))
}
