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
}
