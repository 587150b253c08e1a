//go:build unix

package server

import (
	"errors"
	"io/fs"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// ownsFiles is true if files have a user and modes.
const ownsFiles = true

func setUmask(mask int) { syscall.Umask(mask) }

// own reports whether a file belongs to the user of the process.
func own(info fs.FileInfo) bool {
	s, ok := info.Sys().(*syscall.Stat_t)
	return ok && int(s.Uid) == os.Geteuid()
}

// MayWrite returns an error if the process may not write to a directory, by its permissions. A missing directory is created
// when it is needed.
func MayWrite(dir string) error {
	err := unix.Access(dir, unix.W_OK|unix.X_OK)
	if errors.Is(err, unix.ENOENT) {
		return nil
	}
	return err
}
