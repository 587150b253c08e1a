package fsck

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// TestNoteOnLokisWALOutlastsAnArchive matters because a second replay would bring back lines that were deleted since.
func TestNoteOnLokisWALOutlastsAnArchive(t *testing.T) {
	dir, written := t.TempDir(), time.Date(2026, 3, 2, 10, 0, 0, 987654321, time.UTC)
	segment := filepath.Join(dir, "00000000")
	require.NoError(t, os.WriteFile(segment, []byte("records"), 0o600))
	found := func(at time.Time) []*LokiWAL {
		require.NoError(t, os.Chtimes(segment, at, at))
		return FindLokiWALs(dir, "")
	}
	require.NoError(t, found(written)[0].Note())

	require.Empty(t, found(written))
	require.Empty(t, found(written.Truncate(time.Second)))
	require.Len(t, found(written.Add(time.Second)), 1, "Loki has run again")
}
