package admin

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/tools/cli"
)

func TestMigrationAdvancesOnlyTheDestinationsOwnDeletesNote(t *testing.T) {
	from, to := newSmallStore(t, "tsdb"), newSmallStore(t, "tsdb")
	from.flush("1 ann")
	dir := to.open().memberDir()
	require.NoError(t, os.MkdirAll(dir.WAL, 0o750))
	note := filepath.Join(dir.WAL, "deletes-applied")

	dir.Sign(from.open().IndexPlaces())
	from.migrateTo(to, cli.ExitOK, "-write")
	require.NoFileExists(t, note, "the source's requests are meant for the lines on its own disk")

	dir.Sign(to.open().IndexPlaces())
	from.migrateTo(to, cli.ExitOK, "-write")
	require.FileExists(t, note)

	before, err := os.ReadFile(note)
	require.NoError(t, err)
	held, err := dir.Lock()
	require.NoError(t, err)
	defer func() { require.NoError(t, held.Release()) }()
	dir.Sign(to.open().IndexPlaces())
	from.migrateTo(to, cli.ExitOK, "-write")
	after, err := os.ReadFile(note)
	require.NoError(t, err)
	require.NotEqual(t, string(before), string(after), "a running store may be killed before it sees the requests")

	require.NoError(t, os.Remove(note))
	from.migrateTo(to, cli.ExitOK, "-write")
	require.NoFileExists(t, note, "a running store without a note would let it go stale")
}
