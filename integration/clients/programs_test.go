package clients

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// programs has the paths of Loki's programs.
type programs struct {
	loki     string
	promtail string
	logcli   string
	canary   string
}

// findPrograms returns the paths that make clients-test passes. It skips the test under any other target.
func findPrograms(t *testing.T) programs {
	t.Helper()
	if os.Getenv("LOGSTORE_CLIENTS") == "" {
		t.Skip("make clients-test runs it: it needs Loki, Promtail, logcli and loki-canary")
	}
	find := func(variable string) string {
		path := os.Getenv(variable)
		require.NotEmpty(t, path, "name the program: make clients-test %s=PATH", variable)
		version, err := exec.Command(path, "--version").CombinedOutput()
		require.NoError(t, err, "%s=%s: %s", variable, path, version)
		t.Log(harness.LinesOf(string(version))[0])
		return path
	}
	return programs{loki: find("LOKI"), promtail: find("PROMTAIL"), logcli: find("LOGCLI"), canary: find("CANARY")}
}

// promtailConfig keeps Promtail's defaults for batches and retries. Each log file is a stream.
const promtailConfig = `
server: {http_listen_address: 127.0.0.1, http_listen_port: {{PORT}}, grpc_listen_port: 0}
positions: {filename: {{DIR}}/positions.yaml}
clients: [{url: "{{GATEWAY}}/loki/api/v1/push"}]
target_config: {sync_period: 1s}
scrape_configs:
  - job_name: files
    static_configs:
      - labels: {job: numbered, __path__: "{{DIR}}/numbered-*.log"}
      - labels: {name: loki-canary, stream: stdout, __path__: "{{DIR}}/canary.log"}
`

func startPromtail(t *testing.T, program, gateway string) *harness.Process {
	t.Helper()
	p := harness.NewBareProcess(t, t.TempDir())
	config := harness.WriteConfig(t, p.Dir, promtailConfig, "{{PORT}}", strconv.Itoa(p.Port), "{{GATEWAY}}", gateway)
	p.Bin, p.Args = program, []string{"-config.file=" + config}
	logOnFailure(t, p, "Promtail")
	p.Launch()
	return p
}

// startCanary starts loki-canary, which writes its lines to a file in the directory that Promtail reads.
func startCanary(t *testing.T, program, gateway, dir string) *harness.Process {
	t.Helper()
	p := harness.NewBareProcess(t, dir)
	p.Through = []string{"sh", "-c", `exec "$@" >canary.log`, "sh"}
	p.Bin = program
	p.Args = []string{
		"-addr=" + strings.TrimPrefix(gateway, "http://"), "-port=" + strconv.Itoa(p.Port), "-interval=200ms",
		"-wait=10s", "-pruneinterval=2s", "-max-wait=1m",
		"-spot-check-interval=5s", "-spot-check-query-rate=5s", "-spot-check-initial-wait=30s",
	}
	logOnFailure(t, p, "loki-canary")
	p.Launch()
	return p
}

// logcli runs logcli against an address, and returns the lines that it prints.
func logcli(t *testing.T, program, address string, args ...string) ([]string, error) {
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, program, append([]string{"--addr=" + address, "--quiet"}, args...)...)
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	require.NoError(t, ctx.Err(), "logcli hangs")
	if err != nil {
		err = fmt.Errorf("logcli: %w: %s", err, &stderr)
	}
	return slices.DeleteFunc(harness.LinesOf(string(out)), func(line string) bool { return line == "" }), err
}

// numberedLines appends lines with ascending numbers to several log files in turn.
type numberedLines struct {
	// written is the number of lines so far, which are numbered from 0.
	written atomic.Int64
	stop    func()
}

func numberedLine(n int) string {
	return fmt.Sprintf("level=%s n=%d", []string{"info", "info", "warn", "info", "error"}[n%5], n)
}

func writeNumberedLines(t *testing.T, dir string) *numberedLines {
	t.Helper()
	var files []*os.File
	for i := range 8 {
		file, err := os.Create(filepath.Join(dir, fmt.Sprintf("numbered-%d.log", i)))
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, file.Close()) })
		files = append(files, file)
	}

	l := &numberedLines{}
	ctx, cancel := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	wg.Go(func() {
		for n := 0; ctx.Err() == nil; n++ {
			if _, err := fmt.Fprintln(files[n%len(files)], numberedLine(n)); err != nil {
				t.Error(err)
				return
			}
			l.written.Add(1)
			time.Sleep(20 * time.Millisecond)
		}
	})
	l.stop = func() {
		cancel()
		wg.Wait()
	}
	t.Cleanup(l.stop)
	return l
}

// missingOf returns how many of the first numbered lines an answer lacks. It fails the test if a line comes twice.
func missingOf(t *testing.T, answer []string, first int) (missing int) {
	t.Helper()
	seen := map[string]bool{}
	for _, line := range answer {
		require.False(t, seen[line], "%q comes twice", line)
		seen[line] = true
	}
	for n := range first {
		if !seen[numberedLine(n)] {
			missing++
		}
	}
	return missing
}
