package app

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/prometheus/prometheus/tsdb/fileutil"
	"github.com/stretchr/testify/require"

	"logstore/pkg/config/componentconfig"
)

func TestBarredWALStaysLocked(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("an open file cannot be moved, so pushes are not compressed")
	}
	dir := t.TempDir()
	newApp := func() *App {
		a := &App{set: &componentconfig.Settings{}}
		a.set.Ingester.WALDir = dir
		return a
	}
	// This is how releases up to 0.8.0 begin.
	startEarlierRelease := func() error {
		held, _, err := fileutil.Flock(filepath.Join(dir, "lock"))
		if err != nil {
			return err
		}
		return held.Release()
	}

	crashing := newApp()
	require.NoError(t, crashing.lockWAL())
	require.NoError(t, crashing.barEarlierReleases(true))
	require.NoError(t, crashing.barEarlierReleases(true))
	require.ErrorContains(t, newApp().lockWAL(), "another process")
	require.NoError(t, crashing.unlock())
	require.Error(t, startEarlierRelease())

	next := newApp()
	require.NoError(t, next.lockWAL())
	require.NoError(t, next.barEarlierReleases(false))
	require.ErrorContains(t, newApp().lockWAL(), "another process")
	require.NoError(t, next.unlock())
	require.NoError(t, startEarlierRelease())
	left, err := os.ReadDir(dir)
	require.NoError(t, err)
	require.Len(t, left, 1)
}
