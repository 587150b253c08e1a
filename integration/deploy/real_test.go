package deploy

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// deployTest is the variable that make deploy-test sets.
const deployTest = "LOGSTORE_DEPLOY_TEST"

// beside begins a test of make deploy-test, which runs beside real programs. It skips the test if a program is missing.
// Otherwise the test runs again in a network with loopback alone, and beside returns true only there.
func beside(t *testing.T, programs ...string) bool {
	t.Helper()
	if os.Getenv(deployTest) == "" {
		t.Skip("make deploy-test runs it")
	}
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	for _, program := range programs {
		if _, err := exec.LookPath(program); err != nil {
			t.Skipf("needs %s", program)
		}
	}
	return harness.OnLoopbackAlone(t)
}

// output runs a program, which must succeed, and returns its standard output.
func output(t *testing.T, program string, args ...string) string {
	t.Helper()
	var log harness.Tail
	cmd := exec.Command(program, args...)
	cmd.Stderr = &log
	out, err := cmd.Output()
	require.NoError(t, err, "%s %v: %s%s", program, args, out, log.String())
	return string(out)
}

// serve starts a server. It is killed when the test ends, or earlier by the returned function. Its log is shown if the
// test has failed.
func serve(t *testing.T, program string, args ...string) (stop func()) {
	t.Helper()
	var log harness.Tail
	cmd := exec.Command(program, args...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = t.TempDir(), &log, &log
	require.NoError(t, cmd.Start())
	stop = func() {
		if cmd.ProcessState == nil {
			_ = cmd.Process.Kill()
			_ = cmd.Wait()
		}
	}
	t.Cleanup(func() {
		stop()
		if text := log.String(); t.Failed() {
			t.Logf("%s: %s", program, text[max(0, len(text)-2000):])
		}
	})
	return stop
}

// projectFile returns the text of a file of the checkout.
func projectFile(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(harness.Root, name))
	require.NoError(t, err)
	return string(text)
}

// blockWith returns the first block of code on a page that contains a text.
func blockWith(t *testing.T, page, text string) string {
	t.Helper()
	for _, m := range regexp.MustCompile("(?s)```\\w*\n(.*?)```").FindAllStringSubmatch(projectFile(t, page), -1) {
		if strings.Contains(m[1], text) {
			return m[1]
		}
	}
	require.Failf(t, "no such block", "%s has no block of code with %q", page, text)
	return ""
}
