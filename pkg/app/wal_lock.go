package app

import (
	"errors"
	"os"
	"path/filepath"

	"logstore/pkg/wal"
)

// The lock of the write-ahead log is the file "lock". While the log may have records that releases up to 0.8.0 would
// drop, that file is inside a directory "lock". These releases cannot lock a directory, and so refuse to start. A lock
// stays with its file when the file is moved.
const (
	walLockName = "lock"
	// barredLockName is what an operator finds in the directory about which an earlier release complains.
	barredLockName = "before-a-rollback-start-the-newer-release-and-stop-it-cleanly"
)

// walLockPath returns the file that locks the write-ahead log in a directory, and whether earlier releases are barred.
func walLockPath(dir string) (path string, barred bool) {
	path = filepath.Join(dir, walLockName)
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		return filepath.Join(path, barredLockName), true
	}
	return path, false
}

// signWALLock writes the places of the store's index into the lock, or nothing until they are known. migrate -verify
// tells by this text whether the store is its source, and by the file's time which chunks the store cannot have
// written. If the write fails, the command only assumes that no store runs.
func (a *App) signWALLock() {
	if dir := a.set.Ingester.WALDir; dir != "" {
		path, _ := walLockPath(dir)
		_ = os.WriteFile(path, []byte(a.indexPlaces), 0o600)
	}
}

// barEarlierReleases moves the lock of the write-ahead log into a directory, or out of it.
func (a *App) barEarlierReleases(barred bool) error {
	dir := a.set.Ingester.WALDir
	if _, isBarred := walLockPath(dir); isBarred == barred {
		return nil
	}
	lock := filepath.Join(dir, walLockName)
	aside := lock + ".tmp"
	lockAside := filepath.Join(aside, barredLockName)

	if !barred {
		if err := errors.Join(os.RemoveAll(aside), os.Rename(lock, aside)); err != nil {
			return err
		}
		return errors.Join(os.Rename(lockAside, lock), os.RemoveAll(aside))
	}

	if err := wal.OS.MkdirAll(aside); err != nil {
		return err
	}
	if err := os.Rename(lock, lockAside); err != nil {
		return err
	}
	if err := os.Rename(aside, lock); err != nil {
		return errors.Join(err, os.Rename(lockAside, lock))
	}
	return wal.OS.SyncDir(dir)
}
