package fsck

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/lokiwal"
)

const flushedNote = "note"

// unreadLog returns the log of Loki in a directory, or nil if it needs no reading.
func unreadLog(dir string) *LokiWAL {
	if w := (&LokiWAL{Dir: dir}); w.Load(filepath.Join(dir, flushedNote)) {
		return w
	}
	return nil
}

// TestNoteOnLokisWALOutlastsAnArchive matters because a second replay would bring back lines that were deleted since.
func TestNoteOnLokisWALOutlastsAnArchive(t *testing.T) {
	dir, written := t.TempDir(), time.Date(2026, 3, 2, 10, 0, 0, 987654321, time.UTC)
	segment := filepath.Join(dir, "00000000")
	require.NoError(t, os.WriteFile(segment, []byte("records"), 0o600))
	found := func(at time.Time) *LokiWAL {
		require.NoError(t, os.Chtimes(segment, at, at))
		return unreadLog(dir)
	}
	require.NoError(t, found(written).Note())

	require.Nil(t, found(written))
	require.Nil(t, found(written.Truncate(time.Second)))
	require.NotNil(t, found(written.Add(time.Second)), "Loki has run again")
}

func TestOnlyALogWithOnceUnknownRecordsIsReadAgain(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "00000000"), []byte("records"), 0o600))
	found := func() *LokiWAL { return unreadLog(dir) }
	earlier := found().listing + "damaged: unknown record type 4"
	require.NoError(t, os.WriteFile(filepath.Join(dir, flushedNote), []byte(earlier), 0o600))

	log := found()
	require.False(t, log.IsNoted())
	require.NoError(t, log.Damage)
	log.Damage = lokiwal.ErrUnreadable
	require.NoError(t, log.Note())
	note, err := os.ReadFile(filepath.Join(dir, flushedNote))
	require.NoError(t, err)
	require.Equal(t, log.listing+"damaged: damaged or unknown write-ahead log", string(note))
	require.True(t, found().IsNoted())
	require.EqualError(t, found().Damage, lokiwal.ErrUnreadable.Error())
}
