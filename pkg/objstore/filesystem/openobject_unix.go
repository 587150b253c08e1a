//go:build unix

package filesystem

import (
	"errors"
	"io/fs"
	"os"
	"syscall"
)

// openObject is os.OpenFile for a file or a directory. It saves the system calls with which os finds out that such a file
// cannot be polled: for small chunks they take longer than the read or the write.
func openObject(path string, flags int) (*os.File, error) {
	for {
		fd, err := syscall.Open(path, flags|syscall.O_CLOEXEC, 0o644)
		switch {
		case err == nil:
			return os.NewFile(uintptr(fd), path), nil
		case !errors.Is(err, syscall.EINTR):
			return nil, &fs.PathError{Op: "open", Path: path, Err: err}
		}
	}
}

// renameObject is os.Rename for a regular file. It saves the system call with which os.Rename looks for a directory,
// and leaves retries and errors to it.
func renameObject(from, to string) error {
	if syscall.Rename(from, to) == nil {
		return nil
	}
	return os.Rename(from, to)
}
