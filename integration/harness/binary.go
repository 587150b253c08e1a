package harness

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"syscall"
	"testing"
)

// Binary returns the path of the logstore binary: $LOGSTORE_BIN, or one built for this test run.
func Binary(t testing.TB) string {
	t.Helper()
	if bin := os.Getenv("LOGSTORE_BIN"); bin != "" {
		return bin
	}
	bin, err := build()
	if err != nil {
		t.Fatal(err)
	}
	return bin
}

// build builds bin/test/logstore. The test processes of all directories take turns, so the first process links the
// binary, and the others find that it is up to date.
var build = sync.OnceValues(func() (string, error) {
	dir, err := filepath.Abs(filepath.Join(Root, "bin", "test"))
	if err != nil {
		return "", err
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return "", err
	}
	lock, err := os.Open(dir)
	if err != nil {
		return "", err
	}
	defer lock.Close()
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX); err != nil {
		return "", fmt.Errorf("cannot lock %s: %w", dir, err)
	}
	bin := filepath.Join(dir, "logstore")
	if out, err := exec.Command("go", "build", "-o", bin, "logstore/cmd/logstore").CombinedOutput(); err != nil {
		return "", fmt.Errorf("cannot build logstore: %w: %s", err, out)
	}
	return bin, nil
})
