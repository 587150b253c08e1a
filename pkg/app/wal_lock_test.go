package app

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/prometheus/prometheus/tsdb/fileutil"
	"github.com/stretchr/testify/require"

	"logstore/pkg/config/componentconfig"
)

// Release 0.15.0 moves its lock into a directory, which a crash leaves behind.
func TestWALLockInADirectory(t *testing.T) {
	dir := t.TempDir()
	newApp := func() *App {
		a := &App{set: &componentconfig.Settings{}}
		a.set.Ingester.WALDir = dir
		return a
	}
	require.NoError(t, os.Mkdir(filepath.Join(dir, "lock"), 0o700))
	path := filepath.Join(dir, "lock", "before-a-rollback-start-the-newer-release-and-stop-it-cleanly")
	lastRelease, _, err := fileutil.Flock(path)
	require.NoError(t, err)
	require.ErrorContains(t, newApp().lockWAL(), "another process")
	require.NoError(t, lastRelease.Release())

	next := newApp()
	require.NoError(t, next.lockWAL())
	_, _, err = fileutil.Flock(path)
	require.Error(t, err)
	require.NoError(t, next.unlock())
}
