package atomicfile

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestReplace(t *testing.T) {
	path := filepath.Join(t.TempDir(), "new", "file")
	for _, text := range []string{"old", "next"} {
		require.NoError(t, Replace(path, []byte(text), 0o600))
		got, err := os.ReadFile(path)
		require.NoError(t, err)
		require.Equal(t, text, string(got))
	}
	info, err := os.Stat(path)
	require.NoError(t, err)
	require.EqualValues(t, 0o600, info.Mode())

	// A replacement that fails leaves no temporary file.
	dir := filepath.Join(filepath.Dir(path), "folder")
	require.NoError(t, os.MkdirAll(filepath.Join(dir, "full"), 0o700))
	require.ErrorContains(t, Replace(dir, nil, 0o600), "cannot write "+dir)
	left, err := os.ReadDir(filepath.Dir(path))
	require.NoError(t, err)
	require.Len(t, left, 2)
}

// On Linux, the sync of a directory of /proc fails with EINVAL, as it does on some shared folders.
func TestDirectoryThatCannotBeSynced(t *testing.T) {
	dir := "/proc"
	if _, err := os.Stat(dir); err != nil {
		dir = t.TempDir()
	}
	require.NoError(t, SyncDir(dir))
	require.ErrorIs(t, SyncDir(filepath.Join(t.TempDir(), "absent")), os.ErrNotExist)
}

func TestErrorsOfSharedFolders(t *testing.T) {
	for errno, isFailure := range map[syscall.Errno]bool{
		syscall.EBADF: false, syscall.ENOTTY: false, syscall.ENOTSUP: false, syscall.EIO: true, syscall.ENOSPC: true,
	} {
		require.Equal(t, isFailure, unlessUnsupported(&os.PathError{Op: "sync", Err: errno}) != nil, errno)
	}
}
