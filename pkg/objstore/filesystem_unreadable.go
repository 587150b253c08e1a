package objstore

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"net/http"
	"path"
	"slices"
	"strings"
	"sync"
	"syscall"
)

// IsUnreadable reports whether a store works, but refuses an object or a directory until somebody intervenes. The
// object may be archived, or on a bad sector, or the process may lack the permission.
func IsUnreadable(err error) bool {
	if e, ok := errors.AsType[*RequestError](err); ok {
		return e.Status >= http.StatusBadRequest && e.Status < http.StatusInternalServerError && !retryable(err)
	}
	return errors.Is(err, ErrArchived) || errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EIO)
}

// isLostAndFound reports whether a directory is the one that a file system keeps at the root of a volume. Only root
// may read it, and it never holds objects.
func isLostAndFound(dir string) bool { return path.Base(dir) == "lost+found" }

// Skipped has the directories that listings have left out. It is safe for concurrent use.
type Skipped struct {
	mu   sync.Mutex
	dirs map[string]error
}

type skippedKey struct{}

// SkipUnreadable returns a context in which List leaves out the unreadable directories below its prefix, instead of
// failing. The caller must not take these directories for empty.
func SkipUnreadable(ctx context.Context) (context.Context, *Skipped) {
	s := &Skipped{dirs: map[string]error{}}
	return context.WithValue(ctx, skippedKey{}, s), s
}

// skip returns nil if a listing may go on without a directory, and otherwise the error of that directory.
func skip(ctx context.Context, dir string, err error) error {
	if !IsUnreadable(err) {
		return err
	}
	if isLostAndFound(dir) {
		return nil
	}
	s, ok := ctx.Value(skippedKey{}).(*Skipped)
	if !ok {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.dirs[dir] = err
	return nil
}

// Dirs returns the skipped directories in ascending order.
func (s *Skipped) Dirs() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Sorted(maps.Keys(s.dirs))
}

// Within returns the error of a skipped directory that has a name, such as a tenant's or a table's, or that lies below
// a directory of that name. It returns nil if there is none.
func (s *Skipped) Within(name string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for dir, err := range s.dirs {
		if strings.Contains("/"+dir, "/"+name+"/") {
			return err
		}
	}
	return nil
}
