package admin

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"logstore/pkg/objstore"
	"logstore/pkg/tools/cli"
)

func TestBackupBeginsOnlyWithoutExisting(t *testing.T) {
	r := newRig(t)
	source, dir := "-config.file="+r.small("live"), filepath.Join(r.dir, "share", "logstore")
	require.Contains(t, r.run(cli.ExitFailure, "backup", "-existing", source, dir), "is it mounted?")
	require.NoDirExists(t, filepath.Dir(dir))
	require.NoError(t, os.MkdirAll(dir, 0o700))
	r.run(cli.ExitFailure, "backup", "-existing", source, dir)
	require.Len(t, tree(t, dir), 1)

	require.Contains(t, r.run(cli.ExitOK, "backup", source, dir), "a new backup begins")
	require.NotContains(t, r.run(cli.ExitOK, "backup", "-existing", source, dir), "a new backup begins")
}

func TestDirectoriesOfANASAreNoData(t *testing.T) {
	r := newRig(t)
	source := r.small("live")
	for _, dir := range []string{"@eaDir", "#recycle", ".zfs/snapshot", "$RECYCLE.BIN", "System Volume Information"} {
		require.NoError(t, r.bucket("backup").Put(t.Context(), dir+"/a/index", nil))
	}
	require.NoError(t, r.bucket("backup").Put(t.Context(), "aquota.user", nil))
	require.True(t, r.backup(cli.ExitOK, source).NewBackup)
}

func TestBackupWithAKeyThatCannotDelete(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		source := r.small("live")
		args := []string{"backup", "-keep=2", "-config.file=" + source, "-to.config.file=" + r.config("backup")}
		r.intercept(func(_, method, _ string) error {
			if method == "delete" {
				return errors.New("AccessDenied")
			}
			return nil
		})
		require.Contains(t, r.run(cli.ExitOK, args...), "AccessDenied")
		require.NotContains(t, r.run(cli.ExitOK, args...), "waiting")
		for range 2 {
			require.Contains(t, r.run(cli.ExitFindings, args...), "cannot remove old snapshots")
		}
		require.Len(t, r.keys("backup", snapshotsPrefix), 4)
	})
}

// quota refuses all writes to the backup while it has a number of chunks.
func (r *rig) quota(chunks int) {
	r.intercept(func(bucket, method, _ string) error {
		if bucket == "backup" && method == "put" && len(r.keys("backup", chunksPrefix)) >= chunks {
			return syscall.ENOSPC
		}
		return nil
	})
}

func TestFullDestinationIsFreed(t *testing.T) {
	n := newNightly(t)
	n.fill()
	n.sizeHorizon(5)
	n.dropIndex(5)
	n.backup(cli.ExitOK, n.file)
	n.flush(2, "web", 0, "new")
	n.quota(4) // Not even a lease fits.
	args := []string{"backup", "-config.file=" + n.file, "-to.config.file=" + n.config("backup")}
	require.Contains(t, n.run(cli.ExitFailure, args...), "keep fewer snapshots")
	require.Len(t, n.keys("backup", snapshotsPrefix), 2)
	require.Len(t, n.backup(cli.ExitOK, n.file, "-keep=1").RemovedSnapshots, 2)
	n.verify(cli.ExitOK)
}

func TestFailedRunRemovesOnlyUselessChunks(t *testing.T) {
	n := newNightly(t)
	n.fill()
	const useless = chunksPrefix + "acme/1/2_3_4"
	require.NoError(t, n.bucket("backup").Put(t.Context(), useless, nil))
	n.flush(2, "web", 0, "fits")
	n.flush(2, "web", 1, "fits later")
	n.quota(6)
	n.run(cli.ExitFailure, "backup", "-parallel=1", "-config.file="+n.file, "-to.config.file="+n.config("backup"))
	require.NotContains(t, n.keys("backup", chunksPrefix), useless)
	n.intercept(nil)
	require.EqualValues(t, 1, n.backup(cli.ExitOK, n.file).Copied)
}

func TestBackupSparesTheStoresOwnDisk(t *testing.T) {
	n := newNightly(t)
	n.fill()
	n.configure("logstore: {max_disk_percent: 0.0000001}")
	dir := filepath.Join(n.dir, "nightly")
	require.Contains(t, n.run(cli.ExitFailure, "backup", "-config.file="+n.file, dir), "max_disk_percent")
	require.NoDirExists(t, filepath.Join(dir, chunksPrefix))
	n.backup(cli.ExitOK, n.file)

	roomy := newNightly(t)
	roomy.fill()
	roomy.configure("logstore: {max_disk_percent: 100}")
	roomy.run(cli.ExitOK, "backup", "-config.file="+roomy.file, filepath.Join(roomy.dir, "nightly"))
}

// TestTenantInAnotherSpelling has a backup that was copied from a share which ignores case.
func TestTenantInAnotherSpelling(t *testing.T) {
	r := newRig(t)
	source, backup := r.small("live"), r.bucket("backup")
	r.backup(cli.ExitOK, source)
	key := r.keys("backup", chunksPrefix)[0]
	body, err := backup.Get(t.Context(), key)
	require.NoError(t, err)
	require.NoError(t, backup.Put(t.Context(), strings.Replace(key, "fake", "Fake", 1), body))
	require.NoError(t, backup.Delete(t.Context(), key))
	for range 2 {
		require.Zero(t, r.backup(cli.ExitOK, source, "-keep=1").RemovedChunks)
		r.verify(cli.ExitOK)
	}
}

func TestBackupReplacesCopiesThatAreKnownToBeDamaged(t *testing.T) {
	for name, find := range map[string]func(r *rig){
		"verify":  func(r *rig) { r.verify(cli.ExitFindings) },
		"restore": func(r *rig) { require.Len(t, r.lines(r.restore(cli.ExitFindings, "new")), 3) },
	} {
		r := newRig(t)
		source, backup := r.small("live"), r.bucket("backup")
		r.backup(cli.ExitOK, source)
		key := r.keys("backup", chunksPrefix)[0]
		body, err := backup.Get(t.Context(), key)
		require.NoError(t, err)
		require.NoError(t, backup.Put(t.Context(), key, make([]byte, len(body))))
		find(r)
		require.EqualValues(t, 1, r.backup(cli.ExitOK, source).Copied, name)
		require.Empty(t, r.keys("backup", "damaged/"))
		r.verify(cli.ExitOK)
	}
}

func TestArchivedChunks(t *testing.T) {
	r := newRig(t)
	source := r.small("live")
	archive := func(prefix string) {
		r.intercept(func(_, method, key string) error {
			if method == "get" && strings.HasPrefix(key, prefix) {
				return objstore.ErrArchived
			}
			return nil
		})
	}
	args := []string{"backup", "-config.file=" + source, "-to.config.file=" + r.config("backup")}
	archive("fake/")
	r.run(cli.ExitFailure, args...)
	require.Empty(t, r.keys("backup", snapshotsPrefix))
	archive(r.keys("live", "fake/")[0])
	require.EqualValues(t, 2, r.backup(cli.ExitFindings, source).Chunks)

	archive(r.keys("backup", chunksPrefix)[0])
	r.verify(cli.ExitFindings)
	archive(chunksPrefix)
	r.verify(cli.ExitFailure)
	r.restore(cli.ExitFailure, "new")
}

// TestSnapshotThatArrivesDespiteAnErrorKeepsItsChunks has a store that drops a chunk while the answer is lost.
func TestSnapshotThatArrivesDespiteAnErrorKeepsItsChunks(t *testing.T) {
	n := newNightly(t)
	n.fill()
	n.flush(2, "web", 0, "new")
	n.intercept(func(_, method, key string) error {
		if method != "put" || !strings.HasPrefix(key, snapshotsPrefix) {
			return nil
		}
		n.dropIndex(2)
		return errors.New("the connection was reset")
	})
	n.run(cli.ExitFailure, "backup", "-config.file="+n.file, "-to.config.file="+n.config("backup"))
	require.Len(t, n.keys("backup", chunksPrefix), 5)
}
