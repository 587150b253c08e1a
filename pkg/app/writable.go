package app

import (
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"logstore/internal/server"
	"logstore/pkg/api"
)

// writableEvery is how often the local directories are checked.
const writableEvery = 5 * time.Second

// writable checks whether the process may write to the directories that hold logs. A push is acknowledged when it is in
// the write-ahead log, so without this check failing flushes would stay unnoticed for hours.
type writable struct {
	dirs []string

	mu   sync.Mutex
	last time.Time
	err  error
}

// localDirectories returns the configured directories that hold logs or their index.
func (a *App) localDirectories() []string {
	if a.readOnly() {
		return nil
	}
	dirs := []string{a.set.Ingester.WALDir, a.set.Index.ActiveIndexDirectory, a.set.Index.TSDBActiveDirectory}
	for _, b := range a.set.Buckets {
		dirs = append(dirs, b.Directory)
	}
	slices.Sort(dirs)
	return slices.DeleteFunc(slices.Compact(dirs), func(dir string) bool { return dir == "" })
}

// check returns an error that names a directory which the process cannot write to.
func (w *writable) check() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if time.Since(w.last) < writableEvery {
		return w.err
	}
	w.last, w.err = time.Now(), nil
	for _, dir := range w.dirs {
		if whole, err := filepath.Abs(dir); err == nil {
			dir = whole
		}
		if err := server.MayWrite(dir); err != nil {
			w.err = fmt.Errorf("%w to %s: %w: it must be owned by the user that runs logstore",
				api.ErrUnwritable, dir, err)
			break
		}
	}
	return w.err
}
