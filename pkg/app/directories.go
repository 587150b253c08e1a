package app

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"logstore/internal/diskbudget"
	"logstore/internal/redact"
	"logstore/internal/server"
	"logstore/pkg/config"
	"logstore/pkg/objstore"
	"logstore/pkg/store/memberdir"
)

// ownerBucket is the owner of a filesystem store in the budget of the disk.
const ownerBucket = "bucket"

// directory is a configured directory that the process writes to.
type directory struct {
	key  string
	path string
	// owner is its name in the reports of the disk. It is empty for a directory with caches.
	owner string
}

// directories returns the configured directories. Some may have an empty path.
func (a *App) directories() []directory {
	set := a.set
	dirs := []directory{
		{"common.path_prefix", a.cfg.Common.PathPrefix, ""},
		{"ingester.wal.dir", set.Ingester.WALDir, "wal"},
		{"storage_config.boltdb_shipper.active_index_directory", set.Index.ActiveIndexDirectory, "index_heads"},
		{"storage_config.tsdb_shipper.active_index_directory", set.Index.TSDBActiveDirectory, "index_heads"},
		{"storage_config.boltdb_shipper.cache_location", set.Index.CacheLocation, ""},
		{"storage_config.tsdb_shipper.cache_location", set.Index.TSDB.CacheLocation, ""},
		{"compactor.working_directory", a.cfg.Compactor.WorkingDirectory, "compactor"},
		{"ruler.wal.dir", set.RemoteWrite.Dir, "ruler_wal"},
		{"ruler.rule_path", set.Rules.StateDirectory, ""},
	}
	for _, b := range set.Buckets {
		if b.Kind == config.KindFilesystem && b.Directory != "" {
			dirs = append(dirs, directory{"the directory of a filesystem store", b.Directory, ownerBucket})
		}
	}
	if set.Rules.Kind == config.KindFilesystem {
		dirs = append(dirs, directory{"the directory of the rules", set.Rules.Directory, ""})
	}
	return dirs
}

// hideDirectories keeps the configured directories out of the errors that clients get.
func (a *App) hideDirectories() {
	for _, d := range a.directories() {
		redact.AddDirectory(d.path)
	}
}

// check returns an error if a file, or a link that leads nowhere, stands where the directory or one above it has to be.
func (d directory) check() error {
	if d.path == "" {
		return nil
	}
	for path := filepath.Clean(d.path); filepath.Dir(path) != path; path = filepath.Dir(path) {
		if _, err := os.Lstat(path); err != nil {
			continue
		}
		what := "a file"
		switch info, err := os.Stat(path); {
		case errors.Is(err, fs.ErrNotExist):
			what = "a link to something that does not exist"
		case err != nil || info.IsDir():
			return nil
		}
		return fmt.Errorf("%s is set to %s, but %s is %s, not a directory: remove it, or configure another path",
			d.key, d.path, path, what)
	}
	return nil
}

// explainDirectories returns the cause of a failed start if that is a configured path which is no directory, else err.
func (a *App) explainDirectories(err error) error {
	if errors.Is(err, syscall.ENOTDIR) || errors.Is(err, fs.ErrExist) || errors.Is(err, fs.ErrNotExist) {
		for _, d := range a.directories() {
			if cause := d.check(); cause != nil {
				return fmt.Errorf("%w (%w)", cause, err)
			}
		}
	}
	return err
}

// warnOfDirectories logs the configured paths that are no directories, although the start did not need them, and a
// directory for the state of alerts that cannot be written.
func (a *App) warnOfDirectories() {
	for _, d := range a.directories() {
		if err := d.check(); err != nil {
			a.logger.Error("configured directory cannot be used", "err", err)
		}
	}
	if dir := a.set.Rules.StateDirectory; objstore.IsDirectory(a.state.Alerts) {
		if err := cmp.Or(os.MkdirAll(dir, 0o755), server.MayWrite(dir)); err != nil {
			a.logger.Warn("alert state is not saved, so pending periods restart with the process; "+
				"set ruler.rule_path to a writable directory", "directory", dir, "err", err)
		}
	}
}

func (a *App) walDir() memberdir.Dir { return memberdir.Dir{WAL: a.set.Ingester.WALDir} }

// lockWAL locks the directory of the write-ahead log.
func (a *App) lockWAL() error {
	dir := a.set.Ingester.WALDir
	if dir == "" {
		return nil
	}
	held, err := a.walDir().Lock()
	switch {
	case err == nil:
		a.unlock = held.Release
		a.walDir().Sign(a.indexPlaces)
		return nil
	case errors.Is(err, fs.ErrPermission):
		return fmt.Errorf("the directory of the write-ahead log %s (ingester.wal.dir) cannot be written by user %d: %w",
			dir, os.Getuid(), err)
	case errors.Is(err, syscall.ENOTDIR), errors.Is(err, fs.ErrExist), errors.Is(err, fs.ErrNotExist),
		errors.Is(err, syscall.EISDIR), errors.Is(err, syscall.EROFS), diskbudget.IsFull(err):
		return fmt.Errorf("cannot create the lock of the write-ahead log in %s (ingester.wal.dir): %w", dir, err)
	}
	return fmt.Errorf("cannot lock the write-ahead log in %s (ingester.wal.dir), another process may be using it: %w",
		dir, err)
}

// relockWAL locks the directory of the write-ahead log again after it was removed or replaced, with the file of the
// lock. The ingester calls it, and has ended before Run releases the lock.
func (a *App) relockWAL() {
	_ = a.unlock() // The lock may be on a file that no other process can open any more.
	a.unlock = func() error { return nil }
	if err := a.lockWAL(); err != nil {
		a.logger.Error("cannot lock WAL again after its files were removed or replaced; make sure that no other "+
			"process uses ingester.wal.dir", "err", err)
	}
}
