package admin

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/snapshot"
	"logstore/pkg/store/fsck"
	"logstore/pkg/tools/cli"
)

func TestMigrateTakesNoStateFromASnapshotOfTheDestination(t *testing.T) {
	r := newRig(t)
	dir := r.fixture()
	r.restoreFixture("live", dir, "-snapshot="+firstSnapshot)
	r.restoreFixture("spare", dir)
	before := r.state(r.config("live"))
	require.NotEqual(t, before, r.state(r.config("spare")))

	r.migrate(cli.ExitFindings, "live") // The store has never had the pending request of the later snapshot.
	require.Equal(t, before, r.state(r.config("live")))
	require.Subset(t, r.lines(r.config("live")), secondLines)

	r.migrate(cli.ExitOK, "other")
	require.Contains(t, r.state(r.config("other")), "deletes fake:567a509c")
}

// migrate copies the store "spare" into another one.
func (r *rig) migrate(want int, to string, flags ...string) string {
	r.t.Helper()
	args := []string{"migrate", "-write", "-config.file=" + r.config("spare"), "-to.config.file=" + r.config(to)}
	return r.run(want, append(args, flags...)...)
}

// remove deletes the objects of a bucket that have one of some prefixes.
func (r *rig) remove(bucket string, prefixes ...string) {
	for _, prefix := range prefixes {
		for _, key := range r.keys(bucket, prefix) {
			require.NoError(r.t, r.bucket(bucket).Delete(r.t.Context(), key))
		}
	}
}

func TestStateOfASnapshotGoesOnlyIntoAnUnusedStore(t *testing.T) {
	const request = "deletes fake:567a509c"
	for name, c := range map[string]struct {
		// lost are the prefixes of what the store has lost, apart from all its state.
		lost      []string
		selection []string
		isCopied  bool
		code      int
	}{
		"it has the chunks":        {},
		"it has only objects":      {lost: []string{"index/index_"}, code: cli.ExitFindings},
		"it has only the index":    {lost: []string{"fake/"}},
		"it has days not restored": {lost: []string{"index/index_20817"}, selection: []string{"-to=2026-12-30"}},
		"it has lost everything":   {lost: []string{""}, isCopied: true},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			live := r.small("live")
			r.remove("live", append(c.lost, "__logstore__/", "index/delete_requests", "rules/")...)
			r.restoreFixture("spare", r.fixture(), c.selection...)
			if output := r.migrate(c.code, "live"); !c.isCopied {
				require.Regexp(t, `delete requests of the snapshot left out.*-take-state.*fake:567a509c`, output)
				require.NotContains(t, r.state(live), request)
				r.migrate(cli.ExitOK, "live", "-take-state")
			}
			require.Contains(t, r.state(live), request)
			require.NotContains(t, r.migrate(cli.ExitOK, "live"), "left out")
		})
	}
}

func TestInterruptedMigrationStillTakesTheStateOfASnapshot(t *testing.T) {
	r := newRig(t)
	r.small("spare")
	r.intercept(func(bucket, method, key string) error {
		if bucket == "live" && method == "put" && strings.HasPrefix(key, "index/delete_requests") {
			return syscall.ENOSPC
		}
		return nil
	})
	r.migrate(cli.ExitFailure, "live")
	r.intercept(nil)
	require.NotEmpty(t, r.keys("live", "fake/"))
	r.migrate(cli.ExitOK, "live")
	require.Contains(t, r.state(r.config("live")), "deletes fake:567a509c")
}

func TestRestoreSomeDays(t *testing.T) {
	r := newRig(t)
	dir, spare := r.fixture(), r.config("spare")
	refusal := r.run(cli.ExitUsage, "restore", "-config.file="+spare, dir, "-tenant=fake", "-tenant=typo")
	require.Contains(t, refusal, "has no lines of tenant typo")
	require.Contains(t, r.run(cli.ExitUsage, "restore", "-config.file="+spare, dir, "-to=2020-01-01"), "it covers")
	require.Empty(t, r.keys("spare", ""))

	day := []string{"-from=2026-12-31", "-to=2026-12-31", "-tenant=fake"}
	require.EqualValues(t, 1, r.restoreFixture("spare", dir, day...).Chunks)
	require.Len(t, r.keys("spare", "fake/"), 1)
	require.Equal(t, []string{"bob paid", "cid paid"}, r.lines(spare))
	require.Empty(t, r.keys("spare", "__logstore__/receipts/"), "a receipt would vouch for the other days")
	require.True(t, r.restoreFixture("spare", dir, day...).AlreadyRestored)

	require.EqualValues(t, 2, r.restoreFixture("spare", dir).Copied)
	require.Equal(t, secondLines, r.lines(spare))
	require.True(t, r.restoreFixture("spare", dir, day...).AlreadyRestored)
}

func TestUnfinishedRestoreIsNoSource(t *testing.T) {
	r := newRig(t)
	dir, spare, records := r.fixture(), r.config("spare"), 0
	r.intercept(func(_, method, key string) error {
		if method == "put" && key == snapshot.RestoreKey {
			if records++; records > 1 {
				return syscall.ENOSPC
			}
		}
		return nil
	})
	r.run(cli.ExitFailure, "restore", "-config.file="+spare, dir)
	r.intercept(nil)
	require.Contains(t, r.migrate(cli.ExitFailure, "live"), "run logstore restore again")
	require.Contains(t, r.run(cli.ExitFailure, "backup", "-config.file="+spare, dir), "has not finished")

	// A restore that had to leave out a chunk has finished all the same.
	r.remove("spare", "")
	chunks, err := filepath.Glob(filepath.Join(dir, chunksPrefix, "*/*/*a5165da6"))
	require.NoError(t, err)
	require.NoError(t, os.Remove(chunks[0]))
	r.run(cli.ExitFindings, "restore", "-config.file="+spare, dir)
	r.migrate(cli.ExitOK, "live")

	earlierRelease := []byte(`{"version":1,"snapshot":"` + secondSnapshot + `","complete":false}`)
	require.NoError(t, r.bucket("spare").Put(t.Context(), snapshot.RestoreKey, earlierRelease))
	r.backup(cli.ExitOK, spare)
	r.remove("spare", "index/index_")
	r.migrate(cli.ExitFailure, "live")
}

// TestRestoredStoreMovesWithItsState has two configurations with one directory of rules, as the move to S3 has.
func TestRestoredStoreMovesWithItsState(t *testing.T) {
	r := newRig(t)
	for _, name := range []string{"old", "new"} {
		text := fmt.Sprintf("common: {path_prefix: %q}\ncompactor: {retention_enabled: true}\n"+
			"storage_config: {filesystem: {directory: %q}}\n", r.dir+"/data", r.dir+"/"+name)
		require.NoError(t, os.WriteFile(r.dir+"/"+name+".yml", []byte(text), 0o600))
		require.NoError(t, os.Mkdir(r.dir+"/"+name, 0o700))
	}
	r.run(cli.ExitOK, "restore", "-config.file="+r.dir+"/old.yml", r.fixture())
	r.run(cli.ExitOK, "migrate", "-write", "-config.file="+r.dir+"/old.yml", "-to.config.file="+r.dir+"/new.yml")
	require.Contains(t, r.state(r.dir+"/new.yml"), "deletes fake:567a509c")
}

// TestSnapshotRemovesNoLineThatItLacks restores two selections into one spare place. An old request matches the lines.
func TestSnapshotRemovesNoLineThatItLacks(t *testing.T) {
	n := newNightly(t)
	n.flush(5, "trial", 0, "hello")
	n.request(`{app=~".+"}`)
	n.smallStore.compact()
	n.fill()
	before := n.lines(n.file)
	n.dropIndex(5)
	n.dropIndex(1)
	for _, selection := range []string{"-to=", "-from="} {
		n.remove("spare", "")
		n.restore(cli.ExitOK, "spare", selection+fsck.Date(n.today-3))
		n.run(cli.ExitOK, "migrate", "-write", "-verify", "-config.file="+n.config("spare"), "-to.config.file="+n.file)
	}
	require.Equal(t, before, n.lines(n.file))
}

func TestLaterSnapshotRemovesTheLinesThatItHasDeleted(t *testing.T) {
	r := newRig(t)
	dir, live := r.fixture(), r.config("live")
	r.restoreFixture("spare", dir, "-snapshot="+firstSnapshot)
	r.migrate(cli.ExitOK, "live")
	require.Contains(t, r.lines(live), "ann paid")
	r.remove("spare", "")
	r.restoreFixture("spare", dir, "-from=2026-12-31")
	require.Contains(t, r.migrate(cli.ExitOK, "live"), "1 line removed")
	require.NotContains(t, r.lines(live), "ann paid")
}

func TestPendingRequestOfASnapshotStaysBehindOnlyWithAWord(t *testing.T) {
	for name, c := range map[string]struct {
		lose func(n *nightly, cancel func())
		want int
	}{
		"it was cancelled": {func(n *nightly, cancel func()) {
			cancel()
			n.dropIndex(5)
		}, cli.ExitOK},
		"it was cancelled and all days are gone": {func(n *nightly, cancel func()) {
			cancel()
			n.dropIndex(5)
			n.dropIndex(1)
			require.NoError(n.t, os.RemoveAll(filepath.Join(n.smallStore.c.Bucket, "acme")))
		}, cli.ExitOK},
		"it was lost with the bucket": {func(n *nightly, _ func()) {
			require.NoError(n.t, os.RemoveAll(n.smallStore.c.Bucket))
			require.NoError(n.t, os.Mkdir(n.smallStore.c.Bucket, 0o700))
			n.smallStore.identify("live")
			n.flush(5, "api", 0, "api") // A chunk of the snapshot is back already.
		}, cli.ExitFindings},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNightly(t)
			n.smallStore.identify("live")
			cancel := n.request(`{app="dev"} |= "ann"`)
			n.fill()
			c.lose(n, cancel)
			spare := n.restore(cli.ExitOK, "spare", "-to="+fsck.Date(n.today-5))
			output := n.run(c.want, "migrate", "-write", "-config.file="+spare, "-to.config.file="+n.file)
			require.Contains(t, output, "1 delete request of the snapshot left out")
			require.Equal(t, c.want != cli.ExitOK, strings.Contains(output, "3 lines copied without the pending"))
		})
	}
}

func TestRestoredStoreWithNewLinesIsNoSnapshot(t *testing.T) {
	n := newNightly(t)
	spare := n.small("spare")
	n.request(`{app="trial"}`)
	args := []string{"migrate", "-config.file=" + spare, "-to.config.file=" + n.file}
	require.Contains(t, n.run(cli.ExitOK, args...), "of the snapshot left out")

	restored := &nightly{rig: n.rig, file: spare, today: 21000} // That day is later than the fixture.
	restored.flush(1000, "web", 0, "late")
	require.Contains(t, n.run(cli.ExitOK, args...), "2 delete requests to copy")

	// The index no longer tells who has written a chunk.
	restored.flush(0, "web", 0, "new")
	_, err := rebuild(t.Context(), n.io(), n.open(spare), 1, true, true)
	require.NoError(t, err)
	require.Contains(t, n.run(cli.ExitOK, args...), "2 delete requests to copy")
}
