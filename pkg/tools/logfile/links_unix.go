//go:build linux || darwin

package logfile

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// maxLinks is the number of links in a path after which Linux gives up, too.
const maxLinks = 40

// openChecked opens a file, unless the owner of a link in its path could not. The readers must be able to read the
// file in its directory, too.
//
// It resolves the path name by name, each in the open directory before it, and checks the rights of what it has opened.
// So nobody can exchange a name for a link between the check and the use.
func openChecked(path string, flag int, readers []uint32) (*os.File, route, error) {
	if !checksLinks() {
		return openUnchecked(path, flag)
	}

	w := pathWalk{path: path, fd: unix.AT_FDCWD, readers: readers}
	w.prepend(path)
	if !filepath.IsAbs(path) {
		w.prepend(".") // Only an open directory can be checked.
	}
	for len(w.names) > 0 {
		if err := w.step(flag); err != nil {
			w.moveTo(unix.AT_FDCWD)
			if !errors.As(err, new(*linkError)) {
				err = &fs.PathError{Op: "open", Path: path, Err: err}
			}
			return nil, route{owners: w.owners}, err
		}
	}

	way := route{owners: w.owners}
	if w.links > 0 {
		way.target = w.reached
	}
	return os.NewFile(uintptr(w.fd), path), way, nil
}

// pathWalk is a path that is being resolved.
type pathWalk struct {
	path    string
	readers []uint32

	// fd is the open directory or file at the path reached, and names is the rest of the way.
	fd      int
	reached string
	names   []string
	// links counts the links so far, and owners has those of their owners who are not trusted.
	links  int
	owners []uint32
}

func (w *pathWalk) prepend(path string) {
	names := strings.Split(path, "/")
	if filepath.IsAbs(path) {
		names[0], w.reached = "/", ""
	}
	w.names = append(names, w.names...)
}

func (w *pathWalk) moveTo(fd int) {
	if w.fd != unix.AT_FDCWD {
		_ = unix.Close(w.fd) // Nothing was written.
	}
	w.fd = fd
}

// step resolves the next name. flag is for the last name.
func (w *pathWalk) step(flag int) error {
	name := cmp.Or(w.names[0], ".")
	w.names = w.names[1:]
	last := len(w.names) == 0
	users := w.owners
	if last {
		users = slices.Concat(users, w.readers)
	} else {
		flag = searchOnly | unix.O_DIRECTORY
	}
	if name != "/" {
		if err := w.require(users, searchRight); err != nil {
			return err
		}
	}

	var stat unix.Stat_t
	switch err := w.lstat(name, &stat); {
	case err != nil:
		return err
	case stat.Mode&unix.S_IFMT != unix.S_IFLNK:
		flag |= unix.O_NOFOLLOW
	case !hasMagicLinks(w.fd):
		return w.follow(name, &stat)
	case len(w.owners) > 0:
		// Only the kernel can follow such a link, as for /dev/stdin, and it does so with the rights of this process.
		return &linkError{path: w.path, owner: w.owners[0]}
	}

	if err := w.open(name, flag); err != nil || !last {
		return err
	}
	return w.require(users, readRight)
}

// follow puts the text of a link before the remaining names.
func (w *pathWalk) follow(name string, link *unix.Stat_t) error {
	if w.links++; w.links > maxLinks {
		return unix.ELOOP
	}
	text := make([]byte, unix.PathMax)
	n, err := unix.Readlinkat(w.fd, name, text)
	var after unix.Stat_t
	if err != nil || w.lstat(name, &after) != nil || after.Ino != link.Ino || after.Ctim != link.Ctim {
		w.prepend(name) // The link was replaced, so the text may be that of another owner.
		return nil      //nolint:nilerr // The next step meets an error that lasts.
	}

	if link.Uid != 0 && int(link.Uid) != os.Geteuid() {
		w.owners = append(w.owners, link.Uid)
	}
	w.prepend(string(text[:n]))
	return nil
}

func (w *pathWalk) require(users []uint32, right uint16) error {
	for _, uid := range users {
		if !hasRight(uid, w.fd, right) {
			return &linkError{path: w.path, owner: uid}
		}
	}
	return nil
}

func (w *pathWalk) lstat(name string, stat *unix.Stat_t) error {
	return uninterrupted(func() error { return unix.Fstatat(w.fd, name, stat, unix.AT_SYMLINK_NOFOLLOW) })
}

func (w *pathWalk) open(name string, flag int) error {
	return uninterrupted(func() error {
		fd, err := unix.Openat(w.fd, name, flag|unix.O_CLOEXEC|unix.O_NOCTTY, 0)
		if err == nil {
			w.moveTo(fd)
			w.reached = filepath.Join(w.reached, name)
		}
		return err
	})
}

// uninterrupted repeats a system call that a signal has interrupted, as happens on network file systems.
func uninterrupted(call func() error) error {
	for {
		if err := call(); !errors.Is(err, unix.EINTR) {
			return err
		}
	}
}
