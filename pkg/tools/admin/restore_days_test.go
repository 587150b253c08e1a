package admin

import (
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/tools/cli"
)

func TestMigrateTakesNoStateFromASnapshotOfTheDestination(t *testing.T) {
	r := newRig(t)
	copyTo := func(name string) {
		r.run(cli.ExitOK, "migrate", "-write", "-config.file="+r.config("spare"), "-to.config.file="+r.config(name))
	}
	dir := r.fixture()
	r.restoreFixture("live", dir, "-snapshot="+firstSnapshot)
	r.restoreFixture("spare", dir)
	before := r.state(r.config("live"))
	require.NotEqual(t, before, r.state(r.config("spare")))

	copyTo("live")
	require.Equal(t, before, r.state(r.config("live")))
	require.Subset(t, r.lines(r.config("live")), secondLines)

	copyTo("other")
	require.Contains(t, r.state(r.config("other")), "deletes fake:567a509c")
}
