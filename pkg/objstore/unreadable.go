package objstore

import (
	"errors"
	"io/fs"
	"maps"
	"net/http"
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

// Skipped has the directories that listings have left out. It is safe for concurrent use.
type Skipped struct {
	mu   sync.Mutex
	dirs map[string]error
}

// ListOption changes what List does. A decorator passes the options on.
type ListOption struct{ skipped *Skipped }

// SkipUnreadable returns an option with which List leaves out the unreadable directories below its prefix, instead of
// failing. The caller must not take these directories for empty.
func SkipUnreadable() (ListOption, *Skipped) {
	s := &Skipped{dirs: map[string]error{}}
	return ListOption{skipped: s}, s
}

// SkipDirectory is called by a bucket for an unreadable directory. It returns nil if the options let the listing go on
// without the directory, and otherwise err.
func SkipDirectory(opts []ListOption, dir string, err error) error {
	for _, o := range opts {
		if o.skipped != nil {
			o.skipped.add(dir, err)
			return nil
		}
	}
	return err
}

func (s *Skipped) add(dir string, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.dirs[dir] = err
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
