package memberdir

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/store/fsck"
	"logstore/pkg/wal"
)

func TestStatus(t *testing.T) {
	dir := Dir{WAL: t.TempDir()}
	f := func(want State, mayStrandLines bool) {
		t.Helper()
		s := dir.Status(t.Context(), Question{Bucket: &fsck.Bucket{}, Days: fsck.AllDays, EvenIfRunning: true})
		require.Equal(t, want, s.State)
		require.Equal(t, mayStrandLines, s.MayStrandLines())
	}
	f(Unknown, false)
	require.NoFileExists(t, dir.lockPath())
	dir.Sign("")
	f(StoppedClean, false)

	held, err := dir.Lock()
	require.NoError(t, err)
	log, err := wal.Open(wal.Config{Dir: filepath.Join(dir.WAL, "data"), SegmentSize: 1 << 20}, wal.OS)
	require.NoError(t, err)
	push := []byte{1, 0, 1, 1, 3, 0, 0, 0, 2, 1, 'x', 0, 0, 0, 0} // See pkg/ingester/FORMAT.md.
	_, err = log.Append(append(make([]byte, wal.HeaderSize), push...), log.Segment())
	require.NoError(t, err)
	require.NoError(t, log.Close())
	f(Running, false)

	require.NoError(t, held.Release())
	f(StoppedWithLines, true)
	require.NoError(t, os.Remove(dir.lockPath()))
	f(Unknown, true)
}
