//go:build unix

package server

import (
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness/needs"
)

func TestTighten(t *testing.T) {
	f := func(group bool, before, want fs.FileMode) {
		t.Helper()
		dir := t.TempDir()
		require.NoError(t, os.Chmod(dir, before))
		for _, changed := range []bool{before != want, false} {
			got, err := Private{Group: group}.Tighten(dir)
			require.NoError(t, err)
			require.Equal(t, changed, got)
			info, err := os.Stat(dir)
			require.NoError(t, err)
			require.Equal(t, want, info.Mode()&^fs.ModeDir)
		}
	}
	f(false, 0o755, 0o700)
	f(false, 0o700, 0o700)
	f(false, fs.ModeSetgid|0o775, fs.ModeSetgid|0o770)
	f(true, 0o755, 0o750)
	f(true, 0o700, 0o750)

	changed, err := Private{}.Tighten(filepath.Join(t.TempDir(), "missing"))
	require.NoError(t, err)
	require.False(t, changed)
}

// TestTightenLeavesOthers checks that directories stay open that others need.
func TestTightenLeavesOthers(t *testing.T) {
	f := func(dir string) {
		t.Helper()
		before, err := os.Stat(dir)
		require.NoError(t, err)
		changed, err := Private{}.Tighten(dir)
		require.ErrorIs(t, err, errShared)
		require.False(t, changed)
		after, err := os.Stat(dir)
		require.NoError(t, err)
		require.Equal(t, before.Mode(), after.Mode())
	}
	sticky := t.TempDir()
	require.NoError(t, os.Chmod(sticky, fs.ModeSticky|0o777))
	f(sticky)
	needs.Root(t)
	others := t.TempDir()
	require.NoError(t, os.Chmod(others, 0o755))
	require.NoError(t, os.WriteFile(filepath.Join(others, "file"), nil, 0o600))
	require.NoError(t, os.Chown(filepath.Join(others, "file"), 12345, 12345))
	f(others)
	require.NoError(t, os.Chown(others, 12345, 12345))
	f(others)
}

func TestSystemDirectories(t *testing.T) {
	for _, dir := range []string{"/", "/var", "/var/lib", "/tmp", "/usr/share", "/usr/local/share", "/srv"} {
		require.True(t, systemDirectory.MatchString(dir), dir)
	}
	for _, dir := range []string{"/loki", "/data", "/var/loki", "/var/lib/logstore", "/srv/logs", "/tmp/loki", "/home/ann"} {
		require.False(t, systemDirectory.MatchString(dir), dir)
	}
}

func TestUmask(t *testing.T) {
	defer syscall.Umask(syscall.Umask(0o022))
	for group, want := range map[bool]fs.FileMode{false: 0o600, true: 0o640} {
		Private{Group: group}.Umask()
		path := filepath.Join(t.TempDir(), "file")
		require.NoError(t, os.WriteFile(path, nil, 0o666)) //nolint:gosec // the umask is what is tested
		info, err := os.Stat(path)
		require.NoError(t, err)
		require.Equal(t, want, info.Mode())
	}
}
