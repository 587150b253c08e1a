//go:build unix

package objstoretest

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// DropRoot makes the process an ordinary user until the test ends, because root may read every file. It must precede
// the test's first TempDir, and the test cannot be parallel.
//
// The checkout may be closed to that user. So readFixtures run first, and the user gets their temporary files. Then the
// test leaves the checkout, so that a later read of a fixture fails on every machine.
func DropRoot(t *testing.T, readFixtures ...func()) {
	t.Helper()
	isRoot := os.Geteuid() == 0
	if isRoot {
		// The usual directory of temporary files may belong to root alone.
		t.Setenv("TMPDIR", "/tmp")
		t.Setenv("GOTMPDIR", "/tmp")
	}
	for _, read := range readFixtures {
		read()
	}
	dir := t.TempDir()
	t.Chdir(dir)
	if !isRoot {
		return
	}

	const nobody = 65534
	parent := filepath.Dir(dir) // It has the temporary directories of this test alone.
	require.NotEqual(t, os.TempDir(), parent)
	require.NoError(t, filepath.WalkDir(parent, func(path string, _ fs.DirEntry, err error) error {
		return errors.Join(err, os.Lchown(path, nobody, -1))
	}))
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
