package needs

import (
	_ "embed"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

//go:embed programs.txt
var programs string

// WholeSuite skips the test under make test, even if the machine has what the test needs. So make test runs the same
// tests for every user, whatever is installed.
func WholeSuite(tb testing.TB, need string) {
	tb.Helper()
	if os.Getenv("TEST_QUICK") != "" {
		tb.Skip("left to make test-all: needs " + need)
	}
}

// Program returns the path of a program, or skips the test. The program must have a row in programs.txt, so that
// make tools installs it.
func Program(tb testing.TB, name string) string {
	tb.Helper()
	// go test reuses a result until a variable changes that the test has read. scripts/go-test.sh lists the missing
	// programs in this variable, so a skipped test runs again when its program has been installed.
	_ = os.Getenv("TEST_MISSING")

	for row := range strings.Lines(programs) {
		columns := strings.Fields(row)
		if len(columns) < 3 || columns[0] != name {
			continue
		}
		WholeSuite(tb, name)
		if columns[2] == "linux" {
			Linux(tb, name)
		}
		locations := columns[3:]
		if len(locations) == 0 {
			locations = []string{name}
		}
		path, found := find(locations)
		if !found {
			tb.Skip("needs " + name)
		}
		return path
	}
	tb.Fatalf("unknown program %q: add a row to integration/harness/needs/programs.txt", name)
	return ""
}

// find returns the path of the first location that exists.
func find(locations []string) (string, bool) {
	for _, location := range locations {
		if filepath.IsAbs(location) {
			if matches, _ := filepath.Glob(location); len(matches) > 0 {
				return matches[0], true
			}
			continue
		}
		// Debian keeps servers in sbin, which is not in an ordinary user's PATH.
		for _, dir := range []string{"", "/usr/sbin/", "/sbin/"} {
			if path, err := exec.LookPath(dir + location); err == nil {
				return path, true
			}
		}
	}
	return "", false
}

// Node returns the path of Node. It skips the test unless the npm packages of a directory are installed.
func Node(tb testing.TB, dir string) string {
	tb.Helper()
	node := Program(tb, "node")
	// npm writes this file last.
	if _, err := os.Stat(filepath.Join(dir, "node_modules", ".package-lock.json")); err != nil {
		tb.Skip("needs the npm packages, which make tools installs with Node.js 26 or later")
	}
	return node
}

// Linux skips the test on other systems. The feature says what the test uses, such as "/proc".
func Linux(tb testing.TB, feature string) {
	tb.Helper()
	if runtime.GOOS != "linux" {
		tb.Skip("needs Linux, for " + feature)
	}
}

// LoopbackNetwork skips the test on systems where 127.0.0.1 is the only loopback address.
func LoopbackNetwork(tb testing.TB) {
	tb.Helper()
	Linux(tb, "all addresses of 127.0.0.0/8")
}

// Root skips the test unless it runs as root.
func Root(tb testing.TB) {
	tb.Helper()
	WholeSuite(tb, "root")
	if os.Geteuid() != 0 {
		tb.Skip("needs root")
	}
}

// Permission skips the test if the probe, a harmless command that tries an action, fails. The user ID does not tell
// what is permitted: root in a container may not mount, and Ubuntu lets users create namespaces but not use them.
func Permission(tb testing.TB, action string, probe *exec.Cmd) {
	tb.Helper()
	WholeSuite(tb, "permission to "+action)
	if out, err := probe.CombinedOutput(); err != nil {
		tb.Logf("%s: %v: %s", probe, err, out)
		tb.Skip("needs permission to " + action)
	}
}
