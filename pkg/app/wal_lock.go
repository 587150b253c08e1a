package app

import (
	"os"
	"path/filepath"
	"time"
)

// walLockPath returns the file that locks the write-ahead log in a directory. After a crash, the releases 0.9.0 to
// 0.15.0 may leave that file inside a directory of its name.
func walLockPath(dir string) string {
	path := filepath.Join(dir, "lock")
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		return filepath.Join(path, "before-a-rollback-start-the-newer-release-and-stop-it-cleanly")
	}
	return path
}

// signWALLock writes the places of the store's index into the lock, or nothing until they are known. migrate -verify
// tells by this text whether the store is its source, and by the file's time which chunks the store cannot have
// written. If the write fails, the command only assumes that no store runs.
func (a *App) signWALLock() {
	if dir := a.set.Ingester.WALDir; dir != "" {
		_ = os.WriteFile(walLockPath(dir), []byte(a.indexPlaces), 0o600)
		if a.mayMissRequests() && !a.set.Deletes.Frozen {
			_ = os.Chtimes(deletesNotePath(dir), time.Time{}, time.Now()) // See dropOutdatedDeletesNote.
		}
	}
}
