package app

import (
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/config"
	"logstore/pkg/config/componentconfig"
	"logstore/pkg/deletes"
)

func TestFormatOfTheDeletesNote(t *testing.T) {
	dir := t.TempDir()
	open := func() *App {
		setup, err := config.Load([]string{"-ingester.wal-dir=" + dir, "-ring.store=memberlist"}, os.LookupEnv)
		require.NoError(t, err)
		set, err := componentconfig.New(setup.Config, componentconfig.ThisHost())
		require.NoError(t, err)
		a := &App{cfg: setup.Config, set: set, deletes: new(deletes.Store), logger: slog.New(slog.DiscardHandler)}
		a.openDeletesNote()
		return a
	}
	note := func() string {
		text, err := os.ReadFile(filepath.Join(dir, "deletes-applied"))
		require.NoError(t, err)
		return string(text)
	}

	// An earlier release has left no note.
	identity, written := filepath.Join(dir, "identity"), time.Date(2026, 3, 2, 10, 0, 0, 0, time.UTC)
	require.NoError(t, os.WriteFile(identity, nil, 0o600))
	require.NoError(t, os.Chtimes(identity, written, written))
	a := open()
	require.Zero(t, a.deletesNote.upTo)
	a.noteDeletes(a.deletesNote.lastWrite)
	require.Equal(t, "2026-03-02T10:00:00Z", note())

	later := written.Add(1500 * time.Millisecond)
	a.noteDeletes(later)
	a.noteDeletes(written)
	require.Equal(t, "2026-03-02T10:00:01.5Z", note())
	require.Equal(t, later, open().deletesNote.upTo)
}
