//go:build linux

package model

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// disk is the disk of a process: a tmpfs of its own, so that the kernel reports its usage and fails writes when it is
// full. Where the test may not mount, a disk is a plain directory that never fills.
type disk struct {
	dir     string
	mounted bool
}

// newDisk mounts an empty disk below a directory.
func newDisk(parent string, size int64) (disk, error) {
	dir, err := os.MkdirTemp(parent, "disk")
	if err != nil || os.Getenv(envIsolated) == "" {
		return disk{dir: dir}, err
	}
	options := fmt.Sprintf("size=%d,mode=0700", size)
	return disk{dir: dir, mounted: true}, syscall.Mount("tmpfs", dir, "tmpfs", 0, options)
}

// copyTo copies all files to another disk. The copy is what a process leaves behind if it is killed at this moment.
func (d disk) copyTo(to disk) error {
	return filepath.WalkDir(d.dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || path == d.filler() {
			return err
		}
		target := to.dir + path[len(d.dir):]
		if entry.IsDir() {
			return os.MkdirAll(target, 0o700)
		}
		return copySparse(path, target)
	})
}

// copySparse copies a file without the zeros at its end, which the original may have as a hole.
func copySparse(from, to string) error {
	body, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	end := len(body)
	for end > 0 && body[end-1] == 0 {
		end--
	}
	if err := os.WriteFile(to, body[:end], 0o600); err != nil {
		return err
	}
	return os.Truncate(to, int64(len(body)))
}

func (d disk) filler() string { return filepath.Join(d.dir, "filler") }

// fill lets another program take all of the disk except for some bytes.
func (d disk) fill(leave int64) error {
	var stat syscall.Statfs_t
	if err := syscall.Statfs(d.dir, &stat); err != nil || !d.mounted {
		return err
	}
	f, err := os.OpenFile(d.filler(), os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer f.Close()
	end, err := f.Seek(0, 2)
	if size := int64(stat.Bavail)*stat.Bsize - leave; err == nil && size > 0 {
		err = syscall.Fallocate(int(f.Fd()), 0, end, size)
	}
	return err
}

// free removes what fill has written.
func (d disk) free() error { return os.RemoveAll(d.filler()) }

// namedBytes returns the size of the blocks that all files with names occupy. Columns are in files without names.
func (d disk) namedBytes() (sum int64) {
	_ = filepath.WalkDir(d.dir, func(path string, _ fs.DirEntry, _ error) error {
		var stat syscall.Stat_t
		if syscall.Lstat(path, &stat) == nil {
			sum += stat.Blocks * 512
		}
		return nil
	})
	return sum
}
