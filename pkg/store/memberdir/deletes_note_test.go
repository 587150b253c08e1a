package memberdir

import (
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

var (
	ofMember = NoteConfig{Logger: slog.New(slog.DiscardHandler)}
	written  = time.Date(2026, 3, 2, 10, 0, 0, 0, time.UTC)
)

func TestFormatOfTheDeletesNote(t *testing.T) {
	dir := Dir{WAL: t.TempDir()}
	note := func() string {
		text, err := os.ReadFile(filepath.Join(dir.WAL, "deletes-applied"))
		require.NoError(t, err)
		return string(text)
	}

	// The last run has left no note.
	identity := filepath.Join(dir.WAL, "identity")
	require.NoError(t, os.WriteFile(identity, nil, 0o600))
	require.NoError(t, os.Chtimes(identity, written, written))
	n := dir.OpenDeletesNote(ofMember)
	require.Zero(t, n.upTo)
	n.Raise(n.lastWrite)
	require.Equal(t, "2026-03-02T10:00:00Z", note())

	later := written.Add(1500 * time.Millisecond)
	n.Raise(later)
	n.Raise(written)
	require.Equal(t, "2026-03-02T10:00:01.5Z", note())
	require.Equal(t, later, dir.OpenDeletesNote(ofMember).upTo)
}

func TestRunThatDoesNotKeepTheNoteRemovesIt(t *testing.T) {
	dir := Dir{WAL: t.TempDir()}
	frozen := ofMember
	frozen.Frozen = true

	dir.OpenDeletesNote(ofMember).Raise(written)
	n := dir.OpenDeletesNote(frozen)
	require.Equal(t, written, n.upTo, "this start still applies what the member has missed")
	n.Raise(written.Add(time.Hour))
	require.Zero(t, dir.OpenDeletesNote(ofMember).upTo)
}
