package logfile

import (
	"io/fs"
	"os"
	"syscall"
)

func idOf(path string, info fs.FileInfo) fileID {
	if !info.Mode().IsRegular() {
		return fileID{}
	}
	file, err := os.Open(path)
	if err != nil {
		return fileID{}
	}
	defer file.Close()
	var about syscall.ByHandleFileInformation
	if err := syscall.GetFileInformationByHandle(syscall.Handle(file.Fd()), &about); err != nil {
		return fileID{}
	}
	return fileID{
		Device: uint64(about.VolumeSerialNumber),
		Inode:  uint64(about.FileIndexHigh)<<32 | uint64(about.FileIndexLow),
	}
}

// isDeleted is false, since Windows does not delete an open file.
func isDeleted(fs.FileInfo) bool { return false }

// openFileBudget is 0, since the writer of a log could not rotate a file that is kept open.
func openFileBudget() int { return 0 }
