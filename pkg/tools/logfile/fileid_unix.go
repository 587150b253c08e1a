//go:build unix

package logfile

import (
	"io/fs"
	"syscall"
)

func idOf(_ string, info fs.FileInfo) fileID {
	stat, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return fileID{}
	}
	return fileID{Device: uint64(stat.Dev), Inode: stat.Ino} //nolint:unconvert // The type depends on the system.
}

// isDeleted reports whether an open file has no name any more.
func isDeleted(info fs.FileInfo) bool {
	stat, ok := info.Sys().(*syscall.Stat_t)
	return ok && stat.Nlink == 0
}

// openFileBudget returns how many files a Follower keeps open: half of what the process may open.
func openFileBudget() int {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		return 0
	}
	return int(min(limit.Cur/2, 1<<16))
}
