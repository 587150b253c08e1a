package memberdir

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"

	"github.com/prometheus/prometheus/tsdb/fileutil"
)

// lockPath returns the file that locks the write-ahead log. After a crash, the releases 0.9.0 to 0.15.0 may leave that
// file inside a directory of its name.
func (d Dir) lockPath() string {
	path := filepath.Join(d.WAL, lockFile)
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		return filepath.Join(path, "before-a-rollback-start-the-newer-release-and-stop-it-cleanly")
	}
	return path
}

// Lock locks the write-ahead log: two processes in one directory would mix their records and drop each other's.
func (d Dir) Lock() (fileutil.Releaser, error) {
	held, _, err := fileutil.Flock(d.lockPath())
	return held, err
}

// Sign writes the places of the store's index into the lock, or nothing until they are known. A command tells by this
// text whether the store is its source, and by the file's time which chunks the store cannot have written. If the write
// fails, the command only assumes that no store runs.
func (d Dir) Sign(indexPlaces string) {
	if d.WAL == "" {
		return
	}
	_ = os.WriteFile(d.lockPath(), []byte(indexPlaces), 0o600)
}

// tryLock returns the status as far as the lock tells it. It creates no file.
func (d Dir) tryLock(indexPlaces string) Status {
	info, err := os.Stat(d.lockPath())
	if err != nil {
		return Status{State: Unknown}
	}
	held, err := d.Lock()
	if err == nil {
		_ = held.Release() // The end of the command releases it, too.
		return Status{State: StoppedClean}
	}
	if !errors.Is(err, syscall.EWOULDBLOCK) {
		return Status{State: Unknown}
	}
	if d.IsSignedFor(indexPlaces) {
		return Status{State: Running, RunsSince: info.ModTime()}
	}
	return Status{State: Running}
}

// IsSignedFor reports whether the last store in the directory is known to have written the index in these places.
func (d Dir) IsSignedFor(indexPlaces string) bool {
	signed, _ := os.ReadFile(d.lockPath()) // A lock that cannot be read tells nothing.
	return string(signed) == indexPlaces
}
