//go:build unix

package diskbudget

import (
	"io/fs"
	"os"
	"syscall"
)

// Occupied returns the bytes of the blocks that a file occupies.
func Occupied(info fs.FileInfo) int64 {
	const statBlock = 512
	if s, ok := info.Sys().(*syscall.Stat_t); ok {
		return s.Blocks * statBlock
	}
	return info.Size()
}

// deviceOf returns the device number of a file, 0 if it is unknown.
func deviceOf(path string) uint64 {
	info, err := os.Stat(path)
	if err != nil {
		return 0
	}
	if s, ok := info.Sys().(*syscall.Stat_t); ok {
		return uint64(s.Dev) //nolint:unconvert // The type differs between systems.
	}
	return 0
}
