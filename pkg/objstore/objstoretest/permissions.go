//go:build unix

package objstoretest

import (
	"os"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// DropRoot makes the process an ordinary user until the test ends, because root may read every file. It must precede
// the test's first TempDir, and the test cannot be parallel.
func DropRoot(t *testing.T) {
	t.Helper()
	if os.Geteuid() != 0 {
		return
	}
	// The usual directory of temporary files may belong to root alone.
	t.Setenv("TMPDIR", "/tmp")
	t.Setenv("GOTMPDIR", "/tmp")
	const nobody = 65534
	require.NoError(t, syscall.Seteuid(nobody))
	t.Cleanup(func() { require.NoError(t, syscall.Seteuid(0)) })
}

// Forbid creates a directory if it is missing, and makes it unreadable until allow is called or the test ends.
func Forbid(t *testing.T, dir string) (allow func()) {
	t.Helper()
	require.NoError(t, os.MkdirAll(dir, 0o755))
	require.NoError(t, os.Chmod(dir, 0))
	allow = func() { _ = os.Chmod(dir, 0o755) } // The directory may be gone by the end of the test.
	t.Cleanup(allow)
	return allow
}
